/**
 * Reads quarantined rumors, which were set aside because their mark or format version is unknown, from the agent's
 * saved values.
 */
import type { Bowl } from '../../base/agent.ts';
import { isPeerId, type PeerId, type RumorId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { parseRumor, type WireRumor } from '../../marks/rumor-format.ts';
import { QUARANTINE_KEYS } from './reserved-names.ts';

export interface SavedRumor {
  readonly id: RumorId;
  /** The rumor's sequence number in the quarantine. The lowest is evicted first, and delivered first. */
  readonly order: number;
  readonly from: PeerId;
  /** The hops that it had left on arrival. 0 if a release up to 0.5 saved it. */
  readonly hops: number;
  readonly rumor: WireRumor;
}

/**
 * The quarantined rumors, and the keys of unreadable entries: another release may have saved them, or
 * `limits.maxPayloadBytes` may be lower now.
 */
export function readQuarantine({ saved, limits }: Bowl): {
  readonly entries: readonly SavedRumor[];
  readonly unreadable: readonly string[];
} {
  const entries: SavedRumor[] = [];
  const unreadable: string[] = [];
  for (const key of saved.keys()) {
    const id = QUARANTINE_KEYS.subjectOf(key);
    if (id === undefined) continue;
    const entry = readEntry(id, saved.get(key), limits.maxPayloadBytes);
    if (entry === undefined) unreadable.push(key);
    else entries.push(entry);
  }
  return { entries: entries.sort((a, b) => a.order - b.order), unreadable };
}

/** Parses the saved value of one quarantined rumor; `undefined` if it is unreadable. */
export function readEntry(id: RumorId, value: unknown, maxPayloadBytes: number): SavedRumor | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { order, from, hops, rumor } = value as Readonly<Record<string, unknown>>;
  const parsed = isBytes(rumor) ? parseRumor(rumor, maxPayloadBytes) : 'not-bytes';
  if (typeof parsed === 'string' || !Number.isSafeInteger(order) || !isPeerId(from)) return undefined;
  return { id, order: order as number, from, hops: Number.isSafeInteger(hops) ? (hops as number) : 0, rumor: parsed };
}
