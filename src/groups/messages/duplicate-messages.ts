/**
 * Deduplicates messages that a person has signed more than once: when a private group was merged into another, and when
 * a device repaired a fork of its log. Each shows once, and an edit or a take-back of one copy applies to all.
 */
import type { PeerId } from '../../base/ids.ts';
import { idOf } from './message-log.ts';
import type { Entry } from './message-log.ts';
import { hashOfMessage } from '../keys/group-crypto.ts';

/**
 * The most duplicates of one message that are recognised. When one group is merged into another, each device of a
 * person may sign that person's messages again in the new group. So this is as many as a person can have devices.
 */
const MAX_COPIES = 32;
/**
 * If a device has accidentally given two messages the same id (a fork of its log), it signs both again under new ids.
 * Each new message names its original as `id#hash`, with this separator.
 */
const SEPARATOR = '#';

/**
 * Builds the reference `id#hash` to a message whose id its author has accidentally used twice (a fork of the author's
 * log). The author repairs that by signing the message again under a new id, with this reference in the field `origin`.
 */
export function forkOrigin({ author, number, signed }: Entry): string {
  return idOf(author, number) + SEPARATOR + hashOfMessage(signed);
}

/**
 * A message that repeats an earlier one under a new id names the original in its field `origin`. This splits that field
 * into the original's id and, if its author has accidentally used that id twice, its hash.
 */
export function partsOfOrigin(origin: string): readonly [id: string, hash?: string] {
  return origin.split(SEPARATOR, 2) as [string, string?];
}

export class DuplicateMessages {
  /**
   * Messages that were signed again under new ids, as in a merge of groups, listed by the original that they repeat
   * (their field `origin`). The app sees only one message of each list. A message that the log has dropped stays listed
   * while another is stored, so that a hidden duplicate does not appear in its place.
   */
  readonly #byOrigin = new Map<string, { readonly entries: Pick<Entry, 'author' | 'number'>[]; stored: number }>();
  /**
   * If a device has accidentally given several messages the same id, it signs each again under a new id. This maps the
   * reused id to the references (`id#hash`) by which the new messages name their originals.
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
   * Whether to hide this entry from the app as a duplicate. A person's devices may sign the same message several times
   * under different ids, as in a merge of groups, and the app sees only one of them.
   */
  isHidden(id: string, entry: Entry): boolean {
    if (this.#byOrigin.size === 0) return false;
    const isCopied = this.#forks.has(id) && this.#copiesOf(entry, forkOrigin(entry)).length > 0;
    return isCopied || this.#copiesOf(entry, entry.origin).some((other) => other < id);
  }

  /**
   * The ids by which an edit or a take-back may refer to this message. One is its own. If it repeats an earlier message
   * under a new id, as after a merge of groups, the others are those of the original and of its other duplicates. A
   * take-back that was written before the merge knows only the original's id.
   */
  idsOf(id: string, entry: Entry): readonly string[] {
    if (entry.origin === undefined) return [id];
    return [id, ...this.#copiesOf(entry, entry.origin), forkedIdOf(entry) ?? id, entry.origin];
  }

  /**
   * The ids of the other entries that are the same message as this one, signed under another id. When this entry
   * arrives or changes, they may have to be hidden from the app, shown, or updated.
   */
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

/**
 * A device that has accidentally given two messages the same id signs both again under new ids. If the entry is such a
 * replacement, this returns the reused id. A device can replace only its own messages in this way.
 */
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
