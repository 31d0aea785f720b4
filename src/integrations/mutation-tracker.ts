/**
 * Gives data that are mutated in place the identities that React expects of immutable data: a container is replaced by
 * a shallow copy when anything in it has changed, and stays the same object otherwise.
 */

/** Deeper data count as opaque, which bounds the recursion (our choice). */
const MAX_DEPTH = 64;

type Entry = readonly [key: unknown, value: unknown];

interface Tracked {
  view: object;
  entries: readonly Entry[] | undefined;
  version: number;
  /** The last traversal that came here, so that shared and cyclic references are visited once. */
  traversal: number;
}

export class MutationTracker {
  readonly #tracked = new WeakMap<object, Tracked>();
  #traversal = 0;
  #version = 0;

  /** @param version changes whenever an opaque object, such as an instance of a class, may have changed */
  viewOf<V>(value: V, version: number): V {
    this.#traversal += 1;
    this.#version = version;
    return this.#visit(value, 0) as V;
  }

  #visit(value: unknown, depth: number): unknown {
    if (!isContainer(value, depth)) return value;
    const tracked = this.#tracked.get(value) ?? {
      view: value,
      entries: undefined,
      version: this.#version,
      traversal: 0,
    };
    if (tracked.traversal === this.#traversal) return tracked.entries === undefined ? value : tracked.view;
    const before = tracked.entries;
    // While `entries` is unset, a reference back to this container yields the original, so a cycle's copies settle.
    this.#tracked.set(value, Object.assign(tracked, { traversal: this.#traversal, entries: undefined }));
    const own = entriesOf(value);
    const entries = own.map(([key, child]): Entry => [key, this.#visit(child, depth + 1)]);
    const mayHideChange = tracked.version !== this.#version && own.some(([, child]) => isOpaque(child, depth + 1));
    if (mayHideChange || !areSame(before ?? own, entries)) tracked.view = copyOf(value, entries);
    Object.assign(tracked, { entries, version: this.#version });
    return tracked.view;
  }
}

const CONTAINERS: readonly unknown[] = [null, Object.prototype, Array.prototype, Map.prototype, Set.prototype];

function isContainer(value: unknown, depth: number): value is object {
  if (typeof value !== 'object' || value === null || depth > MAX_DEPTH) return false;
  // React owns its elements, and mutates their internals.
  return CONTAINERS.includes(Object.getPrototypeOf(value)) && !('$$typeof' in value);
}

function isOpaque(value: unknown, depth: number): boolean {
  return typeof value === 'object' && value !== null && !isContainer(value, depth);
}

function entriesOf(container: object): readonly Entry[] {
  const isCollection = Array.isArray(container) || container instanceof Map || container instanceof Set;
  return isCollection ? [...container.entries()] : Object.entries(container);
}

function areSame(one: readonly Entry[], other: readonly Entry[]): boolean {
  return (
    one.length === other.length &&
    one.every(([key, value], at) => Object.is(key, other[at]![0]) && Object.is(value, other[at]![1]))
  );
}

function copyOf(container: object, entries: readonly Entry[]): object {
  if (container instanceof Map) return new Map(entries);
  if (container instanceof Set) return new Set(entries.map(([, value]) => value));
  if (Array.isArray(container)) return entries.map(([, value]) => value);
  const copy = { ...container, ...(Object.fromEntries(entries) as object) };
  return Object.setPrototypeOf(copy, Object.getPrototypeOf(container) as object | null) as object;
}
