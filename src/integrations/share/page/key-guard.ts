/**
 * Stands between a page and its shared keys, so that only a user removes items. The page reads back whatever it
 * writes. But a removal goes on to the view only if the page was touched, and a wipe only if it lasts, too.
 */
import type { KeyOwner } from '../../stores/storage-patch.ts';
import { textOf, valueOf, type KeyFront, type StoredData } from '../../stores/storage-state.ts';
import { removalOf, withUnseen } from './missing-items.ts';

/** A screen that saves its empty state before it has loaded saves the loaded one within this time (our choice). */
export const WIPE_DELAY_MS = 1_000;

export interface GuardedPage {
  readonly isGuarded: boolean;
  readonly isTouched: boolean;
  /** A hidden or closing page may run no more timers. */
  readonly isLeaving: boolean;
  /** Leaves out the `local` fields of the data, which have a field for each key. */
  sharedPartOf(data: unknown): unknown;
  /** The user has made the page call `clear()`, and its items stay shared. */
  cleared(): void;
  /** The page's removal stays in the page. */
  readonly onWithheld?: (() => void) | undefined;
}

interface Wipe {
  /** The page's text before it. */
  readonly seen: string | undefined;
  readonly timer: ReturnType<typeof setTimeout>;
}

export class KeyGuard implements KeyFront {
  /** A hot reload replaces it. */
  page: GuardedPage;
  readonly #view: Omit<KeyOwner, 'clear'>;
  /** The page's texts that lack items of the view. */
  readonly #texts = new Map<string, string | undefined>();
  readonly #wipes = new Map<string, Wipe>();
  /** The page's texts before a `clear()` of this turn. */
  readonly #cleared = new Map<string, string | undefined>();

  constructor(view: Omit<KeyOwner, 'clear'>, page: GuardedPage) {
    this.#view = view;
    this.page = page;
  }

  /** Whether the page lacks items that stay shared. */
  get isWithholding(): boolean {
    return this.#texts.size > this.#wipes.size;
  }

  owns(key: string): boolean {
    return this.#view.owns(key);
  }

  keys(): string[] {
    return this.#view.keys().filter((key) => this.read(key) !== undefined);
  }

  read(key: string): string | undefined {
    return this.#texts.has(key) ? this.#texts.get(key) : this.#view.read(key);
  }

  write(key: string, text: string | undefined): void {
    if (text === this.read(key)) return;
    const { page } = this;
    const seen = this.#copyEditedBy(key, text);
    if (!page.isGuarded) return this.#share(key, seen, text);
    if (page.isTouched) {
      const removal = this.#removalIn(key, seen, text);
      // A page may fill its emptied list item by item.
      const waits = this.#wipes.has(key) ? removal !== 'none' : removal === 'wipe';
      if (page.isLeaving || !waits) return this.#share(key, seen, text);
      if (!this.#wipes.has(key))
        this.#wipes.set(key, { seen, timer: setTimeout(() => this.#share(key, seen, this.read(key)), WIPE_DELAY_MS) });
    } else {
      const all = this.#view.read(key);
      if (this.#removalIn(key, all, text) === 'none') return this.#share(key, all, text);
      page.onWithheld?.();
    }
    this.#texts.set(key, text);
  }

  clear(key: string): void {
    this.flush();
    this.#cleared.set(key, this.read(key));
    this.#texts.set(key, undefined);
    queueMicrotask(() => {
      // Some apps fill the storage again at once.
      const lacksItems = this.#removalIn(key, this.#view.read(key), this.read(key)) !== 'none';
      if (lacksItems && this.page.isTouched) this.page.cleared();
      this.#cleared.clear();
    });
    this.page.onWithheld?.();
  }

  /** Shares the wipes that wait. */
  flush(): void {
    for (const [key, { seen }] of this.#wipes) this.#share(key, seen, this.read(key));
  }

  isWaiting(key: string): boolean {
    return this.#wipes.has(key);
  }

  forget(key: string): void {
    clearTimeout(this.#wipes.get(key)?.timer);
    for (const table of [this.#wipes, this.#texts, this.#cleared]) table.delete(key);
  }

  #copyEditedBy(key: string, text: string | undefined): string | undefined {
    const cleared = this.#cleared.get(key);
    // Some apps save by clearing the storage and filling it again.
    if (cleared !== undefined && this.#removalIn(key, cleared, text) !== 'wipe') return cleared;
    return this.#wipes.get(key)?.seen ?? this.read(key);
  }

  #share(key: string, seen: string | undefined, text: string | undefined): void {
    const all = this.#view.read(key);
    const whole = seen === all ? text : textOf(withUnseen(valueOf(all), valueOf(seen), valueOf(text)));
    this.#view.write(key, whole);
    this.forget(key);
    if (whole !== text) this.#texts.set(key, text);
  }

  #removalIn(key: string, before: string | undefined, after: string | undefined): ReturnType<typeof removalOf> {
    const sharedOf = (text: string | undefined): unknown =>
      (this.page.sharedPartOf({ [key]: valueOf(text) }) as StoredData)[key];
    return removalOf(sharedOf(before), sharedOf(after));
  }
}
