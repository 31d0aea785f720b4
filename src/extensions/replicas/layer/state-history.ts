/** The public interface by which a shared store takes changes back. */
import type { PeerId } from '../../../base/ids.ts';

/** A change in the log of a store. @beta */
export interface PastChange {
  readonly id: string;
  /** The device among friends, the person in a group, and nobody under `pass`. */
  readonly by: PeerId | undefined;
  /** Its author's clock, in milliseconds since 1970. Under `pass` it is only a count. */
  readonly at: number;
  /** The number of items and fields that it added. A field that holds items counts as those. */
  readonly added: number;
  /** The same for those that it removed. */
  readonly removed: number;
  /** The number of its other steps: writes, moves and edits of text. */
  readonly changed: number;
  /** The one item that it touched, apart from fields outside any item. Absent if it touched several, or none. */
  readonly item?: ChangedItem;
  /**
   * A `GoneValue` for each item and string that it removed or overwrote, except by typing under `text`. A removed list
   * or record gives one for each of its items.
   */
  readonly gone: readonly GoneValue[];
}

/** A record or a string that a {@link PastChange} removed or overwrote. @beta */
export interface GoneValue {
  /** Names this value for `revert`. */
  readonly address: string;
  /** The change's effect on it. */
  readonly action: 'removed' | 'overwritten';
  /**
   * The start of the string, or of the record's title or first string. It has up to 80 characters, as does
   * `replacement`.
   */
  readonly text?: string;
  /** The start of the string that overwrote it. */
  readonly replacement?: string;
  /**
   * The authors of the record and of its strings, named as in `by`. Defaults have none, nor has a field that a
   * migration made.
   */
  readonly writers: readonly PeerId[];
  /** 1, and one more for each object in the item's lists. */
  readonly count: number;
}

/** Selects a {@link GoneValue} for {@link StateHistory.revert}. @beta */
export interface GoneTarget {
  /** Its change, or several that overwrote it in turn. */
  readonly id: string | readonly string[];
  /** That of the `GoneValue`. Changes that lack it are skipped. */
  readonly address: string;
}

/** The item of a {@link PastChange}. @beta */
export interface ChangedItem {
  /** Its field `id` as a string, or else its `address`. */
  readonly id: string;
  /** Tells items apart that have the same `id`. It survives moves. */
  readonly address: string;
  /** A move is an edit, and so is a new or a removed field. */
  readonly action: 'added' | 'removed' | 'edited';
  /**
   * Up to 80 characters of the item's text after the change, or before its removal. The text comes from the first of
   * these fields that has one: `title`, `name`, `text`, `label`, `content`, `task`, `todo`, `value`, `description`. A
   * string is its own title.
   */
  readonly title?: string;
}

/** Selects a page of {@link StateHistory.history}. @beta */
export interface HistoryOptions {
  /**
   * The id of the change before which the page ends. For the previous page, pass the first id of this one.
   * @defaultValue the end of the log
   */
  readonly before?: string | undefined;
  /** The most changes, up to 10,000. @defaultValue 10,000 */
  readonly limit?: number | undefined;
}

/** Undo, redo and history of a running store. @beta */
export interface StateHistory {
  /**
   * Takes back this session's newest step, and keeps what friends did since.
   * @returns whether the store has changed: `false` if friends have since overwritten all that the step changed
   */
  readonly undo: () => boolean;
  /** Takes back the last {@link undo}. @returns whether the store has changed */
  readonly redo: () => boolean;
  /** Whether a step is left. Read it again at `changed$`. */
  readonly canUndo: boolean;
  /** Whether an undone step is left. Read it again at `changed$`. */
  readonly canRedo: boolean;
  /**
   * A page of everybody's applied changes, by default the newest, oldest first.
   * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_CLOSED`
   */
  history(options?: HistoryOptions): Promise<PastChange[]>;
  /**
   * A copy of the shared data before a change.
   * @throws HearsayError `HEARSAY_BAD_CONFIG` for an unknown id, `HEARSAY_CLOSED`
   */
  stateBefore(id: string): Promise<unknown>;
  /**
   * Takes back anybody's change, or up to 10,000 in any order, and keeps later work. That is one step of undo. With an
   * `address`, it brings back only that record or string of `gone`. If one id is unknown, it takes back nothing.
   * @returns whether the store has changed, once that is on disk
   * @throws HearsayError as {@link stateBefore} and `saved` do
   * @example await app.revert((await app.history()).findLast(({ removed }) => removed > 10).id);
   */
  revert(id: string | readonly string[] | GoneTarget): Promise<boolean>;
}
