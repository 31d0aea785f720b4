/** Keeps with a message that waits the moment at which the app has made it. */
import type { Moment } from '../../base/call-order.ts';

/** Only messages that hearsay has made are keys, since an app may reuse its own objects. */
const moments = new WeakMap<object, Moment>();

export function withMoment<Message extends object>(message: Message, moment: Moment | undefined): Message {
  if (moment !== undefined) moments.set(message, moment);
  return message;
}

export function momentOf(message: object): Moment | undefined {
  return moments.get(message);
}
