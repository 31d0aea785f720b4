/**
 * A second implementation of the membership rules of group protocol v3, written from the specification
 * (docs/protocol/membership.md) without reading src/extensions/groups. It follows the page sentence by sentence,
 * and is literal rather than fast. Change it only to follow a change of the page: its job is to show that the page is
 * enough.
 */
import { MESSAGES, type Outcome } from './outcome.ts';
import { statementIn, type Rule, type Statement } from './reference-statements.ts';

const CREATION = '';

export function referenceOutcome(
  creator: string,
  signed: readonly Uint8Array[],
  reign: string,
  rule: Rule = (_name, holds) => holds,
): Outcome {
  const statements = signed.flatMap((bytes) => statementIn(bytes, rule) ?? []);
  return new Evaluation(new Grants(creator, statements, rule), reign, rule).result();
}

function ascending(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

function oldestFirst(a: Statement, b: Statement): number {
  return a.count - b.count || ascending(a.id, b.id);
}

function isRemoval({ type }: Statement): boolean {
  return type === 'remove' || type === 'expel';
}

function positionOf(device: string, { last }: Statement): number {
  return typeof last === 'number' ? last : (last.findLast(([each]) => each === device)?.[1] ?? 0);
}

function groupBy<T>(items: Iterable<T>, keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}

/** The section "Grants and people": terms that depend only on which statements exist. */
class Grants {
  /** By id. A statement comes after the `add` of its grant. */
  readonly authentic = new Map<string, Statement>();
  readonly all: string[] = [CREATION];
  readonly #answered = new Set<string>();
  readonly #creator: string;

  constructor(creator: string, statements: readonly Statement[], rule: Rule) {
    this.#creator = creator;
    const byGrant = groupBy(statements, ({ place }) => place);
    for (const place of this.all) {
      const add = this.add(place);
      for (const each of byGrant.get(place) ?? []) {
        if (this.authentic.has(each.id)) continue;
        if (rule('authentic: not by the device of its place', each.author !== this.device(place))) continue;
        if (rule('authentic: no higher count than its claim', !!add?.isOwn && each.count <= add.count)) continue;
        this.authentic.set(each.id, each);
        if (each.type === 'add') this.all.push(each.id);
        if (each.type === 'agree' && add?.isOwn) this.#answered.add(place);
      }
    }
    for (const { place } of statements) rule('authentic: its place is no authentic add', !this.has(place));
  }

  add(grant: string): Statement | undefined {
    const statement = this.authentic.get(grant);
    return statement?.type === 'add' ? statement : undefined;
  }

  has(grant: string): boolean {
    return grant === CREATION || this.add(grant) !== undefined;
  }

  device(grant: string): string {
    return this.add(grant)?.device ?? this.#creator;
  }

  isKey(grant: string): boolean {
    return this.add(grant)?.isKey === true;
  }

  isUnanswered(grant: string): boolean {
    return this.add(grant)?.isOwn === true && !this.#answered.has(grant);
  }

  line(grant: string): string[] {
    const add = this.add(grant);
    return add ? [grant, ...this.line(add.place)] : [grant];
  }

  person(grant: string): string {
    const add = this.add(grant);
    return add && this.#answered.has(grant) ? this.person(add.place) : grant;
  }

  claimant(grant: string): string {
    const add = this.add(grant);
    return add?.isOwn ? this.claimant(add.place) : grant;
  }

  targets(removal: Statement, grant: string): boolean {
    const isNamed = (each: string): boolean =>
      removal.grant === (removal.type === 'expel' ? this.claimant(each) : each);
    const add = this.add(grant);
    return isRemoval(removal) && (isNamed(grant) || (!!add?.isKey && isNamed(add.place)));
  }

  cuts(removal: Statement, statement: Statement): boolean {
    return this.targets(removal, statement.place) && removal !== statement && !removal.keeps.includes(statement.id);
  }

  isGoodbye(statement: Statement): boolean {
    return this.targets(statement, statement.place);
  }

  pinnedBy(ids: readonly string[]): Set<string> {
    const [list, pinned] = [new Set(ids), new Set<string>()];
    for (const { id, place } of this.authentic.values())
      if (list.has(id) && (place === CREATION || pinned.has(place))) pinned.add(id);
    return pinned;
  }
}

/** The sections "Evaluation" and "The result". */
class Evaluation {
  readonly #grants: Grants;
  readonly #rule: Rule;
  readonly #byPerson: Map<string, Statement[]>;
  readonly #counted = new Map<string, Statement>();
  readonly #pinned = new Set<string>();
  readonly #voids = new Set<string>();
  #reign = '';
  #owner = CREATION;
  /** Empty until step 4. */
  #admins: readonly string[] = [];
  #listed: readonly string[] = [];
  #inviters: 'members' | 'admins' = 'members';

  constructor(grants: Grants, reign: string, rule: Rule) {
    this.#grants = grants;
    this.#rule = rule;
    this.#byPerson = groupBy(grants.authentic.values(), ({ place }) => grants.person(place));

    this.#applyReign(reign);
    this.#turn(this.#owner);
    this.#applyCharters();

    this.#admins = [...new Set(this.#listed)]
      .filter((grant) => !rule('admins: does not exist by now', !this.#exists(grant)))
      .filter((grant) => !rule('admins: not its own claimant', grants.claimant(grant) !== grant))
      .filter((grant) => !rule('admins: a key', grants.isKey(grant)))
      .filter((grant) => !rule('admins: the owner', grant === this.#owner))
      .sort(ascending);
    for (const admin of this.#admins) this.#turn(admin);

    const others = [...this.#byPerson.keys()]
      .filter((person) => !this.#isOfficer(person))
      .sort((a, b) => grants.line(a).length - grants.line(b).length || ascending(a, b));
    for (const person of others)
      if (!rule('turn: the person does not exist', !this.#exists(person))) this.#turn(person);
  }

  #exists(grant: string): boolean {
    return grant === CREATION || this.#counted.get(grant)?.type === 'add';
  }

  #isOfficer(grant: string): boolean {
    return grant === this.#owner || this.#admins.includes(grant);
  }

  #counting(...types: string[]): Statement[] {
    return [...this.#counted.values()].filter(({ type }) => types.includes(type));
  }

  #openRestrictions(): Statement[] {
    const ended = new Set(this.#counting('release').flatMap(({ ends }) => ends));
    return this.#counting('restrict').filter(({ id }) => !this.#rule('restrict: released', ended.has(id)));
  }

  #isValid({ id, keeps, owner }: Statement): boolean {
    const [grants, rule] = [this.#grants, this.#rule];
    const pinned = grants.pinnedBy([...keeps, id]);
    return !(
      rule('succession: does not pin itself', !pinned.has(id)) ||
      rule('succession: its owner is no grant', !grants.has(owner)) ||
      rule('succession: does not pin its owner', owner !== CREATION && !pinned.has(owner)) ||
      rule('succession: its owner is not its own claimant', grants.claimant(owner) !== owner) ||
      rule('succession: its owner is a key', grants.isKey(owner))
    );
  }

  #pin(ids: readonly string[]): void {
    const pinned = this.#grants.pinnedBy(ids);
    for (const each of this.#grants.authentic.values()) {
      if (!this.#rule('pins: a pinned statement counts', pinned.has(each.id) && !this.#counted.has(each.id))) continue;
      this.#pinned.add(each.id);
      this.#counted.set(each.id, each);
    }
  }

  #applyReign(reign: string): void {
    const succession = this.#grants.authentic.get(reign);
    const isValid = succession?.type === 'succession' && this.#isValid(succession);
    this.#rule('reign: names no valid succession', reign !== '' && !isValid);
    this.#rule('reign: a succession applies', isValid);
    if (!isValid) return;
    this.#reign = reign;
    this.#owner = succession.owner;
    this.#listed = succession.admins;
    this.#inviters = succession.inviters;
    for (const id of succession.voids) this.#voids.add(id);
    this.#pin([...succession.keeps, succession.id]);
  }

  #applyCharters(): void {
    const [grants, rule] = [this.#grants, this.#rule];
    const charters = this.#counting('charter').filter(
      ({ place, reign }) =>
        !rule('charter: of another reign', grants.person(place) !== this.#owner || reign !== this.#reign),
    );
    const live = charters.filter(
      ({ id }) =>
        !rule(
          'charter: replaced',
          charters.some((it) => it.replaces.includes(id)),
        ),
    );
    if (live.length === 0) return;

    this.#listed = live
      .flatMap(({ admins }) => admins)
      .filter((grant) => !rule('charter: not all list an admin', !live.every(({ admins }) => admins.includes(grant))));
    this.#inviters = live.some(({ inviters }) => inviters === 'admins') ? 'admins' : 'members';
    rule(
      'charter: they differ in who invites',
      live.some(({ inviters }) => inviters !== this.#inviters),
    );
    for (const id of live.flatMap(({ voids }) => voids)) this.#voids.add(id);
    const kept = live
      .flatMap(({ keeps }) => keeps)
      .flatMap((id) => grants.authentic.get(id) ?? [])
      .filter(
        ({ id, place }) =>
          !this.#counted.has(id) && !rule('charter: pins nothing of the owner', grants.person(place) === this.#owner),
      );
    this.#pin([...this.#counted.keys(), ...kept.map(({ id }) => id)]);
  }

  #turn(person: string): void {
    const standing = this.#settle(this.#candidates(person));
    let [adds, claims] = [this.#counting('add').length, 0];
    for (const [place, statements] of groupBy(standing, (each) => each.place)) {
      const remaining = this.#withinQuotas(this.#unforgotten(statements.sort(oldestFirst)));
      if (this.#rule('counting: the place does not exist', !this.#exists(place))) continue;
      for (const each of remaining) {
        if (this.#rule('counting: 256 claims in this turn', each.isOwn && claims >= 256)) continue;
        if (this.#rule('counting: 4,096 adds count already', each.type === 'add' && adds >= 4096)) continue;
        if (each.type === 'add') adds += 1;
        if (each.isOwn) claims += 1;
        this.#counted.set(each.id, each);
      }
    }
  }

  /** Ordered by grant, and within each grant, as step 2 says. */
  #candidates(person: string): Statement[] {
    const [grants, rule] = [this.#grants, this.#rule];
    const [removals, restrictions] = [this.#counting('remove', 'expel'), this.#openRestrictions()];
    const candidates = new Map<string, Statement>();
    for (const each of this.#byPerson.get(person) ?? []) {
      const hasGrant = each.place === person || candidates.has(each.place) || this.#counted.has(each.place);
      const isOut =
        this.#counted.has(each.id) ||
        !this.#isAllowed(each, person, restrictions) ||
        rule(
          'candidate: void',
          this.#voids.has(each.id) && !rule('candidate: void, but of the owner', person === this.#owner),
        ) ||
        rule(
          'candidate: cut by a remove',
          removals.some((it) => it.type === 'remove' && grants.cuts(it, each)),
        ) ||
        rule(
          'candidate: cut by an expel',
          removals.some((it) => it.type === 'expel' && grants.cuts(it, each)),
        ) ||
        rule('candidate: its place is no candidate', !hasGrant);
      if (isOut) continue;
      rule(
        'candidate: kept by a removal',
        removals.some((it) => grants.targets(it, each.place)),
      );
      candidates.set(each.id, each);
    }
    return [...candidates.values()].sort((a, b) => {
      if (a.place === b.place) {
        if (isRemoval(a) !== isRemoval(b)) return isRemoval(a) ? -1 : 1;
        return isRemoval(a) ? oldestFirst(b, a) : oldestFirst(a, b);
      }
      if (a.place === person || b.place === person) return a.place === person ? -1 : 1;
      return oldestFirst(grants.add(a.place) as Statement, grants.add(b.place) as Statement);
    });
  }

  /** Step 2. @returns the candidates that stand, in their order */
  #settle(candidates: readonly Statement[]): Statement[] {
    const [grants, rule] = [this.#grants, this.#rule];
    const goodbyes = candidates.filter((each) => grants.isKey(each.place) && grants.isGoodbye(each));
    if (rule('dispute: a key was used twice', goodbyes.length >= 2)) return goodbyes;
    const removals = candidates.filter(isRemoval);
    const byId = new Map(candidates.map((each) => [each.id, each]));
    const disputes = candidates.map((each) => ({
      each,
      needs: byId.get(each.place),
      attackers: removals.filter((it) => grants.cuts(it, each)),
    }));
    const [stands, fallen] = [new Set<Statement>(), new Set<Statement>()];
    for (;;) {
      const undecided = disputes.filter(({ each }) => !stands.has(each) && !fallen.has(each));
      if (undecided.length === 0) return candidates.filter((each) => stands.has(each));
      const decided = stands.size + fallen.size;
      for (const { each, needs, attackers } of undecided) {
        if ((!needs || stands.has(needs)) && attackers.every((it) => fallen.has(it))) {
          rule('dispute: all attackers have fallen', attackers.length > 0);
          stands.add(each);
        } else if (
          rule(
            'dispute: an attacker stands',
            attackers.some((it) => stands.has(it)),
          ) ||
          rule('dispute: what it needs has fallen', !!needs && fallen.has(needs))
        )
          fallen.add(each);
      }
      if (stands.size + fallen.size > decided) continue;
      const direct = new Map(undecided.map(({ each, needs, attackers }) => [each, [needs ?? [], attackers].flat()]));
      const awaitedBy = (each: Statement): Set<Statement> => {
        const found = new Set([each]);
        for (const one of found) for (const it of direct.get(one) ?? []) if (direct.has(it)) found.add(it);
        return found;
      };
      const first = undecided.find(({ each }) => [...awaitedBy(each)].every((it) => awaitedBy(it).has(each)));
      if (!first) throw new Error('Undecided candidates always have a closed circle.');
      rule(
        'circle: a removal wins against another place',
        isRemoval(first.each) && first.attackers.some((it) => it.place !== first.each.place),
      );
      rule(
        'circle: the newest goodbye wins',
        grants.isGoodbye(first.each) && first.attackers.some((it) => it.place === first.each.place),
      );
      rule('circle: the first is an add', !isRemoval(first.each));
      rule('circle: a bystander is passed over', first !== undecided[0]);
      for (const attacker of first.attackers) fallen.add(attacker);
      stands.add(first.each);
    }
  }

  /** Step 3, for the standing statements of one grant, the oldest first. */
  #unforgotten(statements: readonly Statement[]): readonly Statement[] {
    const [grants, rule] = [this.#grants, this.#rule];
    const forget = statements.findLast(({ type }) => type === 'forget');
    if (!forget) return statements;
    const isDiscarded = (each: Statement): boolean =>
      each.count < forget.count &&
      !forget.keeps.includes(each.id) &&
      (rule('forget: an add', each.type === 'add' && !each.isOwn) ||
        rule('forget: a restrict', each.type === 'restrict') ||
        rule('forget: a release', each.type === 'release') ||
        rule('forget: a removal', isRemoval(each) && !grants.all.some((grant) => grants.targets(each, grant))));
    return statements.filter((each) => !isDiscarded(each));
  }

  /** Step 4, for the remaining statements of one grant, the oldest first. */
  #withinQuotas(statements: readonly Statement[]): Statement[] {
    const rowOf = (each: Statement): string => {
      if (isRemoval(each)) return this.#grants.isGoodbye(each) ? 'goodbye' : 'removal';
      return each.isOwn ? 'claim' : each.type;
    };
    const staying = [...groupBy(statements, rowOf)].flatMap(([row, all]) => {
      const [quota, which] = QUOTAS[row as keyof typeof QUOTAS];
      this.#rule(`quota: ${row}`, all.length > quota);
      return which === 'oldest' ? all.slice(0, quota) : all.slice(-quota);
    });
    return staying.sort(oldestFirst);
  }

  /** The section "Authority". */
  #isAllowed(statement: Statement, person: string, restrictions: readonly Statement[]): boolean {
    const [grants, rule] = [this.#grants, this.#rule];
    const { type, place, isOwn, isKey } = statement;
    const suitsKey = isRemoval(statement) || (type === 'add' && !isOwn && !isKey);
    if (rule('place: not allowed at a key', grants.isKey(place) && !suitsKey)) return false;
    const needsAnswer = type === 'add' || type === 'succession';
    if (rule('place: not allowed at an unanswered grant', grants.isUnanswered(place) && needsAnswer)) return false;
    switch (type) {
      case 'add':
        return isOwn ? !rule('add: an own key', isKey) : this.#mayInvite(statement, person, restrictions);
      case 'remove':
      case 'expel':
        return this.#mayRemove(statement.grant, person);
      case 'restrict':
        return !(
          rule('restrict: by no officer', !this.#isOfficer(person)) ||
          rule('restrict: of an officer', this.#isOfficer(statement.grant))
        );
      case 'release':
        return !rule('release: by no officer', !this.#isOfficer(person));
      case 'charter':
        return !(
          rule('charter: not by the owner', person !== this.#owner) ||
          rule('charter: names another reign', statement.reign !== this.#reign)
        );
      default:
        return true;
    }
  }

  #mayInvite({ id, place }: Statement, person: string, restrictions: readonly Statement[]): boolean {
    const [grants, rule] = [this.#grants, this.#rule];
    const inviter = grants.isKey(place) ? grants.person(grants.line(place)[1] as string) : person;
    rule(
      'add: by the key of an officer',
      inviter !== person && this.#isOfficer(inviter) && this.#inviters === 'admins',
    );
    if (this.#isOfficer(inviter)) return true;
    if (rule('add: only admins invite', this.#inviters === 'admins')) return false;
    const naming = restrictions.filter(({ grant }) => grant === inviter);
    const isKept = naming.every(({ keeps }) => keeps.includes(id));
    rule('add: kept by each restrict', isKept && naming.length > 0);
    rule('add: by the key of a reader', !isKept && inviter !== person);
    return !rule('add: by a reader', !isKept);
  }

  #mayRemove(grant: string, person: string): boolean {
    const [grants, rule] = [this.#grants, this.#rule];
    if (
      rule('removal: of a grant that nobody has seen', !grants.has(grant)) ||
      rule('removal: by the person', person === grants.person(grant)) ||
      rule('removal: by the claimant', person === grants.claimant(grant)) ||
      rule('removal: by the owner', person === this.#owner)
    )
      return true;
    const isAbove =
      rule(
        'removal: by somebody in the line',
        grants.line(grant).some((each) => grants.person(each) === person),
      ) || rule('removal: by an admin', this.#admins.includes(person));
    if (rule('removal: by somebody else', !isAbove)) return false;
    return !rule('removal: of an officer', this.#isOfficer(grants.claimant(grant)));
  }

  result(): Outcome {
    const [grants, rule] = [this.#grants, this.#rule];
    const existing = grants.all.filter((grant) => this.#exists(grant)).sort(ascending);
    const removals = this.#counting('remove', 'expel');
    const removalsOf = (grant: string): Statement[] => removals.filter((each) => grants.targets(each, grant));
    rule(
      'removal: ends a key of its grant',
      existing.some((grant) => grants.isKey(grant) && removalsOf(grant).some((it) => it.grant !== grant)),
    );
    const readers = this.#openRestrictions().map(({ grant }) => grant);
    const roleOf = (grant: string): string => {
      if (grants.person(grant) === this.#owner) return 'owner';
      if (rule('role: admin', this.#admins.includes(grants.person(grant)))) return 'admin';
      return rule('role: reader', readers.includes(grants.claimant(grant))) ? 'reader' : 'member';
    };

    const [restrictions, releases] = [this.#counting('restrict'), this.#counting('release')];
    const covers = (restrict: Statement, device: string, message: number): boolean => {
      if (message <= positionOf(device, restrict)) return false;
      const ending = releases.filter(({ ends }) => ends.includes(restrict.id));
      if (rule('message: covered by an open restrict', ending.length === 0)) return true;
      const isCovered = ending.some((release) => message <= positionOf(device, release));
      rule('message: after a release', !isCovered);
      return rule('message: covered up to a release', isCovered);
    };
    const countsAt = (grant: string, device: string, message: number): boolean =>
      !rule('message: from before its grant', message <= (grants.add(grant)?.after ?? 0)) &&
      !rule(
        'message: after the last one',
        removalsOf(grant).some((each) => positionOf(device, each) < message),
      ) &&
      !restrictions.some((each) => each.grant === grants.claimant(grant) && covers(each, device, message));
    const numbers = Array.from({ length: MESSAGES }, (_, i) => i + 1);
    const byDevice = groupBy(
      existing.filter((grant) => !grants.isKey(grant)),
      (grant) => grants.device(grant),
    );

    const secrets = this.#counting('secret');
    const current = secrets.filter(
      ({ id }) =>
        !rule(
          'secret: replaced',
          secrets.some((it) => it.replaces.includes(id)),
        ),
    );
    const hashes = [...new Set(current.map(({ hash }) => hash))].sort(ascending);
    rule('secret: one hash twice', hashes.length < current.length);

    return {
      reign: this.#reign,
      counted: [...this.#counted.keys()].sort(ascending),
      inviters: this.#inviters,
      grants: Object.fromEntries(
        existing.map((grant) => [
          grant,
          { person: grants.person(grant), role: roleOf(grant), isOpen: removalsOf(grant).length === 0 },
        ]),
      ),
      messages: Object.fromEntries(
        [...byDevice].map(([device, its]) => [
          device,
          numbers.filter((message) => its.some((grant) => countsAt(grant, device, message))),
        ]),
      ),
      secrets: hashes,
      proposals: this.#proposals((grant) => removalsOf(grant).length === 0),
    };
  }

  /** The section "Following a succession". */
  #proposals(isOpen: (grant: string) => boolean): string[] {
    const rule = this.#rule;
    const profiles = this.#counting('profile').filter(({ place }) => isOpen(place));
    return [...this.#grants.authentic.values()]
      .filter((each) => each.type === 'succession' && this.#isValid(each))
      .filter(({ id }) => !rule('proposal: pinned', this.#pinned.has(id)))
      .filter((each) => !rule('proposal: void', this.#voids.has(each.id)))
      .filter(
        ({ id, place }) =>
          (this.#counted.has(id) && !rule('proposal: its place has ended', !isOpen(place))) ||
          rule(
            'proposal: the reign of a profile',
            profiles.some(({ reign }) => reign === id),
          ),
      )
      .map(({ id }) => id)
      .sort(ascending);
  }
}

export const QUOTAS = {
  add: [512, 'oldest'],
  claim: [128, 'oldest'],
  goodbye: [2, 'oldest'],
  removal: [1024, 'oldest'],
  restrict: [256, 'oldest'],
  release: [256, 'oldest'],
  succession: [16, 'oldest'],
  agree: [1, 'newest'],
  forget: [1, 'newest'],
  profile: [2, 'newest'],
  secret: [2, 'newest'],
  charter: [2, 'newest'],
  unknown: [16, 'newest'],
} as const;
