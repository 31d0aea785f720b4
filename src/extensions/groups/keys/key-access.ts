/**
 * Decides who may have the group key and read the data that it encrypts, and when the key must rotate (group protocol
 * v2 and v3; docs/protocol/keys.md).
 *
 * Removing a device causes a key rotation. The new epoch secret can reach a member before the removal does, in a sealed
 * box from a keeper, and that member must not pass it on to the removed device. So the `secret` statement that
 * announces a rotation has a field `out`, which lists the grants that its author knew to have ended. Nothing in this
 * file changes who counts as a member, so nodes that ignore `out` agree with this one about the members.
 */
import { readHex, writeHex, type PeerId } from '../../../base/ids.ts';
import { personAt, type MembershipState, type EvaluatedGrant } from '../membership/log-evaluation-result.ts';
import { CREATION, type NewSecret, type Removal, type SignedStatement } from '../membership/statement-types.ts';

/** The bytes of a grant's id by which `out` names it. Forging a grant with the same tag takes 2^64 signatures. */
const TAG_BYTES = 8;

export interface Secrets {
  /** All statements that rotate the group key (type `secret`) and that the membership rules accept. */
  readonly counted: readonly SignedStatement<NewSecret>[];
  /** The `secret` statements that make the current group key. */
  readonly current: readonly SignedStatement<NewSecret>[];
}

/** The rules for access to the group key that differ between the versions of the group protocol. */
export interface KeyRules {
  /**
   * The removals of a grant, counting or not, whose authors are entitled to it. In v2, those are its holder and the
   * chain of inviters. In v3, it depends on the author's role, now or before a takeover that dropped the removal.
   */
  removalsOf(grant: string): readonly SignedStatement<Removal>[];
  /** The ids of grants whose removal a takeover has dropped, and whose remover is still a member. */
  readonly dropped?: readonly string[];
  /** Whether a removal of the grant is stored whose author lacks the role for it, as after a concurrent demotion. */
  isOverruled?(grant: string): boolean;
  /**
   * Whether a follower of another owner made a current secret. An overruled removal may count in that reign, so the two
   * sides would undo each other's rotations.
   */
  hasForeignSecret?(): boolean;
  /** Whether a current secret's author knew of a `forget` that has not arrived, and may have discarded this grant. */
  isWithheld?(grant: EvaluatedGrant): boolean;
  /** Ids of grants that do not count, although their devices may have been welcomed. */
  readonly refused?: readonly string[];
}

export class KeyAccess {
  /**
   * Grants in force although a removal should have ended them, each with that removal. Either its author was removed in
   * turn or lost the role in a takeover, or a node that lacked it readmitted the device automatically.
   */
  readonly undone: ReadonlyMap<EvaluatedGrant, SignedStatement<Removal>>;
  /** Devices that would be out if the undone removals counted: their targets, and those whom these admitted later. */
  readonly suspended: readonly PeerId[];
  /** Open grants that the current key excludes, although their removal, which may keep nothing, has not arrived. */
  readonly #announced: ReadonlySet<EvaluatedGrant>;
  /** The announced grants whose removal may never count, since it was overruled. The next key includes them again. */
  readonly #overruled: readonly EvaluatedGrant[];
  readonly #grants: readonly EvaluatedGrant[];
  /** Tags of `add` statements that do not count, as of a reused link key. Their devices may have got a welcome. */
  readonly #voided: readonly string[];
  readonly #readers: ReadonlySet<PeerId>;
  /** True if a former member may have every current secret, or the key excludes a device that is a member again. */
  readonly isStale: boolean;

  /** @param witnessed ids of grants that this device has seen ended */
  constructor(rules: KeyRules, state: MembershipState, secrets: Secrets, witnessed: ReadonlySet<string>) {
    const { grants } = state;
    const open = grants.filter(({ ends }) => ends.length === 0);
    // Match by hash: the target of a removal could otherwise name the same secret again, without `out`.
    const isInUse = ({ statement }: SignedStatement<NewSecret>): boolean =>
      secrets.current.some((one) => one.statement.hash === statement.hash);
    const [named, namedNow] = [tagsIn(secrets.counted), tagsIn(secrets.counted.filter(isInUse))];
    // Find grants whose removal was undone. A stored removal is no evidence, since an ex-member can sign one against
    // anybody. So this device must have seen the grant ended, or a `secret` statement must list it. A removal that a
    // takeover has dropped needs neither while its author is a member.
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
    // The followers of another owner disregard the secrets of a member whom that owner has removed. So this device
    // repeats their exclusions in a secret of its own, which tells those followers that the removals counted here.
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
   * The `out` field of a new secret. A false announcement cannot last: its victim gets no key, makes one, and leaves
   * its own grants out.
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

  /** The grants that a new key must exclude. A link key never had a secret, so its end needs no rotation. */
  get #ended(): readonly EvaluatedGrant[] {
    return this.#grants.filter((grant) => !isLinkKey(grant) && (grant.ends.length > 0 || this.undone.has(grant)));
  }

  /** Whether a grant is undone itself, or descends from an undone grant whose removal does not keep it. */
  #isUndone(grant: EvaluatedGrant): boolean {
    return (
      this.undone.has(grant) ||
      lineOf(grant).some((one) => this.undone.get(one.under!)?.statement.keeps.includes(one.add) === false)
    );
  }
}

/** Pairs an automatically signed grant with a removal of its device that the signer had not seen, if there is one. */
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

/** The tag of an `add` that does not count: the last bytes of its id. They announce no removal, as it may yet count. */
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
