/**
 * The tree of all grants that statements describe, whether they count or not (docs/protocol/membership.md, "Grants and
 * people"). Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { groupBy } from '../../../../base/util/group-by.ts';
import { byAge, CREATION, type Add, type Removal, type SignedStatement } from '../statement-types.ts';

export class GrantNode {
  /** The id of the grant's `add` statement. The creator's grant has no `add`, and has the fixed id {@link CREATION}. */
  readonly id: string;
  readonly device: PeerId;
  readonly add: SignedStatement<Add> | undefined;
  readonly parent: GrantNode | undefined;
  /** The number of ancestors of this grant. 0 for the creator's. */
  readonly depth: number;
  readonly isKey: boolean;
  /** True if the signer claims the device, and the device has signed no `agree`. */
  readonly isUnanswered: boolean;
  readonly person: GrantNode;
  readonly claimant: GrantNode;
  /** The statements that this grant's device signed under this grant, the oldest first. */
  readonly statements: readonly SignedStatement[];

  /** @param named the statements that name this grant as their `place`, by any author */
  constructor(device: PeerId, named: readonly SignedStatement[], add?: SignedStatement<Add>, parent?: GrantNode) {
    const { isOwn = false, isKey = false, count = 0 } = add?.statement ?? {};
    [this.id, this.device, this.add, this.parent] = [add?.id ?? CREATION, device, add, parent];
    [this.depth, this.isKey] = [(parent?.depth ?? -1) + 1, isKey];
    this.statements = named
      .filter(({ by, statement }) => by === device && (!isOwn || statement.count > count))
      .sort(byAge);
    this.isUnanswered = isOwn && !this.statements.some(({ statement }) => statement.type === 'agree');
    this.person = isOwn && !this.isUnanswered ? parent!.person : this;
    this.claimant = isOwn ? parent!.claimant : this;
  }

  /** The grant itself, its parent, and so on up to the creator's grant. */
  get line(): readonly GrantNode[] {
    const line: GrantNode[] = [this];
    for (const { parent } of line) if (parent !== undefined) line.push(parent);
    return line;
  }
}

export class GrantTree {
  /** All grants by id. A parent comes before its children. */
  readonly grants: ReadonlyMap<string, GrantNode>;
  /** The statements by id, if their `place` is a grant of their signer in this tree. */
  readonly statements: ReadonlyMap<string, SignedStatement>;
  /**
   * Each person's grants: the first, then the others, oldest first. People are sorted by depth and then by id, which is
   * the order of evaluation, except that the owner and the admins go first.
   */
  readonly people: ReadonlyMap<GrantNode, readonly GrantNode[]>;
  readonly #ofDevice: ReadonlyMap<PeerId, readonly GrantNode[]>;
  /** The link keys that were granted under each grant. */
  readonly #keys: ReadonlyMap<GrantNode | undefined, readonly GrantNode[]>;
  readonly #claimed: ReadonlyMap<GrantNode, readonly GrantNode[]>;

  constructor(creator: PeerId, given: Iterable<SignedStatement>) {
    const unique = new Map(Array.from(given, (one) => [one.id, one]));
    const named = groupBy(unique.values(), ({ statement }) => statement.place);
    const grants = [new GrantNode(creator, named.get(CREATION) ?? [])];
    for (const grant of grants)
      for (const one of grant.statements)
        if (one.statement.type === 'add')
          grants.push(new GrantNode(one.statement.device, named.get(one.id) ?? [], one as SignedStatement<Add>, grant));
    this.grants = new Map(grants.map((grant) => [grant.id, grant]));
    this.statements = new Map(grants.flatMap(({ statements }) => statements.map((one) => [one.id, one])));
    this.#ofDevice = groupBy(grants, ({ device }) => device);
    const keys = grants.filter(({ isKey }) => isKey);
    this.#keys = groupBy(keys, ({ parent }) => parent);
    this.#claimed = groupBy(grants, ({ claimant }) => claimant);
    this.people = groupBy(grants.sort(inTurnOrder), ({ person }) => person);
  }

  /** The grant under which a statement was signed. The statement must be one of {@link statements}. */
  authorGrantOf({ statement }: SignedStatement): GrantNode {
    return this.grants.get(statement.place)!;
  }

  grantsOf(device: PeerId): readonly GrantNode[] {
    return this.#ofDevice.get(device) ?? [];
  }

  /** A person's first grant, and the grants of all devices that the person claims, confirmed by `agree` or not. */
  claimedBy(claimant: GrantNode): readonly GrantNode[] {
    return this.#claimed.get(claimant) ?? [];
  }

  /** The grants that a removal would end. Their link keys go too, since the removed device knows the private half. */
  targetsOf({ ends, last }: Pick<Removal, 'ends' | 'last'>): readonly GrantNode[] {
    const named = this.grants.get(ends[0]!);
    const grants = named === undefined ? [] : last === undefined ? [named] : this.claimedBy(named);
    return [...new Set([...grants, ...grants.flatMap((grant) => this.#keys.get(grant) ?? [])])];
  }

  /** The statements that a list of ids pins: those whose whole line of grants is in the list, too. */
  pinnedBy(ids: Iterable<string>): readonly SignedStatement[] {
    const listed = new Set(ids);
    const pinned = new Map<string, SignedStatement>();
    for (const { id, statements } of this.grants.values())
      if (id === CREATION || pinned.has(id))
        for (const one of statements) if (listed.has(one.id)) pinned.set(one.id, one);
    return [...pinned.values()];
  }
}

/** Orders grants by id, with the creator's grant first. */
export function byId(a: GrantNode, b: GrantNode): number {
  return a === b ? 0 : a.id === CREATION || (b.id !== CREATION && a.id < b.id) ? -1 : 1;
}

function inTurnOrder(a: GrantNode, b: GrantNode): number {
  if (a.person !== b.person) return a.person.depth - b.person.depth || byId(a.person, b.person);
  return a === a.person ? -1 : b === b.person ? 1 : byAge(a.add!, b.add!);
}
