/**
 * Remembers that some neighbouring items of a long collection equalled their tree nodes, with a flat record of the
 * members of every object in them. So a change in place is still found, and the comparison visits none of the nodes.
 */
import { kindOf, type Key } from '../layer/values.ts';

/** The members of a store's collection, in order. A list has no keys. */
export interface Columns {
  readonly keys?: readonly Key[];
  readonly items: readonly unknown[];
}

/** For each object and array: itself, the index at which its part ends, and its items, or its keys and fields. */
type Members = readonly unknown[];

export class Image {
  /** The number of its nodes. */
  length: number;
  /** A node discards its image as it leaves its place. So these two show whether another has come between. */
  #first: object | undefined;
  #last: object | undefined;
  #columns: Columns;
  #members: Members;
  /** The moment at which the items were last found intact. */
  #checkedAt: number;

  constructor(nodes: readonly object[], columns: Columns, members: Members, now: number) {
    this.length = nodes.length;
    this.#first = nodes[0];
    this.#last = nodes.at(-1);
    this.#columns = columns;
    this.#members = members;
    this.#checkedAt = now;
  }

  /** Whether its nodes stand from `at` on, and equal the items that stand `shift` places later. */
  proves(nodes: readonly object[], at: number, { keys, items }: Columns, shift: number, now: number): boolean {
    const own = this.#columns;
    const isInPlace =
      nodes[at] === this.#first &&
      nodes[at + this.length - 1] === this.#last &&
      standsAt(own.items, items, at + shift) &&
      (keys === undefined || standsAt(own.keys ?? [], keys, at + shift));
    if (!isInPlace || (this.#checkedAt !== now && !isIntact(this.#members))) return false;
    this.#checkedAt = now;
    return true;
  }

  /** Call it when one of its nodes changes or leaves its place. It then proves nothing. */
  discard(): void {
    this.length = 0;
    this.#first = this.#last = undefined;
    this.#columns = { items: [] };
    this.#members = [];
  }
}

/** Marks the nodes of which no image can be taken. */
export const NO_IMAGE: Image = /* @__PURE__ */ new Image([], { items: [] }, [], 0);

/** @returns `undefined` if a value has a Map, a Set, a Date or bytes */
export function membersIn(values: readonly unknown[]): Members | undefined {
  const members: unknown[] = [];
  const waiting = [...values];
  for (const value of waiting) {
    const kind = kindOf(value);
    if (kind === 'scalar') continue;
    if (kind !== 'list' && kind !== 'object') return undefined;
    const start = members.push(value, 0);
    if (kind === 'list') for (const item of value as unknown[]) members.push(item);
    else for (const key in value as object) members.push(key, (value as Record<string, unknown>)[key]);
    members[start - 1] = members.length;
    for (const member of members.slice(start)) if (typeof member === 'object') waiting.push(member);
  }
  return members.slice(); // Without spare room.
}

function standsAt(part: readonly unknown[], all: readonly unknown[], from: number): boolean {
  for (let at = 0; at < part.length; at += 1) if (!Object.is(part[at], all[from + at])) return false;
  return part.length > 0;
}

function isIntact(members: Members): boolean {
  for (let at = 0; at < members.length;) {
    const value = members[at++] as Record<string, unknown> | unknown[];
    const end = members[at++] as number;
    if (Array.isArray(value)) {
      if (value.length !== end - at) return false;
      for (let index = 0; at < end; index += 1) if (!Object.is(value[index], members[at++])) return false;
    } else {
      for (const key in value)
        if (at === end || key !== members[at++] || !Object.is(value[key], members[at++])) return false;
      if (at !== end) return false;
    }
  }
  return true;
}
