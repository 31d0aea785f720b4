/**
 * Tracks keepers whose addresses were published only by a member who has since left the group. Those addresses vanish
 * from the group's shared map as soon as this device learns that the member has left. It can learn that from a sealed
 * box in its mailbox, before it has downloaded the member's last messages and statements from the keeper. So this
 * device remembers such a keeper, also across restarts, until it has downloaded everything that the keeper holds for
 * the group. It uploads nothing there. Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { UNUSED_STORE_MS } from '../../../keepers/wire.ts';
import { MAX_ANNOUNCED } from './announced-keepers.ts';

type Addresses = readonly string[];
type Former = readonly [keeper: PeerId, addresses: Addresses, sinceMs: number];

export interface FormerKeepersPort {
  readonly saved: ReadonlyMap<string, unknown>;
  now(): number;
  save(key: string, value: unknown): void;
}

const KEY = 'keeper-former';

export class FormerKeepers {
  readonly #port: FormerKeepersPort;
  #all: readonly Former[];
  /** The keepers that the group's shared map named at the last {@link update}. */
  #named: ReadonlyMap<PeerId, Addresses> = new Map();

  constructor(port: FormerKeepersPort) {
    this.#port = port;
    this.#all = (port.saved.get(KEY) as readonly Former[] | undefined) ?? [];
  }

  has(keeper: PeerId): boolean {
    return this.#all.some(([id]) => id === keeper);
  }

  /**
   * Records the keepers that have left the shared map, for the 30 days that they retain an unused store.
   * @returns the keepers in `named`, followed by the former ones
   */
  update(named: ReadonlyMap<PeerId, Addresses>): readonly (readonly [PeerId, Addresses])[] {
    const nowMs = this.#port.now();
    const known = [...this.#all, ...[...this.#named].map(([id, addresses]): Former => [id, addresses, nowMs])];
    this.#named = named;
    const former = known.filter(([id, , sinceMs]) => !named.has(id) && nowMs < sinceMs + UNUSED_STORE_MS);
    this.#set(former.slice(-MAX_ANNOUNCED));
    return [...named, ...this.#all.map(([id, addresses]) => [id, addresses] as const)];
  }

  /** Forgets a former keeper. Call it once everything there is downloaded. */
  forget(keeper: PeerId): void {
    this.#set(this.#all.filter(([id]) => id !== keeper));
  }

  #set(all: readonly Former[]): void {
    if (all.length === this.#all.length && all.every((one, i) => one === this.#all[i])) return;
    this.#all = all;
    this.#port.save(KEY, all.length === 0 ? undefined : all);
  }
}
