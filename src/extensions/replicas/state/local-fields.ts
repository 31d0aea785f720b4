/** The option `local`. A function field stays on its device and with its item, so a local value is boxed in one. */
import { build, isBranch, kindOf, membersOf, type Member } from '../layer/values.ts';

type Patterns = readonly (readonly string[])[];

export class LocalFields {
  readonly #patterns: Patterns;
  /** The store's own object for each copy that `box` made. */
  readonly #originals = new WeakMap<object, unknown>();

  constructor(patterns: Patterns) {
    this.#patterns = patterns;
  }

  box(value: unknown, patterns: Patterns = this.#patterns): unknown {
    const copy = mapAlong(value, patterns, (member, rest) => (rest ? this.box(member, rest) : () => member));
    if (Object(copy) === copy && copy !== value) this.#originals.set(copy as object, value);
    return copy;
  }

  unbox(value: unknown, patterns: Patterns = this.#patterns): unknown {
    const open = (member: unknown): unknown => (typeof member === 'function' ? (member as () => unknown)() : undefined);
    return (
      this.#originals.get(value as object) ??
      mapAlong(value, patterns, (member, rest) => (rest ? this.unbox(member, rest) : open(member)))
    );
  }
}

/** @param map gets no patterns for a field of an object at which one ends */
function mapAlong(value: unknown, patterns: Patterns, map: (member: unknown, rest?: Patterns) => unknown): unknown {
  const kind = kindOf(value);
  if (patterns.length === 0 || !isBranch(kind)) return value;
  const members = (kind === 'object' ? Object.entries(value as object) : membersOf(value)).map(
    ([key, member]): Member => {
      const rest = patterns.filter(([next]) => next === '*' || next === String(key)).map((pattern) => pattern.slice(1));
      return [key, kind === 'object' && rest.some(({ length }) => length === 0) ? map(member) : map(member, rest)];
    },
  );
  return build(kind, members);
}
