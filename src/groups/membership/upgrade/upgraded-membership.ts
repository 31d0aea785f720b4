/**
 * The membership log of a group that was upgraded to protocol v3. It also takes statements of v1 and v2 at any time,
 * since members who have yet to update, and backups from before the upgrade, still sign them.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { Roll } from '../v1/roll.ts';
import type { SignedStatement } from '../v1/roll.ts';
import { bodyOf, shortHash } from '../../keys/seal.ts';
import { saidIn as saidInV2 } from '../v2/statement-wire.ts';
import type { Said } from '../v2/statements.ts';
import { RankedMembership } from '../v3/ranked-membership.ts';
import { saidIn } from '../v3/statement-wire.ts';
import { statementOf } from '../v1/roll-wire.ts';
import { translated } from './translation.ts';

export class UpgradedMembership extends RankedMembership {
  #v1: Roll = new Roll(this.all.creator);
  /** The statements of v2 of which a translation is stored, by id. */
  #v2: ReadonlyMap<string, Said> = new Map();
  /** The ids of all translations. */
  #translated: ReadonlySet<string> = new Set();

  override idOf(signed: Uint8Array): string {
    return isOfV3(signed) ? super.idOf(signed) : shortHash(signed);
  }

  override has(id: string): boolean {
    return super.has(id) || this.#v2.has(id) || this.#v1.has(id);
  }

  override hasSpoken(device: PeerId): boolean {
    return super.hasSpoken(device) || this.#v1.lastOf(device, 'profile') !== undefined;
  }

  override isSpare(device: PeerId): boolean {
    return super.isSpare(device) && !this.hasSpoken(device);
  }

  /** A translated profile names no reign. The spare keys of backups never sign one. */
  isBehind(device: PeerId): boolean {
    return this.all.profileBy(device)?.reign === undefined && !this.isSpare(device);
  }

  override signed(isLater: boolean): ReadonlyMap<string, Uint8Array> {
    const all = isLater ? this.#v1.statements : [...this.#v2.values(), ...this.#native];
    return new Map(all.map(({ id, signed }) => [id, signed]));
  }

  override papersFor(peer: PeerId): ReadonlyMap<string, Uint8Array> {
    return new Map([...super.papersFor(peer).values()].map((signed) => [this.idOf(signed), signed]));
  }

  override merge(signed: readonly Uint8Array[]): boolean {
    const [v1, v2, v3]: [SignedStatement[], Said[], Said[]] = [[], [], []];
    for (const one of signed) {
      const [list, said] = isOfV3(one) ? [v3, saidIn(one)] : [v2, saidInV2(one)];
      if (said !== undefined) list.push(said);
      else if (list === v2) v1.push(...[statementOf(one) ?? []].flat());
    }
    const isNews = this.#evaluate(v2, v3);
    const isV1News = this.#mergeV1(v1);
    // The grants under which these were signed may have come only now.
    if (isV1News) this.#evaluate(v2, v3);
    if (isNews || isV1News) this.unused.clear();
    return isNews || isV1News;
  }

  get #native(): readonly Said[] {
    return this.all.statements.filter(({ id }) => !this.#translated.has(id));
  }

  /** @returns whether anything changed */
  #evaluate(v2: readonly Said[], v3: readonly Said[]): boolean {
    const given = new Map([...this.#v2, ...v2.map((one) => [one.id, one] as const)]);
    const translations = translated(this.#v1, given.values());
    const isChanged = this.all.merge([...translations, ...v3], this.#native);
    this.#translated = new Set(translations.map(({ id }) => id));
    const stored = new Set(translations.flatMap(({ id, signed }) => (this.all.has(id) ? [signed] : [])));
    this.#v2 = new Map([...given].filter(([, { signed }]) => stored.has(signed)));
    return isChanged;
  }

  /**
   * The rules of v1 place its statements, and drop those that one of its removals cuts. So a statement that v3 would
   * refuse must not reach them.
   * @returns whether anything changed
   */
  #mergeV1(given: readonly SignedStatement[]): boolean {
    const before = this.#v1.statements;
    const lasting = before.filter((one) => !this.#isOverruled(one));
    const news = given.filter((one) => !this.#v1.has(one.id) && !this.#isOverruled(one) && !this.#isRewrite(one));
    if (lasting.length === before.length && news.length === 0) return false;
    const { creator, result } = this.all;
    const rollOf = (statements: readonly SignedStatement[]): Roll => {
      const roll = new Roll(creator);
      roll.learn(statements);
      return roll;
    };
    const all = rollOf([...lasting, ...news]);
    // In v1, newer grants can also displace older ones.
    const roll = lasting.every(({ id }) => all.has(id) || !result.pinned.has(id)) ? all : rollOf(lasting);
    this.#v1 = roll;
    return roll.statements.length !== before.length || before.some(({ id }) => !roll.has(id));
  }

  /** Whether a grant or a removal of v1 is cut by a later version, or goes against the roles. */
  #isOverruled({ id, by, statement }: SignedStatement): boolean {
    if (statement.type !== 'add' && statement.type !== 'remove') return false;
    const { places, tree, authority, pinned } = this.all.result;
    if (pinned.has(id)) return false;
    // A statement of v1 names no grant, so it may stand under any of its author's.
    const cuts = places
      .filter(({ device, add }) => device === by && this.#v1.places.some((place) => place.add === add))
      .map(({ ends }) => ends.filter((end) => !end.statement.keeps.some((kept) => kept.startsWith(id))));
    const isLater = ({ signed }: Said): boolean => !this.#v1.has(shortHash(signed));
    if (cuts.every(({ length }) => length > 0) && cuts.flat().some(isLater)) return true;
    if (statement.type === 'add') return false;
    const targets = statement.adds.flatMap((grant) => tree.grants.get(grant) ?? []);
    const isProtected = targets.some(
      (grant) =>
        authority.isOfficer(grant.claimant) && !tree.grantsOf(by).some(({ person }) => authority.mayEnd(person, grant)),
    );
    const cut = targets.flatMap(({ said }) => said.filter((one) => !statement.keeps.includes(one.id)));
    return isProtected || cut.some((one) => pinned.has(one.id) && this.#v1.has(one.id));
  }

  /** A profile of v1 says whose device it is, so a second one could take a device out of a removal or a restriction. */
  #isRewrite({ by, statement }: SignedStatement): boolean {
    const isBound = !this.isIn(by) || this.roles.roleOf(by) === 'reader';
    return statement.type === 'profile' && isBound && this.#v1.lastOf(by, 'profile') !== undefined;
  }
}

/** In v2 a `place` is text, and v1 has none. */
function isOfV3(signed: Uint8Array): boolean {
  return isBytes((bodyOf(signed) as { readonly place?: unknown } | null | undefined)?.place);
}
