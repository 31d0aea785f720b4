/** The network in which a node has started. Types only. */

export interface EnteredNetwork {
  /** A hash of the options `network` and `password`. */
  readonly fingerprint: string;
  /** The database has never been in another network. */
  readonly isFirst: boolean;
}
