/**
 * An app that finds its store empty at its start, before the log is shown, may load defaults a moment later. That would
 * replace everybody's data. So a young page that nobody has touched cannot remove items.
 */
import { isBranch, kindOf, membersOf } from '../../../wrapper/layer/values.ts';
import { identityOf, labelOf } from '../../../wrapper/state/matching.ts';

/** An app that insists, as one that clears yesterday's list, has its way (our choice). */
const MAX_REFUSALS = 3;
const YOUNG_MS = 30_000;
const MAX_DEPTH = 8;

export class WipeGuard {
  readonly #isTouched: () => boolean;
  #untilMs: number | undefined;
  #refusals = 0;
  #items: ReadonlySet<string> = new Set();

  constructor(isTouched: () => boolean) {
    this.#isTouched = isTouched;
  }

  /** The store has got these data from the log. */
  shown(data: unknown, nowMs: number): void {
    this.#untilMs ??= nowMs + YOUNG_MS;
    this.#items = new Set(this.#isOn(nowMs) ? itemsIn(data) : []);
  }

  /** Whether to undo the edit that has left these data. */
  refuses(data: unknown, nowMs: number): boolean {
    if (this.#items.size === 0 || !this.#isOn(nowMs)) return false;
    const items = new Set(itemsIn(data));
    const isWipe = [...this.#items].some((item) => !items.has(item));
    if (isWipe) this.#refusals += 1;
    else this.#items = items;
    return isWipe;
  }

  #isOn(nowMs: number): boolean {
    return !this.#isTouched() && this.#refusals < MAX_REFUSALS && nowMs < this.#untilMs!;
  }
}

/** The ids of the objects at any depth, and the content of list items that have neither an id nor parts. */
function itemsIn(value: unknown, depth = 0): string[] {
  if (depth > MAX_DEPTH) return [];
  return membersOf(value).flatMap(([, one]) => {
    const inner = itemsIn(one, depth + 1);
    const isItem = identityOf(one) !== undefined || (Array.isArray(value) && isFlat(one));
    return isItem ? [labelOf(one), ...inner] : inner;
  });
}

function isFlat(value: unknown): boolean {
  return membersOf(value).every(([, one]) => !isBranch(kindOf(one)));
}
