/**
 * The names of a group's documents (docs/protocol/map.md, `documents`). Each device lists those that it has, in its row
 * of the shared map. Loading stays lazy: the index only tells which document a key rotation has left behind at a
 * keeper, and which one is out of reach. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { utf8Length } from '../../../marks/name-validation.ts';
import type { EffectCollector } from '../core/effect-collector.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import { hasBegun, stateOf, type KeeperStoreKeys } from '../keepers/client/remote-store-state.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { AntiEntropy } from './anti-entropy.ts';
import type { AppReplicas } from './app-replicas.ts';
import type { LogProgress } from './log-progress.ts';
import { SHARED } from './replica-names.ts';
import type { SharedMapWiring } from './shared-map-wiring.ts';
import type { MapEntry } from './shared-map.ts';

const KEY = 'documents';
/** The saved key of the names that only former members had listed. */
const ORPHANS = 'orphaned-documents';
/** The most bytes of names in one list (our choice: a quarter of a device's room in the map). */
export const MAX_INDEX_BYTES: number = 16 * 1_024;
/** A name's header in CBOR takes up to this many bytes. */
const HEADER_BYTES = 3;
/** The most chain ids that are cached (our choice: full lists at a few stores). Each costs three hashes. */
const MAX_CACHED_IDS = 16_384;

export interface DocumentIndexPort {
  readonly our: PeerId;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly event: Pick<EffectCollector, 'save' | 'nowMs'>;
  readonly members: Pick<MembershipLog, 'isIn' | 'isUpgraded'>;
  readonly map: Pick<SharedMapWiring, 'replica' | 'noteAll'>;
  readonly replicas: Pick<AppReplicas, 'names'>;
  readonly sync: Pick<AntiEntropy, 'neighbours' | 'isCaughtUp' | 'summaryAt'>;
  readonly keepers: Pick<KeeperSelection, 'followed' | 'pinned' | 'named' | 'outside' | 'run'>;
  readonly logProgress: Pick<LogProgress, 'hasFetched'>;
}

export class DocumentIndex {
  readonly #port: DocumentIndexPort;
  /** The documents of which this device has some content. */
  readonly #held = new Set<string>();
  readonly #chainIds = new Map<string, string>();
  #isDue = false;
  #hasWrittenSinceTick = false;

  constructor(port: DocumentIndexPort) {
    this.#port = port;
  }

  /** Notes documents that this device has on its disk. All but the first new ones of a tick wait for the next. */
  hold(names: readonly string[]): void {
    const { size } = this.#held;
    for (const name of names) this.#held.add(name);
    this.#isDue ||= this.#held.size > size;
    if (!this.#hasWrittenSinceTick) this.#write();
  }

  tick(): void {
    this.#hasWrittenSinceTick = false;
    this.#write();
  }

  /** Saves the names whose rows are about to go with their writers. Call it before the map's `recount`. */
  adoptOrphans(): void {
    const { members, event } = this.#port;
    const names = this.#entries.filter(({ by }) => !members.isIn(by)).flatMap(namesIn);
    const lacking = names.filter((name) => !this.#held.has(name));
    if (lacking.length > 0) event.save(ORPHANS, fitting([...lacking, ...this.#orphans]));
  }

  get isEmpty(): boolean {
    return this.#entries.length + this.#orphans.length === 0;
  }

  /** The listed documents that wait for this device in the store of an earlier key, where no newcomer can read. */
  get pinned(): readonly string[] {
    const { pinned } = this.#port.keepers;
    if (pinned.length === 0) return [];
    const names = new Set([...this.#entries.flatMap(namesIn), ...this.#orphans]);
    return [...names].filter((name) => pinned.some(([store, pins]) => pins.has(this.#chainId(store, name))));
  }

  /** The listed documents of which this device has nothing. */
  get unloaded(): readonly string[] {
    const entries = this.#entries;
    const names = new Set(entries.flatMap(namesIn));
    for (const name of entries.filter(({ by }) => by === this.#port.our).flatMap(namesIn)) names.delete(name);
    return [...names].filter((name) => !this.#held.has(name));
  }

  /**
   * The listed documents of which neither this device, a connected member nor a store has anything. Without a relay,
   * only open ones count, since it is then usual that a document waits for its author.
   */
  get missing(): readonly string[] {
    const { sync, keepers, replicas, logProgress } = this.#port;
    const lacking = new Set(this.unloaded);
    if (lacking.size === 0 || !logProgress.hasFetched) return [];
    // A program that has not imported Yjs lists its documents, and serves none. That shows once one is asked for.
    const mayServe = (peer: PeerId, name: string): boolean =>
      !replicas.names.has(SHARED + name) || !sync.isCaughtUp || sync.summaryAt(peer, SHARED + name) !== undefined;
    const near = this.#entries
      .filter(({ by }) => sync.neighbours.includes(by))
      .flatMap((entry) => namesIn(entry).filter((name) => mayServe(entry.by, name)));
    for (const name of [...near, ...this.pinned]) lacking.delete(name);
    const hasRelay = keepers.outside.some(({ keeper, states }) => states && keepers.named.includes(keeper));
    const isStored = (name: string): boolean =>
      keepers.followed.some((store) => hasBegun(stateOf(store, { sealed: { id: this.#chainId(store.sealed, name) } })));
    return [...lacking].filter((name) => (hasRelay || replicas.names.has(SHARED + name)) && !isStored(name));
  }

  #write(): void {
    const { our, members, map, keepers, event } = this.#port;
    // After an upgrade, only the v3 core may write to the map.
    if (!this.#isDue || !members.isIn(our) || members.isUpgraded === true) return;
    this.#isDue = false;
    const listed = new Set(this.#entries.filter(({ by }) => by === our).flatMap(namesIn));
    const names = fitting([...listed, ...this.#held]);
    const added = names.filter((name) => !listed.has(name));
    if (added.length === 0) return;
    this.#hasWrittenSinceTick = true;
    // The content goes first, or members who read the list at a keeper would miss it until the next tick.
    keepers.run((keeperSync) => added.forEach((name) => keeperSync.hurry(event.nowMs, SHARED + name)));
    map.noteAll({ [KEY]: names }, true);
  }

  get #entries(): readonly MapEntry[] {
    return this.#port.map.replica.entriesOf(KEY);
  }

  get #orphans(): readonly string[] {
    return (this.#port.saved.get(ORPHANS) ?? []) as readonly string[];
  }

  #chainId(store: KeeperStoreKeys, name: string): string {
    const key = store.id + name;
    const id = this.#chainIds.get(key) ?? store.chain(SHARED + name).id;
    if (this.#chainIds.size === MAX_CACHED_IDS) this.#chainIds.clear();
    this.#chainIds.set(key, id);
    return id;
  }
}

const checkedNames = new WeakMap<MapEntry, readonly string[]>();

/** A member can sign any value. */
function namesIn(entry: MapEntry): readonly string[] {
  const isName = (name: unknown): name is string => typeof name === 'string' && name.startsWith('doc/');
  const names = checkedNames.get(entry) ?? fitting(Array.isArray(entry.value) ? entry.value.filter(isName) : []);
  checkedNames.set(entry, names);
  return names;
}

/** The first distinct names that fit into a list. */
function fitting(names: readonly string[]): readonly string[] {
  let room = MAX_INDEX_BYTES;
  return [...new Set(names)].filter((name) => (room -= utf8Length(name) + HEADER_BYTES) >= 0);
}
