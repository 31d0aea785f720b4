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
  /** The Lamport clock when the snapshot was taken. */
  readonly clock: number;
  /** Identifies the app's code that computed `state`. A snapshot of another version is ignored, and computed anew. */
  readonly version: string;
  /** The encoded state, so that each load decodes a copy of its own. */
  readonly state: Uint8Array;
  /**
   * A newer copy of the object's state, which shortens the replay when the agent starts. The snapshot's own state is
   * kept as well, because a call that arrives out of order may need a rollback to that older state.
   */
  readonly tip?: SnapshotTip;
}

/**
 * A copy of a logged object's state that is newer than its snapshot, and is stored beside it to shorten the replay when
 * the agent starts. It includes the snapshot's calls and some later ones.
 */
export interface SnapshotTip extends Omit<Snapshot, 'tip' | 'version'> {
  /**
   * The ids of the method calls that were applied to the object between its snapshot and this later copy of its state.
   * They are joined by commas, since one string decodes faster than a hundred.
   */
  readonly ids: string;
}

interface SavedSnapshot extends Snapshot {
  /** The number of segments (saved values that each pack the calls of one snapshot), which are numbered from 0. */
  readonly segments: number;
}

/**
 * The call log of one object. It reads the agent's saved values and changes them only through returned effects, so an
 * event that fails leaves no call behind in memory.
 */
export class CallLog {
  readonly #saved: Bowl['saved'];
  /**
   * The ids of the calls that the object's snapshot covers, for detecting duplicates among them. Those calls are stored
   * in numbered batches, and `segments` counts the batches whose ids have been loaded so far. They are loaded only when
   * a call arrives that sorts before the snapshot's last call.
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

  /** The calls that no snapshot covers yet, in their total order. Each is still a saved value of its own. */
  unpacked(): readonly Call[] {
    return this.besides([])!;
  }

  /**
   * The calls that no snapshot covers yet, except those in `ids`, in their total order. Only the returned calls are
   * decoded.
   * @returns `undefined` if a call in `ids` is missing, or a snapshot covers it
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
   * Replaces the snapshot, and moves the calls that it newly covers into one saved value (a segment). The new
   * snapshot's last call must not sort before that of the previous snapshot.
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
   * Saves a newer copy of the object's state (the tip) beside the stored snapshot, to shorten the replay at the next
   * start. That is cheaper than a new snapshot, which would have to decode the logged calls to pack them into a batch.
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
