/**
 * Keeper discovery: members publish the addresses of their keepers in the group's shared map, so that members who are
 * no friends of a keeper can dial it, too. Sans-I/O.
 */
import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';

/** The prefix of the keys under which the group's shared map has keepers' addresses. A keeper's id follows it. */
export const ANNOUNCED_KEEPERS = 'keeper/';
/** The prefix of the keys by which a device says that it uses a keeper whose addresses it has not published. */
const USED_KEEPERS = 'uses/';
/**
 * The most keepers that this device uses among those whose addresses other members have published (our choice). That is
 * twice the four keepers at which a device stores a group.
 */
export const MAX_ANNOUNCED = 8;
/** The most addresses of one keeper: as many as a node announces. */
const MAX_ADDRESSES = 8;
/**
 * The length limit for a keeper's network address that a member has published in the group's shared map. Longer
 * addresses are ignored. The limit is well above the length of real addresses.
 */
const MAX_CHARACTERS = 256;

/** The group's shared map. */
interface Notes {
  readonly values: ReadonlyMap<string, unknown>;
  readonly replica: { writersOf(key: string): readonly PeerId[] };
  noteOwn(key: string, value: unknown): void;
}

export class AnnouncedKeepers {
  readonly #map: () => Notes | undefined;
  /**
   * For each friend that may act as a keeper, the network addresses that it has reported for itself, and that this
   * device has not yet published in the group's shared map.
   */
  readonly #pending = new Map<PeerId, readonly string[]>();

  /**
   * @param map a function that returns the group's shared key-value map, in which members publish the addresses of
   *   their keepers. It returns `undefined` if the group has no such map
   */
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

  /**
   * Whether any friend has sent this device its own addresses, and they have not yet been written to the group's shared
   * map. They are written once that friend is a keeper for the group, so that other members can dial it.
   */
  get hasPending(): boolean {
    return this.#pending.size > 0;
  }

  /** Notes a friend's addresses. They are published once that friend is a keeper for the group. */
  introduced(keeper: PeerId, addresses: unknown): void {
    const list = addressesIn(addresses);
    if (list.length > 0) this.#pending.set(keeper, list);
  }

  /**
   * Writes the addresses that these keepers have reported to the group's shared map, so that other members can dial
   * them. Every member who is a friend of the keeper writes its own copy, since a member's map entries vanish when it
   * leaves the group. With a single copy, the group could lose the keeper's addresses, and with them the messages that
   * offline members have left at that keeper.
   * @param keepers the user's friends that are keepers for the group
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

  noteUse(our: PeerId, keeper: PeerId): void {
    if (this.usersOf(keeper)?.includes(our) === false) this.#map()?.noteOwn(USED_KEEPERS + keeper, true);
  }
}

function addressesIn(value: unknown): readonly string[] {
  if (!Array.isArray(value)) return [];
  const isShort = (each: unknown): each is string => typeof each === 'string' && each.length <= MAX_CHARACTERS;
  return value.slice(0, MAX_ADDRESSES).filter(isShort);
}
