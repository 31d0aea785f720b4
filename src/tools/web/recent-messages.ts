/** The latest messages, each conversation for itself: a lively one pushes out no other. */
import type { MessageView } from './page-protocol.ts';

/** Our choice: more than anybody scrolls through. */
const MAX_MESSAGES = 200;

/** Adds a message, or replaces what we knew of it. @param messages by id */
export function upsertRecent(messages: Map<string, MessageView>, message: MessageView): void {
  const isNew = !messages.has(message.id);
  messages.set(message.id, message);
  if (!isNew) return;
  const same = [...messages.values()].filter(({ group }) => group === message.group);
  if (same.length > MAX_MESSAGES) messages.delete(same[0]!.id);
}
