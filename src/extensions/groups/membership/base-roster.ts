/**
 * The base of `V2Roster` and `V3Roster`: read-only queries on an evaluated membership log. The subclasses evaluate the
 * statements by the rules of their protocol version, and draft new ones. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Grant } from './grants.ts';
import { KeyAccess, lineOf, type KeyRules } from '../keys/key-access.ts';
import type { Cut, Expulsion, Member } from './membership-log.ts';
import { lastOf, personAt, type MembershipState, type EvaluatedGrant } from './log-evaluation-result.ts';
import { isSingledOut } from './individually-removed-devices.ts';
import {
  byAge,
  type Add,
  type Agreement,
  type NewSecret,
  type ProfileStatement,
  type Removal,
  type Restriction,
  type SignedStatement,
  type Statement,
} from './statement-types.ts';

interface Profiles {
  /** The newest profile of each device. */
  readonly ofDevice: ReadonlyMap<PeerId, SignedStatement<ProfileStatement>>;
  readonly names: ReadonlyMap<PeerId | undefined, string>;
}

export abstract class BaseRoster<State extends MembershipState = MembershipState> {
  readonly creator: PeerId;
  protected state: State;
  /** Every device that is or was a member. */
  members: ReadonlyMap<PeerId, Member>;
  /** Ids of grants that this device has ever seen ended. If a removal is undone, its target still gets no key. */
  #witnessed: ReadonlySet<string> = new Set();
  /** The next three fields are derived from `state` on demand, and reset by {@link adopt}. */
  #access: KeyAccess | undefined;
  #grants: readonly Grant[] | undefined;
  #profiles: Profiles | undefined;

  constructor(creator: PeerId, state: State) {
    this.creator = creator;
    this.state = state;
    this.members = membersIn(state.grants);
  }

  /** Installs a new evaluation and clears the caches. Returns whether the stored statements changed. */
  protected adopt(state: State): boolean {
    const before = this.state.stored;
    const ended = this.state.grants.filter(({ add, ends }) => ends.length > 0 || this.#witnessed.has(add));
    this.#witnessed = new Set(ended.map(({ add }) => add));
    this.#access = this.#grants = this.#profiles = undefined;
    this.state = state;
    this.members = membersIn(state.grants);
    return before.size !== state.stored.size || [...state.stored.keys()].some((id) => !before.has(id));
  }

  /** The rules for who may have the group key, as far as they depend on the protocol version. */
  protected abstract keyRules(): KeyRules;

  get access(): KeyAccess {
    if (this.#access !== undefined) return this.#access;
    const secrets = { counted: this.counted<NewSecret>('secret'), current: this.current };
    return (this.#access = new KeyAccess(this.keyRules(), this.state, secrets, this.#witnessed));
  }

  get grants(): readonly Grant[] {
    if (this.#grants !== undefined) return this.#grants;
    const grants = new Map<EvaluatedGrant | undefined, Grant>();
    for (const evaluated of this.state.grants) {
      const { add: id, device, under, ends } = evaluated;
      const grant = { id, device, person: personAt(evaluated).add, under: grants.get(under) };
      grants.set(evaluated, { ...grant, isOwn: this.isClaimed(evaluated), isOpen: ends.length === 0 });
    }
    return (this.#grants = [...grants.values()]);
  }

  get statements(): readonly SignedStatement[] {
    return [...this.state.stored.values()];
  }

  /** Devices whose only grants do not count, since a removal of the signer does not keep them. */
  get uncounted(): readonly PeerId[] {
    const named = this.statements.flatMap(({ statement }) =>
      statement.type === 'add' && statement.isKey !== true ? statement.device : [],
    );
    return [...new Set(named)].filter((device) => !this.#wasAdmitted(device));
  }

  get liftedCuts(): readonly Cut[] {
    const { grants, counted } = this.state;
    const ended = grants.flatMap(({ device, ends }) =>
      ends.flatMap(({ by, statement }) => (by === device ? [] : { device, upTo: lastOf(statement, device) })),
    );
    const unseated = this.statements.flatMap(({ id, statement }) =>
      statement.type === 'add' && !counted.has(id) ? { device: statement.device, upTo: 0 } : [],
    );
    return [...ended, ...unseated].filter(({ device }) => this.isIn(device));
  }

  /** A held grant admits nobody, although it makes its device a former member. */
  #wasAdmitted(device: PeerId): boolean {
    const member = this.members.get(device);
    if (member === undefined || member.isIn) return member !== undefined;
    return this.state.grants.some((grant) => grant.device === device && grant.isHeld !== true);
  }

  /** The people who never got in because a removal by `by` cut their admission, or an inviter's: names by device. */
  cutOffBy(by: PeerId): ReadonlyMap<PeerId, string> {
    const { grants, stored } = this.state;
    const isCutOff = (add: SignedStatement | undefined): boolean => {
      if (add === undefined) return false;
      const { place } = add.statement;
      return (
        grants.find((grant) => grant.add === place)?.ends.some((end) => end.by === by) ?? isCutOff(stored.get(place))
      );
    };
    const found = new Map<PeerId, string>();
    for (const one of stored.values()) {
      const { statement: add } = one;
      if (add.type === 'add' && !add.isOwn && add.isKey !== true && !this.#wasAdmitted(add.device) && isCutOff(one))
        found.set(add.device, add.name);
    }
    return found;
  }

  has(id: string): boolean {
    return this.state.stored.has(id);
  }

  isIn(device: PeerId): boolean {
    return this.members.get(device)?.isIn === true;
  }

  /** Whether the device is no longer a member because another device removed it, and not because it left. */
  isRemoved(device: PeerId): boolean {
    const grants = this.state.grants.filter((grant) => grant.device === device);
    // The device has left if its goodbye came last: it ends all grants, or one, and `knew` covers the others.
    const isLastWord = ({ by, statement }: SignedStatement<Removal>): boolean =>
      by === device &&
      (grants.every(({ add }) => statement.ends.includes(add)) || (statement.knew ?? -1) + 1 >= grants.length);
    if (this.isIn(device) || grants.some(({ ends }) => ends.some(isLastWord))) return false;
    return grants.some(({ ends }) => !ends.some(({ by }) => by === device));
  }

  /** Whether another device of the same person has removed the device and stayed in the group, as after a loss. */
  isSingledOut(device: PeerId): boolean {
    return this.state.grants.some((grant) => grant.device === device && isSingledOut(this.state, grant));
  }

  get expulsions(): readonly Expulsion[] {
    const personOf = (device: PeerId): PeerId | undefined => this.members.get(device)?.person;
    return this.state.grants.flatMap(({ add: grant, device, isKey, isHeld, ends }) =>
      isKey || isHeld === true || ends.some(({ by }) => personOf(by) === personOf(device))
        ? []
        : ends.map(({ by, statement: { count } }) => ({ grant, device, by, count })),
    );
  }

  /** The name in the person's newest profile, or else in the `add` of their first device. */
  hasName(person: PeerId): boolean {
    return this.#indexed.names.has(person);
  }

  nameOf(person: PeerId): string {
    return this.#indexed.names.get(person) ?? person.slice(0, 8);
  }

  /** The device's newest profile. */
  profileBy(device: PeerId): ProfileStatement | undefined {
    return this.#indexed.ofDevice.get(device)?.statement;
  }

  /** The device's newest profile, preceded by the statements that admitted the device. */
  profileProofOf(device: PeerId): readonly SignedStatement[] {
    const profile = this.#indexed.ofDevice.get(device);
    return profile === undefined ? [] : this.withDependencies([profile]);
  }

  get #indexed(): Profiles {
    if (this.#profiles !== undefined) return this.#profiles;
    const [adds, profiles] = [
      this.counted<Add>('add').sort(byAge),
      this.counted<ProfileStatement>('profile').sort(byAge),
    ];
    const names = new Map<PeerId | undefined, string>(adds.map(({ statement }) => [statement.device, statement.name]));
    for (const { by, statement } of profiles) names.set(this.members.get(by)?.person, statement.name);
    return (this.#profiles = { ofDevice: new Map(profiles.map((one) => [one.by, one])), names });
  }

  /** Whether the device is the spare key of a backup: a further device of a person that has signed no profile. */
  isSpare(device: PeerId): boolean {
    const { isIn, person } = this.members.get(device) ?? { isIn: false };
    return isIn && person !== device && this.profileBy(device) === undefined;
  }

  /**
   * The id of an open grant by which the device's user claims it, if the device has yet to sign an `agree`.
   * @param person the user's first device in this group
   * @param isOwn whether another device is linked to this one
   */
  toAgree(device: PeerId, person: PeerId, isOwn: (other: PeerId) => boolean = () => false): string | undefined {
    return this.state.grants.find((grant) => {
      const { under, home, ends } = grant;
      if (grant.device !== device || ends.length > 0 || home !== undefined || !this.isClaimed(grant)) return false;
      return under !== undefined && (personAt(under).device === person || isOwn(under.device));
    })?.add;
  }

  protected isClaimed({ add }: EvaluatedGrant): boolean {
    const statement = this.state.counted.get(add)?.statement;
    return statement?.type === 'add' && statement.isOwn;
  }

  /** The hashes of the epoch secrets that make the group key, sorted so that all members derive the same key. */
  get secrets(): readonly string[] {
    return [...new Set(this.current.map(({ statement }) => statement.hash))].sort();
  }

  /** The `secret` statements that count and that none replaces. They name the {@link secrets}. */
  get current(): readonly SignedStatement<NewSecret>[] {
    const all = this.counted<NewSecret>('secret');
    const replaced = new Set(all.flatMap(({ statement }) => statement.replaces));
    return all.filter(({ id }) => !replaced.has(id));
  }

  /** The removals that count, newest first. */
  get removals(): readonly SignedStatement[] {
    return [...new Set(this.state.grants.flatMap(({ ends }) => ends))].sort(byAge).reverse();
  }

  /** Whether a counting removal names that grant. The grant itself need not have arrived. */
  isRevoked(grant: string): boolean {
    return this.counted<Removal>('remove').some(({ statement }) => statement.ends.includes(grant));
  }

  /** The `add` statements for this device that the membership rules accept. */
  addsOf(device: PeerId): readonly SignedStatement[] {
    return this.counted<Add>('add').filter(({ statement }) => statement.device === device);
  }

  /** The removals that ended the device's grants. Empty while the device is a member. */
  endsOf(device: PeerId): readonly SignedStatement[] {
    return this.isIn(device)
      ? []
      : this.state.grants.filter((grant) => grant.device === device).flatMap(({ ends }) => ends);
  }

  /**
   * The proof that a device is no member: its removals, and for a rejected `add`, those that removed or restricted its
   * signer, and so on upwards.
   */
  reasonsAgainst(device: PeerId): readonly SignedStatement[] {
    const asked = new Set([device]);
    const { counted, grants } = this.state;
    const reasons: SignedStatement[] = [];
    for (const one of asked) {
      reasons.push(...this.endsOf(one));
      for (const { id, by, statement } of this.statements)
        if (statement.type === 'add' && statement.device === one && !this.isIn(one) && !counted.has(id)) {
          asked.add(by);
          // The signer may have been readmitted under another grant, so take the removals of the grant that it used.
          reasons.push(...(grants.find(({ add }) => add === statement.place)?.ends ?? []));
          // Under protocol v3, the signer's person may instead have been made a reader, who cannot admit anybody.
          const person = this.members.get(by)?.person ?? by;
          reasons.push(...this.counted<Restriction>('restrict').filter(({ statement }) => statement.last.has(person)));
        }
    }
    return reasons;
  }

  /** These statements, preceded by all that a peer with an empty log needs in order to count them. */
  withDependencies(statements: readonly SignedStatement[]): readonly SignedStatement[] {
    const { counted, grants } = this.state;
    const overruled = this.statements.filter(({ id, statement }) => statement.type === 'remove' && !counted.has(id));
    const agreements = new Map(this.counted<Agreement>('agree').map((one) => [one.statement.place, one]));
    const found = new Set<SignedStatement>();
    const take = (one: SignedStatement | undefined): void => {
      if (one === undefined || found.has(one)) return;
      take(counted.get(one.statement.place));
      found.add(one);
      // A claimed device acts for its person only together with its `agree`.
      take(agreements.get(one.id));
      // The receiver may know a removal of the statement's author, and not the removal that overrules that one.
      for (const { statement } of overruled as readonly SignedStatement<Removal>[])
        if (statement.ends.includes(one.statement.place)) {
          for (const end of grants.find(({ add }) => add === statement.place)?.ends ?? []) take(end);
          // Where devices remove each other, the oldest one's statement that the removal does not keep decides.
          const { ends, keeps } = statement;
          take([...counted.values()].find((said) => ends.includes(said.statement.place) && !keeps.includes(said.id)));
        }
    };
    statements.forEach(take);
    return [...found];
  }

  /** Drafts the `agree` by which a device confirms the claim in `grant`. */
  agreement(by: PeerId, grant?: string): Agreement {
    return { type: 'agree', ...this.origin(by, grant) };
  }

  /** The spare keys of people whose devices are all out, and whom the person of `by` admitted, directly or not. */
  orphans(by: PeerId): readonly PeerId[] {
    const our = this.signingGrantOf(by);
    const open = this.state.grants.filter(({ ends }) => ends.length === 0);
    const isOrphan = ({ home }: EvaluatedGrant): boolean =>
      home !== undefined &&
      home.ends.length > 0 &&
      lineOf(home.under).some((one) => our !== undefined && personAt(one) === personAt(our)) &&
      open.every((one) => one.home !== home || this.isSpare(one.device));
    return open.filter(isOrphan).map(({ device }) => device);
  }

  /** The grant under which the device signs its statements. */
  protected abstract signingGrantOf(device: PeerId): EvaluatedGrant | undefined;

  /** The signing grant (`place`) and the Lamport timestamp (`count`) of a new statement. */
  protected abstract origin(by: PeerId, grantId?: string): { readonly place: string; readonly count: number };

  protected counted<S extends Statement>(type: S['type']): SignedStatement<S>[] {
    return [...this.state.counted.values()].filter((one): one is SignedStatement<S> => one.statement.type === type);
  }
}

/** One `Member` for each device: an open grant wins, or else the one that keeps most messages. Keys are left out. */
function membersIn(grants: readonly EvaluatedGrant[]): ReadonlyMap<PeerId, Member> {
  const members = new Map<PeerId, Member>();
  const isClosedHeld = ({ isHeld, ends }: EvaluatedGrant): boolean => isHeld === true && ends.length > 0;
  for (const grant of [...grants.filter((one) => !isClosedHeld(one)), ...grants.filter(isClosedHeld)]) {
    const { device, isKey, ends } = grant;
    if (isKey) continue;
    const upTo = Math.min(...ends.map(({ statement }) => lastOf(statement, device)));
    const member = { device, person: personAt(grant).device, isIn: ends.length === 0, upTo };
    const before: Member = members.get(device) ?? member;
    // A held grant only raises the last message. The device stays with its person.
    if (isClosedHeld(grant)) {
      members.set(device, { ...before, upTo: Math.max(before.upTo, upTo) });
      continue;
    }
    const [best, other] = !before.isIn && upTo > before.upTo ? [member, before] : [before, member];
    const former = other.isIn || other.person === best.person ? before.former : other;
    members.set(device, former === undefined ? best : { ...best, former });
  }
  return members;
}
