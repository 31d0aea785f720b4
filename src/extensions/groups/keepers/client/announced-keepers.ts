/**
 * Keeper discovery: members publish the addresses of their keepers in the group's shared map, so that members who are
 * no friends of a keeper can dial it, too. Sans-I/O.
 */
import { isPeerId, type PeerId } from '../../../../base/ids.ts';

/** The prefix of the keys under which the group's shared map has keepers' addresses. A keeper's id follows it. */
export const ANNOUNCED_KEEPERS = 'keeper/';
/** The prefix of the keys by which a device says that it uses a keeper whose addresses it has not published. */
const USED_KEEPERS = 'uses/';
/** The most announced keepers in use, which are friends of other members (our choice: twice a group's keepers). */
export const MAX_ANNOUNCED = 8;
/** The most addresses of one keeper: as many as a node announces. */
const MAX_ADDRESSES = 8;
/** Longer than any address in use. */
const MAX_CHARACTERS = 256;

/** The group's shared map. */
interface Notes {
  readonly values: ReadonlyMap<string, unknown>;
  readonly replica: { writersOf(key: string): readonly PeerId[] };
  noteOwn(key: string, value: unknown): void;
}

export class AnnouncedKeepers {
  readonly #map: () => Notes | undefined;
  /** The addresses that friends have reported for themselves, and that are not in the shared map yet. */
  readonly #pending = new Map<PeerId, readonly string[]>();

  /** `map` returns `undefined` in a group without a shared map. */
  constructor(map: () => Notes | undefined) {
    this.#map = map;
  }

  /** The addresses of each keeper that the group's shared map names. */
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

  /** Notes a friend's addresses. They are published once that friend is a keeper for the group. */
  introduced(keeper: PeerId, addresses: unknown): void {
    const list = addressesIn(addresses);
    if (list.length > 0) this.#pending.set(keeper, list);
  }

  /**
   * Publishes the pending addresses of these keepers. Every friend of a keeper does so, since a member's entries vanish
   * when it leaves, and the group would lose the keeper and the messages there.
   */
  announce(keepers: readonly PeerId[]): void {
    for (const keeper of keepers) {
      const addresses = this.#pending.get(keeper);
      this.#pending.delete(keeper);
      if (addresses !== undefined) this.#map()?.noteOwn(ANNOUNCED_KEEPERS + keeper, addresses);
    }
  }

  /** The devices that have said that they use a keeper. `undefined` if the group has no shared map. */
  usersOf(keeper: PeerId): readonly PeerId[] | undefined {
    const replica = this.#map()?.replica;
    return replica && [...replica.writersOf(ANNOUNCED_KEEPERS + keeper), ...replica.writersOf(USED_KEEPERS + keeper)];
  }

  /** The keepers that a device has said that it uses, without publishing their addresses. */
  usedBy(device: PeerId): readonly PeerId[] {
    return [...(this.#map()?.values.keys() ?? [])].flatMap((key) => {
      const keeper = key.slice(USED_KEEPERS.length);
      return key.startsWith(USED_KEEPERS) && isPeerId(keeper) && this.usersOf(keeper)?.includes(device) ? keeper : [];
    });
  }

  noteUse(our: PeerId, keeper: PeerId): void {
    if (this.usersOf(keeper)?.includes(our) === false) this.#map()?.noteOwn(USED_KEEPERS + keeper, true);
  }
}

function addressesIn(value: unknown): readonly string[] {
  if (!Array.isArray(value)) return [];
  const isShort = (each: unknown): each is string => typeof each === 'string' && each.length <= MAX_CHARACTERS;
  return value.slice(0, MAX_ADDRESSES).filter(isShort);
}
