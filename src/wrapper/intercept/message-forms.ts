/** Converts between the effects of an agent and the messages that its operators see. */
import type { FactEffect } from '../../base/agent.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import type { Message } from './operator-types.ts';

export function messageOf({ mark, data: given, hops }: Message, data: unknown = copyPlain(given)): Message {
  return { mark, data, ...(hops !== undefined && { hops }) };
}

export function factOf(
  message: Message,
  paths: readonly string[],
  hops: number | undefined = message.hops,
): FactEffect {
  return { type: 'fact', paths, mark: message.mark, data: message.data, ...(hops !== undefined && { hops }) };
}
