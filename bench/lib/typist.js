/** A lone typist: seeded keys, and a clock on which their days pass quickly. */
import { setImmediate as nextTurn } from 'node:timers/promises';

export const KEYS_A_DAY = 4_000;
/** 200 keys a minute. */
export const KEY_GAP_MS = 300;
export const BACKSPACE = '\b';
const LETTERS = 'eeeetttaaooiinnsshhrrdlcumwfgypbvk       ,.';

/** Letters in about their English frequencies, and a backspace for every twelfth. @param {number} day */
export function keysOf(day) {
  let seed = day;
  const below = (/** @type {number} */ bound) => {
    seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((seed / 2 ** 32) * bound);
  };
  return Array.from({ length: KEYS_A_DAY }, (_, n) =>
    n > 3 && below(12) === 0 ? BACKSPACE : LETTERS.charAt(below(LETTERS.length)),
  );
}

/** @param {string} text @param {string} key */
export function pressed(text, key) {
  return key === BACKSPACE ? text.slice(0, -1) : text + key;
}

/** A clock that moves only when told. */
export class SteppedClock {
  #nowMs = Date.now();
  /** @type {Set<{ atMs: number, run: () => void }>} */
  #timers = new Set();

  now = () => this.#nowMs;

  /** @param {number} delayMs @param {() => void} run */
  after = (delayMs, run) => {
    if (delayMs === 0) {
      const id = setTimeout(run);
      return () => clearTimeout(id);
    }
    const timer = { atMs: this.#nowMs + delayMs, run };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  };

  /** @param {number} ms */
  async pass(ms) {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      await nextTurn();
      const due = [...this.#timers].filter(({ atMs }) => atMs <= endMs).sort((a, b) => a.atMs - b.atMs);
      this.#nowMs = Math.max(this.#nowMs, due[0]?.atMs ?? endMs);
      for (const timer of due) if (timer.atMs <= this.#nowMs && this.#timers.delete(timer)) timer.run();
    }
  }
}
