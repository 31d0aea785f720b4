/**
 * An object's checkpoints, spaced exponentially: one after a multiple of 2^k calls stays for the next 3 × 2^k calls. So
 * their number is logarithmic, and a rollback replays a small multiple of its distance. A large state keeps only the
 * newest ones, and a rollback past those replays the whole log.
 */
import { forget, save, type Bowl, type Effect } from '../../../base/agent.ts';
import { failure } from '../../../wrapper/effects/event-effects.ts';
import type { CheckedObject } from './options.ts';
import type { Checkpoint } from './replica-log.ts';
import { encodeState, stateCopier } from './snapshot-codec.ts';

/** A checkpoint after a multiple of this many calls is saved. Others are in RAM only (our choice). */
export const SNAPSHOT_EVERY = 1_024;
const FINEST_SPACING = 16;
/** Saving this many bytes of state costs about as much as one call, so a large state gets fewer checkpoints. */
const BYTES_PER_CALL = 256;
/** The saved checkpoints together, unless the newest two take more (our choice). */
export const MAX_CHECKPOINT_BYTES: number = 16 * 2 ** 20;
/** With one, a call that is concurrent with the last ones before it would replay the whole log. */
const MIN_SAVED = 2;
const CHECKPOINTS = '/object/checkpoint/';
/** The snapshots of release 0.3 do not say whether calls failed in them, so they are dropped. */
const LEGACY_SNAPSHOTS = ['/object/snapshot', '/~/group/snapshot'];
const ENCODING = { encoding: 3 };

/** Each replay calls `begin`, looks for its base among `candidates`, calls `rebase`, and at last `end`. */
export class CheckpointLadder {
  /** False from a failure until the next start. Otherwise a checkpoint would always be due. */
  isWorking: boolean;
  /** The base of the current replay, or the last checkpoint that it took. */
  newest: Checkpoint | undefined;
  readonly #target: CheckedObject;
  /** Has the names of the methods, since a replay skips the calls of any other. */
  readonly #version: string;
  readonly #earlierVersion: string | undefined;
  readonly #unsaved = new Map<number, Checkpoint>();
  /** The saves of the current replay, by length. */
  readonly #taken = new Map<number, Effect>();
  /** The bytes of saved checkpoints, by length, as far as they are known. */
  readonly #sizes = new Map<number, number>();
  #effects: Effect[] = [];
  /** The checkpoints from before the current replay, newest first. */
  #lengths: readonly number[] = [];
  #isStart = true;
  #resumed: Checkpoint | undefined;
  /** Rollbacks in a row mostly load the same checkpoint. */
  #loaded: { readonly state: Uint8Array; readonly copy: () => unknown } | undefined;

  constructor(target: CheckedObject) {
    const { snapshot, methods, layer } = target;
    const versionOf = (own: unknown): string => JSON.stringify([ENCODING, own ?? null, ...[...methods.keys()].sort()]);
    this.#target = target;
    this.#version = versionOf(snapshot?.version);
    this.#earlierVersion = layer?.earlierVersion && versionOf(layer.earlierVersion);
    this.isWorking = snapshot !== undefined;
  }

  begin(isStart: boolean, { saved }: Bowl): void {
    const keys = [...saved.keys()].filter((key) => key.startsWith(CHECKPOINTS));
    const lengths = keys.map((key) => Number(key.slice(CHECKPOINTS.length)));
    this.#lengths = [...lengths, ...this.#unsaved.keys()].sort((a, b) => b - a);
    this.#isStart = isStart;
    this.#resumed = undefined;
    this.#taken.clear();
    this.#effects = LEGACY_SNAPSHOTS.filter((key) => saved.has(key)).map(forget);
  }

  /** The current replay has met a failed call, and goes on from its newest checkpoint. */
  resume(): void {
    this.#resumed = this.newest;
  }

  /** The checkpoints that this code may load, newest first. None covers a count above `maxCount`. */
  *candidates(maxCount: number, bowl: Bowl): Iterable<Checkpoint> {
    const { snapshot, layer } = this.#target;
    if (this.#resumed !== undefined && this.isWorking) yield this.#resumed;
    for (const length of snapshot === undefined ? [] : this.#lengths) {
      const found = this.#at(length, bowl);
      if (found === undefined || found.last.count > maxCount) continue;
      if (this.#isStart && found.confirmed < found.failures) continue;
      if (layer === undefined && found.failures > 0 && found.hasUndone !== true) continue;
      if (layer?.accepts(this.stateOf(found)) !== false) yield found;
    }
  }

  /** A fresh copy of a checkpoint's state. */
  stateOf({ state }: Checkpoint): unknown {
    if (this.#loaded?.state !== state) this.#loaded = { state, copy: stateCopier(state) };
    return this.#loaded.copy();
  }

  /** Drops the checkpoints after `base`, and those that a log of `total` calls has outgrown. */
  rebase(base: Checkpoint | undefined, total: number): void {
    this.newest = base;
    this.#drop(this.#lengths.filter((length) => length > (base?.length ?? 0) || !stays(length, total)));
  }

  wants(length: number, total: number): boolean {
    if (!this.isWorking || !stays(length, total)) return false;
    const { state, length: before = 1 } = this.newest ?? {};
    const bytes = state?.length ?? 0;
    if (rungOf(length) < SNAPSHOT_EVERY) return rungOf(length) >= Math.max(FINEST_SPACING, bytes / BYTES_PER_CALL);
    // A long replay spares those that its later ones would displace, if the state grows as the log does.
    const later = savedAfter(length, total);
    return later === 0 || (later + 1) * bytes * (length / before) <= MAX_CHECKPOINT_BYTES;
  }

  /** @param isKept with `false`, the checkpoint serves only to {@link resume} */
  take(position: Omit<Checkpoint, 'version' | 'state' | 'confirmed'>, bowl: Bowl, isKept = true): void {
    const { length, failures } = position;
    try {
      const isRepeated = this.#isStart && failures > 0 && this.#at(length, bowl)?.failures === failures;
      const confirmed = isRepeated ? failures : (this.newest?.confirmed ?? 0);
      const state = encodeState(this.#target.snapshot!.save());
      const checkpoint: Checkpoint = { ...position, confirmed, version: this.#version, state };
      if (isKept && length % SNAPSHOT_EVERY !== 0) this.#unsaved.set(length, checkpoint);
      else if (isKept) this.#save(checkpoint, bowl);
      this.newest = checkpoint;
    } catch (error) {
      this.fail(error);
    }
  }

  fail(error: unknown): void {
    this.isWorking = false;
    this.#effects.push(failure('snapshot-failed', error));
  }

  end(): readonly Effect[] {
    const effects = [...this.#effects.splice(0), ...this.#taken.values()];
    this.#taken.clear();
    return effects;
  }

  #save(checkpoint: Checkpoint, bowl: Bowl): void {
    const { length, state } = checkpoint;
    this.#drop(this.#surplusBeside(checkpoint, bowl));
    const checked = bowl.check([...this.#effects, ...this.#taken.values(), save(CHECKPOINTS + length, checkpoint)]);
    for (const effect of checked.slice(-1)) this.#taken.set(length, effect);
    this.#sizes.set(length, state.length);
  }

  /** The oldest saved checkpoints, for which a new one leaves no room. */
  #surplusBeside({ state }: Checkpoint, bowl: Bowl): readonly number[] {
    const lengths = [...[...this.#taken.keys()].reverse(), ...this.#lengths.filter((one) => !this.#unsaved.has(one))];
    let bytes = state.length;
    for (const [at, length] of lengths.entries()) {
      const size = this.#sizes.get(length) ?? this.#at(length, bowl)?.state.length ?? Infinity;
      this.#sizes.set(length, size);
      bytes += size;
      if (bytes > MAX_CHECKPOINT_BYTES && at + 1 >= MIN_SAVED) return lengths.slice(at);
    }
    return [];
  }

  #drop(lengths: readonly number[]): void {
    this.#lengths = this.#lengths.filter((length) => !lengths.includes(length));
    for (const length of lengths) {
      this.#sizes.delete(length);
      if (!this.#unsaved.delete(length) && !this.#taken.delete(length))
        this.#effects.push(forget(CHECKPOINTS + length));
    }
  }

  #at(length: number, { saved }: Bowl): Checkpoint | undefined {
    const found = this.#unsaved.get(length) ?? (saved.get(CHECKPOINTS + length) as Checkpoint | undefined);
    return found && [this.#version, this.#earlierVersion].includes(found.version) ? found : undefined;
  }
}

/** The highest power of two that divides `length`. */
function rungOf(length: number): number {
  return length & -length;
}

/** The number of saved checkpoints that a log of `total` calls has after this one. */
function savedAfter(length: number, total: number): number {
  let count = 0;
  for (let later = length + SNAPSHOT_EVERY; later <= total; later += SNAPSHOT_EVERY)
    if (stays(later, total)) count += 1;
  return count;
}

function stays(length: number, total: number): boolean {
  return total - length < 3 * rungOf(length);
}
