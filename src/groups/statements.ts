/**
 * What members of a group sign about each other, and an index that finds it by place. Pure.
 */
import type { PeerId } from '../ids.ts';

/** In place of the statement that lets the creator in. */
export const CREATION = 'creation';

/** Where a statement comes from. */
interface Origin {
  /** The statement that let the author in, or {@link CREATION}. */
  readonly place: string;
  /** One more than the highest that the author's person has used. It stands for a time that no clock can spoil. */
  readonly count: number;
}

/** Lets a device in. `isOwn`: it belongs to the person who says so, once it agrees. Otherwise it is a new person. */
export interface Add extends Origin {
  readonly type: 'add';
  readonly device: PeerId;
  readonly isOwn: boolean;
  readonly name: string;
  /** It is no device, but a key that can let one in: that of a link or of a backup. */
  readonly isKey?: boolean | undefined;
  /** Set if a node signed it without its user's word: how many ended grants of the device it knew. */
  readonly knew?: number | undefined;
  /** In v3: the succession that the author follows. */
  readonly reign?: string;
}

/** Ends places of a device. Members remove themselves to leave. */
export interface Removal extends Origin {
  readonly type: 'remove';
  /** Only in v2. A removal of v3 has one grant in `ends`, and names no device. */
  readonly device?: PeerId | undefined;
  readonly ends: readonly string[];
  /** The device's statements that still count. */
  readonly keeps: readonly string[];
  /** The device's last message that still counts. */
  readonly upTo: number;
  /** Set in an `expel` of v3, which ends all grants of a person. It takes the place of `upTo`. */
  readonly last?: Positions;
  /** In a goodbye of v3: how many other grants of its device the author knew to have ended. */
  readonly knew?: number | undefined;
  /** In v3: it ends the grant of a backup that nobody has seen, so its author never forgets it. */
  readonly isRevocation?: boolean | undefined;
}

/** The last message of each device. A device that is not listed has 0. */
export type Positions = ReadonlyMap<PeerId, number>;

/** A device agrees to belong to the person who let it in. */
export interface Agreement extends Origin {
  readonly type: 'agree';
}

/** What the person is called, and the key for letters to this device. */
export interface Profile extends Origin {
  readonly type: 'profile';
  readonly name: string;
  readonly key: Uint8Array;
  /** In v3: the succession that the device follows. */
  readonly reign?: string;
}

/** A new part of the group's key, in place of others. */
export interface NewSecret extends Origin {
  readonly type: 'secret';
  readonly hash: string;
  readonly replaces: readonly string[];
  /** The first 8 bytes of the id of each grant that the author knew to have ended. See `key-access.ts`. */
  readonly out?: Uint8Array | undefined;
  /** In v3: the count of the newest {@link Forget} that the author knew at each place. */
  readonly forgot?: ReadonlyMap<string, number> | undefined;
}

// The types from here to `Forget` exist only in v3. docs/protocol/membership.md describes their fields.

/** Makes a person a reader. */
export interface Restriction extends Origin {
  readonly type: 'restrict';
  readonly grant: string;
  readonly keeps: readonly string[];
  readonly last: Positions;
}

/** Ends restrictions. */
export interface Release extends Origin {
  readonly type: 'release';
  readonly ends: readonly string[];
  readonly last: Positions;
}

/** Who may invite: all members but readers, or only the owner and the admins. */
export type Inviters = 'members' | 'admins';

interface Roles extends Origin {
  readonly reign: string;
  readonly admins: readonly string[];
  readonly inviters: Inviters;
  readonly keeps: readonly string[];
  readonly voids: readonly string[];
}

/** The owner names the admins. */
export interface Charter extends Roles {
  readonly type: 'charter';
  readonly replaces: readonly string[];
}

/** Names a new owner: a handover if the owner signs it, and otherwise a proposal. */
export interface Succession extends Roles {
  readonly type: 'succession';
  readonly owner: string;
}

/** Drops the author's earlier statements that are no longer needed. */
export interface Forget extends Origin {
  readonly type: 'forget';
  readonly keeps: readonly string[];
}

/** Of a later version. We only store it and pass it on. */
interface Unknown extends Origin {
  readonly type: 'unknown';
}

type OfV2 = Add | Removal | Agreement | Profile | NewSecret | Unknown;
export type Statement = OfV2 | Restriction | Release | Charter | Succession | Forget;

export interface Said<S extends Statement = Statement> {
  /** The SHA-256 of `signed` in hex. Before v3, its first half. */
  readonly id: string;
  readonly by: PeerId;
  readonly statement: S;
  readonly signed: Uint8Array;
}

/** Devices that one device can let in or remove, in its life (our choice). */
export const MAX_SAID = 128;
/** Secrets that a new one can replace: two for each of 256 devices. */
export const MAX_REPLACED = 512;
/**
 * Statements of each type that a place can have: of the last three, the newest, and room for what a removal keeps.
 */
export const QUOTAS: Readonly<Record<OfV2['type'], number>> = {
  add: MAX_SAID,
  remove: MAX_SAID,
  agree: 1,
  profile: 2,
  secret: 2,
  unknown: 16,
};

export class Statements {
  readonly #all: ReadonlyMap<string, Said>;
  readonly #byPlace = new Map<string, Said[]>();
  readonly #removals = new Map<string, Said<Removal>[]>();
  readonly #found = new Map<string, readonly Said[]>();
  readonly #overruling = new Map<string, readonly Said<Removal>[]>();

  constructor(creator: PeerId, given: Iterable<Said>) {
    this.#all = new Map([...given].map((one) => [one.id, one]));
    for (const one of [...this.#all.values()].sort(byAge)) {
      const { statement, by } = one;
      const add = this.#addOf(statement.place);
      const device = statement.place === CREATION ? creator : add?.device;
      if (by !== device || (add?.isOwn === true && statement.count <= add.count)) continue;
      listAt(this.#byPlace, statement.place).push(one);
      if (statement.type === 'remove')
        for (const place of new Set(statement.ends)) listAt(this.#removals, place).push(one as Said<Removal>);
    }
  }

  /** Whether that statement lets in a device of the same person. */
  isOwn({ id, statement }: Said): boolean {
    return (
      statement.type === 'add' &&
      statement.isOwn &&
      (this.#byPlace.get(id) ?? []).some((one) => one.statement.type === 'agree')
    );
  }

  /** The removals that name the place, by the person itself and those above. Who can overrule others comes first. */
  removalsOf(place: string): readonly Said<Removal>[] {
    return once(this.#overruling, place, () => this.#removalsOf(place));
  }

  #removalsOf(place: string): readonly Said<Removal>[] {
    const people = this.#above(place);
    const rank = (one: Said): number => people.indexOf(this.#personAt(one.statement.place));
    return [...(this.#removals.get(place) ?? [])]
      .filter((one) => rank(one) >= 0)
      .sort((a, b) => rank(b) - rank(a) || this.#since(a) - this.#since(b) || byAge(a, b));
  }

  /** What the device has said from that place, with bounds. Nobody can push out what a removal by others keeps. */
  at(place: string, device: PeerId): readonly Said[] {
    return once(this.#found, place, () => this.#at(place, device));
  }

  #at(place: string, device: PeerId): readonly Said[] {
    const said = this.#byPlace.get(place) ?? [];
    const kept = this.removalsOf(place).flatMap(({ by, statement }) => (by === device ? [] : statement.keeps));
    const ofPlace = new Map(said.map((one) => [one.id, one]));
    const first = [...new Set(kept)].flatMap((id) => ofPlace.get(id) ?? []);
    const isLasting = ({ statement: { type } }: Said): boolean =>
      type === 'add' || type === 'remove' || type === 'agree';
    const left = new Map(Object.entries(QUOTAS));
    return [...new Set([...first, ...said.filter(isLasting), ...[...said].reverse()])]
      .filter(({ statement: { type } }) => {
        left.set(type, left.get(type)! - 1);
        return left.get(type)! >= 0;
      })
      .sort(byAge);
  }

  /** When the author's place began, among those of the same person. */
  #since({ statement: { place } }: Said): number {
    const add = this.#all.get(place);
    return add !== undefined && this.isOwn(add) ? add.statement.count : 0;
  }

  #addOf(place: string): Add | undefined {
    const statement = this.#all.get(place)?.statement;
    return statement?.type === 'add' ? statement : undefined;
  }

  /** The first place of the person who has that place. */
  #personAt(place: string): string {
    let first = place;
    for (let add = this.#all.get(first); add !== undefined && this.isOwn(add); add = this.#all.get(first))
      first = add.statement.place;
    return first;
  }

  /** The person at that place, who let that one in, and so on up to the creator. */
  #above(place: string): readonly string[] {
    const people = [this.#personAt(place)];
    for (let add = this.#addOf(people[0]!); add !== undefined; add = this.#addOf(people.at(-1)!))
      people.push(this.#personAt(add.place));
    return people;
  }
}

/** By count. Equal ones happen if somebody cheats, or if two devices speak at once. */
export function byAge(a: Said, b: Said): number {
  return a.statement.count - b.statement.count || (a.id < b.id ? -1 : 1);
}

function listAt<T>(lists: Map<string, T[]>, key: string): T[] {
  return once(lists, key, () => []);
}

function once<T>(results: Map<string, T>, key: string, make: () => T): T {
  const result = results.get(key) ?? make();
  results.set(key, result);
  return result;
}
