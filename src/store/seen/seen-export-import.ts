/**
 * Export and import of an agent's seen-set, so that an agent that moves to another machine does not receive the same
 * rumors again. Exported ids are lines of JSON: `{"id":"…","hops":2,"delivered":true,"relayed":true,"sinceMs":…}`.
 */
import * as z from 'zod/mini';
import { expect, HearsayError } from '../../base/errors.ts';
import { isRumorId, MAX_SEEN_IDS, type RumorId } from '../../base/ids.ts';
import { nodeLimits } from '../../base/limits.ts';
import { openNodeStore } from '../open-node-store.ts';
import type { StoreOptions } from '../open-store.ts';
import type { SeenEntry, Store } from '../store.ts';

/** The size and the concurrency of an import's commits. Our choice: 36 KiB of log each, and the disk is never idle. */
const ENTRIES_PER_COMMIT = 1000;
const MAX_COMMITS_IN_FLIGHT = 4;

const line = z.strictObject({
  id: z.custom<RumorId>(isRumorId),
  hops: z.int().check(z.minimum(0), z.maximum(15)),
  delivered: z.boolean(),
  relayed: z.boolean(),
  sinceMs: z.number().check(z.minimum(0)),
}) satisfies z.ZodMiniType<SeenEntry, unknown>;

/**
 * Imports entries into an agent's seen-set. They expire as if they had arrived now, whatever arrival time (`sinceMs`)
 * they name. For a known id, the higher hop count wins, and the flags `delivered` and `relayed` are never cleared.
 * @returns the number of entries, once they are on disk
 * @throws HearsayError `HEARSAY_BAD_DATA` for an invalid entry, and errors of the store. The entries before it are
 *   kept.
 */
export async function restoreSeen(
  store: Store,
  agent: string,
  entries: AsyncIterable<SeenEntry> | Iterable<SeenEntry>,
): Promise<number> {
  let count = 0;
  let remember: SeenEntry[] = [];
  const inFlight: Promise<void>[] = [];
  const commit = (): void => {
    const changes = { agent, remember };
    const written = new Promise<void>((resolve, reject) =>
      store.append(changes, (error) => (error === undefined ? resolve() : reject(error))),
    );
    // The first failed commit ends the import, so later rejections would be unhandled.
    written.catch(() => undefined);
    inFlight.push(written);
    remember = [];
  };
  try {
    for await (const entry of entries) {
      remember.push(checked(entry));
      count += 1;
      if (remember.length < ENTRIES_PER_COMMIT) continue;
      commit();
      if (inFlight.length >= MAX_COMMITS_IN_FLIGHT) await inFlight.shift();
    }
  } finally {
    // Also runs after an invalid entry, so that the entries before it reach the disk.
    if (remember.length > 0) commit();
    await Promise.all(inFlight);
  }
  return count;
}

/**
 * Yields the entries of an agent's seen-set as lines of JSON.
 * @param dir a node's data directory, which no running node may be using
 * @param damaged called if the database was corrupt, and has been repaired or replaced
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if no such agent ever ran there, and as {@link openNodeStore}
 */
export async function* exportSeen(
  dir: string,
  agent: string,
  damaged?: StoreOptions['damaged'],
): AsyncGenerator<string> {
  const store = await openWithoutEviction(dir, damaged);
  try {
    const { agents } = store;
    expect(
      agents.includes(agent),
      '--topic',
      `to be an app that ran in ${dir} (${agents.join(', ') || 'none did'})`,
      agent,
    );
    for await (const entry of store.replay(agent)) yield JSON.stringify(entry);
  } finally {
    await store.close();
  }
}

/**
 * Imports entries into an agent's seen-set, in the node's data directory `dir`. `lines` has one entry in JSON per line,
 * as written by {@link exportSeen}.
 * @param damaged called if the database was corrupt, and has been repaired or replaced
 * @param isNew called if no such agent ever ran there, as before its first start on a new machine
 * @returns the number of entries read from `lines`
 * @throws HearsayError the errors of {@link restoreSeen}, as for an invalid entry, and those of {@link openNodeStore},
 *   if the database cannot be opened
 */
export async function importSeen(
  dir: string,
  agent: string,
  lines: AsyncIterable<string> | Iterable<string>,
  damaged?: StoreOptions['damaged'],
  isNew?: () => Promise<void> | void,
): Promise<number> {
  // A wrong file creates nothing.
  const entries = parsed(lines);
  const first = await entries.next();
  const store = await openWithoutEviction(dir, damaged);
  try {
    if (!store.agents.includes(agent)) await isNew?.();
    if (first.done === true) return 0;
    return (await restoreSeen(store, agent, [first.value])) + (await restoreSeen(store, agent, entries));
  } finally {
    await store.close();
  }
}

/**
 * Opens the store of a stopped node, and neither evicts nor expires any id. The node's limits are not saved, and may be
 * above the defaults. It applies them at its next start.
 */
function openWithoutEviction(dir: string, damaged: StoreOptions['damaged']): Promise<Store> {
  const limits = nodeLimits({ maxSeen: MAX_SEEN_IDS, seenRetentionMs: Number.MAX_SAFE_INTEGER });
  return openNodeStore({ dir }, limits, Date.now, { ...(damaged && { damaged }) });
}

async function* parsed(lines: AsyncIterable<string> | Iterable<string>): AsyncGenerator<SeenEntry> {
  let number = 0;
  for await (const text of lines) {
    number += 1;
    if (text.trim() === '') continue;
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch (cause) {
      throw new HearsayError('HEARSAY_BAD_DATA', {
        field: 'line',
        message: `Expected line ${number} to be JSON, as \`hearsay seen export\` prints it.`,
        value: text,
        cause,
      });
    }
    yield checked(value, `in line ${number} `);
  }
}

function checked(entry: unknown, where = ''): SeenEntry {
  const result = line.safeParse(entry);
  if (result.success) return result.data;
  throw new HearsayError('HEARSAY_BAD_DATA', {
    field: 'entry',
    rule: `${where}to be an entry of a seen-set`,
    value: result.error.issues[0]?.path.join('.') ?? '',
    cause: result.error,
  });
}
