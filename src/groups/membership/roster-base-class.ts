/**
 * The base of `V2Roster` and `V3Roster`: read-only queries on an evaluated membership log. The subclasses evaluate the
 * statements by the rules of their protocol version, and draft new ones. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { Grant } from './grants.ts';
import { KeyAccess, lineOf } from '../keys/key-access.ts';
import type { KeyRules } from '../keys/key-access.ts';
import type { Expulsion, Member } from './membership-log.ts';
import { lastOf, personAt } from './membership-state.ts';
import type { MembershipState, EvaluatedGrant } from './membership-state.ts';
import { isSingledOut } from './singled-out-devices.ts';
import { byAge } from './statement-types.ts';
import type {
  Add,
  Agreement,
  NewSecret,
  ProfileStatement,
  Removal,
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
   * Ids of grants that were ended in this or an earlier evaluation of the membership log. `KeyAccess` uses them to
   * notice a removal that has stopped counting.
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
      grants.set(evaluated, { ...grant, isOwn: this.#isClaimed(evaluated), isOpen: ends.length === 0 });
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

  has(id: string): boolean {
    return this.state.stored.has(id);
  }

  isIn(device: PeerId): boolean {
    return this.members.get(device)?.isIn === true;
  }

  /** Whether the device is no longer a member because another device removed it, and not because it left. */
  isRemoved(device: PeerId): boolean {
    const grants = this.state.grants.filter((grant) => grant.device === device);
    // A device that was admitted several times may have been removed once and have left another time. It counts as
    // having left if its goodbye came last, that is, if it knew of all its grants when it signed the goodbye. That is
    // so if the goodbye ends all the grants. It is also so if the goodbye ends one, and its field `knew`, the number of
    // the device's grants that had already ended, equals at least the number of the others.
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
   * The id of a grant, not ended, by which another device of the same user claims `device` as its own, if `device` has
   * yet to confirm that claim with an `agree` statement.
   * @param person the user's first device in this group
   * @param isOwn whether another device is linked to this one by `node.me`
   */
  toAgree(device: PeerId, person: PeerId, isOwn: (other: PeerId) => boolean = () => false): string | undefined {
    return this.state.grants.find((grant) => {
      const { under, home, ends } = grant;
      if (grant.device !== device || ends.length > 0 || home !== undefined || !this.#isClaimed(grant)) return false;
      return under !== undefined && (personAt(under).device === person || isOwn(under.device));
    })?.add;
  }

  #isClaimed({ add }: EvaluatedGrant): boolean {
    const statement = this.state.counted.get(add)?.statement;
    return statement?.type === 'add' && statement.isOwn;
  }

  /** The hashes of the epoch secrets that make the group key, sorted so that all members derive the same key. */
  get secrets(): readonly string[] {
    return [...new Set(this.current.map(({ statement }) => statement.hash))].sort();
  }

  /** The `secret` statements that count and that no other `secret` replaces. They name the {@link secrets}. */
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

  /** The counting `add` statements that admitted the device. */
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
   * The removals that prove that a device is no member: those that ended the device's grants and, if an `add` of the
   * device does not count, those that ended the grants of that `add`'s signer.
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
          // This `add` does not count, and the device is to be shown why. Its signer may have been removed and
          // readmitted since. So also include the removals that ended the grant under which the `add` was signed.
          reasons.push(...(grants.find(({ add }) => add === statement.place)?.ends ?? []));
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
      // A device that a person claims as their own acts for that person only with its `agree` statement, so the `agree`
      // is a dependency of the `add`.
      take(agreements.get(one.id));
      // The receiver may hold a removal of this statement's author that does not count here, because the remover was
      // removed in turn. So the removals of the remover are dependencies, too: they make the receiver disregard that
      // removal.
      for (const { statement } of overruled as readonly SignedStatement<Removal>[])
        if (statement.ends.includes(one.statement.place)) {
          for (const end of grants.find(({ add }) => add === statement.place)?.ends ?? []) take(end);
          // If two devices of one person remove each other, the one that was admitted first wins, provided that it has
          // signed a statement that the other's removal would invalidate. So the result includes one such statement. A
          // peer that has only the returned statements then finds the same winner.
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
   * The spare keys (of backups) that `by` should remove: those of people who have no device left in the group, and whom
   * the person of `by` admitted, directly or through others.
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

  protected signingGrantOf(device: PeerId): EvaluatedGrant | undefined {
    const open = this.state.grants.filter((grant) => grant.device === device && grant.ends.length === 0);
    // Any member can sign a grant that claims another's device as its own. So a device prefers to sign under a grant
    // that is no claim, or one that it has confirmed with an `agree` statement. An unconfirmed claim is the last
    // resort.
    return open.find((grant) => grant.home !== undefined || !this.#isClaimed(grant)) ?? open[0];
  }

  protected origin(
    by: PeerId,
    grantId: string = this.signingGrantOf(by)?.add ?? '',
  ): { readonly place: string; readonly count: number } {
    const person = this.members.get(by)?.person;
    const counts = this.statements
      .filter((one) => this.members.get(one.by)?.person === person || one.id === grantId)
      .map(({ statement }) => statement.count);
    return { place: grantId, count: Math.max(0, ...counts) + 1 };
  }

  protected counted<S extends Statement>(type: S['type']): SignedStatement<S>[] {
    return [...this.state.counted.values()].filter((one): one is SignedStatement<S> => one.statement.type === type);
  }
}

/**
 * Derives one `Member` for each device from its grants: a grant that has not ended wins, or else the one under which
 * most messages count. Link keys are left out.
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
