/** The bowl that the wrapped agent receives: the host's, without the wrapper's saved values. */
import type { Bowl } from '../../base/agent.ts';
import { isReserved } from '../../marks/reserved-paths.ts';

export function innerBowl(bowl: Bowl): Bowl {
  return { ...bowl, saved: new InnerSaved(bowl.saved) };
}

/** The values that the wrapped agent saved. Iterating copies them; single reads do not. */
class InnerSaved implements ReadonlyMap<string, unknown> {
  readonly #all: ReadonlyMap<string, unknown>;

  constructor(all: ReadonlyMap<string, unknown>) {
    this.#all = all;
  }

  get size(): number {
    return this.#names().length;
  }

  get(key: string): unknown {
    return isReserved(key) ? undefined : this.#all.get(key);
  }

  has(key: string): boolean {
    return !isReserved(key) && this.#all.has(key);
  }

  keys(): MapIterator<string> {
    return this.#names().values();
  }

  values(): MapIterator<unknown> {
    return this.#copy().values();
  }

  entries(): MapIterator<[string, unknown]> {
    return this.#copy().entries();
  }

  [Symbol.iterator](): MapIterator<[string, unknown]> {
    return this.entries();
  }

  forEach(visit: (value: unknown, key: string, map: ReadonlyMap<string, unknown>) => void): void {
    for (const [key, value] of this.#copy()) visit(value, key, this);
  }

  #copy(): Map<string, unknown> {
    return new Map(this.#names().map((key) => [key, this.#all.get(key)]));
  }

  #names(): readonly string[] {
    return [...this.#all.keys()].filter((key) => !isReserved(key));
  }
}
