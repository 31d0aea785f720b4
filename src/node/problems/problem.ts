/** A sign of a programmer's mistake, or of a loss. Types only. */

/**
 * Each kind has its own room, so that a peer cannot crowd out the errors of this node's code.
 * - `own`: no peer had a part in it.
 * - `handler`: this node's code failed at a peer's message.
 * - `peer`: the app cannot read a peer's message, or cannot reach the members of its topic.
 * - `loss`: messages are gone.
 * - `risk`: something may be gone, or was handed back to the app. Only `explain` shows it.
 * - `handshake`: strangers can cause it, so only `explain` shows it, and only until a link succeeds.
 * - `hint`: correct programs cause it too, so only `explain` shows it.
 */
export type Kind = 'own' | 'handler' | 'peer' | 'loss' | 'risk' | 'handshake' | 'hint';

/** An event without its data. The `reason` of `failed` is its whole text. */
export interface Problem {
  /** `undefined` if it concerns the whole node. */
  readonly app: string | undefined;
  readonly kind: Kind;
  readonly name: string;
  readonly method: string;
  readonly reason: string;
  /** Empty if the node does not know the sender. */
  readonly peer: string;
  /** The messages that its events have counted so far; 0 if they count none. */
  count: number;
}
