/**
 * Decides who may have the group key and its plaintext, and when the key must rotate (group protocol v2 and v3;
 * docs/protocol/keys.md).
 *
 * A new epoch secret can arrive ahead of the removal that caused it, in a sealed box from a keeper. So each `secret`
 * statement lists the grants that its author knew to have ended, in `out`. Nothing here changes who counts as a member,
 * so nodes that ignore `out` agree with this one about the members.
 */
import { readHex, writeHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { personAt } from '../membership/membership-state.ts';
import type { MembershipState, EvaluatedGrant } from '../membership/membership-state.ts';
import { CREATION } from '../membership/statement-types.ts';
import type { NewSecret, Removal, SignedStatement } from '../membership/statement-types.ts';

/**
 * The length of a grant's "tag": the prefix of its id by which a `secret` statement lists the grant as ended. Forging a
 * grant with the tag of another takes about 2^64 signatures.
 */
const TAG_BYTES = 8;

export interface Secrets {
  /** All `secret` statements that count. */
  readonly counted: readonly SignedStatement<NewSecret>[];
  /** The `secret` statements that make the current group key. */
  readonly current: readonly SignedStatement<NewSecret>[];
}

/** The rules for access to the group key that differ between the versions of the group protocol. */
export interface KeyRules {
  /** The stored removals of a grant by people with authority over it, whether they count or not. */
  removalsOf(grant: string): readonly SignedStatement<Removal>[];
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
   * Whether to withhold the group key from this grant although no known removal ends it. That happens if a current
   * `secret` statement refers to a garbage collection (a `forget` statement) that has not arrived here, and that may
   * have dropped the grant.
   */
  isWithheld?(grant: EvaluatedGrant): boolean;
  /**
   * The ids of `add` statements that do not count although their signer is still a member. The devices that they name
   * may have received the group's credentials and secrets from that signer.
   */
  readonly refused?: readonly string[];
}

export class KeyAccess {
  /**
   * Grants that are in force although a removal should have ended them, each with that removal. Either the removal
   * stopped counting because its author was removed in turn, or a node that had not received the removal admitted the
   * device again without asking its user, as it does for that user's other devices.
   */
  readonly undone: ReadonlyMap<EvaluatedGrant, SignedStatement<Removal>>;
  /**
   * Devices that are members only because a removal has lost its effect, as when its author was removed concurrently:
   * the removed devices themselves, and those whom they admitted afterwards.
   */
  readonly suspended: readonly PeerId[];
  /**
   * Grants that a current `secret` statement lists as ended, although their removal has not arrived. That removal may
   * also invalidate every admission signed under them.
   */
  readonly #announced: ReadonlySet<EvaluatedGrant>;
  /**
   * A key rotation (a `secret` statement) lists the grants that its author knew to have ended. These are the grants
   * that a current one lists, but whose removal may never count, since the remover lacks the role for it. The next
   * group key includes their devices again.
   */
  readonly #overruled: readonly EvaluatedGrant[];
  readonly #grants: readonly EvaluatedGrant[];
  /**
   * The shortened ids (their last bytes) of `add` statements that do not count, such as those signed by a link key that
   * was used twice. The devices that they name may have received the group key, so the next group key must exclude
   * those devices.
   */
  readonly #voided: readonly string[];
  readonly #readers: ReadonlySet<PeerId>;
  /**
   * True if the group key must rotate: a former member may have every current epoch secret, or the current key excludes
   * a device that is a member again.
   */
  readonly isStale: boolean;

  /** @param witnessed ids of grants that were ended in this or an earlier evaluation on this device */
  constructor(rules: KeyRules, state: MembershipState, secrets: Secrets, witnessed: ReadonlySet<string>) {
    const { grants } = state;
    const open = grants.filter(({ ends }) => ends.length === 0);
    // A `secret` statement is in use if it names the hash of a current epoch secret, even if the statement itself was
    // replaced. Otherwise a removed device could announce the same secret again, in a statement that does not list that
    // device as excluded.
    const isInUse = ({ statement }: SignedStatement<NewSecret>): boolean =>
      secrets.current.some((one) => one.statement.hash === statement.hash);
    const [named, namedNow] = [tagsIn(secrets.counted), tagsIn(secrets.counted.filter(isInUse))];
    // Find the grants whose removal once counted and no longer does, as when its author was removed concurrently. A
    // stored removal that does not count is no evidence, since a removed member can sign any number of those. So this
    // device must once have seen the grant as ended, or a key rotation (a `secret` statement) must list it as ended.
    const doubtful = open.filter((grant) => named.has(tagOf(grant)) || witnessed.has(grant.add));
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
    const excluded = tagsIn(secrets.current.filter(({ by }) => open.some(({ device }) => device === by)));
    const out = this.#ended.filter(({ device }) => !this.#readers.has(device)).map(tagOf);
    const isAnyoneBack = this.#overruled.length > 0 && rules.hasForeignSecret?.() !== true;
    this.isStale = isAnyoneBack || [...out, ...this.#voided].some((tag) => !excluded.has(tag));
  }

  /** Whether the device may get epoch secrets, messages and shared data. */
  mayRead(device: PeerId): boolean {
    return this.#readers.has(device);
  }

  /**
   * The `out` field of a new `secret` statement, which lists the grants that the new group key excludes. Grants that a
   * current `secret` statement excludes are carried over, except for the author's own grant and its ancestors. So a
   * false exclusion does not last: the excluded device gets no key, and clears the exclusion by rotating the key
   * itself.
   * @param by the grant of the secret's author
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
   * Whether a grant is valid only because a removal has lost its effect, as when its author was removed concurrently.
   * That removal had ended either the grant itself or, in the tree of inviters, an ancestor. In the second case, the
   * removal did not list as still valid (`keeps`) the `add` through which the grant descends from that ancestor.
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

/** A grant, the grant of its signer, and so on up to the creator. */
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
