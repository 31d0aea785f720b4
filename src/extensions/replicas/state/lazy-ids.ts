/** The ids of a string stay as a checkpoint has them while nobody edits it. An open run takes 30 times as much. */
import { packRuns, unpackRuns } from './packed-runs.ts';
import { originOf, TextIds, type SavedIds } from './text-ids.ts';

/** A string that this many text steps in a row have left alone is packed again (our choice: a day of typing). */
export const IDLE_STEPS = 1_024;

/** In a checkpoint. Those of 0.6 have the runs as numbers. */
export type PackedIds = readonly [origin: string, names: readonly string[], runs: string | SavedIds[2]];

export class LazyIds {
  readonly origin: string;
  #ids: PackedIds | TextIds;

  constructor(saved: PackedIds) {
    [this.origin] = saved;
    this.#ids = saved;
  }

  static of(text: string): LazyIds {
    const origin = originOf(text);
    return new LazyIds([origin, [origin], text === '' ? [] : [0, 0, text.length]]);
  }

  get saved(): PackedIds {
    const [origin, names, runs] = this.#ids instanceof TextIds ? this.#ids.toJSON() : this.#ids;
    return [origin, names, typeof runs === 'string' ? runs : packRuns(runs)];
  }

  /** The result is valid until the next {@link pack}. */
  open(): TextIds {
    if (this.#ids instanceof TextIds) return this.#ids;
    const [origin, names, runs] = this.#ids;
    this.#ids = new TextIds([origin, names, typeof runs === 'string' ? unpackRuns(runs) : runs]);
    return this.#ids;
  }

  pack(): void {
    this.#ids = this.saved;
  }
}

/** The ids that a tree's text steps have opened lately, in two generations. */
export class OpenIds {
  #young = new Set<LazyIds>();
  #old = new Set<LazyIds>();
  #steps = 0;

  /** Call it once for each text step. */
  open(ids: LazyIds): TextIds {
    this.#young.add(ids);
    this.#steps += 1;
    if (this.#steps % IDLE_STEPS === 0) this.#age();
    return ids.open();
  }

  #age(): void {
    for (const ids of this.#old) if (!this.#young.has(ids)) ids.pack();
    this.#old = this.#young;
    this.#young = new Set();
  }
}
