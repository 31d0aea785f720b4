/**
 * The members of a group under protocol v3, and the grants, removals and secrets that a member can sign
 * (docs/protocol/membership.md, "Rules for signing"). `role-statements.ts` has the statements about roles. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { lineOf } from '../../keys/key-access.ts';
import type { KeyRules } from '../../keys/key-access.ts';
import { RANKS } from '../devices-by-person.ts';
import { BaseRoster } from '../roster-base-class.ts';
import { lastOf } from '../membership-state.ts';
import type { EvaluatedGrant } from '../membership-state.ts';
import { CREATION, MAX_REPLACED } from '../statement-types.ts';
import type { Add, Forget, NewSecret, ProfileStatement, Removal, SignedStatement } from '../statement-types.ts';
import { MAX_CLAIMS, MAX_GRANTS, V3State } from './members-from-statements.ts';
import { keepsToForget } from './garbage-collection.ts';
import { GrantTree } from './grant-tree.ts';
import type { GrantNode } from './grant-tree.ts';
import { evaluateFrom, recordedReign } from './owner-succession.ts';
import { kindOf, QUOTAS } from './per-person-evaluation.ts';

/**
 * A node admits nobody once the group has this many grants that have not ended (our choice). Group protocol v2 has the
 * same limit.
 */
const MAX_OPEN = 256;
/**
 * When another device leaves, this one may automatically sign a removal of it, which makes its goodbye final. It does
 * so only while its quota has more than this many removals left. The rest are reserved for removals that its user asks
 * for.
 */
const RESERVED_REMOVALS: number = MAX_OPEN;
/**
 * A new statement gets a Lamport timestamp (`count`) above those of all devices of the same person, but timestamps of
 * the other devices are ignored from this bound on. Without the bound, a stolen device could sign the highest possible
 * timestamp, and the person's other devices could no longer sign its removal.
 */
const MAX_SIBLING_COUNT: number = 2 ** 40;
/**
 * The most statements that a removal lists as still valid, so that it also has room for the last sequence numbers of
 * 256 devices. Only a device that floods the membership log has signed more.
 */
const MAX_KEPT = 3_500;

export class V3Roster extends BaseRoster<V3State> {
  readonly #our: PeerId;
  /**
   * The id of the succession whose owner this device recognises. That statement may not have arrived yet. `undefined`
   * until this device has a grant.
   */
  reign: string | undefined;

  constructor(our: PeerId, creator: PeerId) {
    super(creator, new V3State(new GrantTree(creator, []), CREATION));
    this.#our = our;
  }

  /** The result of the latest evaluation of the membership log. */
  get result(): V3State {
    return this.state;
  }

  /**
   * Evaluates the membership log anew with these statements added.
   * @param lasting the already stored statements to include. By default, all
   * @returns whether anything changed
   */
  merge(statements: readonly SignedStatement[], lasting: readonly SignedStatement[] = this.statements): boolean {
    const tree = new GrantTree(this.creator, [...lasting, ...statements]);
    // Decide which owner this device recognises. The creator is only the default, so if this device's profile or grant
    // names a succession, the owner from that succession takes precedence.
    const wanted = this.reign === CREATION || this.reign === undefined ? recordedReign(tree, this.#our) : this.reign;
    const state = evaluateFrom(tree, wanted ?? CREATION, this.#our);
    const { reign } = state.authority.terms;
    const isAwaited = wanted !== CREATION && !state.pinned.has(wanted ?? '');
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
    return {
      removalsOf: (grant) => state.removalsOf(grant).filter(hasAuthority),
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
   * A key rotation (a `secret` statement) lists the garbage collections (`forget` statements) that its author knew of.
   * These are the ones that a current rotation lists and that have not arrived here: their Lamport timestamps, by the
   * id of the grant under which they were signed.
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
    // A person admits only half as many devices of their own as the limits allow. The other half is reserved for the
    // grants of spare keys, which exist only in backup files until a backup is restored.
    const [grant] = this.grantsOf(by);
    const claims = grant === undefined ? 0 : this.state.tree.claimedBy(grant.claimant).length;
    const hasQuota = isOwn
      ? this.#left(by, 'claim') > QUOTAS.claim / 2 && claims <= MAX_CLAIMS / 2
      : this.#left(by, 'add') > 0;
    return hasRoom && hasQuota && grant?.isUnanswered === false;
  }

  /**
   * How many more removals the device can sign: its remaining quota, plus one for its goodbye, which has a separate
   * quota.
   */
  removalsLeft(by: PeerId): number {
    return this.isIn(by) ? this.#left(by, 'remove') + 1 : 0;
  }

  /** The grant of `by` that has the authority to end `grant`, if any. */
  #authorityOver(by: PeerId, grant: GrantNode): GrantNode | undefined {
    return this.grantsOf(by).find(({ person }) => this.state.authority.mayEnd(person, grant));
  }

  mayRemove(by: PeerId, device: PeerId): boolean {
    return this.isIn(by) && this.grantsOf(device).every((grant) => this.#authorityOver(by, grant) !== undefined);
  }

  add(by: PeerId, device: PeerId, isOwn: boolean, name: string): Add {
    return { type: 'add', ...this.origin(by), device, isOwn, name, reign: this.reign ?? CREATION };
  }

  profile(by: PeerId, name: string, key: Uint8Array): ProfileStatement {
    return { type: 'profile', ...this.origin(by), name, key, reign: this.reign ?? CREATION };
  }

  /**
   * Drafts the next statement that removes these devices. If they are all of a person's devices, it is one `expel`
   * statement for the whole person.
   * @param devices each with the number of its last message that counts. The author's own device comes last
   * @param unseen ids of grants that exist only in backup files, and are to stay valid after the removal
   */
  nextRemoval(by: PeerId, devices: ReadonlyMap<PeerId, number>, unseen: readonly string[]): Removal | undefined {
    const { state } = this;
    const open = [...devices.keys()].flatMap((device) => this.grantsOf(device));
    // If the signer removes itself, too, its own grants go last, and of those the one with the lowest role first. So it
    // keeps the authority for the removals that remain.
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
    // If the removed device has already signed a goodbye, this removal also lists as valid the statements that the
    // goodbye lists and that have not arrived here. Those are grants that exist only in backups, and statements that
    // are still on their way because the goodbye came ahead of them through a keeper's mailbox.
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

  /** Drafts the removal of a grant that exists only in a backup file, and is not in the membership log. */
  revocation(by: PeerId, grant: string): Removal {
    return { type: 'remove', ...this.origin(by), ends: [grant], keeps: [], upTo: 0, isRevocation: true };
  }

  /**
   * Drafts a removal of the next device that is out only by its own goodbye. That makes the departure final: until
   * somebody else has removed it, the device could sign further statements that replace or cancel its goodbye.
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
      if (authority.mayEnd(our.person, tree.grants.get(removal.ends[0]!)!)) return removal;
    }
    return undefined;
  }

  /**
   * Finds the next removal that has lost its effect, as when its author was removed concurrently, and for which the
   * device `by` has the authority. Drafts a new removal in its place.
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
   */
  forget(by: PeerId): Forget | undefined {
    const [grant] = this.grantsOf(by);
    const keeps = grant && keepsToForget(this.state, grant);
    if (keeps === undefined || this.access.isStale) return undefined;
    const statement: Forget = { type: 'forget', ...this.origin(by), keeps };
    const trial = new V3Roster(by, this.creator);
    trial.reign = this.reign;
    trial.merge([...this.statements, { id: 'trial', by, statement, signed: new Uint8Array(0) }]);
    return trial.secrets.join() === this.secrets.join() ? statement : undefined;
  }

  /**
   * Drafts a `secret` statement that replaces all others, also those whose epoch secret this device lacks. So a member
   * who withholds a secret stalls nobody.
   */
  newSecret(by: PeerId, hash: string): NewSecret {
    const ids = [...this.current, ...this.counted<NewSecret>('secret')].map(({ id }) => id);
    const signingGrant = this.signingGrantOf(by);
    const out = this.access.outFor(signingGrant);
    // A key rotation (a `secret` statement) lists the garbage collections (`forget` statements) that its author has
    // heard of. A member who lacks a listed `forget` withholds the group key from every device whose grant it may have
    // dropped. This rotation also lists those that this device has only seen listed, and not received, except any that
    // could have dropped this device's own grant. So if an attacker lists a nonexistent `forget` to lock this device
    // out, the device regains access by rotating the key.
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
