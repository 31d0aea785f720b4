/** The members of a group under protocol v2, and the statements that a member can sign about them. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { TranslatedV1 } from '../v1/translation-to-v2.ts';
import { isLinkKey, lineOf } from '../../keys/access-and-rotation-policy.ts';
import type { KeyRules } from '../../keys/access-and-rotation-policy.ts';
import { BaseRoster } from '../roster-base-class.ts';
import { personAt } from '../log-evaluation-result.ts';
import type { EvaluatedGrant } from '../log-evaluation-result.ts';
import { hasRoom, evaluateV2, MAX_GRANTS } from './members-from-statements.ts';
import { StatementIndex } from './statement-index.ts';
import { MAX_REPLACED, MAX_PER_GRANT, QUOTAS } from '../statement-types.ts';
import type { Add, NewSecret, ProfileStatement, Removal, SignedStatement, Statement } from '../statement-types.ts';

/**
 * The number of removals that a device reserves for those that its user asks for (our choice). In v2, a device can sign
 * only `MAX_PER_GRANT` removals under one grant. It may also sign one automatically when another device leaves, so that
 * the departed device cannot get back in by overriding its own goodbye. It does that only while it has more than this
 * many removals left.
 */
const RESERVED_REMOVALS: number = MAX_PER_GRANT / 2;

export class V2Roster extends BaseRoster {
  #v1: TranslatedV1 = { statements: [], secrets: [] };

  constructor(creator: PeerId) {
    super(creator, evaluateV2(creator, []));
  }

  /**
   * Adds statements.
   * @param earlier the translated v1 statements of an upgraded group
   * @returns whether anything changed
   */
  merge(statements: readonly SignedStatement[], earlier: TranslatedV1 = this.#v1): boolean {
    const lasting = this.own;
    this.#v1 = earlier;
    return this.adopt(evaluateV2(this.creator, [...earlier.statements, ...lasting, ...statements]));
  }

  protected signingGrantOf(device: PeerId): EvaluatedGrant | undefined {
    const open = this.state.grants.filter((grant) => grant.device === device && grant.ends.length === 0);
    // A person can admit a device as one of their own, but any member could falsely do so with someone else's device.
    // So the device prefers to sign under a grant that does not declare it to be the inviter's own device, or under one
    // whose declaration it has confirmed with an `agree` statement. It uses an unconfirmed grant only if it has no
    // other.
    return open.find((grant) => grant.home !== undefined || !this.isClaimed(grant)) ?? open[0];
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

  protected keyRules(): KeyRules {
    let index: StatementIndex | undefined;
    return { removalsOf: (grant) => (index ??= new StatementIndex(this.creator, this.statements)).removalsOf(grant) };
  }

  /** The stored statements that were signed under v2, without the translations from v1. */
  get own(): readonly SignedStatement[] {
    const earlier = new Set(this.#v1.statements);
    return this.statements.filter((one) => !earlier.has(one));
  }

  /**
   * The hashes of the current epoch secrets, sorted. In a group that was upgraded from protocol v1, they include each
   * secret from v1 until a key rotation (a statement of type `secret`) lists that secret as replaced.
   */
  override get secrets(): readonly string[] {
    const replaced = new Set(this.counted<NewSecret>('secret').flatMap(({ statement }) => statement.replaces));
    const earlier = this.#v1.secrets.filter((hash) => !replaced.has(hash));
    return [...new Set([...earlier, ...super.secrets])].sort();
  }

  /**
   * Whether a statement in the format of group protocol v1 is invalid because its author was removed after the group's
   * upgrade to v2. Such a statement stays valid only if each of those removals lists it in `keeps`.
   */
  isTooLate({ by, id }: Pick<SignedStatement, 'by' | 'id'>): boolean {
    const earlier = new Set(this.#v1.statements);
    const ends = this.state.grants.flatMap((grant) => (grant.device === by ? grant.ends : []));
    return ends.some((end) => !earlier.has(end) && !end.statement.keeps.includes(id));
  }

  /**
   * Whether the membership log has a valid `upgrade` statement, which moves the group to group protocol v3. One that
   * was signed with the key in an invite link is ignored, because a person can have that link without being a member.
   */
  get isUpgraded(): boolean {
    return this.counted('unknown').some(
      ({ statement }) =>
        'isUpgrade' in statement &&
        statement.isUpgrade &&
        this.state.grants.some(({ add, isKey }) => add === statement.place && !isKey),
    );
  }

  upgrade(by: PeerId): object {
    return { type: 'upgrade', ...this.origin(by) };
  }

  /** Whether the quota of `by` and the group's size limits allow `by` to admit one more device. */
  mayAdd(by: PeerId): boolean {
    const grant = this.signingGrantOf(by);
    const { grants } = this.state;
    return grant !== undefined && this.#left(grant, 'add') > 0 && grants.length < MAX_GRANTS && hasRoom(grants, grant);
  }

  /**
   * How many more removals the device `by` may sign. A device may sign at most {@link MAX_PER_GRANT} of them under one
   * grant.
   */
  removalsLeft(by: PeerId): number {
    const grant = this.signingGrantOf(by);
    return grant === undefined ? 0 : this.#left(grant, 'remove');
  }

  /** Whether a removal of `device` by `by` would take effect, found by a trial evaluation. */
  mayRemove(by: PeerId, device: PeerId): boolean {
    if (this.removalsLeft(by) === 0) return false;
    return !this.#after(by, this.removal(by, device, 0)).isIn(device);
  }

  /**
   * Computes the roster that would result if the device `by` signed `statement`, without changing this roster. The
   * statement is added to a copy, with no signature and with the placeholder id `'trial'`.
   */
  #after(by: PeerId, statement: Statement): V2Roster {
    const trial = new V2Roster(this.creator);
    trial.merge([...this.statements, { id: 'trial', by, statement, signed: new Uint8Array(0) }]);
    return trial;
  }

  /**
   * Builds an unsigned `add` statement, which admits `device` to the group.
   * @param by the id of the future signer: a member's device, or the signing key in an invite link
   */
  add(by: PeerId, device: PeerId, isOwn: boolean, name: string, isKey?: boolean): Add {
    return { type: 'add', ...this.origin(by), device, isOwn, name, isKey };
  }

  /**
   * Drafts a removal.
   * @param upTo the number of the device's last message that still counts
   * @param unseen ids of statements by the device that are to stay valid although no member has seen them yet, such as
   *   a grant that exists only in a backup file
   */
  removal(by: PeerId, device: PeerId, upTo: number, unseen: readonly string[] = []): Removal {
    const ends = this.state.grants.filter((grant) => grant.device === device).map(({ add }) => add);
    // A removal lists those statements of the removed device that stay valid. Two kinds are left off the list: the
    // grants of its unused link keys, so that its invite links stop working, and any removal that it has signed against
    // the device that now removes it, since it may be stolen.
    const unused = new Set(
      this.state.grants.flatMap(({ add, isKey, ends: by }) => (isKey && by.length === 0 ? [add] : [])),
    );
    // Of several removals of one device by one author, only the newest counts. When a device leaves by removing itself,
    // it must still list all the removals that it has signed as staying valid, including the superseded ones. A member
    // may receive the self-removal without the newest of those removals, and an older one must then still count.
    const replaced = this.statements.filter(({ statement }) => by === device && statement.type === 'remove');
    const keeps = [...this.state.counted.values(), ...replaced]
      .filter((one) => one.by === device && !unused.has(one.id))
      .filter(({ statement }) => statement.type !== 'remove' || statement.device !== by)
      .map(({ id }) => id);
    // A removal lists, in `keeps`, the statements of the removed device that stay valid. Earlier removals of this
    // device may list statements that this node has not received yet. Copy their ids into the new removal, so that they
    // stay valid.
    const known = this.endsOf(device).flatMap(({ statement }) => (statement.type === 'remove' ? statement.keeps : []));
    const more = [...unseen, ...known].filter((id) => !this.has(id));
    return { type: 'remove', ...this.origin(by), device, ends, keeps: [...new Set([...keeps, ...more])], upTo };
  }

  /**
   * Builds an unsigned removal that revokes a backup, by ending the grant of the backup's spare key. That grant exists
   * only in the backup file, and is not in the membership log. A removal in group protocol v2 must name a device, but
   * the grant's holder is unknown here. So the field `device` gets a placeholder: the grant's id written twice, which
   * has the length of a peer id.
   */
  revocation(by: PeerId, grant: string): Removal {
    return {
      type: 'remove',
      ...this.origin(by),
      device: grant.repeat(2) as PeerId,
      ends: [grant],
      keeps: [],
      upTo: 0,
    };
  }

  /**
   * Drafts new removals for devices that were removed but are members again, as when the author of the removal was
   * concurrently removed too. Returns only the removals that the device `by` has the authority to sign.
   */
  repeated(by: PeerId): readonly Removal[] {
    const our = this.signingGrantOf(by);
    if (our === undefined) return [];
    return [...this.access.undone].flatMap(([grant, { statement }]) => {
      const isAbove = grant.device !== by && lineOf(grant).some((one) => personAt(one) === personAt(our));
      const { device, keeps, upTo } = statement;
      const ended = this.state.grants.filter((one) => one.device === device && one.ends.length > 0);
      const ends = [grant, ...ended].map(({ add }) => add);
      const removal = { type: 'remove' as const, ...this.origin(by), device, ends, keeps, upTo };
      // Return the drafted removal only if a trial evaluation shows that it would count. Otherwise this device would
      // sign it again at every tick, until it reached the limit on the removals that one device may sign.
      return isAbove && this.#after(by, removal).state.counted.has('trial') ? [removal] : [];
    });
  }

  profile(by: PeerId, name: string, key: Uint8Array): ProfileStatement {
    return { type: 'profile', ...this.origin(by), name, key };
  }

  /**
   * Drafts a key rotation: a `secret` statement that announces a new epoch secret in place of all earlier ones,
   * including those that this device never received. So a member who announces a secret and then withholds it cannot
   * keep the others from getting a usable group key.
   */
  newSecret(by: PeerId, hash: string): NewSecret {
    const ids = [...this.current, ...this.counted<NewSecret>('secret')].map(({ id }) => id);
    // The new `secret` statement lists the earlier ones that it replaces, but at most `MAX_REPLACED` of them. So `ids`
    // starts with the statements whose secrets still go into the group key. If the list is too long, it then first
    // loses the statements that an earlier key rotation has already replaced.
    const replaces = [...new Set([...this.#v1.secrets, ...ids])].slice(0, MAX_REPLACED);
    const grant = this.#grantForSecrets(by) ?? this.signingGrantOf(by);
    const out = this.access.outFor(grant);
    return { type: 'secret', ...this.origin(by, grant?.add), hash, replaces, ...(out !== undefined && { out }) };
  }

  /** Whether the device has quota left for a `secret` statement, so that a key rotation by it would count. */
  mayRotate(by: PeerId): boolean {
    return this.#grantForSecrets(by) !== undefined;
  }

  /**
   * Finds a grant of the device that has quota left for a key rotation (a `secret` statement). Only a few rotations per
   * grant count, and a new one normally displaces the oldest. But if another device has signed a removal of this grant,
   * the rotations in that removal's `keeps` list are never displaced, even if the membership rules reject the removal.
   * Such rotations can use up the grant's whole quota.
   */
  #grantForSecrets(device: PeerId): EvaluatedGrant | undefined {
    const hasRoomAt = ({ add }: EvaluatedGrant): boolean => {
      const kept = this.statements.flatMap(({ by, statement }) =>
        statement.type === 'remove' && by !== device && statement.ends.includes(add) ? statement.keeps : [],
      );
      const secrets = this.counted('secret').filter(
        ({ id, statement }) => statement.place === add && kept.includes(id),
      );
      return secrets.length < QUOTAS.secret;
    };
    const own = this.state.grants.filter((one) => one.device === device && one.ends.length === 0 && one.home);
    return [this.signingGrantOf(device), ...own].find((grant) => grant !== undefined && hasRoomAt(grant));
  }

  /**
   * Lists the former member devices for which the device `by` should sign an additional removal, to make their
   * departure final. So far, each of them has only removed itself, or was removed by a device of the same person that
   * was admitted later than it was. Under the rules of v2, the former member could override either kind of removal with
   * a statement of its own, and so get back into the group.
   */
  toConfirm(by: PeerId): readonly PeerId[] {
    const our = this.signingGrantOf(by);
    if (our === undefined) return [];
    const room = Math.max(0, this.#left(our, 'remove') - RESERVED_REMOVALS);
    const ours = personAt(our);
    const isBefore = ({ statement }: SignedStatement, grant: EvaluatedGrant): boolean => {
      const author = this.state.grants.find(({ add }) => add === statement.place);
      return author !== undefined && (personAt(author) !== personAt(grant) || author.since < grant.since);
    };
    const devices = this.state.grants
      .filter(({ ends }) => ends.length > 0)
      .filter((grant) => {
        const inviter = lineOf(personAt(grant).under).find((one) => !isLinkKey(one));
        return personAt(grant) === ours ? our.since < grant.since : inviter !== undefined && personAt(inviter) === ours;
      })
      .filter((grant) => !grant.ends.some((end) => isBefore(end, grant)))
      .map(({ device }) => device);
    return [...new Set(devices)].filter((device) => !this.isIn(device)).slice(0, room);
  }

  #left({ add }: EvaluatedGrant, type: 'add' | 'remove'): number {
    const statements = this.statements.filter(({ statement }) => statement.place === add && statement.type === type);
    return Math.max(0, MAX_PER_GRANT - statements.length);
  }
}
