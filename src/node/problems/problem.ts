/** A sign of a programmer's mistake, or of a loss. Types only. */

/** Each kind has its own room, so that a peer cannot crowd out the errors of this node's code. */
export type Kind =
  /**
   * A mistake at this node, in which no peer had a part. The node's `misbehaved` with the reason `twin` counts, too, if
   * another process has this node's key.
   *
   * Outboxes: `keeper-refused` counts only with the reason `no-outboxes`.
   */
  | 'own'
  /** `failed`: A handler fails at a peer's message. */
  | 'handler'
  /**
   * The app cannot read a peer's message, a directory has gone back, or the node cannot reach the members of an open
   * network. `bad-rumor` counts only for a message that is malformed or too large. The node's `misbehaved` with the
   * reason `twin` counts, too, if two processes have a peer's key.
   */
  | 'peer'
  /**
   * A loss, apart from the cases of the next row.
   *
   * Stores and classes: `call-rejected` with `too-large` or `not-saved` is one, too.
   */
  | 'loss'
  /**
   * A loss that the user chose, or data that may still wait. These count here, too: `damaged` with
   * `HEARSAY_STORE_FAILED`, [some codes of `stranded`](../../../docs/reference/agents.md#strandedcode), `missed` with
   * `blocked`, `lagged` with `page-ended` or `facts-at-close`, and `operator-dropped` with `onAgent`.
   *
   * Stores and classes: A conflict between friends counts here, too.
   *
   * Outboxes: So does `missed` with `unblocked`.
   */
  | 'risk'
  /**
   * A handshake that fails for a wrong clock, password, network, peer id or version, which strangers can cause. It is
   * listed until the next link succeeds.
   */
  | 'handshake'
  /** A hint, which a correct program can also cause. */
  | 'hint';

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
