/** The identity of the relay that has last served the outbox at each address of `keepers`. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';

export interface SavedRelays {
  readonly byAddress: Readonly<Record<string, PeerId>>;
  /** A last-writer-wins timestamp, since a friend may find an earlier list later, at another relay. */
  readonly changedMs: number;
}

export class OwnRelays {
  saved: SavedRelays;
  keepers: readonly PeerId[];
  readonly #changed: () => void;

  constructor(saved: SavedRelays | undefined, changed: () => void) {
    this.saved = saved ?? { byAddress: {}, changedMs: 0 };
    this.keepers = keepersIn(this.saved.byAddress);
    this.#changed = changed;
  }

  /**
   * @param links each address of `keepers`, with its relay if that is ready
   * @returns whether anything has changed
   */
  review(links: readonly (readonly [address: string, keeper: PeerId | undefined])[], nowMs: number): boolean {
    const before = this.saved.byAddress;
    const known = new Map(links.flatMap(([at, keeper = before[at]]) => (keeper === undefined ? [] : [[at, keeper]])));
    if (known.size === Object.keys(before).length && [...known].every(([at, keeper]) => before[at] === keeper))
      return false;
    this.saved = { byAddress: Object.fromEntries(known), changedMs: this.nextChangeMs(nowMs) };
    this.keepers = keepersIn(this.saved.byAddress);
    this.#changed();
    return true;
  }

  nextChangeMs(nowMs: number): number {
    return Math.max(this.saved.changedMs + 1, Math.floor(nowMs));
  }
}

function keepersIn(byAddress: SavedRelays['byAddress']): readonly PeerId[] {
  return [...new Set(Object.values(byAddress))];
}
