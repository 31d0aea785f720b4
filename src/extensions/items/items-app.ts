/** The members that items add to an app's handle. Types only. */
import type { Observable } from 'rxjs';
import type { MarkInput, MarkOf, MarkSchemas } from '../../marks/define-marks.ts';
import type { SchemaTable } from '../../marks/mark-schemas.ts';
import type { EndedItem, ItemKey, ItemOf, KeyedMarkOf, ReplyMarkOf, ReplyOf } from '../../marks/item-types.ts';

/**
 * The members of an app for its marks with `key`. Without such a mark, each fails with `HEARSAY_NOT_SUPPORTED`.
 * @beta
 */
export interface ItemsApp<S extends SchemaTable = MarkSchemas> {
  /**
   * The current items of a mark, oldest version first. The list and each item stay the same objects until they change.
   * @throws HearsayError `HEARSAY_UNKNOWN_MARK` for a mark without `key`
   * @beta
   */
  items<M extends KeyedMarkOf<S> & MarkOf<S>>(mark: M): readonly ItemOf<S, M>[];
  /** Emits {@link items} at once, and after each change. @beta */
  items$<M extends KeyedMarkOf<S> & MarkOf<S>>(mark: M): Observable<readonly ItemOf<S, M>[]>;
  /**
   * The user's sent and received replies, oldest first, also about items that are gone. They stay, and can be answered,
   * until the latest version of their item that this node has had expires. If a renewal arrives up to 30 days after
   * that, they are listed again, and the conversation goes on. An own reply that had not left by the expiry is then
   * `failed`.
   * @beta
   */
  replies(): readonly ReplyOf<S>[];
  /** Emits {@link replies} at once, and after each change. @beta */
  readonly replies$: Observable<readonly ReplyOf<S>[]>;
  /**
   * The items that are withdrawn, expire or are evicted. A hot Observable: for the items that end at a start, use a
   * handler.
   * @beta
   */
  readonly ended$: Observable<EndedItem<KeyedMarkOf<S>>>;
  /**
   * Takes one of the user's items back from everybody who has it, whatever the config is now. The key can be published
   * again.
   * @returns once that is on disk: whether the user had such an item
   * @beta
   */
  withdraw(mark: KeyedMarkOf<S>, key: ItemKey): Promise<boolean>;
  /**
   * Answers somebody's item or reply in private, along the route by which it came. A reply has up to 8 KiB, under a
   * mark without `key`.
   * @returns once the reply is on disk: its address. Its `state` in {@link replies} says whether it has left
   * @throws HearsayError `HEARSAY_BAD_DATA` also for an unknown or own address, `HEARSAY_UNKNOWN_MARK`,
   *   `HEARSAY_TOO_LARGE`
   * @beta
   */
  reply<M extends ReplyMarkOf<S> & MarkOf<S>>(address: string, mark: M, data: MarkInput<S, M>): Promise<string>;
  /**
   * Deletes a reply, or an item and its later versions, at this node alone.
   * @returns once that is on disk: whether the node had it
   * @beta
   */
  remove(address: string): Promise<boolean>;
}
