/**
 * An index of the statements of group protocol v2 by the grant that they were signed under, for
 * `evaluate-v2.ts`. Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { byAge, CREATION, QUOTAS, type Add, type Removal, type SignedStatement } from '../statement-types.ts';

export class StatementIndex {
  readonly #all: ReadonlyMap<string, SignedStatement>;
  readonly #byGrant = new Map<string, SignedStatement[]>();
  readonly #removals = new Map<string, SignedStatement<Removal>[]>();
  readonly #found = new Map<string, readonly SignedStatement[]>();
  readonly #overruling = new Map<string, readonly SignedStatement<Removal>[]>();

  constructor(creator: PeerId, given: Iterable<SignedStatement>) {
    this.#all = new Map([...given].map((one) => [one.id, one]));
    for (const one of [...this.#all.values()].sort(byAge)) {
      const { statement, by } = one;
      const add = this.#addOf(statement.place);
      const device = statement.place === CREATION ? creator : add?.device;
      if (by !== device || (add?.isOwn === true && statement.count <= add.count)) continue;
      listAt(this.#byGrant, statement.place).push(one);
      if (statement.type === 'remove')
        for (const grantId of new Set(statement.ends))
          listAt(this.#removals, grantId).push(one as SignedStatement<Removal>);
    }
  }

  /** Whether a statement is an `add` that claims a device which has agreed. */
  isOwn({ id, statement }: SignedStatement): boolean {
    return (
      statement.type === 'add' &&
      statement.isOwn &&
      (this.#byGrant.get(id) ?? []).some((one) => one.statement.type === 'agree')
    );
  }

  /** The removals of a grant by its own person and their chain of inviters, the highest authority first. */
  removalsOf(grantId: string): readonly SignedStatement<Removal>[] {
    return once(this.#overruling, grantId, () => this.#removalsOf(grantId));
  }

  #removalsOf(grantId: string): readonly SignedStatement<Removal>[] {
    const people = this.#above(grantId);
    const rank = (one: SignedStatement): number => people.indexOf(this.#personAt(one.statement.place));
    return [...(this.#removals.get(grantId) ?? [])]
      .filter((one) => rank(one) >= 0)
      .sort((a, b) => rank(b) - rank(a) || this.#since(a) - this.#since(b) || byAge(a, b));
  }

  /**
   * The statements signed under a grant, limited to the quota of each type. Those that another device's removal
   * declares still valid get the quota first.
   */
  at(grantId: string, device: PeerId): readonly SignedStatement[] {
    return once(this.#found, grantId, () => this.#at(grantId, device));
  }

  #at(grantId: string, device: PeerId): readonly SignedStatement[] {
    const statements = this.#byGrant.get(grantId) ?? [];
    const kept = this.removalsOf(grantId).flatMap(({ by, statement }) => (by === device ? [] : statement.keeps));
    const ofGrant = new Map(statements.map((one) => [one.id, one]));
    const first = [...new Set(kept)].flatMap((id) => ofGrant.get(id) ?? []);
    const isLasting = ({ statement: { type } }: SignedStatement): boolean =>
      type === 'add' || type === 'remove' || type === 'agree';
    const left = new Map(Object.entries(QUOTAS));
    return [...new Set([...first, ...statements.filter(isLasting), ...[...statements].reverse()])]
      .filter(({ statement: { type } }) => {
        left.set(type, left.get(type)! - 1);
        return left.get(type)! >= 0;
      })
      .sort(byAge);
  }

  /** The author's seniority in its person: the Lamport timestamp of its `add`, or 0 for the first device. */
  #since({ statement: { place: grantId } }: SignedStatement): number {
    const add = this.#all.get(grantId);
    return add !== undefined && this.isOwn(add) ? add.statement.count : 0;
  }

  #addOf(grantId: string): Add | undefined {
    const statement = this.#all.get(grantId)?.statement;
    return statement?.type === 'add' ? statement : undefined;
  }

  /** The id of the first grant of the person who holds this grant. */
  #personAt(grantId: string): string {
    let first = grantId;
    for (let add = this.#all.get(first); add !== undefined && this.isOwn(add); add = this.#all.get(first))
      first = add.statement.place;
    return first;
  }

  /** The person who holds this grant, their inviter, and so on up to the creator. */
  #above(grantId: string): readonly string[] {
    const people = [this.#personAt(grantId)];
    for (let add = this.#addOf(people[0]!); add !== undefined; add = this.#addOf(people.at(-1)!))
      people.push(this.#personAt(add.place));
    return people;
  }
}

function listAt<T>(lists: Map<string, T[]>, key: string): T[] {
  return once(lists, key, () => []);
}

function once<T>(results: Map<string, T>, key: string, make: () => T): T {
  const result = results.get(key) ?? make();
  results.set(key, result);
  return result;
}
