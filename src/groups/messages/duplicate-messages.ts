/**
 * Deduplicates messages that a person has signed more than once: when a private group was merged into another, and when
 * a device repaired a fork of its log. Each shows once, and an edit or a take-back of one copy applies to all.
 */
import type { PeerId } from '../../base/ids.ts';
import { idOf } from './message-log.ts';
import type { Entry } from './message-log.ts';
import { hashOfMessage } from '../keys/group-crypto.ts';

/** The most copies of one message that are deduplicated: as many as a person can have devices. */
const MAX_COPIES = 32;
/** Separates the id from the hash in the origin of a forked message. */
const SEPARATOR = '#';

/**
 * The `origin` by which a copy names its forked original. After a fork two messages have the same id, so the origin has
 * the original's hash, too.
 */
export function forkOrigin({ author, number, signed }: Entry): string {
  return idOf(author, number) + SEPARATOR + hashOfMessage(signed);
}

/** Splits a copy's `origin` into the original's id and, for a forked message, the hash. */
export function partsOfOrigin(origin: string): readonly [id: string, hash?: string] {
  return origin.split(SEPARATOR, 2) as [string, string?];
}

export class DuplicateMessages {
  /**
   * The copies of each original message, by their `origin`. A dropped copy stays listed while another is stored, so
   * that a hidden duplicate does not appear in its place.
   */
  readonly #byOrigin = new Map<string, { readonly entries: Pick<Entry, 'author' | 'number'>[]; stored: number }>();
  /** For the id of each forked message: the `origin` values of its copies, one for each version of the message. */
  readonly #forks = new Map<string, Set<string>>();
  readonly #isSamePerson: (one: PeerId, other: PeerId) => boolean;

  constructor(isSamePerson: (one: PeerId, other: PeerId) => boolean) {
    this.#isSamePerson = isSamePerson;
  }

  clear(): void {
    this.#byOrigin.clear();
    this.#forks.clear();
  }

  add(entry: Entry): void {
    const { author, origin, number } = entry;
    if (origin === undefined || number === 0) return;
    const copies = this.#byOrigin.get(origin) ?? { entries: [], stored: 0 };
    this.#byOrigin.set(origin, copies);
    copies.stored += 1;
    if (copies.entries.length < MAX_COPIES) copies.entries.push({ author, number });
    const forked = forkedIdOf(entry);
    if (forked !== undefined) this.#forks.set(forked, (this.#forks.get(forked) ?? new Set<string>()).add(origin));
  }

  drop(entry: Entry): void {
    const { origin = '', number } = entry;
    const copies = this.#byOrigin.get(origin);
    if (copies === undefined || number === 0 || (copies.stored -= 1) > 0) return;
    this.#byOrigin.delete(origin);
    const forked = forkedIdOf(entry) ?? '';
    this.#forks.get(forked)?.delete(origin);
    if (this.#forks.get(forked)?.size === 0) this.#forks.delete(forked);
  }

  /** Whether another copy is shown instead of this entry. */
  isHidden(id: string, entry: Entry): boolean {
    if (this.#byOrigin.size === 0) return false;
    const isCopied = this.#forks.has(id) && this.#copiesOf(entry, forkOrigin(entry)).length > 0;
    return isCopied || this.#copiesOf(entry, entry.origin).some((other) => other < id);
  }

  /**
   * The ids under which a change may name this message. A take-back that was written in a group before it was merged
   * into this one names the message by its `origin`.
   */
  idsOf(id: string, entry: Entry): readonly string[] {
    if (entry.origin === undefined) return [id];
    return [id, ...this.#copiesOf(entry, entry.origin), forkedIdOf(entry) ?? id, entry.origin];
  }

  /** The ids of the other entries whose display may change when this entry arrives or changes. */
  affectedBy(id: string, entry: Entry | undefined): readonly string[] {
    if (this.#byOrigin.size === 0) return [];
    const copies = [id, ...(this.#forks.get(id) ?? [])].flatMap((origin) => this.#byOrigin.get(origin)?.entries ?? []);
    const ids = [...copies.map(({ author, number }) => idOf(author, number)), ...(entry ? this.idsOf(id, entry) : [])];
    return ids.filter((other) => other !== id);
  }

  #copiesOf({ author }: Entry, origin = ''): readonly string[] {
    const entries = this.#byOrigin.get(origin)?.entries ?? [];
    return entries.flatMap((one) => (this.#isSamePerson(one.author, author) ? idOf(one.author, one.number) : []));
  }
}

/** The id of the forked message of which the entry is a copy. Only that message's author can copy it. */
export function forkedIdOf({ author, origin }: Entry): string | undefined {
  return origin?.startsWith(`${author}/`) === true ? partsOfOrigin(origin)[0] : undefined;
}

/**
 * Whether an edit or a take-back applies to this entry. After a fork one id names two messages, so a change has the
 * hash of its target. Release 9ff840f omits that hash. If the forked device signed such a change, it applies to neither
 * copy, and the device signs it again for the right one. If another device signed it, it applies to both.
 */
export function appliesTo(entry: Entry, { author, changes }: Entry): boolean {
  if (changes?.id !== forkedIdOf(entry)) return true;
  return changes?.hash === undefined ? author !== entry.author : entry.origin!.includes(SEPARATOR + changes.hash);
}
