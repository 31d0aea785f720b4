/** Bounds the web page's messages per conversation, so that a busy one evicts nothing from the others. */
import type { MessageView } from './page-protocol.ts';

/** The most messages retained per conversation (our choice). A user rarely scrolls back further. */
const MAX_MESSAGES = 200;

/** Inserts or replaces a message, and evicts its conversation's oldest if needed. @param messages by id */
export function upsertRecent(messages: Map<string, MessageView>, message: MessageView): void {
  const isNew = !messages.has(message.id);
  messages.set(message.id, message);
  if (!isNew) return;
  const same = [...messages.values()].filter(({ group }) => group === message.group);
  if (same.length > MAX_MESSAGES) messages.delete(same[0]!.id);
}
