/**
 * The base of `V2Roster` and `V3Roster`: read-only queries on an evaluated membership log. The subclasses evaluate the
 * statements by the rules of their protocol version, and draft new ones. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { Grant } from './grants.ts';
import { KeyAccess, lineOf } from '../keys/access-and-rotation-policy.ts';
import type { KeyRules } from '../keys/access-and-rotation-policy.ts';
import type { Expulsion, Member } from './membership-log.ts';
import { lastOf, personAt } from './log-evaluation-result.ts';
import type { MembershipState, EvaluatedGrant } from './log-evaluation-result.ts';
import { isSingledOut } from './individually-removed-devices.ts';
import { byAge } from './statement-types.ts';
import type {
  Add,
  Agreement,
  NewSecret,
  ProfileStatement,
  Removal,
  Restriction,
  SignedStatement,
  Statement,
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
  /**
   * Ids of the grants that this device has seen ended by a removal, now or at any earlier time when it computed the
   * group's members. A statement that arrives later can invalidate a removal. If that happens, these ids let the device
   * notice it, and keep withholding the group key from the removed device.
   */
  #witnessed: ReadonlySet<string> = new Set();
  /**
   * `#access` (who may have the group key), `#grants` and `#profiles` are caches, computed on demand and cleared
   * whenever the membership log is evaluated anew.
   */
  #access: KeyAccess | undefined;
  #grants: readonly Grant[] | undefined;
  #profiles: Profiles | undefined;

  constructor(creator: PeerId, state: State) {
    this.creator = creator;
    this.state = state;
    this.members = membersIn(state.grants);
  }

  /**
   * Installs a new evaluation of the membership log, and clears the caches derived from the previous one.
   * @returns whether the set of stored statements has changed
   */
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

  /**
   * Devices that an `add` names but that never became members, as when the signer was removed by a member who had not
   * seen that `add`.
   */
  get uncounted(): readonly PeerId[] {
    const named = this.statements.flatMap(({ statement }) =>
      statement.type === 'add' && statement.isKey !== true ? statement.device : [],
    );
    return [...new Set(named)].filter((device) => !this.members.has(device));
  }

  /**
   * The people who were never members here, because a removal by the device `by` has cut off their admission or
   * that of an inviter. Maps the device of each to the name in its `add`.
   */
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
      if (add.type === 'add' && !add.isOwn && add.isKey !== true && !this.members.has(add.device) && isCutOff(one))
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
    // A device that was admitted several times has several grants, and may have been removed once and have left another
    // time. It is considered to have left if its goodbye (its removal of itself) was the last of these events. That is
    // the case if the goodbye ends all of the device's grants. It is also the case if the goodbye ends one grant, and
    // the device already knew that all its other grants had ended. The goodbye's field `knew` says how many ended
    // grants the device knew of.
    const isLastWord = ({ by, statement }: SignedStatement<Removal>): boolean =>
      by === device &&
      (grants.every(({ add }) => statement.ends.includes(add)) || (statement.knew ?? -1) + 1 >= grants.length);
    if (this.isIn(device) || grants.some(({ ends }) => ends.some(isLastWord))) return false;
    return grants.some(({ ends }) => !ends.some(({ by }) => by === device));
  }

  /**
   * Whether `device` was removed by another device of the same person, and that other device stayed in the group. This
   * happens, for example, when a user loses a phone and uses their laptop to remove it.
   */
  isSingledOut(device: PeerId): boolean {
    return this.state.grants.some((grant) => grant.device === device && isSingledOut(this.state, grant));
  }

  get expulsions(): readonly Expulsion[] {
    const personOf = (device: PeerId): PeerId | undefined => this.members.get(device)?.person;
    return this.state.grants.flatMap(({ add: grant, device, isKey, ends }) =>
      isKey || ends.some(({ by }) => personOf(by) === personOf(device))
        ? []
        : ends.map(({ by, statement: { count } }) => ({ grant, device, by, count })),
    );
  }

  /** The name in the person's newest profile, or else in the `add` of their first device. */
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

  /**
   * Whether the device is the spare key of a backup. Such a key is recognised as a member that is not its person's
   * first device, and that has signed no profile.
   */
  isSpare(device: PeerId): boolean {
    const { isIn, person } = this.members.get(device) ?? { isIn: false };
    return isIn && person !== device && this.profileBy(device) === undefined;
  }

  /**
   * Finds a claim that `device` has yet to confirm with an `agree` statement: an `add` by which another device of the
   * same user admitted `device` as that user's own. Claims whose grants have ended are ignored.
   * @param person the user's first device in this group
   * @param isOwn whether another device is in the user's device group (`node.me`)
   * @returns the id of the claim's grant, or `undefined` if there is no such claim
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

  /**
   * The key rotations (statements of type `secret`) that count, and that no later rotation has superseded. Each has the
   * hash of one of the epoch secrets from which the current group key is derived.
   */
  get current(): readonly SignedStatement<NewSecret>[] {
    const all = this.counted<NewSecret>('secret');
    const replaced = new Set(all.flatMap(({ statement }) => statement.replaces));
    return all.filter(({ id }) => !replaced.has(id));
  }

  /** The removals that count, newest first. */
  get removals(): readonly SignedStatement[] {
    return [...new Set(this.state.grants.flatMap(({ ends }) => ends))].sort(byAge).reverse();
  }

  /**
   * Whether the grant with this id is ended by a removal statement that the membership rules accept. The answer can be
   * true even if this device has not yet received the statement that makes the grant.
   */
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
   * The statements that prove that a device is not a member. They include the removals of the device itself. If the
   * membership rules reject an `add` statement that would have admitted the device, they also include the statements
   * that removed its signer or made the signer a reader, and so on for the devices that admitted the signer.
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
          // This `add` does not count, and the result must prove why. If its signer was removed and later readmitted,
          // `endsOf` returns no removals for the signer, who is a member again. So look up the grant that the signer
          // held when it signed the `add`, and include the removals that ended that grant.
          reasons.push(...(grants.find(({ add }) => add === statement.place)?.ends ?? []));
          // Under protocol v3, the signer's person may instead have been made a reader, who cannot admit anybody.
          const person = this.members.get(by)?.person ?? by;
          reasons.push(...this.counted<Restriction>('restrict').filter(({ statement }) => statement.last.has(person)));
        }
    }
    return reasons;
  }

  /**
   * Returns the given membership statements together with those that they depend on, such as the `add` statements that
   * admitted their signers. The result is enough for a peer with an empty membership log to accept the given statements
   * as valid.
   */
  withDependencies(statements: readonly SignedStatement[]): readonly SignedStatement[] {
    const { counted, grants } = this.state;
    const overruled = this.statements.filter(({ id, statement }) => statement.type === 'remove' && !counted.has(id));
    const agreements = new Map(this.counted<Agreement>('agree').map((one) => [one.statement.place, one]));
    const found = new Set<SignedStatement>();
    const take = (one: SignedStatement | undefined): void => {
      if (one === undefined || found.has(one)) return;
      take(counted.get(one.statement.place));
      found.add(one);
      // If this statement is an `add` by which a person admits a device as their own, it takes effect only once that
      // device has confirmed it with an `agree` statement. So the result must include that `agree`, too.
      take(agreements.get(one.id));
      // Suppose that A signed this statement, B removed A, and C removed B, which invalidated B's removal of A. A peer
      // that has only B's removal of A would reject the statement. So also include C's removal of B as a dependency.
      for (const { statement } of overruled as readonly SignedStatement<Removal>[])
        if (statement.ends.includes(one.statement.place)) {
          for (const end of grants.find(({ add }) => add === statement.place)?.ends ?? []) take(end);
          // When two devices of one person remove each other, the device that was admitted first stays, but only if it
          // has signed a statement that would stop counting if it were removed. So also return one such statement: one
          // that was signed under a grant that this removal ends, and that the removal does not list in `keeps`. A peer
          // that has only the returned statements then agrees with this node on which device stays.
          const { ends, keeps } = statement;
          take([...counted.values()].find((said) => ends.includes(said.statement.place) && !keeps.includes(said.id)));
        }
    };
    statements.forEach(take);
    return [...found];
  }

  /**
   * Drafts an `agree` statement, by which a device confirms that it belongs to the person who claimed it.
   * @param grant the id of the grant that makes the claim
   */
  agreement(by: PeerId, grant?: string): Agreement {
    return { type: 'agree', ...this.origin(by, grant) };
  }

  /**
   * The spare keys that the device `by` should remove from the group, because their owners have no device left in it. A
   * spare key is the key in a backup that admits a restored device. Only owners whom the user of `by` admitted,
   * directly or through other members, are considered.
   */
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

  /**
   * A device has one grant for each time that it was admitted, and each statement that it signs names one of them as
   * its authorisation. Returns the grant that the device's new statements should name.
   */
  protected abstract signingGrantOf(device: PeerId): EvaluatedGrant | undefined;

  /**
   * Returns two fields for a new statement by the device `by`: `place`, the id of the grant that authorises the device
   * to sign the statement, and `count`, the statement's Lamport timestamp.
   */
  protected abstract origin(by: PeerId, grantId?: string): { readonly place: string; readonly count: number };

  protected counted<S extends Statement>(type: S['type']): SignedStatement<S>[] {
    return [...this.state.counted.values()].filter((one): one is SignedStatement<S> => one.statement.type === type);
  }
}

/**
 * Derives one `Member` for each device. A device that was admitted more than once has several grants. Its `Member` is
 * then based on a grant that has not ended or, if all have, on the one whose removal leaves the most of the device's
 * messages valid. Grants of link keys and spare keys are skipped, since those are not devices.
 */
function membersIn(grants: readonly EvaluatedGrant[]): ReadonlyMap<PeerId, Member> {
  const members = new Map<PeerId, Member>();
  for (const grant of grants) {
    const { device, isKey, ends } = grant;
    if (isKey) continue;
    const upTo = Math.min(...ends.map(({ statement }) => lastOf(statement, device)));
    const member = { device, person: personAt(grant).device, isIn: ends.length === 0, upTo };
    const before: Member = members.get(device) ?? member;
    const [best, other] = !before.isIn && upTo > before.upTo ? [member, before] : [before, member];
    const former = other.isIn || other.person === best.person ? before.former : other;
    members.set(device, former === undefined ? best : { ...best, former });
  }
  return members;
}
