/**
 * Decides which entries a take-back erases: the message, its edits, and any duplicates of it that were signed under
 * other ids, as in a merge of groups. The answer depends only on the members and on the headers of the take-back and
 * the entry, so an erased entry can prove that its erasure is valid by carrying the take-back.
 * docs/protocol/messages.md specifies erasure. Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { isOfApp } from '../app-entry-log.ts';
import { appliesTo, partsOfOrigin } from '../duplicate-messages.ts';
import { idOf, isTakeBack, type Entry } from '../message-log.ts';
import type { Member } from '../../membership/membership-log.ts';
import { hashOfMessage, isDetached } from '../../keys/keyring.ts';

/** Names a message. After a fork an id has two versions, and the hash tells them apart. */
type Name = readonly [id: string, hash?: string | undefined];

type Position = Pick<Entry, 'author' | 'number'>;

/** Whether the take-back names this entry. It does not check who signed the take-back. */
export function isNamedBy(entry: Entry, takeBack: Entry): boolean {
  if (!isDetached(entry.signed) || isTakeBack(entry) || isOfApp(entry) || !appliesTo(entry, takeBack)) return false;
  const names = namesOf(entry);
  return namesOf(takeBack).some((name) => names.some((other) => isSameMessage(name, other)));
}

/** Whether one person wrote both entries: their devices belong to the same person now, or did when they wrote them. */
export function isSamePerson(members: ReadonlyMap<PeerId, Member>, one: Position, other: Position): boolean {
  if (one.author === other.author) return true;
  const [a, b] = [members.get(one.author), members.get(other.author)];
  return a !== undefined && b !== undefined && (a.person === b.person || ownerOf(a, one) === ownerOf(b, other));
}

/** An index of take-backs (entries that delete a message), keyed by the ids of the messages that they delete. */
export class TakeBackTargetMatcher {
  readonly #byId = new Map<string, Set<Entry>>();

  constructor(takeBacks: Iterable<Entry>) {
    for (const takeBack of takeBacks) this.add(takeBack);
  }

  add(takeBack: Entry): void {
    for (const id of idsOf(takeBack)) this.#byId.set(id, (this.#byId.get(id) ?? new Set<Entry>()).add(takeBack));
  }

  delete(takeBack: Entry): void {
    for (const id of idsOf(takeBack)) {
      const others = this.#byId.get(id);
      if (others?.delete(takeBack) === true && others.size === 0) this.#byId.delete(id);
    }
  }

  /** A take-back that covers the entry, if there is one. */
  covering(entry: Entry, members: ReadonlyMap<PeerId, Member>): Entry | undefined {
    if (this.#byId.size === 0) return undefined;
    for (const id of idsOf(entry))
      for (const takeBack of this.#byId.get(id) ?? [])
        if (isSamePerson(members, entry, takeBack) && isNamedBy(entry, takeBack)) return takeBack;
    return undefined;
  }
}

/** A message goes by its own name and by that of its original. An edit or a take-back goes by those of its target. */
function namesOf({ author, number, signed, changes, origin }: Entry): readonly Name[] {
  const name: Name = changes === undefined ? [idOf(author, number), hashOfMessage(signed)] : [changes.id, changes.hash];
  const original = changes === undefined ? origin : changes.origin;
  return original === undefined ? [name] : [name, partsOfOrigin(original)];
}

/** The ids in {@link namesOf}, without the cost of a hash. */
function idsOf({ author, number, changes, origin }: Entry): readonly string[] {
  const id = changes?.id ?? idOf(author, number);
  const original = changes === undefined ? origin : changes.origin;
  return original === undefined ? [id] : [id, partsOfOrigin(original)[0]];
}

/** Compares hashes by prefix, since a change of group protocol v2 has only the start of a hash, or none. */
function isSameMessage([id, hash = '']: Name, [otherId, otherHash = '']: Name): boolean {
  return id === otherId && (hash.startsWith(otherHash) || otherHash.startsWith(hash));
}

function ownerOf({ person, former }: Member, { number }: Position): PeerId {
  return former !== undefined && number <= former.upTo ? former.person : person;
}
