/**
 * Decides who may have the group key and read the data that it encrypts, and when the key must rotate (group protocol
 * v2 and v3; docs/protocol/keys.md).
 *
 * Removing a device causes a key rotation. The new epoch secret can reach a member before the removal does, in a sealed
 * box from a keeper, and that member must not pass it on to the removed device. So the `secret` statement that
 * announces a rotation has a field `out`, which lists the grants that its author knew to have ended. Nothing in this
 * file changes who counts as a member, so nodes that ignore `out` agree with this one about the members.
 */
import { readHex, writeHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { personAt } from '../membership/log-evaluation-result.ts';
import type { MembershipState, EvaluatedGrant } from '../membership/log-evaluation-result.ts';
import { CREATION } from '../membership/statement-types.ts';
import type { NewSecret, Removal, SignedStatement } from '../membership/statement-types.ts';

/**
 * The length in bytes of a grant's "tag", which is a prefix of the grant's id. The statement that announces a key
 * rotation uses tags to list the grants that its author knows to have been ended by a removal. To forge a grant with
 * the same tag as another, an attacker would have to compute about 2^64 signatures.
 */
const TAG_BYTES = 8;

export interface Secrets {
  /** All statements that rotate the group key (type `secret`) and that the membership rules accept. */
  readonly counted: readonly SignedStatement<NewSecret>[];
  /**
   * The key rotations (`secret` statements) that no other rotation has replaced. Each names an epoch secret by its
   * hash, and the current group key is derived from those secrets.
   */
  readonly current: readonly SignedStatement<NewSecret>[];
}

/** The rules for access to the group key that differ between the versions of the group protocol. */
export interface KeyRules {
  /**
   * The removals of a grant in the membership log, whether they count or not, that were signed by a person with the
   * right to end that grant. In group protocol v2, the grant's holder has that right, as does that person's inviter,
   * and so on up to the group's creator. In v3, the right depends on the signer's role. The result then also includes a
   * removal that counted under a previous owner, and stopped counting because its signer lost the required role when a
   * member who had not seen the removal proposed a new owner (a takeover).
   */
  removalsOf(grant: string): readonly SignedStatement<Removal>[];
  /**
   * The ids of grants whose removal stopped counting when a member took over as the group's owner, because the new
   * roles do not allow the removal's author to make it. A grant is listed only while that author is still a member.
   */
  readonly dropped?: readonly string[];
  /**
   * Whether the membership log has a removal of this grant that does not count because its author lacks the required
   * role, as after a concurrent demotion.
   */
  isOverruled?(grant: string): boolean;
  /**
   * Whether a current epoch secret came from a device that recognises a different group owner than this device does. A
   * removal that lacks authority here may be valid under that owner. If this device rotated the key to let the removed
   * device back in, the two sides would keep undoing each other's rotations.
   */
  hasForeignSecret?(): boolean;
  /**
   * Whether to withhold the group key from this grant's device, although no known removal ends the grant. Each key
   * rotation (a `secret` statement) lists the garbage collections of the membership log (`forget` statements) that its
   * author knew of. The result is true if a rotation behind the current key lists a `forget` that has not arrived here,
   * and that may have discarded the `add` statement that made this grant.
   */
  isWithheld?(grant: EvaluatedGrant): boolean;
  /**
   * The ids of `add` statements that the membership rules reject although their signer is still a member. The devices
   * that these statements tried to admit are not members, but the signer may already have given them the group's
   * secrets.
   */
  readonly refused?: readonly string[];
}

export class KeyAccess {
  /**
   * Grants that are still valid although a removal should have ended them, each mapped to that removal. There are two
   * causes:
   * - The removal stopped counting, because its author was removed too, or lost the right to remove the device when
   *   another member took over as the group's owner.
   * - A node that had not received the removal admitted the removed device again automatically, as nodes do for the
   *   other devices of their own user.
   */
  readonly undone: ReadonlyMap<EvaluatedGrant, SignedStatement<Removal>>;
  /**
   * Devices that are members only because a removal has lost its effect, as when its author was removed concurrently:
   * the removed devices themselves, and those whom they admitted afterwards.
   */
  readonly suspended: readonly PeerId[];
  /**
   * Grants that this device still sees as in force, because their removal has not arrived, but that the statement
   * announcing a current epoch secret lists as ended. When the removal arrives, it may also invalidate the admission of
   * every device that was admitted by the holder of such a grant.
   */
  readonly #announced: ReadonlySet<EvaluatedGrant>;
  /**
   * The grants that were excluded from the current group key without authority. The key rotation (a `secret` statement)
   * that made the key lists them as ended, but each of their removals known here was signed by someone who lacks the
   * required role, as after a concurrent demotion. The next rotation gives their devices the group key again.
   */
  readonly #overruled: readonly EvaluatedGrant[];
  readonly #grants: readonly EvaluatedGrant[];
  /**
   * Identifies the `add` statements that the membership rules reject, each by the last bytes of its id. An example is
   * two admissions through one single-use invite link. The devices that these statements tried to admit may already
   * have received the group key, so the next group key must exclude them.
   */
  readonly #voided: readonly string[];
  readonly #readers: ReadonlySet<PeerId>;
  /**
   * True if the group key must rotate: a former member may have every current epoch secret, or the current key excludes
   * a device that is a member again.
   */
  readonly isStale: boolean;

  /**
   * @param witnessed the ids of the grants that this device sees as ended by a removal, now or at any earlier time when
   *   it computed the group's members. A grant stays in this set even if a later statement has invalidated its removal
   */
  constructor(rules: KeyRules, state: MembershipState, secrets: Secrets, witnessed: ReadonlySet<string>) {
    const { grants } = state;
    const open = grants.filter(({ ends }) => ends.length === 0);
    // A `secret` statement records a key rotation: it has the hash of the new epoch secret, and lists the removed
    // devices that must not get that secret. Such a statement is in use while its epoch secret is current, even if a
    // later `secret` statement has superseded it. Otherwise a removed device could sign a later one with the same hash,
    // and leave itself off the list.
    const isInUse = ({ statement }: SignedStatement<NewSecret>): boolean =>
      secrets.current.some((one) => one.statement.hash === statement.hash);
    const [named, namedNow] = [tagsIn(secrets.counted), tagsIn(secrets.counted.filter(isInUse))];
    // Find the grants that a removal once ended, but that are valid again, as when the remover turns out to have been
    // removed concurrently. A removal that is in the membership log but does not count is not enough evidence, because
    // an ex-member can sign such removals against anybody. So one of these must hold: (1) this device itself once
    // computed the grant as ended; (2) a key rotation (a `secret` statement) lists the grant as ended; (3) the removal
    // counted under a previous owner of the group, and its author is still a member but lost the right to remove when
    // another person took over as owner.
    const doubtful = open.filter(
      (grant) => named.has(tagOf(grant)) || witnessed.has(grant.add) || rules.dropped?.includes(grant.add) === true,
    );
    const isByOtherPerson = (grant: EvaluatedGrant, { statement }: SignedStatement): boolean =>
      !grants.some((one) => one.add === statement.place && personAt(one) === personAt(grant));
    this.undone = new Map([
      ...open.flatMap((grant) => overtaken(grant, state)),
      ...doubtful.flatMap((grant) => {
        const removal = rules.removalsOf(grant.add).find((one) => isByOtherPerson(grant, one));
        return removal === undefined ? [] : [[grant, removal] as const];
      }),
    ]);
    this.#announced = new Set(
      doubtful.filter((grant) => namedNow.has(tagOf(grant)) && rules.removalsOf(grant.add).length === 0),
    );
    this.#overruled = [...this.#announced].filter(({ add }) => rules.isOverruled?.(add) === true);
    this.#grants = grants;
    this.#voided = [...new Set([...voidedIn(state), ...(rules.refused ?? [])])].map(voidTagOf);
    const isAnnounced = (grant: EvaluatedGrant): boolean =>
      lineOf(grant).some((one) => this.#announced.has(one) || rules.isWithheld?.(one) === true);
    const devicesOf = (some: readonly EvaluatedGrant[]): Set<PeerId> => new Set(some.map(({ device }) => device));
    this.#readers = devicesOf(open.filter((grant) => !this.#isUndone(grant) && !isAnnounced(grant)));
    const undone = open.filter((grant) => !grant.isKey && this.#isUndone(grant));
    this.suspended = [...devicesOf(undone.filter(({ device }) => !this.#readers.has(device)))];
    // Members can disagree about who owns the group. A removal that is invalid here may be valid for those who
    // recognise another owner, and they then ignore the removed device's key rotations (`secret` statements). So if one
    // of those members contributed to the current group key, this device also ignores the removed device's rotations
    // when it checks that the key excludes every ex-member. If only those rotations excluded an ex-member, this device
    // rotates the key itself, so that the exclusion is valid under both owners.
    const isSplit = this.#overruled.length > 0 && rules.hasForeignSecret?.() === true;
    const authors = devicesOf(isSplit ? open.filter((grant) => !this.#overruled.includes(grant)) : open);
    const excluded = tagsIn(secrets.current.filter(({ by }) => authors.has(by)));
    const out = this.#ended.filter(({ device }) => !this.#readers.has(device)).map(tagOf);
    const isAnyoneBack = this.#overruled.length > 0 && !isSplit;
    this.isStale = isAnyoneBack || [...out, ...this.#voided].some((tag) => !excluded.has(tag));
  }

  /** Whether the device may get epoch secrets, messages and shared data. */
  mayRead(device: PeerId): boolean {
    return this.#readers.has(device);
  }

  /**
   * Computes the `out` field of a new `secret` statement (a key rotation), which lists the grants whose devices must
   * not get the new group key. It includes grants that a current `secret` statement lists although their removal has
   * not arrived here, except the author's own grant and those of the author's direct and indirect inviters. So a device
   * that was listed falsely, and therefore got no key, can regain access by rotating the key itself.
   * @param by the grant of the new statement's author
   */
  outFor(by: EvaluatedGrant | undefined): Uint8Array | undefined {
    const cleared = new Set([...lineOf(by), ...this.#overruled]);
    const grants = [...this.#ended, ...[...this.#announced].filter((grant) => !cleared.has(grant))];
    const out = [...grants.map(tagOf), ...this.#voided];
    const bytes = new Uint8Array(out.length * TAG_BYTES);
    for (const [i, tag] of out.entries()) writeHex(tag, bytes, i * TAG_BYTES, TAG_BYTES);
    return out.length === 0 ? undefined : bytes;
  }

  /**
   * The grants that a new group key must exclude. The key in an invite link was never given the group key, so ending
   * its grant needs no rotation.
   */
  get #ended(): readonly EvaluatedGrant[] {
    return this.#grants.filter((grant) => !isLinkKey(grant) && (grant.ends.length > 0 || this.undone.has(grant)));
  }

  /**
   * Whether a grant is still valid although a removal should have ended it. That happens when a removal loses its
   * effect, for example because its author was removed concurrently. The removal may have targeted this grant directly.
   * Or it targeted a device further up the chain of invitations that led to this grant, and did not list that device's
   * invitation (an `add` statement) among the statements that stay valid.
   */
  #isUndone(grant: EvaluatedGrant): boolean {
    return (
      this.undone.has(grant) ||
      lineOf(grant).some((one) => this.undone.get(one.under!)?.statement.keeps.includes(one.add) === false)
    );
  }
}

/**
 * Detects a grant that would readmit a removed device by accident. A node admits its user's other devices
 * automatically, and may do so before it has heard that one of them was removed.
 * @returns the grant paired with that removal, or an empty list
 */
function overtaken(
  grant: EvaluatedGrant,
  { grants, counted }: MembershipState,
): readonly (readonly [EvaluatedGrant, SignedStatement<Removal>])[] {
  const add = counted.get(grant.add)?.statement;
  if (add?.type !== 'add' || add.knew === undefined) return [];
  const ended = grants.filter(({ device, ends }) => device === grant.device && ends.length > 0);
  const [last] = ended.flatMap(({ ends }) => ends).sort((a, b) => b.statement.upTo - a.statement.upTo);
  return ended.length > add.knew ? [[grant, last!]] : [];
}

export function isLinkKey({ isKey, home }: EvaluatedGrant): boolean {
  return isKey && home === undefined;
}

/**
 * A key rotation (a `secret` statement) lists the grants that it excludes from the new key, normally by the first bytes
 * of their ids, which tells members that a removal has ended them. An `add` that does not count has to be excluded,
 * too, but may yet come to count. So it is listed by the last bytes of its id, which this function returns.
 */
function voidTagOf(id: string): string {
  return id.slice(-2 * TAG_BYTES);
}

function voidedIn({ grants, counted, stored }: MembershipState): readonly string[] {
  const keys = new Set(grants.filter(isLinkKey).map(({ add }) => add));
  return [...(keys.size === 0 ? [] : stored.values())]
    .filter(({ id, statement }) => statement.type === 'add' && keys.has(statement.place) && !counted.has(id))
    .map(({ id }) => id);
}

/**
 * Returns the sequence of admissions that led to a grant: the grant itself, then the grant of the device that signed
 * its `add` statement, and so on up to the grant of the group's creator.
 */
export function lineOf(grant: EvaluatedGrant | undefined): readonly EvaluatedGrant[] {
  const line: EvaluatedGrant[] = [];
  for (let one = grant; one !== undefined; one = one.under) line.push(one);
  return line;
}

function tagOf({ add }: EvaluatedGrant): string {
  return add === CREATION ? '0'.repeat(2 * TAG_BYTES) : add.slice(0, 2 * TAG_BYTES);
}

function tagsIn(secrets: readonly SignedStatement<NewSecret>[]): ReadonlySet<string> {
  const tags = new Set<string>();
  for (const { statement } of secrets) {
    const { out = new Uint8Array(0) } = statement;
    for (let at = 0; at + TAG_BYTES <= out.length; at += TAG_BYTES) tags.add(readHex(out, at, TAG_BYTES));
  }
  return tags;
}
