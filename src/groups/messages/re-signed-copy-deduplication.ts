/**
 * Deduplicates messages that a person has signed more than once: when a private group was merged into another, and when
 * a device repaired a fork of its log. Each shows once, and an edit or a take-back of one copy applies to all.
 */
import { idOf } from './message-log.ts';
import type { Entry } from './message-log.ts';
import { hashOfMessage } from '../keys/group-crypto.ts';

type Position = Pick<Entry, 'author' | 'number'>;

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
 * Parses a message's `origin` field. A message has that field if it is an earlier message signed again under a new id,
 * as when two groups are merged. The field holds the earlier message's id. If the author accidentally gave that id to
 * two messages, the field is `id#hash`, where the message hash says which of the two is meant.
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
  readonly #byOrigin = new Map<string, { readonly entries: Position[]; stored: number }>();
  /**
   * A device's log forks if the device accidentally gives several messages the same id. To repair that, the device
   * signs each of those messages again under a new id, and each new message refers to its original by the string
   * `<reused id>#<hash of the original>`. This maps each reused id to those strings.
   */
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
   * A person's devices may sign the same message several times under different ids, as in a merge of groups, and the
   * app sees only one of these duplicates. This returns the ids of the given entry's duplicates. When the entry arrives
   * or changes, they may have to be hidden from the app, shown, or updated.
   */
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

/**
 * A device can accidentally give two messages the same id, as when it runs on an outdated copy of its data and reuses a
 * sequence number. It repairs that by signing each of the two again under a new id. If `entry` is such a re-signed
 * message, this returns the id that was used twice, and otherwise `undefined`. A device can replace only its own
 * messages in this way.
 */
export function forkedIdOf({ author, origin }: Entry): string | undefined {
  return origin?.startsWith(`${author}/`) === true ? partsOfOrigin(origin)[0] : undefined;
}

/**
 * Whether an edit or a take-back (the second argument) applies to `entry`. That is in doubt only if a device has
 * accidentally given two messages the same id, and has repaired this by signing both again under new ids. An edit or a
 * take-back that names the reused id normally also has a hash, which tells the two messages apart. Release 9ff840f
 * writes no such hash. Without one, the edit or take-back applies to both messages, unless it comes from the device
 * that reused the id. Then it applies to neither, since that device signs it again for the right message.
 */
export function appliesTo(entry: Entry, { author, changes }: Entry): boolean {
  if (changes?.id !== forkedIdOf(entry)) return true;
  return changes?.hash === undefined ? author !== entry.author : entry.origin!.includes(SEPARATOR + changes.hash);
}
