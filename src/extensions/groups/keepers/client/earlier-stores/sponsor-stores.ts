/**
 * Lets a member who is no friend of a keeper begin the group's new store there, after a key rotation or an upgrade. A
 * keeper accepts a new store from such a member only if the upload names, as `beside`, a store that a friend of the
 * keeper owns. The new store then counts against that friend. The named store, here called the sponsor, is an earlier
 * one of the same group. Sans-I/O.
 */
import type { PeerId } from '../../../../../base/ids.ts';
import type { KeeperSyncPort } from '../keeper-sync-port.ts';
import { hasSomething, type RemoteStore } from '../remote-store-state.ts';
import { MAX_ANNOUNCED } from '../announced-keepers.ts';

type Sponsor = readonly [keeper: PeerId, storeId: string];

export interface SponsorStoresPort {
  readonly saved: ReadonlyMap<string, unknown>;
  save(key: string, value: unknown): void;
}

/** An upgrade copies the saved values whose keys begin with `keeper-retired` to the upgraded group. */
const KEY = 'keeper-retired-sponsors';

/**
 * The sponsor at each keeper where the new store has yet to begin. Saved, since a restart may come between deleting the
 * old store's key and the first upload.
 */
export class SponsorStores {
  readonly #port: SponsorStoresPort;
  #all: readonly Sponsor[];

  constructor(port: SponsorStoresPort) {
    this.#port = port;
    this.#all = (port.saved.get(KEY) as readonly Sponsor[] | undefined) ?? [];
  }

  at(keeper: PeerId): string | undefined {
    return this.#all.find(([at]) => at === keeper)?.[1];
  }

  set(keeper: PeerId, storeId: string | undefined): void {
    if (this.at(keeper) === storeId) return;
    const others = this.#all.filter(([at]) => at !== keeper);
    this.#all = storeId === undefined ? others : [...others, [keeper, storeId] as const].slice(-MAX_ANNOUNCED);
    this.#port.save(KEY, this.#all.length === 0 ? undefined : this.#all);
  }
}

/**
 * Makes `store` the sponsor at its keeper if one is needed, and forgets it once the current store exists.
 * @returns the store among `current` that can now begin, if any
 */
export function updateSponsor(
  port: KeeperSyncPort,
  store: RemoteStore,
  current: readonly RemoteStore[],
): RemoteStore | undefined {
  const { keeper, sealed } = store;
  const next = current.find((one) => one.keeper === keeper && !one.isMemberHosted);
  if (next === undefined || store.isMemberHosted) return undefined;
  if (hasSomething(next)) return void port.sponsors?.set(keeper, undefined);
  if (!hasSomething(store) || port.mayBegin(keeper) || port.isFormer?.(keeper)) return undefined;
  if (port.sponsors?.at(keeper) !== undefined) return undefined;
  port.sponsors?.set(keeper, sealed.id);
  return next;
}
