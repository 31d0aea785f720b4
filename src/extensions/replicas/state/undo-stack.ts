/** One session's own edits, grouped into the steps of undo and redo. */
import { addInverse, type Inverse } from './inverse.ts';

/** Edits that are closer than this are one step, as in Yjs. */
export const UNDO_GAP_MS = 500;
export const MAX_UNDO_STEPS = 100;
/** Ends a step of an app that never pauses (our choice). */
const MAX_STEP_INVERSES = 4_096;

export type Direction = 'undo' | 'redo';

export class UndoStack {
  readonly #steps: Record<Direction, Inverse[][]> = { undo: [], redo: [] };
  #editedAt = -Infinity;
  /** That of the last edit. */
  #composition: object | undefined;

  has(direction: Direction): boolean {
    return this.#steps[direction].length > 0;
  }

  /** @param composition identifies an IME's composition, within which no pause ends a step */
  edited(inverses: readonly Inverse[], nowMs: number, composition?: object): void {
    if (inverses.length === 0) return;
    const { undo, redo } = this.#steps;
    const gapMs = composition !== undefined && composition === this.#composition ? Infinity : UNDO_GAP_MS;
    this.#composition = composition;
    if (Math.abs(nowMs - this.#editedAt) >= gapMs || undo.at(-1)!.length >= MAX_STEP_INVERSES) this.push('undo', []);
    for (const one of inverses) addInverse(undo.at(-1)!, one);
    [this.#editedAt, redo.length] = [nowMs, 0];
  }

  /** Adds a step that no edit continues. */
  push(direction: Direction, step: Inverse[]): void {
    if (this.#steps[direction].push(step) > MAX_UNDO_STEPS) this.#steps[direction].shift();
    this.#editedAt = -Infinity;
  }

  pop(direction: Direction): Inverse[] | undefined {
    this.#editedAt = -Infinity;
    return this.#steps[direction].pop();
  }

  clear(direction: Direction): void {
    [this.#editedAt, this.#steps[direction].length] = [-Infinity, 0];
  }
}
