/**
 * Deduplicates messages that a person has signed more than once: when a private group was merged into another, and when
 * a device repaired a fork of its log. Each shows once, and an edit or a take-back of one copy applies to all.
 */
import type { PeerId } from '../../base/ids.ts';
import { idOf } from './message-log.ts';
import type { Entry } from './message-log.ts';
import { hashOfMessage } from '../keys/group-crypto.ts';

/**
 * The most duplicates of one message that are recognised. Each device of a person may sign the message again, so this
 * is as many as a person can have devices.
 */
const MAX_COPIES = 32;
/**
 * The separator in `id#hash`, the reference by which a message that was signed again after a fork names its original.
 */
const SEPARATOR = '#';

/**
 * The `origin` by which a copy names its forked original. After a fork two messages have the same id, so the origin has
 * the original's hash, too.
 */
export function forkOrigin({ author, number, signed }: Entry): string {
  return idOf(author, number) + SEPARATOR + hashOfMessage(signed);
}

/**
 * Splits an `origin`, the reference by which a re-signed message names its original, into the original's id and, after
 * a fork, its hash.
 */
export function partsOfOrigin(origin: string): readonly [id: string, hash?: string] {
  return origin.split(SEPARATOR, 2) as [string, string?];
}

export class DuplicateMessages {
  /**
   * The messages that are re-signed copies of the same original, by their reference to it (`origin`). A dropped copy
   * stays listed while another is stored, so that a hidden duplicate does not appear in its place.
   */
  readonly #byOrigin = new Map<string, { readonly entries: Pick<Entry, 'author' | 'number'>[]; stored: number }>();
  /**
   * After a fork one id names several versions of a message, and the author signs each again under a new id. This maps
   * the forked id to the references (`origin`) by which those new messages name their versions.
   */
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

  /**
   * Whether this entry is hidden because the same message was signed more than once, and another of its copies is
   * shown.
   */
  isHidden(id: string, entry: Entry): boolean {
    if (this.#byOrigin.size === 0) return false;
    const isCopied = this.#forks.has(id) && this.#copiesOf(entry, forkOrigin(entry)).length > 0;
    return isCopied || this.#copiesOf(entry, entry.origin).some((other) => other < id);
  }

  /**
   * The ids by which an edit or a take-back may refer to this message: its own, and if it is a re-signed copy, those of
   * its duplicates and its original. A take-back that was written in a group before that was merged into this one knows
   * only the original.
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

/** If the entry was signed again to repair a fork, the id of its original. Only the original's author can do that. */
export function forkedIdOf({ author, origin }: Entry): string | undefined {
  return origin?.startsWith(`${author}/`) === true ? partsOfOrigin(origin)[0] : undefined;
}

/**
 * Whether an edit or a take-back applies to this entry. That is in doubt only after a device's log has forked: one id
 * then names two messages, and the device signs each again as a new entry. The change normally picks one by its hash.
 * Changes written by release 9ff840f have no hash. Such a change applies to both new entries if another device signed
 * it. If the forked device signed it, it applies to neither, since that device signs the change again for the right
 * entry.
 */
export function appliesTo(entry: Entry, { author, changes }: Entry): boolean {
  if (changes?.id !== forkedIdOf(entry)) return true;
  return changes?.hash === undefined ? author !== entry.author : entry.origin!.includes(SEPARATOR + changes.hash);
}
