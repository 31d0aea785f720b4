/**
 * Tombstones: signed take-backs that the message log has dropped, because it was full or their author was removed.
 * Members go on replicating them, since an offline member or a backup may still have the message and not its take-back.
 */
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { Entry } from './message-log.ts';
import { idsOf, wantedBy } from '../sync/built-in-replicas.ts';
import { isDetached, shortHashOfMessage } from '../keys/group-crypto.ts';
import type { SetReplica } from '../sync/anti-entropy.ts';
import { listOf } from './wire-format-codecs.ts';

/**
 * Members keep replicating take-backs that the message log has dropped, as a separate set (the tombstones), so that
 * members who were offline still learn of the deletions. This is the name of that set in anti-entropy, and the database
 * key under which it is saved.
 */
export const TOMBSTONES = 'retractions';
/**
 * The most tombstones that a device stores for one group (our choice). A tombstone is a take-back that is retained
 * after the message log has dropped it. This many add 17 KiB to the summary that anti-entropy sends. Past the limit,
 * the oldest tombstone of the person who has the most tombstones is evicted.
 */
const MAX_TOMBSTONES = 512;
/**
 * Members keep a take-back after the message log has dropped it, since an offline member may still have the deleted
 * message. This is the largest take-back that they keep in this way under group protocol v2, in bytes. A take-back that
 * hearsay itself writes is half that size.
 */
const MAX_BYTES = 512;
/**
 * The size limit, in bytes, for a signed take-back in group protocol v3. It is higher than the limit in v2, because v3
 * messages contain longer hashes.
 */
export const MAX_TAKE_BACK_BYTES = 1_024;

export interface TombstonesPort {
  /** The person to whom a device belongs. `undefined` for a device that was never a member. */
  personOf(device: PeerId): PeerId | undefined;
  /** Decodes signed entries, and returns those whose signatures are valid. */
  read(list: readonly Uint8Array[]): readonly Entry[];
  save(list: readonly Uint8Array[]): void;
  /**
   * Called with the new tombstones that this device has received from another member by anti-entropy. A tombstone is
   * the signed deletion of a message, which members keep replicating after the message log has dropped it.
   */
  came(entries: readonly Entry[]): void;
  /**
   * A device retains take-backs after its message log has dropped them, so that members who were offline still learn of
   * the deletions. When it has more of these than the limit, `MAX_TOMBSTONES`, it evicts some, and passes the evicted
   * ones to this callback.
   */
  evicted(entries: readonly Entry[]): void;
}

export class Tombstones implements SetReplica {
  readonly isSet = true;
  readonly #port: TombstonesPort;
  /**
   * The tombstones: take-backs that the message log has dropped, and that are retained here instead. Each is keyed by
   * the first 32 hex digits of its hash.
   */
  readonly #all: Map<string, Entry>;

  constructor(port: TombstonesPort, saved: readonly Entry[]) {
    this.#port = port;
    this.#all = new Map(saved.map((entry) => [shortHashOfMessage(entry.signed), entry]));
  }

  get entries(): readonly Entry[] {
    return [...this.#all.values()];
  }

  /**
   * Saves the take-backs among these entries in a set of limited size outside the message log, so that they still
   * replicate after the log has dropped them.
   * @returns the take-backs that were saved, except any that were evicted at once because the set was full
   */
  retain(entries: readonly Entry[]): readonly Entry[] {
    const kept = entries.filter(({ changes, signed }) => changes?.isTakenBack === true && fits(signed));
    if (kept.length === 0) return kept;
    const before = this.entries;
    for (const entry of kept) this.#all.set(shortHashOfMessage(entry.signed), entry);
    while (this.#all.size > MAX_TOMBSTONES) this.#evictOne();
    const isHeld = ({ signed }: Entry): boolean => this.#all.has(shortHashOfMessage(signed));
    this.#port.save(this.entries.map(({ signed }) => signed));
    if (before.length + kept.length > MAX_TOMBSTONES) this.#port.evicted(before.filter((entry) => !isHeld(entry)));
    return kept.filter(isHeld);
  }

  summary(): readonly string[] | undefined {
    return this.#all.size === 0 ? undefined : [...this.#all.keys()].sort();
  }

  lacks(theirs: unknown): boolean {
    return idsOf(theirs).some((id) => !this.#all.has(id));
  }

  missing(theirs: unknown): Uint8Array | undefined {
    const isWanted = wantedBy(theirs);
    const list = [...this.#all].flatMap(([id, { signed }]) => (isWanted(id) ? [signed] : []));
    return list.length === 0 ? undefined : encodePayload(list, Infinity);
  }

  merge(bytes: Uint8Array): boolean {
    const list = listOf(bytes).filter((one) => fits(one) && !this.#all.has(shortHashOfMessage(one)));
    const genuine = this.#port.read(list.slice(0, MAX_TOMBSTONES));
    const added = this.retain(genuine.filter(({ author }) => this.#port.personOf(author) !== undefined));
    this.#port.came(added);
    return added.length > 0;
  }

  /**
   * Evicts one of the retained take-backs (tombstones), when there are too many. The choice is deterministic, so that
   * all members converge on the same set.
   */
  #evictOne(): void {
    const byPerson = new Map<string, (readonly [string, Entry])[]>();
    for (const pair of this.#all) {
      const person = this.#port.personOf(pair[1].author) ?? '';
      if (!byPerson.has(person)) byPerson.set(person, []);
      byPerson.get(person)!.push(pair);
    }
    const [largest] = [...byPerson].sort(([a, one], [b, other]) => other.length - one.length || (a < b ? -1 : 1));
    const [oldest] = largest![1].sort(([a, one], [b, other]) => one.order - other.order || (a < b ? -1 : 1));
    this.#all.delete(oldest![0]);
  }
}

function fits(signed: Uint8Array): boolean {
  return signed.length <= (isDetached(signed) ? MAX_TAKE_BACK_BYTES : MAX_BYTES);
}
