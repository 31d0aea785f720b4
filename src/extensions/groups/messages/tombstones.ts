/**
 * Tombstones: signed take-backs that the message log has dropped, because it was full or their author was removed.
 * Members go on replicating them, since an offline member or a backup may still have the message and not its take-back.
 */
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { Entry } from './message-log.ts';
import { idsOf, wantedBy } from '../sync/built-in-replicas.ts';
import { isDetached, shortHashOfMessage } from '../keys/keyring.ts';
import type { SetReplica } from '../sync/anti-entropy.ts';
import { listOf } from './wire-format-codecs.ts';

/** The name of the replica, and the key under which it is saved. */
export const TOMBSTONES = 'retractions';
/** The most tombstones (our choice: 17 KiB of summary). Past it, the person with the most loses the oldest. */
const MAX_TOMBSTONES = 512;
/** The largest tombstone under group protocol v2, in bytes. An honest take-back has half as many. */
const MAX_BYTES = 512;
/** The largest take-back since group protocol v3, whose hashes are longer, in bytes. */
export const MAX_TAKE_BACK_BYTES = 1_024;

export interface TombstonesPort {
  /** The person to whom a device belongs. `undefined` for a device that was never a member. */
  personOf(device: PeerId): PeerId | undefined;
  /** Decodes signed entries, and returns those whose signatures are valid. */
  read(list: readonly Uint8Array[]): readonly Entry[];
  save(list: readonly Uint8Array[]): void;
  /** Called with the new tombstones from a member's delta. */
  came(entries: readonly Entry[]): void;
  /** Called with the tombstones that the limit has evicted. */
  evicted(entries: readonly Entry[]): void;
}

export class Tombstones implements SetReplica {
  readonly isSet = true;
  readonly #port: TombstonesPort;
  /** The tombstones, by their short hash. */
  readonly #all: Map<string, Entry>;

  constructor(port: TombstonesPort, saved: readonly Entry[]) {
    this.#port = port;
    this.#all = new Map(saved.map((entry) => [shortHashOfMessage(entry.signed), entry]));
  }

  get entries(): readonly Entry[] {
    return [...this.#all.values()];
  }

  /** Retains the take-backs among these entries. @returns those that are not evicted at once */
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

  /** Evicts one tombstone. The choice is deterministic, so that all members converge on the same set. */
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
