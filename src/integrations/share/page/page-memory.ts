/** Small notes of `share` in the browser's storage, which may be blocked or full. */
import type { SavedChange } from './saved-change.ts';

/** The part that all tabs share. */
export interface Remembered {
  /** The group that the page shows. */
  readonly group: string;
  /** The store's data are starter data, or those of another group. The first start in `group` drops them. */
  readonly discards?: boolean;
  /** Whether anybody else is in `group`, or was invited. */
  readonly isShared?: boolean;
  readonly isNamed?: boolean;
  /** The changes of the members that the user has asked for, and that are not signed yet, oldest first. */
  readonly memberChanges?: readonly SavedChange[];
  /** Whether a later page could not carry one of them out, until the user dismisses the note. */
  readonly hasGivenUpChange?: boolean;
  /** Whether the relay may lack a change of the members that the bar has made. */
  readonly owesMembers?: boolean;
  /** Whether that holds for the groups that have moved to `group`, too. */
  readonly owesEarlier?: boolean;
  /** The group to which the user has switched in vain, since this version of the app cannot read it. */
  readonly awaited?: { readonly group: string; readonly version: number } | undefined;
  /** Set from the call of `startAfresh` until the page is in the new group, whose name is `to`. */
  readonly founding?: { readonly to?: string } | undefined;
  /** Set from then until the user has sent the new links. */
  readonly inviting?: { readonly from: string; readonly to: string } | undefined;
  /** The group that the page showed before, until `group` has got its files, and the bar its late changes. */
  readonly filesFrom?: string | undefined;
}

/** A `Storage`, for programs without the types of the DOM. */
interface Area {
  getItem(key: string): string | null;
  setItem(key: string, value: string): void;
  removeItem(key: string): void;
}

export class PageMemory<T> {
  readonly key: string;
  readonly #area: 'localStorage' | 'sessionStorage';
  #value: T | undefined;

  constructor(area: 'localStorage' | 'sessionStorage', subject: string, name: string) {
    [this.#area, this.key] = [area, `hearsay-${subject}/${name}`];
    this.read();
  }

  get #storage(): Area {
    return (globalThis as unknown as Record<'localStorage' | 'sessionStorage', Area>)[this.#area];
  }

  /** The value as this page last read or wrote it. */
  get value(): T | undefined {
    return this.#value;
  }

  /** The value stays if the app has cleared the storage. */
  read(): T | undefined {
    try {
      this.#value = (JSON.parse(this.#storage.getItem(this.key)!) as T | null) ?? this.#value;
    } catch {
      // The value stays, too.
    }
    return this.#value;
  }

  /** @returns whether the storage has it. Otherwise it lasts as long as the page */
  write(value: T | undefined): boolean {
    this.#value = value;
    try {
      if (value === undefined) this.#storage.removeItem(this.key);
      else this.#storage.setItem(this.key, JSON.stringify(value));
      return true;
    } catch {
      return false;
    }
  }
}
