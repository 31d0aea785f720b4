/**
 * Members tell each other, in the map of the group, where friends keep for it. So whoever is no friend of a keeper
 * finds it, too. Pure.
 */
import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';

/** Their keys in the map. */
export const ANNOUNCED_KEEPERS = 'keeper/';
/** Addresses of one keeper: as many as it announces. */
const MAX_ADDRESSES = 8;
/** Longer than any address in use. */
const MAX_CHARACTERS = 256;

/** The map of the group. */
interface Notes {
  readonly values: ReadonlyMap<string, unknown>;
  note(key: string, value: unknown): void;
}

export class AnnouncedKeepers {
  readonly #map: () => Notes | undefined;
  /** What friends said of themselves since we last told the others. */
  readonly #pending = new Map<PeerId, readonly string[]>();

  /** @param map `undefined` in groups that have none */
  constructor(map: () => Notes | undefined) {
    this.#map = map;
  }

  /** Where each of them can be dialled. */
  get all(): ReadonlyMap<PeerId, readonly string[]> {
    const told = [...(this.#map()?.values ?? [])].flatMap(([key, value]) => {
      const keeper = key.slice(ANNOUNCED_KEEPERS.length);
      return key.startsWith(ANNOUNCED_KEEPERS) && isPeerId(keeper) ? [[keeper, addressesIn(value)] as const] : [];
    });
    return new Map(told);
  }

  /** Whether there is anything to {@link announce}. */
  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  /** A friend says where it can be dialled. The others hear of it once it keeps for us. */
  introduced(keeper: PeerId, addresses: unknown): void {
    const list = addressesIn(addresses);
    if (list.length > 0) this.#pending.set(keeper, list);
  }

  /** @param keepers friends who keep for the group */
  announce(keepers: readonly PeerId[]): void {
    for (const keeper of keepers) {
      const addresses = this.#pending.get(keeper);
      this.#pending.delete(keeper);
      if (addresses !== undefined) this.#map()?.note(ANNOUNCED_KEEPERS + keeper, addresses);
    }
  }
}

function addressesIn(value: unknown): readonly string[] {
  if (!Array.isArray(value)) return [];
  const isShort = (each: unknown): each is string => typeof each === 'string' && each.length <= MAX_CHARACTERS;
  return value.slice(0, MAX_ADDRESSES).filter(isShort);
}
