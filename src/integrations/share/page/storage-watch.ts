/** Notices that the browser is full, or blocks the page's storage, and when that has ended. */
import { storageTroubleOf, type StorageTrouble } from '../texts.ts';

/** No event tells of new room (our choice). */
const RECHECK_MS = 5_000;

export class StorageWatch {
  trouble: StorageTrouble | undefined;
  readonly #saved: () => Promise<void>;
  readonly #changed: () => void;
  readonly #end: { readonly aborted: boolean };

  /** @param saved resolves once the page's changes are on disk */
  constructor(saved: () => Promise<void>, changed: () => void, end: { readonly aborted: boolean }) {
    this.#saved = saved;
    this.#changed = changed;
    this.#end = end;
  }

  failed(error: unknown): void {
    const wasTroubled = this.trouble !== undefined;
    this.trouble = storageTroubleOf(error) ?? this.trouble;
    // Only a reload applies a browser's new settings.
    if (!wasTroubled && this.trouble === 'browserFull') this.#recheck();
  }

  #recheck(): void {
    const recovered = (): void => {
      this.trouble = undefined;
      this.#changed();
    };
    setTimeout(() => this.#end.aborted || void this.#saved().then(recovered, () => this.#recheck()), RECHECK_MS);
  }
}
