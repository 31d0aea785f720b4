/** The contract between the exchange and a logged object, whose call log takes the place of the seen-set. */
import type { PeerId } from './ids.ts';

export interface LogOffer {
  readonly id: string;
  readonly body: Uint8Array;
  /** The hops that the call has left at the peer. */
  readonly hops: number;
}

/** Ids are the first half of a rumor's id, in hex. */
export interface ObjectLog<Task> {
  /** The hops that a call has left; -1 if the log lacks it; `undefined` leaves the answer to the seen-set. */
  hopsOf(id: string): number | undefined;
  /** The hops, at most `hops`, with which a rumor from before a peer's subscription may leave for that peer. */
  reachFor(peer: PeerId, id: string, hops: number, isHandled: boolean): number;
  /** All calls that a new subscriber would be offered, page by page. @throws HearsayError if the log is unreadable */
  offersTo(peer: PeerId): Iterable<readonly LogOffer[]>;
  /** Whether a subscriber has acknowledged every page of the log. */
  isServed(subscriber: PeerId): boolean;
  /**
   * Copies with more hops have come.
   * @param areAnnounced whether the exchange tells the subscribers of them all
   */
  raised(copies: ReadonlyMap<string, number>, areAnnounced: boolean): Task;
  /** The exchange dropped rumors that a subscriber had not got, or, without a peer, that the object had not. */
  lost(peer?: PeerId): Task;
}

/** The state of a running object from which the node derives `app.status`. */
export interface ObjectProgress<Task> {
  readonly unconfirmed: number;
  /** Whether an Ack could change the saved count of unconfirmed calls. */
  readonly awaitsAcks: boolean;
  /** False while a rollback is due, or a store does not show the calls that have arrived. */
  readonly isInOrder: boolean;
  /** The calls that the log has, and will have at least after the pages that are arriving. */
  readonly pages: { readonly done: number; readonly total: number } | undefined;
  readonly isLacking: boolean;
  /** Whether the log leaves out the calls of a blocked person. */
  readonly omitsBlocked: boolean;
  /** Further fields of the app's status. */
  readonly flags?: object;
  readonly hearsNobody: boolean;
  /** `undefined` for a sender that does not say when it has offered its whole log. */
  pagingOf(sender: PeerId): 'paging' | 'done' | undefined;
  /** Whether a subscriber has acknowledged every page of the log. */
  isServed(subscriber: PeerId): boolean;
  /**
   * A task that counts as confirmed the calls so far that are meant for a subscriber; `undefined` if there are none.
   * @param since the rumor number after which its subscription began
   * @param isHolding whether a call may still be on its random walk
   */
  confirmationBy(subscriber: PeerId, since: number, isHolding: boolean): Confirmation<Task> | undefined;
}

/** `lostCount` is the number of rumors that the exchange dropped before the subscriber had them. */
export type Confirmation<Task> = (lostCount: number) => Task;

/** Each task runs as an event of its own. */
export interface ExchangeFor<Task> {
  /** The rumor number after which the newest subscription began, counting those of offline pals; -1 without any. */
  readonly newestSubscription: number;
  attach(log: ObjectLog<Task>): void;
  /** Whether a subscription to the peer is open. */
  hears(peer: PeerId): boolean;
  /** Whether a subscriber has shown, in its current subscription, that it needs no such offer. */
  hasConfirmed(peer: PeerId, id: string, hops: number): boolean;
  /** Rumors that the object has turned down so far count as new when they come again. */
  readmit(): void;
  /** @returns whether delivery had stopped at a call that did not fit the log */
  retryDelivery(): boolean;
  later(task: Task): void;
  /** Sends no Ack until the pokes of the current event have left. */
  pauseAcks(): void;
  /**
   * Waits for the current event's effects, then until at most `bytes` of a subscriber's answers are unacknowledged.
   * With 0, it also waits for the Acks of all other records so far.
   */
  afterAcks(peer: PeerId, bytes: number, task: Task): void;
  /** Waits until the object has handled all rumors that have arrived. Replaces a waiting task of the same name. */
  afterDelivery(name: string, task: Task): void;
}
