/**
 * The members of a group under protocol v3, and the grants, removals and secrets that a member can sign
 * (docs/protocol/membership.md, "Rules for signing"). `role-statements.ts` has the statements about roles. Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { lineOf, type KeyRules } from '../../keys/key-access.ts';
import { RANKS } from '../devices-by-person.ts';
import { BaseRoster } from '../base-roster.ts';
import { lastOf, type EvaluatedGrant } from '../log-evaluation-result.ts';
import {
  CREATION,
  MAX_REPLACED,
  type Add,
  type Forget,
  type NewSecret,
  type ProfileStatement,
  type Removal,
  type SignedStatement,
  type Statement,
} from '../statement-types.ts';
import { MAX_CLAIMS, MAX_GRANTS, V3State } from './v3-state.ts';
import { keepsToForget } from './garbage-collection.ts';
import { GrantTree, type GrantNode } from './grant-tree.ts';
import { droppedRemovals, evaluateFrom, recordedReign, stateBeforeOwnTakeover } from './owner-succession.ts';
import { kindOf, QUOTAS } from './standing.ts';

/** The most open grants in a group (our choice, as in v2). */
const MAX_OPEN = 256;
/** A device confirms goodbyes only while it has more removals left than this: its user needs the rest. */
const RESERVED_REMOVALS: number = MAX_OPEN;
/** Higher counts of a person's other devices are ignored, or a thief could use up all and prevent its removal. */
const MAX_SIBLING_COUNT: number = 2 ** 40;
/** The most ids in a removal's `keeps`, beside the positions of 256 devices. Only a flood of the log has more. */
const MAX_KEPT = 3_500;

/** The log as one device evaluates it, and the succession that it follows or awaits. */
interface View {
  readonly state: V3State;
  readonly reign: string | undefined;
}

function viewOf(tree: GrantTree, device: PeerId, wanted: string | undefined): View {
  const followed = evaluateFrom(tree, wanted ?? CREATION, device);
  const state = stateBeforeOwnTakeover(followed, device) ?? followed;
  const isAwaited = wanted !== CREATION && !followed.pinned.has(wanted ?? '');
  return { state, reign: isAwaited ? wanted : state.permissions.terms.reign };
}

export class V3Roster extends BaseRoster<V3State> {
  readonly #our: PeerId;
  /** The succession that this device follows, which may not have arrived. `undefined` until it has a grant. */
  reign: string | undefined;
  /** The reign of the member who admitted this device by an any-member link, if that member named one. */
  admittersReign: string | undefined;
  /** The key of the personal link that this device is opening. */
  openedLink: PeerId | undefined;

  constructor(our: PeerId, creator: PeerId) {
    super(creator, new V3State(new GrantTree(creator, []), CREATION));
    this.#our = our;
  }

  /** The result of the latest evaluation of the membership log. */
  get result(): V3State {
    return this.state;
  }

  /**
   * Evaluates the log with new statements, and returns whether anything changed.
   * @param lasting the stored statements to carry over, by default all
   */
  merge(statements: readonly SignedStatement[], lasting: readonly SignedStatement[] = this.statements): boolean {
    const tree = new GrantTree(this.creator, [...lasting, ...statements]);
    // Start from the successor that this device follows, or else from the reign in its profile or its grant.
    const isUndecided = this.reign === CREATION || this.reign === undefined || this.#isReturningIn(tree);
    const wanted = isUndecided ? recordedReign(tree, this.#our, this.admittersReign) : this.reign;
    const own = viewOf(tree, this.#our, wanted);
    const { state, reign } = this.#viewOfLink(own.state) ?? own;
    this.reign = reign;
    const hasMoved = state.permissions.terms.reign !== this.state.permissions.terms.reign;
    return this.adopt(state) || hasMoved;
  }

  /**
   * Whether the log records the reign that this device follows. A profile that a removal has voided still names the
   * device's own takeover, to which it would return once the remover has left.
   */
  get isReignRecorded(): boolean {
    const reign = this.reign ?? CREATION;
    return this.profileBy(this.#our)?.reign === reign && recordedReign(this.state.tree, this.#our) === reign;
  }

  /** A member keeps its own view, or a link would make it follow a takeover without its user's consent. */
  #viewOfLink(own: V3State): View | undefined {
    const { tree } = own;
    const link = this.openedLink;
    if (link === undefined || tree.grantsOf(this.#our).some((grant) => own.isOpen(grant))) return undefined;
    const reign = recordedReign(tree, link);
    return reign === undefined ? undefined : viewOf(tree, link, reign);
  }

  /** A device that has left follows its new inviter, as it would after a restart. */
  #isReturningIn(tree: GrantTree): boolean {
    const our = this.#our;
    const hasNewGrant = tree.grantsOf(our).length > this.state.tree.grantsOf(our).length;
    return hasNewGrant && this.endsOf(our).some(({ by }) => by === our);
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
    const hasAuthority = (one: SignedStatement): boolean => !state.voids.has(one.id) && state.permissions.allows(one);
    const isInOurReign = ({ by }: SignedStatement): boolean =>
      this.profileBy(by)?.reign === state.permissions.terms.reign;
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

  /** The `count` of the newest stored `forget` at each grant. */
  get #forgets(): ReadonlyMap<string, number> {
    const all = this.statements.filter(({ statement }) => statement.type === 'forget');
    return new Map(all.map(({ statement: { place: grantId, count } }) => [grantId, count]));
  }

  /** The `count` of each `forget` that a current secret names and that has not arrived, by grant. */
  get #awaitedForgets(): ReadonlyMap<string, number> {
    const known = this.#forgets;
    const named = this.current.flatMap(({ statement }) => [...(statement.forgot ?? [])]);
    return new Map(named.filter(([grantId, count]) => count > (known.get(grantId) ?? 0)).sort((a, b) => a[1] - b[1]));
  }

  /** The open grants of a device: the highest role first, and unanswered claims last. */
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
   * The signing grant (`place`) and the Lamport timestamp (`count`) of a new statement. The timestamp exceeds those of
   * the device and its person, since garbage collection and the quotas choose statements by their age.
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
    // Backups hold claims that nobody has seen, and they need room, too.
    const [grant] = this.grantsOf(by);
    const claims = grant === undefined ? 0 : this.state.tree.claimedBy(grant.claimant).length;
    const hasQuota = isOwn
      ? this.#left(by, 'claim') > QUOTAS.claim / 2 && claims <= MAX_CLAIMS / 2
      : this.#left(by, 'add') > 0;
    return hasRoom && hasQuota && grant?.isUnanswered === false;
  }

  /** The remaining quota of removals plus one, since a goodbye has a quota of its own. */
  removalsLeft(by: PeerId): number {
    return this.isIn(by) ? this.#left(by, 'remove') + 1 : 0;
  }

  /** The grant of `by` that has the authority to end `grant`, if any. */
  #authorityOver(by: PeerId, grant: GrantNode): GrantNode | undefined {
    return this.grantsOf(by).find(({ person }) => this.state.permissions.mayEnd(person, grant));
  }

  mayRemove(by: PeerId, device: PeerId): boolean {
    return this.isIn(by) && this.grantsOf(device).every((grant) => this.#authorityOver(by, grant) !== undefined);
  }

  add(by: PeerId, device: PeerId, isOwn: boolean, name: string, grantId?: string): Add {
    return { type: 'add', ...this.origin(by, grantId), device, isOwn, name, reign: this.reign ?? CREATION };
  }

  profile(by: PeerId, name: string, key: Uint8Array): ProfileStatement {
    return { type: 'profile', ...this.origin(by), name, key, reign: this.reign ?? CREATION, knowsHeld: true };
  }

  /**
   * Drafts the next statement that removes these devices. If they are all that a person has, it expels the person.
   * @param devices each with the number of its last message that counts. The author's own comes last
   * @param unseen ids of grants for backups that go on working
   */
  nextRemoval(by: PeerId, devices: ReadonlyMap<PeerId, number>, unseen: readonly string[]): Removal | undefined {
    const { state } = this;
    const open = [...devices.keys()].flatMap((device) => this.grantsOf(device));
    // The author ends its own grants after all others, the lowest role first, so that it keeps its authority.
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
    // A confirmation keeps what the goodbye keeps and has not arrived: grants of backups, and statements that a sealed
    // box overtook.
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

  /** Drafts the removal of a backup's grant that nobody has seen. */
  revocation(by: PeerId, grant: string): Removal {
    return { type: 'remove', ...this.origin(by), ends: [grant], keeps: [], upTo: 0, isRevocation: true };
  }

  /** The next removal by which this device makes a goodbye final, which its author could otherwise replace. */
  nextConfirmation(by: PeerId): Removal | undefined {
    const { tree, grants, permissions } = this.state;
    const [our] = this.grantsOf(by);
    const isSenior = (one: GrantNode, grant: GrantNode): boolean =>
      grant !== grant.person && (one === one.person || one.add!.statement.count < grant.add!.statement.count);
    for (const { add, ends } of grants) {
      const grant = tree.grants.get(add)!;
      const isFinal = (end: SignedStatement): boolean =>
        tree.authorGrantOf(end).person !== grant.person || isSenior(tree.authorGrantOf(end), grant);
      if (our === undefined || ends.length === 0 || ends.some(isFinal)) continue;
      const inviter = grant.person.parent?.line.find(({ isKey }) => !isKey)?.person;
      const confirmer = inviter !== undefined && permissions.mayEnd(inviter, grant) ? inviter : permissions.terms.owner;
      const isOurs = our.person === grant.person ? isSenior(our, grant) : our.person === confirmer;
      if (!isOurs || this.#left(by, 'remove') <= RESERVED_REMOVALS) continue;
      const isWhole = ends.some(({ statement }) => statement.last !== undefined);
      const removal = this.#removal(our, isWhole ? grant.claimant : grant, isWhole, new Map(), []);
      if (permissions.mayEnd(our.person, tree.grants.get(removal.ends[0]!)!)) return this.#keepingMembers(by, removal);
    }
    return undefined;
  }

  /**
   * Makes a confirmation leave the members as they are. In a cycle of removals, one that does not count can still
   * decide which others do, and cutting it could let a removed device back in. So the confirmation then keeps those,
   * too. They still do not count.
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

  /** The next removal that was undone, and that this device can sign again. */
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
   * Drafts a `forget` once there is enough to drop, unless it would change the group key, or that key is stale.
   * @param hasAppEntries see {@link keepsToForget}
   */
  forget(by: PeerId, hasAppEntries?: (device: PeerId) => boolean, maxAuthors?: number): Forget | undefined {
    const [grant] = this.grantsOf(by);
    const keeps = grant && keepsToForget(this.state, grant, hasAppEntries, maxAuthors);
    if (keeps === undefined || this.access.isStale) return undefined;
    const statement: Forget = { type: 'forget', ...this.origin(by), keeps };
    return this.#after(by, statement).secrets.join() === this.secrets.join() ? statement : undefined;
  }

  /**
   * Drafts a `secret` that replaces all others, also those that this device lacks. So withholding one stalls nobody.
   */
  newSecret(by: PeerId, hash: string): NewSecret {
    const ids = [...this.current, ...this.counted<NewSecret>('secret')].map(({ id }) => id);
    const signingGrant = this.signingGrantOf(by);
    const out = this.access.outFor(signingGrant);
    // Announce the known `forget`s, also those that have not arrived, except under this grant or its ancestors. So a
    // device that a false announcement locks out regains access by rotating the key.
    const above = new Set(lineOf(signingGrant).map(({ add }) => add));
    const forgot = new Map([...this.#forgets, ...[...this.#awaitedForgets].filter(([at]) => !above.has(at))]);
    const replaces = [...new Set(ids)].slice(0, MAX_REPLACED);
    return { type: 'secret', ...this.origin(by), hash, replaces, out, ...(forgot.size > 0 && { forgot }) };
  }

  /** The statements that prove the owner and the admins, each preceded by its dependencies. */
  get termsProof(): readonly SignedStatement[] {
    const { pinned, permissions } = this.state;
    const successions = this.counted('succession').filter(({ id }) => pinned.has(id));
    const owners = successions.flatMap(
      ({ statement }) => ('owner' in statement && this.state.counted.get(statement.owner)) || [],
    );
    const charters = this.counted('charter').filter((one) => permissions.allows(one));
    return this.withDependencies([...owners, ...successions, ...charters]);
  }

  /** Each counting `forget`, preceded by its dependencies. It tells a forgotten device that it is out. */
  get forgetProof(): readonly SignedStatement[] {
    return this.withDependencies(this.counted('forget'));
  }
}
