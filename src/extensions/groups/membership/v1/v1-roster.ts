/**
 * Evaluates the membership statements of group protocol v1, in any order of arrival (docs/protocol/appendix-v1.md).
 * Sans-I/O.
 *
 *   - The creator is a member. Every member can admit others.
 *   - A member can remove those whom they admitted, directly or through others. So no two people can remove each other.
 *   - A removal names the last message and the statements that still count. So a removed device cannot backdate a
 *     message or an admission.
 *   - A device that left or was removed can be admitted again.
 */
import { assert } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { v1NameOf } from './v1-name.ts';
import type { Member } from '../membership-log.ts';

export type V1Statement =
  /** Admits a device. With `isOwn`, it joins the author's person if it agrees. Otherwise it is a new person. */
  | {
      readonly type: 'add';
      readonly device: PeerId;
      readonly isOwn: boolean;
      readonly name: string;
      readonly at: number;
    }
  | V1Removal
  /** A device names its person, and gives that person's name in plain characters. */
  | { readonly type: 'profile'; readonly person: PeerId; readonly name: string; readonly at: number }
  /** The person's name with all characters. It counts while its plain form equals the name in the profile. */
  | { readonly type: 'name'; readonly name: string; readonly at: number }
  /** A type that this release does not know. The statement is stored and forwarded, and has no effect. */
  | { readonly type: 'unknown'; readonly at: number };

/** Ends the grants of a device that `adds` lists. A member leaves by removing itself. */
export interface V1Removal {
  readonly type: 'remove';
  readonly device: PeerId;
  /** The ids of the `add` statements whose grants end. */
  readonly adds: readonly string[];
  /** The ids of the removed device's statements that still count. */
  readonly keeps: readonly string[];
  /** The sequence number of the removed device's last message that still counts. */
  readonly upTo: number;
  /** The hash of a new epoch secret that only the remaining members get. Empty if the device removes itself. */
  readonly secret: string;
}

export interface SignedV1Statement<S extends V1Statement = V1Statement> {
  /** The statement's id: a hash of its signed bytes, shortened to 32 hex digits. */
  readonly id: string;
  readonly by: PeerId;
  readonly statement: S;
  readonly signed: Uint8Array;
}

/** The most devices in a group, and the most that one person may admit (our choice). */
export const MAX_DEVICES = 256;
export const MAX_ADMITTED = 32;
/** The most grants in a group, and by one device, when those that have ended count, too (our choice). */
const MAX_GRANTS: number = 4 * MAX_DEVICES;
const MAX_GRANTS_EACH: number = 4 * MAX_ADMITTED;
/** The most statements of unknown types that each device can have (our choice). The newest stay. */
const MAX_UNKNOWN_EACH = 16;
/** The id of the creator's grant, which no `add` makes. */
const CREATION = 'creation';

/** The admission of a device by one `add`. A device that was admitted twice has two grants. */
export interface V1Grant {
  readonly add: string;
  readonly device: PeerId;
  readonly person: PeerId;
  /** The grant of the inviter, that of the inviter's inviter, and so on up to the creator. */
  readonly above: readonly V1Grant[];
  /** Set once the grant has ended: the ids of the device's statements that still count. */
  keeps?: ReadonlySet<string>;
  upTo: number;
}

type Add = Extract<V1Statement, { type: 'add' }>;
type Profile = Extract<V1Statement, { type: 'profile' }>;
type Name = Extract<V1Statement, { type: 'name' }>;
type Unknown = Extract<V1Statement, { type: 'unknown' }>;

export class V1Roster {
  readonly creator: PeerId;
  #statements: ReadonlyMap<string, SignedV1Statement> = new Map();
  #grants: readonly V1Grant[] = [];
  #members: ReadonlyMap<PeerId, Member> = new Map();

  constructor(creator: PeerId) {
    this.creator = creator;
    this.#read([]);
  }

  /**
   * Adds statements, and drops those that do not count.
   * @returns whether anything changed
   */
  learn(statements: readonly SignedV1Statement[]): boolean {
    const before = [...this.#statements.keys()];
    this.#read([...this.#statements.values(), ...statements]);
    return before.length !== this.#statements.size || before.some((id) => !this.#statements.has(id));
  }

  /** All statements that count. */
  get statements(): readonly SignedV1Statement[] {
    return [...this.#statements.values()];
  }

  has(id: string): boolean {
    return this.#statements.has(id);
  }

  /** All grants that count. Each comes after the grant of its inviter, so the creator's is first. */
  get evaluatedGrants(): readonly V1Grant[] {
    return this.#grants;
  }

  get members(): ReadonlyMap<PeerId, Member> {
    return this.#members;
  }

  /** The person's name: the full form if it matches the plain one, and otherwise the plain form. */
  nameOf(person: PeerId): string {
    const plain = this.plainNameOf(person);
    const full = newestName(this.#signedBy<Name>(person, 'name'));
    return full !== undefined && v1NameOf(full, person.slice(0, 8)) === plain ? full : plain;
  }

  /**
   * The person's name in the characters that a v1 `profile` may have: from their newest profile, or else from the `add`
   * of their first device.
   */
  plainNameOf(person: PeerId): string {
    const profiles = this.#signedBy<Profile>(person, 'profile');
    const given = this.#all<Add>('add').filter(({ statement }) => statement.device === person);
    return newestName(profiles.length > 0 ? profiles : given) ?? person.slice(0, 8);
  }

  #signedBy<S extends V1Statement>(person: PeerId, type: S['type']): SignedV1Statement<S>[] {
    return this.#all<S>(type).filter(({ by }) => this.#members.get(by)?.person === person);
  }

  /** The device's newest `profile` or `name` statement, as `type` selects. */
  lastOf(device: PeerId, type: 'profile' | 'name'): SignedV1Statement<Profile | Name> | undefined {
    return this.#all<Profile | Name>(type)
      .filter(({ by }) => by === device)
      .sort(byAge)
      .at(-1);
  }

  /** The hashes of the epoch secrets of all removals, sorted so that all members derive the same key. */
  get secrets(): readonly string[] {
    const hashes = this.#all<V1Removal>('remove').map(({ statement }) => statement.secret);
    return [...new Set(hashes)].filter((hash) => hash !== '').sort();
  }

  #all<S extends V1Statement>(type: S['type']): SignedV1Statement<S>[] {
    return allOf<S>(this.statements, type);
  }

  #read(given: readonly SignedV1Statement[]): void {
    const all = new Map(given.map((one) => [one.id, one]));
    const sorted = [...all.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    const { grants, counted } = grantsIn(this.creator, sorted);
    this.#grants = grants;
    this.#members = membersIn(grants);
    const spoken = sorted.filter(
      ({ by, id, statement: { type } }) =>
        type !== 'add' &&
        type !== 'remove' &&
        grants.some(({ device, keeps }) => device === by && keeps?.has(id) !== false),
    );
    for (const { id } of [
      ...newestOf(allOf<Profile>(spoken, 'profile')).values(),
      ...newestOf(allOf<Name>(spoken, 'name')).values(),
      ...[...byAuthor(allOf<Unknown>(spoken, 'unknown')).values()].flatMap((all) =>
        [...all].sort(byAge).slice(-MAX_UNKNOWN_EACH),
      ),
    ])
      counted.add(id);
    this.#statements = new Map(sorted.filter(({ id }) => counted.has(id)).map((one) => [one.id, one]));
  }
}

/**
 * Finds all grants from the creator downwards, since only the holders of grants above a grant can end it.
 * @param sorted by id, so that all members get the same result
 */
function grantsIn(
  creator: PeerId,
  sorted: readonly SignedV1Statement[],
): { readonly grants: readonly V1Grant[]; readonly counted: Set<string> } {
  assert(
    sorted.every(({ id }, i) => i === 0 || sorted[i - 1]!.id < id),
    'statements are evaluated in the order of their ids',
  );
  const adds = byAuthor(allOf<Add>(sorted, 'add'));
  const profiles = newestOf(allOf<Profile>(sorted, 'profile'));
  const removals = allOf<V1Removal>(sorted, 'remove');
  const grants: V1Grant[] = [];
  const counted = new Set<string>();
  const line: V1Grant[] = [{ add: CREATION, device: creator, person: creator, above: [], upTo: Infinity }];
  for (let grant = line.shift(); grant !== undefined && grants.length < MAX_GRANTS; grant = line.shift()) {
    const ends = endsOf(grant, removals, grants);
    if (counted.has(grant.add) || (ends.length === 0 && !hasRoom(grants, grant.above[0]?.person))) continue;
    if (ends.length > 0) {
      grant.keeps = new Set(
        ends[0]!.statement.keeps.filter((id) => ends.every(({ statement }) => statement.keeps.includes(id))),
      );
      grant.upTo = Math.min(...ends.map(({ statement }) => statement.upTo));
    }
    grants.push(grant);
    for (const id of [grant.add, ...ends.map((end) => end.id)]) counted.add(id);
    const { keeps, person, above } = grant;
    for (const {
      id,
      statement: { device, isOwn },
    } of (adds.get(grant.device) ?? []).filter((add) => keeps?.has(add.id) !== false).slice(0, MAX_GRANTS_EACH)) {
      const isOwnDevice = isOwn && profiles.get(device)?.statement.person === person;
      const below: V1Grant = {
        add: id,
        device,
        person: isOwnDevice ? person : device,
        above: [grant, ...above],
        upTo: Infinity,
      };
      // A person's devices come first, since each of them can remove those whom one of them admitted.
      if (isOwnDevice) line.unshift(below);
      else line.push(below);
    }
  }
  return { grants, counted };
}

/**
 * Whether the size limits of the group and of each inviter allow one more grant.
 * @param by the person who would sign it
 */
function hasRoom(grants: readonly V1Grant[], by: PeerId | undefined): boolean {
  const open = grants.filter(({ keeps }) => keeps === undefined);
  return (
    open.length < MAX_DEVICES &&
    open.filter(({ above: [up] }) => by !== undefined && up?.person === by).length < MAX_ADMITTED
  );
}

function allOf<S extends V1Statement>(
  statements: readonly SignedV1Statement[],
  type: S['type'],
): SignedV1Statement<S>[] {
  return statements.filter((one): one is SignedV1Statement<S> => one.statement.type === type);
}

function byAuthor<S extends V1Statement>(
  statements: readonly SignedV1Statement<S>[],
): ReadonlyMap<PeerId, readonly SignedV1Statement<S>[]> {
  const found = new Map<PeerId, SignedV1Statement<S>[]>();
  for (const one of statements) found.set(one.by, [...(found.get(one.by) ?? []), one]);
  return found;
}

/**
 * The removals that end a grant: one of each author who has the authority.
 * @param grants the grants that were evaluated before this one
 */
function endsOf(
  grant: V1Grant,
  removals: readonly SignedV1Statement<V1Removal>[],
  grants: readonly V1Grant[],
): readonly SignedV1Statement<V1Removal>[] {
  const ends = new Map<PeerId, SignedV1Statement<V1Removal>>();
  for (const removal of removals) {
    const {
      by,
      statement: { device, adds },
    } = removal;
    if (device !== grant.device || !adds.includes(grant.add) || ends.has(by)) continue;
    if (by === device || grant.above.some((up) => isFor(up, grant, removal, grants))) ends.set(by, removal);
  }
  return [...ends.values()];
}

/**
 * Whether a statement has the authority of `up`, a grant above `grant`: its author is the device of `up`, or another
 * device of that person.
 */
function isFor(
  up: V1Grant,
  grant: V1Grant,
  { by, id }: Pick<SignedV1Statement, 'by' | 'id'>,
  grants: readonly V1Grant[],
): boolean {
  return grants.some(
    (one) =>
      one.device === by &&
      one.keeps?.has(id) !== false &&
      (one === up || (one.person === up.person && up.person !== grant.person)),
  );
}

function membersIn(grants: readonly V1Grant[]): ReadonlyMap<PeerId, Member> {
  const members = new Map<PeerId, Member>();
  for (const { device, person, keeps, upTo } of grants) {
    const before = members.get(device);
    if (before === undefined || (!before.isIn && (keeps === undefined || upTo > before.upTo)))
      members.set(device, { device, person, isIn: keeps === undefined, upTo });
  }
  return members;
}

/** Picks, for each device, the statement with the latest timestamp among the given statements that it signed. */
function newestOf<S extends Profile | Name>(
  statements: readonly SignedV1Statement<S>[],
): ReadonlyMap<PeerId, SignedV1Statement<S>> {
  const newest = new Map<PeerId, SignedV1Statement<S>>();
  for (const one of statements)
    if (one.statement.at >= (newest.get(one.by)?.statement.at ?? -Infinity)) newest.set(one.by, one);
  return newest;
}

function newestName(statements: readonly SignedV1Statement<Add | Profile | Name>[]): string | undefined {
  return [...statements].sort(byAge).at(-1)?.statement.name;
}

function byAge(
  a: SignedV1Statement<Exclude<V1Statement, V1Removal>>,
  b: SignedV1Statement<Exclude<V1Statement, V1Removal>>,
): number {
  return a.statement.at - b.statement.at || (a.id < b.id ? -1 : 1);
}
