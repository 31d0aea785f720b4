/** Reads apps into a backup, and restores them: each app's saved values, gossip config, timers and seen-set. */
import { ID_BYTES, isRumorId, readHex, writeHex, type PeerId, type RumorId } from '../../../base/ids.ts';
import { choicesIn, VERSIONS_KEY, versionsOf } from '../../../marks/saved-gossip-config.ts';
import {
  CALLS_PATH,
  CONFIG_PATH,
  HELD_PATH,
  isReserved,
  SEGMENTS_PATH,
  UNCONFIRMED_PATH,
} from '../../../marks/reserved-paths.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { VERSION_SUFFIX } from '../../../marks/keyed-marks.ts';
import { TOMBSTONE_RUMOR } from '../../items/format/item-names.ts';
import { parsePassed } from '../../../marks/rumor-format.ts';
import { packSeen, unpackSeen } from '../../../store/seen/id-record.ts';
import type { EventChanges, Remembered, ValueChange, SavedAgent, Store } from '../../../store/store.ts';
import { mayBeApp } from '../may-be-app.ts';
import { isMarked } from '../../../store/app-markers.ts';

export interface BackedUpApp {
  readonly name: string;
  /** The app's persistent key-value state, as pairs of a key and its CBOR-encoded value. */
  readonly saved: readonly (readonly [string, Uint8Array])[];
  /** Each timer's wire, and its due time in ms since 1970. */
  readonly timers: readonly (readonly [string, number])[];
  /** The seen-set, oldest first: each rumor's id, and the byte that `packSeen` makes. */
  readonly seen: Uint8Array;
}

/** Keeps an app from handling events while `read` runs. */
export type PauseApp = <T>(name: string, read: () => Promise<T>) => Promise<T>;

const SEEN_BYTES = ID_BYTES + 1;

/** Reads the state and seen-set of each app. A running app is paused, so that both are from the same moment. */
export async function readApps(store: Store, our: PeerId, pause: PauseApp): Promise<readonly BackedUpApp[]> {
  const apps: BackedUpApp[] = [];
  for (const name of store.agents.filter(mayBeApp)) {
    if (!(await isApp(store, name))) continue;
    const app = await pause(name, async () => {
      const state = await store.readAgent(name);
      return state && backedUp(name, state, await seenBy(store, name), our);
    });
    if (app !== undefined) apps.push(app);
  }
  return apps;
}

/** An app that last ran under release 0.2 has no marker. It is recognised by having gossiped, or by its config. */
async function isApp(store: Store, name: string): Promise<boolean> {
  if (await isMarked(store, name)) return true;
  const state = await store.readAgent(name);
  return state !== undefined && (state.handed > 0 || state.saved.has(CONFIG_PATH));
}

async function seenBy(store: Store, name: string): Promise<readonly Remembered[]> {
  const seen: Remembered[] = [];
  for await (const entry of store.replay(name)) seen.push(entry);
  return seen;
}

/** Leaves out the messages that wait for a proxy: only this device may pass them on, or they would go out twice. */
function backedUp(name: string, state: SavedAgent, remembered: readonly Remembered[], our: PeerId): BackedUpApp {
  const saved = new Map(state.saved);
  // The count is this device's, and must not replace that of the device which restores the backup.
  saved.delete(UNCONFIRMED_PATH);
  const all = [...remembered];
  for (const [key, value] of state.saved) {
    const id = key.slice(HELD_PATH.length);
    if (!key.startsWith(HELD_PATH) || !isRumorId(id)) continue;
    const stem = ownStemIn(value, our);
    if (stem !== undefined) {
      saved.set(key, stem);
      continue;
    }
    saved.delete(key);
    const isHandled = (dataIn(value) as { readonly delivered?: unknown } | undefined)?.delivered === true;
    if (isHandled) all.push({ id, hops: 0, delivered: true, relayed: false });
  }
  // Saves the config's versions, or the restored device would take an unversioned choice for one of its own.
  const versions = versionsOf(choicesIn((key) => dataIn(saved.get(key)), our));
  if (saved.has(CONFIG_PATH)) saved.set(VERSIONS_KEY, encodePayload(versions));
  const seen = new Uint8Array(all.length * SEEN_BYTES);
  for (const [i, entry] of all.entries()) {
    writeHex(entry.id, seen, i * SEEN_BYTES);
    seen[i * SEEN_BYTES + ID_BYTES] = packSeen(entry);
  }
  return { name, saved: [...saved], timers: [...state.timers].filter(([wire]) => !isReserved(wire)), seen };
}

/**
 * The stem of an own version or tombstone stays, since a second copy is harmless. Without its walk, the restored device
 * takes it for its own, waits anew, and reads its friends' outboxes before it asks another proxy.
 */
function ownStemIn(value: Uint8Array, our: PeerId): Uint8Array | undefined {
  const { walk, ...stem } = Object(dataIn(value)) as { walk?: { from?: unknown }; rumor?: unknown };
  const passed = parsePassed(stem.rumor, Infinity);
  // A stem in an embargo has no walk, and may be the user's own.
  if ((walk !== undefined && walk.from !== our) || typeof passed === 'string') return undefined;
  const { mark } = passed.rumor;
  return mark.endsWith(VERSION_SUFFIX) || mark === TOMBSTONE_RUMOR
    ? encodePayload({ ...stem, deadlineMs: 0 }, Infinity)
    : undefined;
}

/** The store changes that restore an app. An existing config stays, and is merged with that of the backup later. */
export async function changesOf(store: Store, { name, saved, timers, seen }: BackedUpApp): Promise<EventChanges> {
  const [config] = await store.readValues(name, [CONFIG_PATH]);
  const remember = Array.from({ length: Math.floor(seen.length / SEEN_BYTES) }, (_, i) => ({
    id: readHex(seen, i * SEEN_BYTES, ID_BYTES) as RumorId,
    ...unpackSeen(seen[i * SEEN_BYTES + ID_BYTES]!),
  }));
  return {
    agent: name,
    saves: [
      ...(await unpackedCalls(store, name, new Map(saved))),
      ...saved
        .filter(([key]) => config === undefined || (key !== CONFIG_PATH && key !== VERSIONS_KEY))
        .map(([key, value]) => ({ key, value })),
    ],
    timers: timers.map(([wire, atMs]) => ({ wire, atMs })),
    remember,
  };
}

/** Keeps local calls when a 0.3 backup is restored over a 0.3 log, whose numbered segments it would overwrite. */
async function unpackedCalls(
  store: Store,
  name: string,
  theirs: ReadonlyMap<string, Uint8Array>,
): Promise<ValueChange[]> {
  const segmentsIn = (saved: ReadonlyMap<string, Uint8Array>): (readonly [string, Uint8Array])[] =>
    [...saved].filter(([key]) => key.startsWith(SEGMENTS_PATH) && !key.includes('-'));
  const callsIn = ([, bytes]: readonly [string, Uint8Array]) => dataIn(bytes) as readonly { readonly id: string }[];
  if (segmentsIn(theirs).length === 0) return [];
  const ours = segmentsIn((await store.readAgent(name))?.saved ?? new Map());
  if (ours.length === 0) return [];
  const known = new Set(segmentsIn(theirs).flatMap((segment) => callsIn(segment).map(({ id }) => id)));
  const calls = ours.flatMap(callsIn).filter(({ id }) => !known.has(id));
  return [
    ...ours.filter(([key]) => !theirs.has(key)).map(([key]) => ({ key, value: undefined })),
    ...calls.map((call) => ({ key: CALLS_PATH + call.id, value: encodePayload(call, Infinity) })),
  ];
}
