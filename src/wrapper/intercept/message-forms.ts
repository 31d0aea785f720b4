/** Converts between the effects of an agent and the messages that its operators see. */
import type { FactEffect } from '../../base/agent.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import type { Message } from './operator-types.ts';

export function messageOf({ mark, data: given, hops }: Message, data: unknown = copyPlain(given)): Message {
  return { mark, data, ...(hops !== undefined && { hops }) };
}

/** A `to` is kept, so that it is refused. */
export function factOf(
  message: Message,
  paths: readonly string[],
  hops: number | undefined = message.hops,
): FactEffect {
  const { mark, data } = message;
  return {
    type: 'fact',
    paths,
    mark,
    data,
    ...(hops !== undefined && { hops }),
    ...('to' in message && { to: message.to }),
  };
}
