/**
 * The log of a wrapped object's calls and its latest snapshot, stored among the agent's saved values.
 *
 * Each call is first stored as a saved value of its own. Taking a snapshot packs the calls that it newly covers into a
 * single saved value, called a segment, so a start reads a few large values and decodes none of them. Packed calls
 * stay: new subscribers need them, and so does the replay after a call that sorts before the snapshot.
 */
import { forget, save } from '../../base/agent.ts';
import type { Bowl, Effect } from '../../base/agent.ts';
import { CALLS_PATH as CALLS, SEGMENTS_PATH as SEGMENTS } from '../../marks/reserved-paths.ts';
import { byOrder } from './call-codec.ts';
import type { Call, CallPosition } from './call-codec.ts';

const SNAPSHOT = '/object/snapshot';

/** A snapshot of a logged object: its state after all calls up to one position in their total order. */
export interface Snapshot {
  /** The position, in the total order, of the last call that the snapshot covers. */
  readonly last: CallPosition;
  /**
   * The value of this node's Lamport clock for the object when the snapshot was taken. That clock timestamps the
   * object's method calls, and resumes from this value after a restart.
   */
  readonly clock: number;
  /**
   * Identifies the code that computed the saved state. It combines the version of the snapshot encoding, the app's
   * option `snapshot.version`, and the names of the object's shared methods. If the running code has another version,
   * the snapshot is ignored, and the object is rebuilt by replaying all logged calls.
   */
  readonly version: string;
  /**
   * The object's state at the time of the snapshot. It is stored as bytes, so that each rollback to the snapshot
   * decodes a fresh copy, which later method calls can mutate without changing the snapshot.
   */
  readonly state: Uint8Array;
  /**
   * A second, more recent copy of the object's state, so that fewer logged method calls have to be replayed when the
   * agent starts. The older copy, in this snapshot's `state` field, is still needed: a call that arrives out of order
   * may sort before calls in the recent copy, and the object is then rolled back to the older one.
   */
  readonly tip?: SnapshotTip;
}

/**
 * A second, newer copy of a logged object's state, which is saved beside the object's snapshot. It is the snapshot's
 * state with some later method calls applied, so fewer calls have to be replayed when the agent starts.
 */
export interface SnapshotTip extends Omit<Snapshot, 'tip' | 'version'> {
  /**
   * The ids of the method calls that a logged object received after its snapshot, and whose effects are included in
   * `state`, a newer copy of the object's state. The ids are joined by commas, since one string decodes faster than a
   * hundred.
   */
  readonly ids: string;
}

interface SavedSnapshot extends Snapshot {
  /**
   * The number of stored batches of the object's method calls. Whenever a snapshot is taken, the calls that it includes
   * and the previous snapshot did not, if any, are saved together as one batch. The batches are numbered from 0.
   */
  readonly segments: number;
}

/**
 * The call log of one object. It reads the agent's saved values and changes them only through returned effects, so an
 * event that fails leaves no call behind in memory.
 */
export class CallLog {
  readonly #saved: Bowl['saved'];
  /**
   * An index for detecting duplicate method calls. `ids` has the ids of calls whose effects are already in the snapshot
   * of the object's state. Those calls are stored in batches, and `segments` is the number of batches that have been
   * read into the index. The batches are read only when a call arrives that does not sort after the snapshot's last
   * call.
   */
  readonly #index = { ids: new Set<string>(), segments: 0 };

  /** @param saved a live view of the agent's saved values, which is valid until the agent stops or restarts */
  constructor(saved: Bowl['saved']) {
    this.#saved = saved;
  }

  get snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  has(call: Call): boolean {
    if (this.#saved.has(CALLS + call.id)) return true;
    const snapshot = this.#snapshot;
    if (snapshot === undefined || byOrder(call, snapshot.last) > 0) return false;
    const index = this.#index;
    for (; index.segments < snapshot.segments; index.segments += 1)
      for (const { id } of this.#segment(index.segments)) index.ids.add(id);
    return index.ids.has(call.id);
  }

  /**
   * The logged method calls that the object's latest snapshot does not include, in replay order. Each is still stored
   * under its own key, whereas the calls that a snapshot includes are stored in batches.
   */
  unpacked(): readonly Call[] {
    return this.besides([])!;
  }

  /**
   * Returns the logged method calls that the snapshot of the object's state does not include yet, in their total order.
   * The calls listed in `ids` are left out, and are not decoded.
   * @returns `undefined` if a call listed in `ids` is not in the log, or is already included in the snapshot
   */
  besides(ids: readonly string[]): readonly Call[] | undefined {
    const keys = new Set([...this.#saved.keys()].filter((key) => key.startsWith(CALLS)));
    if (!ids.every((id) => keys.delete(CALLS + id))) return undefined;
    return [...keys].map((key) => this.#saved.get(key) as Call).sort(byOrder);
  }

  /** All calls, in order. */
  all(): readonly Call[] {
    const segments = Array.from({ length: this.#snapshot?.segments ?? 0 }, (_, number) => this.#segment(number));
    // Drop duplicates. If a backup is restored into a directory that was in use, a call can be stored twice: once in a
    // batch of the calls that a snapshot covers, and once as a saved value of its own.
    const sorted = [...segments.flat(), ...this.unpacked()].sort(byOrder);
    return sorted.filter(({ id }, at) => id !== sorted[at - 1]?.id);
  }

  append(call: Call): Effect {
    return save(CALLS + call.id, call);
  }

  /**
   * Replaces a logged object's snapshot, and compacts its log: the method calls that the new snapshot includes, and
   * that are still saved one by one, are moved into a single saved value. In the total order of calls, the new snapshot
   * must reach at least as far as the previous one.
   * @returns effects, of which the last saves the snapshot
   */
  pack(snapshot: Snapshot): readonly Effect[] {
    const covered = this.unpacked().filter((call) => byOrder(call, snapshot.last) <= 0);
    const segments = this.#snapshot?.segments ?? 0;
    if (covered.length === 0) return [save(SNAPSHOT, { ...snapshot, segments })];
    return [
      ...covered.map(({ id }) => forget(CALLS + id)),
      save(SEGMENTS + segments, covered),
      save(SNAPSHOT, { ...snapshot, segments: segments + 1 }),
    ];
  }

  /**
   * Saves `tip`, a copy of the object's state that is newer than the stored snapshot, beside that snapshot, so that the
   * next start has fewer method calls to replay. This is cheaper than replacing the snapshot, which also involves
   * decoding the logged calls that the new snapshot covers and rewriting them as a single saved value.
   */
  addTip(tip: SnapshotTip): Effect {
    return save(SNAPSHOT, { ...this.#snapshot, tip });
  }

  get #snapshot(): SavedSnapshot | undefined {
    return this.#saved.get(SNAPSHOT) as SavedSnapshot | undefined;
  }

  #segment(number: number): readonly Call[] {
    return this.#saved.get(SEGMENTS + number) as readonly Call[];
  }
}
