/**
 * The membership log of a group that was upgraded to protocol v3. It also takes statements of v1 and v2 at any time,
 * since members who have yet to follow, and backups from before the upgrade, still bring them.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { V1Roster, type SignedV1Statement } from '../v1/v1-roster.ts';
import { bodyOf, shortHash } from '../../keys/keyring.ts';
import { decodeV2Statement } from '../v2/statement-wire.ts';
import type { SignedStatement } from '../statement-types.ts';
import { V3MembershipLog } from '../v3/v3-membership-log.ts';
import { decodeV3Statement } from '../v3/statement-codec.ts';
import { decodeV1Statement } from '../v1/statement-decoder.ts';
import { translated } from './translation-to-v3.ts';

export class UpgradedMembershipLog extends V3MembershipLog {
  /** The original v2 statements whose translations into v3 are in the membership log, by id. */
  #v2: ReadonlyMap<string, SignedStatement> = new Map();
  /** The ids of all statements that were translated from v1 or v2, to tell them from those signed under v3. */
  #translated: ReadonlySet<string> = new Set();

  override idOf(signed: Uint8Array): string {
    return isOfV3(signed) ? super.idOf(signed) : shortHash(signed);
  }

  override has(id: string): boolean {
    return super.has(id) || this.#v2.has(id) || this.v1.has(id);
  }

  override hasProfile(device: PeerId): boolean {
    return super.hasProfile(device) || this.v1.lastOf(device, 'profile') !== undefined;
  }

  override isSpare(device: PeerId): boolean {
    return super.isSpare(device) && !this.hasProfile(device);
  }

  /** Whether the device has signed no v3 profile: a translated one names no reign. Spare keys never sign one. */
  isBehind(device: PeerId): boolean {
    return this.roster.profileBy(device)?.reign === undefined && !this.isSpare(device);
  }

  override signed(wantsV1: boolean): ReadonlyMap<string, Uint8Array> {
    const all = wantsV1 ? this.v1.statements : [...this.#v2.values(), ...this.#native];
    return new Map(all.map(({ id, signed }) => [id, signed]));
  }

  override proofFor(peer: PeerId): ReadonlyMap<string, Uint8Array> {
    return new Map([...super.proofFor(peer).values()].map((signed) => [this.idOf(signed), signed]));
  }

  override merge(signed: readonly Uint8Array[]): boolean {
    const [v1, v2, v3]: [SignedV1Statement[], SignedStatement[], SignedStatement[]] = [[], [], []];
    for (const one of signed) {
      const [list, decoded] = isOfV3(one) ? [v3, decodeV3Statement(one)] : [v2, decodeV2Statement(one)];
      if (decoded !== undefined) list.push(decoded);
      else if (list === v2) v1.push(...[decodeV1Statement(one) ?? []].flat());
    }
    const isNews = this.#evaluate(v2, v3);
    const isV1News = this.#mergeV1(v1);
    // The v1 statements may have brought the grants under which the others were signed.
    if (isV1News) this.#evaluate(v2, v3);
    if (isNews || isV1News) this.unused.clear();
    return isNews || isV1News;
  }

  get #native(): readonly SignedStatement[] {
    return this.roster.statements.filter(({ id }) => !this.#translated.has(id));
  }

  /**
   * Translates the v1 and v2 statements into v3, and evaluates them together with those that were signed under v3.
   * @returns whether anything changed
   */
  #evaluate(v2: readonly SignedStatement[], v3: readonly SignedStatement[]): boolean {
    const given = new Map([...this.#v2, ...v2.map((one) => [one.id, one] as const)]);
    const translations = translated(this.v1, given.values());
    const isChanged = this.roster.merge([...translations, ...v3], this.#native);
    this.#translated = new Set(translations.map(({ id }) => id));
    const stored = new Set(translations.flatMap(({ id, signed }) => (this.roster.has(id) ? [signed] : [])));
    this.#v2 = new Map([...given].filter(([, { signed }]) => stored.has(signed)));
    return isChanged;
  }

  /**
   * Merges v1 statements. The rules of v1 evaluate them, and drop those that a v1 removal cuts. So a statement that v3
   * would refuse must not reach these rules.
   * @returns whether anything changed
   */
  #mergeV1(given: readonly SignedV1Statement[]): boolean {
    const before = this.v1.statements;
    const lasting = before.filter((one) => !this.#isOverruled(one));
    const news = given.filter((one) => !this.v1.has(one.id) && !this.#isOverruled(one) && !this.#isRewrite(one));
    if (lasting.length === before.length && news.length === 0) return false;
    const { creator, result } = this.roster;
    const rosterOf = (statements: readonly SignedV1Statement[]): V1Roster => {
      const roster = new V1Roster(creator);
      roster.learn(statements);
      return roster;
    };
    const all = rosterOf([...lasting, ...news]);
    // In v1 newer grants can displace older ones, so the new statements are refused if a pinned one would go.
    const roster = lasting.every(({ id }) => all.has(id) || !result.pinned.has(id)) ? all : rosterOf(lasting);
    this.v1 = roster;
    return roster.statements.length !== before.length || before.some(({ id }) => !roster.has(id));
  }

  /** Whether a v1 `add` or removal is cut by a removal of v2 or v3, or conflicts with the roles of v3. */
  #isOverruled({ id, by, statement }: SignedV1Statement): boolean {
    if (statement.type !== 'add' && statement.type !== 'remove') return false;
    const { grants, tree, permissions, pinned } = this.roster.result;
    if (pinned.has(id)) return false;
    // A statement of v1 names no grant, so it may stand under any of its author's.
    const cuts = grants
      .filter(({ device, add }) => device === by && this.v1.evaluatedGrants.some((grant) => grant.add === add))
      .map(({ ends }) => ends.filter((end) => !end.statement.keeps.some((kept) => kept.startsWith(id))));
    const isLater = ({ signed }: SignedStatement): boolean => !this.v1.has(shortHash(signed));
    if (cuts.every(({ length }) => length > 0) && cuts.flat().some(isLater)) return true;
    if (statement.type === 'add') return false;
    const targets = statement.adds.flatMap((grant) => tree.grants.get(grant) ?? []);
    const isProtected = targets.some(
      (grant) =>
        permissions.isOfficer(grant.claimant) &&
        !tree.grantsOf(by).some(({ person }) => permissions.mayEnd(person, grant)),
    );
    const cut = targets.flatMap(({ statements }) => statements.filter((one) => !statement.keeps.includes(one.id)));
    return isProtected || cut.some((one) => pinned.has(one.id) && this.v1.has(one.id));
  }

  /**
   * Whether this is a further v1 profile of a reader or non-member. A v1 profile names the device's person, so a second
   * one could take the device out of a removal or a restriction.
   */
  #isRewrite({ by, statement }: SignedV1Statement): boolean {
    const isBound = !this.isIn(by) || this.roles.roleOf(by) === 'reader';
    return statement.type === 'profile' && isBound && this.v1.lastOf(by, 'profile') !== undefined;
  }
}

/** Tells the version by the field `place`: it is bytes in v3, text in v2, and absent in v1. */
function isOfV3(signed: Uint8Array): boolean {
  return isBytes((bodyOf(signed) as { readonly place?: unknown } | null | undefined)?.place);
}
