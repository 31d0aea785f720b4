/**
 * Tracks keepers that only a departed member had announced. A member's entries in the shared map vanish when it leaves,
 * and a mailbox item can report the departure before this device has read the member's last messages and statements
 * from the keeper. So this device reads such a keeper's stores to their end, also after a restart, and uploads nothing
 * there. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';

type Addresses = readonly string[];
type Former = readonly [keeper: PeerId, addresses: Addresses, sinceMs: number];

export interface FormerKeepersPort {
  readonly saved: ReadonlyMap<string, unknown>;
  now(): number;
  save(key: string, value: unknown): void;
}

const KEY = 'keeper-former';
/** The most keepers of departed members that are tracked. It equals the most announced keepers that a device uses. */
const MAX_FORMER = 8;
/**
 * How long this device tries to reach the keeper of a departed member, in ms: as long as a keeper retains an unused
 * store.
 */
const LIFE_MS: number = 30 * 24 * 60 * 60 * 1000;

export class FormerKeepers {
  readonly #port: FormerKeepersPort;
  #all: readonly Former[];
  /** The keepers that the group's shared map named at the last {@link beside}. */
  #named: ReadonlyMap<PeerId, Addresses> = new Map();

  constructor(port: FormerKeepersPort) {
    this.#port = port;
    this.#all = (port.saved.get(KEY) as readonly Former[] | undefined) ?? [];
  }

  has(keeper: PeerId): boolean {
    return this.#all.some(([id]) => id === keeper);
  }

  /**
   * Notes the keepers that the group's shared map no longer names.
   * @param named the keepers that the map names now
   * @returns the named keepers, and then the former ones
   */
  beside(named: ReadonlyMap<PeerId, Addresses>): readonly (readonly [PeerId, Addresses])[] {
    const nowMs = this.#port.now();
    const known = [...this.#all, ...[...this.#named].map(([id, addresses]): Former => [id, addresses, nowMs])];
    this.#named = named;
    this.#set(known.filter(([id, , sinceMs]) => !named.has(id) && nowMs < sinceMs + LIFE_MS).slice(-MAX_FORMER));
    return [...named, ...this.#all.map(([id, addresses]) => [id, addresses] as const)];
  }

  /** Drops a former keeper whose stores are read to their end. */
  forget(keeper: PeerId): void {
    this.#set(this.#all.filter(([id]) => id !== keeper));
  }

  #set(all: readonly Former[]): void {
    if (all.length === this.#all.length && all.every((one, i) => one === this.#all[i])) return;
    this.#all = all;
    this.#port.save(KEY, all.length === 0 ? undefined : all);
  }
}
