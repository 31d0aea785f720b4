/**
 * Deduplicates messages that a person has signed more than once: when a private group was merged into another, and when
 * a device repaired a fork of its log. Each shows once, and an edit or a take-back of one copy applies to all.
 */
import { idOf, type Entry } from './message-log.ts';
import { hashOfMessage } from '../keys/keyring.ts';

type Position = Pick<Entry, 'author' | 'number'>;

/** The most copies of one message that are deduplicated: as many as a person can have devices. */
const MAX_COPIES = 32;
/** Separates the id from the hash in the origin of a forked message. */
const SEPARATOR = '#';

/** The origin that a copy of a forked message names. Two messages have that id, so it needs the hash, too. */
export function forkOrigin({ author, number, signed }: Entry): string {
  return idOf(author, number) + SEPARATOR + hashOfMessage(signed);
}

/** Splits an origin into the id and, for a forked message, the hash. */
export function partsOfOrigin(origin: string): readonly [id: string, hash?: string] {
  return origin.split(SEPARATOR, 2) as [string, string?];
}

export class DuplicateMessages {
  /**
   * The copies of each original, of which the app sees one. A dropped one stays listed while another is stored, so that
   * no hidden copy appears in its place.
   */
  readonly #byOrigin = new Map<string, { readonly entries: Position[]; stored: number }>();
  /** The origins of the copies of each forked message, by its id. */
  readonly #forks = new Map<string, Set<string>>();
  readonly #isSamePerson: (one: Position, other: Position) => boolean;

  constructor(isSamePerson: (one: Position, other: Position) => boolean) {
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

  /** The ids under which a change may name this message. A take-back from a replaced group names its origin. */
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

  #copiesOf(entry: Entry, origin = ''): readonly string[] {
    const entries = this.#byOrigin.get(origin)?.entries ?? [];
    return entries.flatMap((one) => (this.#isSamePerson(one, entry) ? idOf(one.author, one.number) : []));
  }
}

/** The id of the forked message of which the entry is a copy. Only that message's author can copy it. */
export function forkedIdOf({ author, origin }: Entry): string | undefined {
  return origin?.startsWith(`${author}/`) === true ? partsOfOrigin(origin)[0] : undefined;
}

/**
 * Whether a change applies to this entry. A forked id names two messages, so a change has the hash of its target.
 * A change that 0.2 signed has no hash. The messages' author signs it again for the right copy, and one by
 * another device applies to both.
 */
export function appliesTo(entry: Entry, { author, changes }: Entry): boolean {
  if (changes?.id !== forkedIdOf(entry)) return true;
  return changes?.hash === undefined ? author !== entry.author : entry.origin!.includes(SEPARATOR + changes.hash);
}
