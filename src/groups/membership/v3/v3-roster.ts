/**
 * The members of a group under protocol v3, and the grants, removals and secrets that a member can sign
 * (docs/protocol/membership.md, "Rules for signing"). `role-statements.ts` has the statements about roles. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { lineOf } from '../../keys/access-and-rotation-policy.ts';
import type { KeyRules } from '../../keys/access-and-rotation-policy.ts';
import { RANKS } from '../devices-by-person.ts';
import { BaseRoster } from '../roster-base-class.ts';
import { lastOf } from '../log-evaluation-result.ts';
import type { EvaluatedGrant } from '../log-evaluation-result.ts';
import { CREATION, MAX_REPLACED } from '../statement-types.ts';
import type {
  Add,
  Forget,
  NewSecret,
  ProfileStatement,
  Removal,
  SignedStatement,
  Statement,
} from '../statement-types.ts';
import { MAX_CLAIMS, MAX_GRANTS, V3State } from './members-from-statements.ts';
import { keepsToForget } from './garbage-collection.ts';
import { GrantTree } from './grant-tree.ts';
import type { GrantNode } from './grant-tree.ts';
import { droppedRemovals, evaluateFrom, recordedReign, stateBeforeOwnTakeover } from './owner-succession.ts';
import { kindOf, QUOTAS } from './per-person-statement-validity.ts';

/**
 * A node admits nobody once the group has this many grants that have not ended (our choice). Group protocol v2 has the
 * same limit.
 */
const MAX_OPEN = 256;
/**
 * The number of removals that this device reserves for those that its user asks for, out of the limited number that a
 * device may sign. This device also signs removals automatically, of devices that have left by a goodbye, because such
 * a device could otherwise cancel its goodbye with further statements. It stops doing so once it has only this many
 * removals left.
 */
const RESERVED_REMOVALS: number = MAX_OPEN;
/**
 * A new statement gets a Lamport timestamp (its field `count`) above those of the statements that the same person has
 * signed on any device. Timestamps from the person's other devices are ignored if they are at or above this limit.
 * Otherwise, a stolen device could sign a statement with the highest possible timestamp, and the person's remaining
 * devices would have no higher one left for a statement that removes the stolen device.
 */
const MAX_SIBLING_COUNT: number = 2 ** 40;
/**
 * The most ids in a removal's `keeps`, the list of the removed device's statements that stay valid. A statement's size
 * is limited, and the removal of a whole person must also have room for the sequence number of the last valid message
 * of each of their devices, for up to 256 devices. Only a device that spams the membership log signs more statements
 * than this.
 */
const MAX_KEPT = 3_500;

export class V3Roster extends BaseRoster<V3State> {
  readonly #our: PeerId;
  /**
   * Identifies the group's owner as this device sees it: the id of the succession statement that named that owner, or
   * the constant `CREATION` if the owner is the group's creator. The id may be known before the statement itself has
   * arrived. `undefined` until this device has a grant.
   */
  reign: string | undefined;
  /** The reign of the member who admitted this device by an any-member link, if that member named one. */
  admittersReign: string | undefined;

  constructor(our: PeerId, creator: PeerId) {
    super(creator, new V3State(new GrantTree(creator, []), CREATION));
    this.#our = our;
  }

  /** The result of the latest evaluation of the membership log. */
  get result(): V3State {
    return this.state;
  }

  /**
   * Recomputes the group's members from the stored membership statements and the new ones in `statements`.
   * @param lasting the stored statements to carry over, by default all of them. The others are dropped
   * @returns whether anything changed
   */
  merge(statements: readonly SignedStatement[], lasting: readonly SignedStatement[] = this.statements): boolean {
    const tree = new GrantTree(this.creator, [...lasting, ...statements]);
    // Decide whom this device recognises as the group's owner. If it already recognises a successor of the group's
    // creator, start from that successor. Otherwise start from the owner recorded in this device's profile or in the
    // statement that admitted it, and by default from the creator.
    const isUndecided = this.reign === CREATION || this.reign === undefined;
    const wanted = isUndecided ? recordedReign(tree, this.#our, this.admittersReign) : this.reign;
    const followed = evaluateFrom(tree, wanted ?? CREATION, this.#our);
    const state = stateBeforeOwnTakeover(followed, this.#our) ?? followed;
    const { reign } = state.authority.terms;
    const isAwaited = wanted !== CREATION && !followed.pinned.has(wanted ?? '');
    this.reign = isAwaited ? wanted : reign;
    const hasMoved = reign !== this.state.authority.terms.reign;
    return this.adopt(state) || hasMoved;
  }

  protected keyRules(): KeyRules {
    const { state } = this;
    const awaited = this.#awaitedForgets;
    const isWithheld = ({ add }: EvaluatedGrant): boolean => {
      const { isOwn = true, place: grantId = '', count = 0 } = state.tree.grants.get(add)!.add?.statement ?? {};
      return !isOwn && count < (awaited.get(grantId) ?? 0);
    };
    const isRefused = (one: SignedStatement): boolean =>
      one.statement.type === 'add' && !state.counted.has(one.id) && state.isOpen(state.tree.authorGrantOf(one));
    const refused = this.statements.filter(isRefused).map(({ id }) => id);
    const hasAuthority = (one: SignedStatement): boolean => !state.voids.has(one.id) && state.authority.allows(one);
    const isInOurReign = ({ by }: SignedStatement): boolean =>
      this.profileBy(by)?.reign === state.authority.terms.reign;
    const dropped = droppedRemovals(state).map(({ removal }) => removal);
    return {
      removalsOf: (grant) => state.removalsOf(grant).filter((one) => hasAuthority(one) || dropped.includes(one)),
      dropped: dropped
        .filter((one) => state.isOpen(state.tree.authorGrantOf(one)))
        .flatMap(({ statement }) => state.tree.targetsOf(statement).map(({ id }) => id)),
      isOverruled: (grant) => !state.removalsOf(grant).every(hasAuthority),
      hasForeignSecret: () => !this.current.every(isInOurReign),
      isWithheld,
      refused,
    };
  }

  /**
   * The Lamport timestamp of the newest garbage collection (`forget` statement) signed under each grant, by grant id.
   */
  get #forgets(): ReadonlyMap<string, number> {
    const all = this.statements.filter(({ statement }) => statement.type === 'forget');
    return new Map(all.map(({ statement: { place: grantId, count } }) => [grantId, count]));
  }

  /**
   * The `forget` statements (garbage collections of the membership log) that this device knows to exist but has not
   * received. It learns of them from the key rotations that make up the current group key, since a rotation lists the
   * `forget` statements that its author had seen. For each missing statement, this maps the id of its signer's grant to
   * the statement's Lamport timestamp.
   */
  get #awaitedForgets(): ReadonlyMap<string, number> {
    const known = this.#forgets;
    const named = this.current.flatMap(({ statement }) => [...(statement.forgot ?? [])]);
    return new Map(named.filter(([grantId, count]) => count > (known.get(grantId) ?? 0)).sort((a, b) => a[1] - b[1]));
  }

  /**
   * A device's grants that have not ended, the highest role first. Grants that claim the device for a person, and that
   * it has not confirmed, come last.
   */
  grantsOf(device: PeerId): readonly GrantNode[] {
    const { state } = this;
    const rankOf = (grant: GrantNode): number =>
      RANKS.indexOf(state.roleOf(grant)) + (grant.isUnanswered ? RANKS.length : 0);
    return state.grants
      .filter((grant) => grant.device === device && grant.ends.length === 0)
      .map(({ add }) => state.tree.grants.get(add)!)
      .sort((a, b) => rankOf(a) - rankOf(b));
  }

  protected override signingGrantOf(device: PeerId): EvaluatedGrant | undefined {
    const [best] = this.grantsOf(device);
    return this.state.grants.find(({ add }) => add === best?.id);
  }

  /**
   * Returns two fields for a new statement by the device `by`: the id of the grant under which the device signs it
   * (`place`), and its Lamport timestamp (`count`). The timestamp exceeds those of the earlier statements by this
   * person's devices. That order matters, because age decides which statements are garbage-collected, and which ones
   * count if a device signs more than it is allowed to.
   */
  override origin(by: PeerId, grantId: string = this.signingGrantOf(by)!.add): { place: string; count: number } {
    const { tree } = this.state;
    const siblings = tree.people.get(tree.grants.get(grantId)!.person)!;
    const counts = [...tree.grantsOf(by), ...siblings]
      .flatMap(({ statements }) =>
        statements.filter((one) => one.by === by || one.statement.count < MAX_SIBLING_COUNT).slice(-1),
      )
      .map(({ statement }) => statement.count);
    const { isOwn = false, count = 0 } = tree.grants.get(grantId)?.add?.statement ?? {};
    return { place: grantId, count: Math.max(isOwn ? count : 0, ...counts) + 1 };
  }

  #left(by: PeerId, kind: 'add' | 'claim' | 'remove'): number {
    const [grant] = this.grantsOf(by);
    const { tree, counted } = this.state;
    return grant === undefined
      ? 0
      : QUOTAS[kind] - grant.statements.filter((one) => counted.has(one.id) && kindOf(tree, one) === kind).length;
  }

  mayAdd(by: PeerId, isOwn: boolean = false): boolean {
    const { grants } = this.state;
    const hasRoom = grants.length < MAX_GRANTS / 2 && grants.filter(({ ends }) => ends.length === 0).length < MAX_OPEN;
    // A device may admit further devices of its own person only up to half of each of two limits: the claims that one
    // device may sign, and the claims that one person may have. The other half is reserved for the claims that admit
    // the spare keys of backups. Those claims cannot be counted here, since they are published only when a backup is
    // restored.
    const [grant] = this.grantsOf(by);
    const claims = grant === undefined ? 0 : this.state.tree.claimedBy(grant.claimant).length;
    const hasQuota = isOwn
      ? this.#left(by, 'claim') > QUOTAS.claim / 2 && claims <= MAX_CLAIMS / 2
      : this.#left(by, 'add') > 0;
    return hasRoom && hasQuota && grant?.isUnanswered === false;
  }

  /**
   * How many more removal statements the device `by` can sign. The protocol limits how many count under one grant. The
   * result is the unused part of that limit, plus one for the device's removal of itself, which is limited separately.
   */
  removalsLeft(by: PeerId): number {
    return this.isIn(by) ? this.#left(by, 'remove') + 1 : 0;
  }

  /**
   * Checks whether the membership rules allow the device `by` to end `grant` by signing a removal. A device can hold
   * several grants, which may give it different rights, so this returns the first of its grants that allows the
   * removal, or `undefined` if none does.
   */
  #authorityOver(by: PeerId, grant: GrantNode): GrantNode | undefined {
    return this.grantsOf(by).find(({ person }) => this.state.authority.mayEnd(person, grant));
  }

  mayRemove(by: PeerId, device: PeerId): boolean {
    return this.isIn(by) && this.grantsOf(device).every((grant) => this.#authorityOver(by, grant) !== undefined);
  }

  add(by: PeerId, device: PeerId, isOwn: boolean, name: string, grantId?: string): Add {
    return { type: 'add', ...this.origin(by, grantId), device, isOwn, name, reign: this.reign ?? CREATION };
  }

  profile(by: PeerId, name: string, key: Uint8Array): ProfileStatement {
    return { type: 'profile', ...this.origin(by), name, key, reign: this.reign ?? CREATION };
  }

  /**
   * Removing several devices can take several statements. This returns the next one, unsigned, or `undefined` if none
   * is left that the device `by` may sign. If the devices include all of one person's devices, a single `expel`
   * statement can remove that whole person.
   * @param devices the devices to remove, each with the sequence number of its last message that stays valid. If the
   *   signing device removes itself, too, it comes last
   * @param unseen ids of the grants that these devices signed for the spare keys of backups. Those grants exist only in
   *   the backup files, so no member has seen them, but they must stay valid after the removal
   */
  nextRemoval(by: PeerId, devices: ReadonlyMap<PeerId, number>, unseen: readonly string[]): Removal | undefined {
    const { state } = this;
    const open = [...devices.keys()].flatMap((device) => this.grantsOf(device));
    // Choose the next grant to end. If the signing device is among those being removed, end its grants last, from the
    // lowest role to the highest, so that it still has the authority to sign each remaining removal.
    const grant = open.find(({ device }) => device !== by) ?? open.at(-1);
    if (grant === undefined) return undefined;
    const all = state.tree.claimedBy(grant.claimant).filter((one) => state.isOpen(one));
    const isOwnPerson = all.some(({ device }) => device === by);
    const isLast = !isOwnPerson || open.every((one) => all.includes(one));
    const isWhole = unseen.length === 0 && isLast && all.every(({ device }) => devices.has(device));
    const from = isWhole ? this.#authorityOver(by, grant.claimant) : undefined;
    if (from !== undefined) return this.#removal(from, grant.claimant, true, devices, []);
    const signingGrant = grant.device === by ? grant : this.#authorityOver(by, grant);
    return signingGrant && this.#removal(signingGrant, grant, false, devices, unseen);
  }

  #removal(
    from: GrantNode,
    grant: GrantNode,
    isWhole: boolean,
    devices: ReadonlyMap<PeerId, number>,
    unseen: readonly string[],
  ): Removal {
    const { tree, counted, grants } = this.state;
    const targets = (isWhole ? tree.claimedBy(grant) : [grant]).filter((one) => this.state.exists(one));
    const endsOf = ({ id }: GrantNode): readonly Removal[] =>
      grants.find(({ add }) => add === id)!.ends.map(({ statement }) => statement);
    const lastAt = (one: GrantNode): number =>
      this.state.isOpen(one)
        ? (devices.get(one.device) ?? 0)
        : Math.min(...endsOf(one).map((end) => lastOf(end, one.device)));
    const isUnusedKey = ({ id }: SignedStatement): boolean => {
      const key = tree.grants.get(id);
      return key?.isKey === true && this.state.isOpen(key) && !key.statements.some((one) => counted.has(one.id));
    };
    const withKeys = tree.targetsOf({ ends: [grant.id], ...(isWhole && { last: new Map() }) });
    const seen = withKeys.flatMap(({ statements }) =>
      statements.filter((one) => counted.has(one.id) && !isUnusedKey(one)),
    );
    // A removal invalidates the removed device's statements, except those that it lists in `keeps`. Besides the
    // statements that this device has, list two kinds that it lacks: those that the caller passed in `unseen`, such as
    // a grant that exists only in a backup file, and those in the `keeps` of the removed device's goodbye, if it signed
    // one. A goodbye can arrive through a keeper's mailbox before the statements that it lists.
    const kept = [...unseen, ...endsOf(grant).flatMap(({ keeps }) => keeps)].filter((id) => !this.has(id));
    const last = new Map(targets.map((one) => [one.device, lastAt(one)] as const).sort((a, b) => a[1] - b[1]));
    const others = grants.filter(({ add, device }) => device === from.device && add !== from.id);
    const isGoodbye = targets.includes(from);
    return {
      type: 'remove',
      ...this.origin(from.device, from.id),
      ends: [grant.id],
      keeps: [...new Set([...kept, ...seen.map(({ id }) => id)])].slice(0, MAX_KEPT),
      ...(isWhole ? { upTo: 0, last } : { upTo: lastAt(grant) }),
      ...(isGoodbye && {
        knew: others.filter(({ add, ends }) => ends.length > 0 || targets.some(({ id }) => id === add)).length,
      }),
    };
  }

  /**
   * Builds the unsigned removal statement that revokes an unused backup. It ends the backup's grant, which is so far
   * only in the backup file and not in the membership log.
   */
  revocation(by: PeerId, grant: string): Removal {
    return { type: 'remove', ...this.origin(by), ends: [grant], keeps: [], upTo: 0, isRevocation: true };
  }

  /**
   * Finds a device that has left the group by removing itself, and whose departure the device `by` is responsible for
   * confirming. Returns an unsigned removal of that device, or `undefined` if there is none. This second removal makes
   * the departure final: without it, the departed device could sign further statements that replace or cancel its own
   * removal.
   */
  nextConfirmation(by: PeerId): Removal | undefined {
    const { tree, grants, authority } = this.state;
    const [our] = this.grantsOf(by);
    const isSenior = (one: GrantNode, grant: GrantNode): boolean =>
      grant !== grant.person && (one === one.person || one.add!.statement.count < grant.add!.statement.count);
    for (const { add, ends } of grants) {
      const grant = tree.grants.get(add)!;
      const isFinal = (end: SignedStatement): boolean =>
        tree.authorGrantOf(end).person !== grant.person || isSenior(tree.authorGrantOf(end), grant);
      if (our === undefined || ends.length === 0 || ends.some(isFinal)) continue;
      const inviter = grant.person.parent?.line.find(({ isKey }) => !isKey)?.person;
      const confirmer = inviter !== undefined && authority.mayEnd(inviter, grant) ? inviter : authority.terms.owner;
      const isOurs = our.person === grant.person ? isSenior(our, grant) : our.person === confirmer;
      if (!isOurs || this.#left(by, 'remove') <= RESERVED_REMOVALS) continue;
      const isWhole = ends.some(({ statement }) => statement.last !== undefined);
      const removal = this.#removal(our, isWhole ? grant.claimant : grant, isWhole, new Map(), []);
      if (authority.mayEnd(our.person, tree.grants.get(removal.ends[0]!)!)) return this.#keepingMembers(by, removal);
    }
    return undefined;
  }

  /**
   * Makes a confirmation leave the members as they are. If one person's devices remove each other in a cycle, a removal
   * that does not count can still decide which of the others do. A confirmation that invalidated it would break the
   * cycle elsewhere, and let a removed device back in. In that case, the confirmation also keeps the statements of its
   * targets that do not count. They still do not count afterwards, since the cycle is resolved as before.
   */
  #keepingMembers(by: PeerId, confirmation: Removal): Removal {
    const { tree, counted } = this.state;
    const uncounted = tree
      .targetsOf(confirmation)
      .flatMap(({ statements }) => statements.map(({ id }) => id))
      .filter((id) => !counted.has(id));
    const openIn = ({ grants }: V3Roster): string => grants.flatMap(({ id, isOpen }) => (isOpen ? id : [])).join();
    if (uncounted.length === 0 || openIn(this.#after(by, confirmation)) === openIn(this)) return confirmation;
    return { ...confirmation, keeps: [...confirmation.keeps, ...uncounted].slice(0, MAX_KEPT) };
  }

  /** The roster that would result if the device `by` signed `statement`. */
  #after(by: PeerId, statement: Statement): V3Roster {
    const trial = new V3Roster(by, this.creator);
    trial.reign = this.reign;
    trial.merge([...this.statements, { id: 'trial', by, statement, signed: new Uint8Array(0) }]);
    return trial;
  }

  /**
   * A removal of a member can lose its effect, as when the device that signed it was itself removed concurrently. This
   * method finds the next such removal whose target the device `by` is allowed to remove, and returns a new removal of
   * that target, for `by` to sign.
   */
  nextRepetition(by: PeerId): Removal | undefined {
    const { tree } = this.state;
    for (const [{ add, device }, { statement }] of this.access.undone) {
      const targets = tree.targetsOf(statement);
      const { ends, keeps, upTo, last } = statement;
      const again = targets.some(({ id }) => id === add)
        ? { ends, upTo, ...(last && { last }) }
        : { ends: [add], upTo: lastOf(statement, device) };
      const from = this.#authorityOver(by, tree.grants.get(again.ends[0]!)!);
      if (from === undefined || [device, ...targets.map((one) => one.device)].includes(by)) continue;
      return { type: 'remove', ...this.origin(by, from.id), keeps, ...again };
    }
    return undefined;
  }

  /**
   * Drafts a `forget` statement, which garbage-collects this device's obsolete statements, once there are enough of
   * them. Drafts none if it would change the group key, or while that key needs a rotation.
   * @param hasAppEntries see {@link keepsToForget}
   */
  forget(by: PeerId, hasAppEntries?: (device: PeerId) => boolean): Forget | undefined {
    const [grant] = this.grantsOf(by);
    const keeps = grant && keepsToForget(this.state, grant, hasAppEntries);
    if (keeps === undefined || this.access.isStale) return undefined;
    const statement: Forget = { type: 'forget', ...this.origin(by), keeps };
    return this.#after(by, statement).secrets.join() === this.secrets.join() ? statement : undefined;
  }

  /**
   * Drafts a `secret` statement that replaces all others, also those whose epoch secret this device lacks. So a member
   * who withholds a secret stalls nobody.
   */
  newSecret(by: PeerId, hash: string): NewSecret {
    const ids = [...this.current, ...this.counted<NewSecret>('secret')].map(({ id }) => id);
    const signingGrant = this.signingGrantOf(by);
    const out = this.access.outFor(signingGrant);
    // A `forget` statement garbage-collects old membership statements, and each key rotation lists the `forget`
    // statements that its author has heard of. A member who has not received a listed `forget` cannot tell which grants
    // it deleted, and so withholds the group key from every device that may be affected.  The rotation drafted here
    // lists the `forget` statements that this device has received, and also those that it knows only from other
    // rotations' lists. Of the latter, it omits any that could have deleted this device's own grant. So if an attacker
    // lists a nonexistent `forget` to lock this device out, the device regains access by rotating the key.
    const above = new Set(lineOf(signingGrant).map(({ add }) => add));
    const forgot = new Map([...this.#forgets, ...[...this.#awaitedForgets].filter(([at]) => !above.has(at))]);
    const replaces = [...new Set(ids)].slice(0, MAX_REPLACED);
    return { type: 'secret', ...this.origin(by), hash, replaces, out, ...(forgot.size > 0 && { forgot }) };
  }

  /**
   * The statements that prove who the owner and the admins are, each preceded by the statements that a peer needs in
   * order to accept it, such as its author's grant.
   */
  get termsProof(): readonly SignedStatement[] {
    const { pinned, authority } = this.state;
    const successions = this.counted('succession').filter(({ id }) => pinned.has(id));
    const owners = successions.flatMap(
      ({ statement }) => ('owner' in statement && this.state.counted.get(statement.owner)) || [],
    );
    const charters = this.counted('charter').filter((one) => authority.allows(one));
    return this.withDependencies([...owners, ...successions, ...charters]);
  }

  /**
   * Each garbage collection (`forget` statement) that counts, preceded by the statements that it depends on. They prove
   * to a device whose grant was garbage-collected that it is no member.
   */
  get forgetProof(): readonly SignedStatement[] {
    return this.withDependencies(this.counted('forget'));
  }
}
