/** Uploads a delta to a chain at a keeper, one encrypted item at a time, for `keeper-sync.ts`. Sans-I/O. */
import { concat } from '../../../../base/util/concat.ts';
import type { Replica } from '../../sync/anti-entropy.ts';
import { MAX_SUMMARY_BYTES, PART_BYTES } from '../../../keepers/wire.ts';
import { writeItem } from './chain-format.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import {
  backOff,
  hasBegun,
  isLog,
  isPuttable,
  markDone,
  markIncomplete,
  markOf,
  MAX_DELTA_BYTES,
  partsIn,
  snapshotFor,
  START,
  stateOf,
  summaryAfter,
  type ChainCursor,
  type ChainJob,
  type RemoteChain,
  type RemoteStore,
  type Upload,
} from './remote-store-state.ts';

/** The timeout for one upload, in ms. It is only a backstop: the poke is answered, or fails, within 30 s. */
export const PUT_TIMEOUT_MS = 60_000;
const NOTHING = new Uint8Array(0);
/** A new change waits for at most one delta of a whole history, and a break wastes at most one (our choice). */
const HISTORY_DELTA_BYTES: number = 0.125 * 2 ** 20;

interface Source {
  readonly replica: Replica;
  /** The replica's summary. */
  readonly ours: unknown;
  readonly mayPut: boolean;
}

/** Uploads what the chain lacks, with its new summary. */
export function putMissing(
  port: KeeperSyncPort,
  store: RemoteStore,
  chain: RemoteChain,
  { replica, ours, mayPut }: Source,
  nowMs: number,
): void {
  const { summary, claimed, isOpen } = chain;
  const maxBytes = deltaBytesOf(port, replica);
  const delta = replica.missing(summary, maxBytes);
  // After a corrupt read this device may lack data, so it replaces no summary, unless the chain keeps failing.
  const isSure = chain.againMs === Infinity || chain.faults > 1;
  // Upload the summary carried over from the old store even without data, or members would take the chain for empty.
  const isFirst = summary !== null && !hasBegun(stateOf(store, chain));
  const hasChanges = delta !== undefined || isFirst || (isSure && (isOpen || replica.lacks(summary)));
  if (!hasChanges) return markDone(chain);
  if (!mayPut || isWithheld(port, store, chain)) return markIncomplete(chain);
  const bytes = delta ?? NOTHING;
  // The chain has lost data if it lacks more now (`bytes`) than after this device's last upload (`unclaimed`).
  // Usually the summary is unchanged, and the second delta is not needed.
  const isKnown = claimed === undefined || claimed === summary;
  const unclaimed = isKnown ? bytes : (replica.missing(claimed, maxBytes) ?? NOTHING);
  if (!isSure && unclaimed.length === 0) return;
  if (unclaimed.length < bytes.length) {
    // The summary omits an earlier upload: the keeper lost it, or a member overwrote the summary. Retry later.
    chain.claimed = undefined;
    markIncomplete(chain);
    return backOff(chain, nowMs);
  }
  const after = summaryAfter(replica, summary, bytes, ours, maxBytes);
  const job = putJobOf(bytes, snapshotFor(store, chain, replica), after, isSure);
  if (!isPuttable(job)) return markIncomplete(chain);
  putNextPart(port, store, chain, job, nowMs);
}

function deltaBytesOf(port: KeeperSyncPort, replica: Replica): number {
  return isLog(replica) && port.needsWhole?.() === true ? HISTORY_DELTA_BYTES : MAX_DELTA_BYTES;
}

/** This device's own store is written only as a replica closes, which cannot wait. */
function isWithheld(port: KeeperSyncPort, { keeper }: RemoteStore, { name }: RemoteChain): boolean {
  return keeper !== port.our && port.isWithheld?.(name) === true;
}

/** An upload that has yet to begin. @param whole a snapshot that takes the place of the delta */
function putJobOf(
  delta: Uint8Array,
  whole: Uint8Array | undefined,
  summary: unknown,
  isSure: boolean,
): Extract<ChainJob, { type: 'put' }> {
  const [bytes, isWhole] = [whole ?? delta, whole !== undefined];
  return { type: 'put', untilMs: 0, bytes, summary, isSure, isWhole, sent: 0, after: '', cursor: START };
}

/** Sends the next part of the job's delta, and makes the job the chain's request in flight. */
export function putNextPart(
  port: KeeperSyncPort,
  store: RemoteStore,
  chain: RemoteChain,
  job: Extract<ChainJob, { type: 'put' }>,
  nowMs: number,
): void {
  const { bytes, summary, isSure, isWhole, sent } = job;
  const [last, after] = sent === 0 ? stateOf(store, chain) : job.cursor;
  const of = partsIn(bytes);
  const isLast = sent + 1 === of;
  const part = bytes.subarray(sent * PART_BYTES, (sent + 1) * PART_BYTES);
  const content = concat([Uint8Array.of(sent, of), part]);
  // Without changes, the request appends no item, and only replaces the chain's summary.
  const isEmpty = bytes.length === 0;
  const plain = writeItem({ before: after || undefined, isWhole, content });
  const where = { keeper: store.keeper, shelf: store.sealed.id, chain: chain.sealed, number: last + 1 };
  const upload: Upload = { ...where, part: sent, parts: of, delta: bytes };
  const item = isEmpty ? NOTHING : (port.sealErasable?.(chain.name, plain, upload) ?? chain.sealed.seal(plain));
  const cursor: ChainCursor = isEmpty ? [last, after] : [last + 1, port.hashOf(item)];
  const hasSummary = isLast && isSure;
  const sealed = hasSummary ? chain.sealed.seal(port.encode([cursor[1], summary])) : NOTHING;
  if (sealed.length > MAX_SUMMARY_BYTES) return markIncomplete(chain);
  Object.assign(job, { sent: sent + 1, after, cursor, untilMs: nowMs + PUT_TIMEOUT_MS });
  chain.job = job;
  const beside = port.sponsors?.at(store.keeper);
  port.put(store.keeper, {
    shelf: store.sealed.id,
    chain: chain.sealed.id,
    after,
    item,
    summary: sealed,
    mark: hasSummary ? markOf(port, chain, summary) : '',
    whole: isLast && isWhole ? of : 0,
    ...(beside !== undefined && { beside }),
  });
}
