/**
 * People let each other in, remove each other and meet, in any order. Once all have met, they know the same people. And
 * whoever was removed changes nothing any more.
 */
import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { concat } from '../../../../src/base/util/concat.ts';
import { V2MembershipLog } from '../../../../src/extensions/groups/membership/v2/v2-membership-log.ts';
import type { MembershipLog } from '../../../../src/extensions/groups/membership/membership-log.ts';
import { authorOf, bodyOf } from '../../../../src/extensions/groups/keys/keyring.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { firstOrFurther } from '../../../support/nightly.ts';
import { V1Signer, type SigningLog } from '../support/v1-signer.ts';

const RUNS = Number(process.env['RUNS'] ?? 40);
const SEED = Number(process.env['SEED'] ?? 1);
const ALL = ['Ann', 'Bob', 'Cat', 'Dan', 'Eve', 'Fay'].map(
  (name) => createHash('sha256').update(name).digest('hex') as PeerId,
);
const [ANN] = ALL as [PeerId];

/** Nobody looks at the signature here. */
function signed(by: PeerId, body: object): Uint8Array {
  return concat([Buffer.from(by, 'hex'), new Uint8Array(64), encodePayload(body)]);
}

class Person {
  readonly id: PeerId;
  person: PeerId;
  members: SigningLog;
  /** What it signed with the first rules, and heard of them. */
  readonly before: V1Signer;
  /** What its own node would not store. */
  readonly extra: Uint8Array[] = [];
  #clock = 0;

  constructor(id: PeerId, rules: number) {
    this.id = id;
    this.person = id;
    this.before = new V1Signer(id, ANN);
    this.members = rules === 1 ? this.before : new V2MembershipLog(id, ANN);
  }

  get all(): readonly Uint8Array[] {
    return [...this.members.signed(false).values(), ...this.members.signed(true).values()];
  }

  get inside(): string {
    const inside = [...this.members.members.values()].filter(({ isIn }) => isIn);
    return inside.map(({ device, person }) => `${ALL.indexOf(device)}:${ALL.indexOf(person)}`).join(' ');
  }

  say(statements: Iterable<object>, members: SigningLog = this.members): boolean {
    let isNews = false;
    for (const one of statements) isNews = members.merge([signed(this.id, one)]) || isNews;
    return isNews;
  }

  /** As a node does every few seconds. */
  introduce(): boolean {
    const key = (): Uint8Array => new Uint8Array(32).fill(ALL.indexOf(this.id));
    return this.say(this.members.introduce({ person: this.person, name: 'x' }, key));
  }

  letIn(other: Person, isOwn: boolean, members: SigningLog = this.members): void {
    if (members.isIn(other.id) || !members.mayAdd()) return;
    this.say(members.admit(other.id, isOwn, 'x'), members);
    if (members !== this.members) return;
    other.person = isOwn ? this.person : other.id;
    other.hear(this);
    other.introduce();
    this.hear(other);
  }

  remove(other: PeerId, members: SigningLog = this.members): void {
    const hash = (): string =>
      createHash('sha256')
        .update(`${this.id} ${(this.#clock += 1)}`)
        .digest('hex')
        .slice(0, 32);
    if (members.mayRemove(other)) this.say(members.remove(new Map([[other, 5]]), hash, []), members);
  }

  /** Signs its old removals again, so that they may take the place of those that count. */
  repeat(members: SigningLog, upTo: number): void {
    for (const one of [...members.signed(members === this.before).values()].filter(
      (each) => authorOf(each) === this.id,
    )) {
      const body = bodyOf(one) as { readonly type: string };
      if (body.type === 'remove') this.extra.push(signed(this.id, { ...body, upTo }));
    }
  }

  hear(other: Person): boolean {
    return this.members.merge(other.all);
  }

  /** The group goes on with the rules of today. */
  move(): void {
    const all = this.all;
    this.members = new V2MembershipLog(this.id, ANN);
    this.members.merge(all);
  }
}

/** All meet, until nobody learns anything new. */
function meet(people: readonly Person[]): void {
  for (let rounds = 0; rounds < 20; rounds += 1) {
    let isNews = false;
    for (const one of people) {
      for (const other of people) isNews = (one !== other && one.hear(other)) || isNews;
      isNews = one.introduce() || isNews;
    }
    if (!isNews) return;
  }
  throw new Error('They never agree.');
}

/** A person's first device can come back as long as only later ones have removed it. */
function isOutForGood(device: PeerId, members: MembershipLog): boolean {
  const person = members.members.get(device)?.person;
  const others = [...members.members.values()].filter((one) => one.person === person && one.device !== device);
  return members.isRemoved(device) && (others.length === 0 || members.isIn(person!));
}

function expectSame(people: readonly Person[]): void {
  for (const { inside, all } of people) {
    expect(inside).toBe(people[0]!.inside);
    expect(all.length).toBe(people[0]!.all.length);
  }
}

test.each([
  ['the first rules', 1, false],
  ['new rules', 2, false],
  ['the first rules, and then new ones', 1, true],
])('with %s', (_rules, rules, moves) => {
  for (const run of firstOrFurther([...Array(RUNS).keys()], 5)) {
    const random = seededRandom(SEED * 10_000 + run);
    const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
    const people = ALL.map((id) => new Person(id, rules));
    const live = (steps: number): void => {
      for (let i = 0; i < steps; i += 1) {
        const [one, other] = [pick(people), pick(people)];
        const kind = random.below(10);
        if (one === other) continue;
        if (kind < 4) one.letIn(other, random.below(3) === 0);
        else if (kind < 6) one.remove(other.id);
        else
          for (const [to, from] of [
            [one, other],
            [other, one],
          ] as const)
            to.hear(from);
      }
    };
    people[0]!.introduce();
    people[0]!.letIn(people[1]!, random.below(2) === 0);
    live(4 + random.below(12));
    if (moves) {
      // Some have not heard the latest.
      for (const person of people) person.move();
      live(random.below(8));
    }
    const early = people.map(({ id, all }) => {
      const person = new Person(id, moves ? 2 : rules);
      for (const members of [person.members, person.before]) members.merge(all);
      return person;
    });
    meet(people);
    expectSame(people);
    if (rules === 1 && !moves) continue;
    const [{ inside, members }] = people as [Person];
    for (const removed of people.filter(({ id }) => isOutForGood(id, members as MembershipLog))) {
      // It goes on with what it knew before.
      const thief = early[ALL.indexOf(removed.id)]!;
      for (let i = 0; i < 6; i += 1) {
        const whom = pick(people);
        const at = moves && random.below(2) === 0 ? thief.before : thief.members;
        const kind = random.below(3);
        if (kind === 0) thief.repeat(at, random.below(9));
        else if (kind === 1) thief.remove(whom.id, at);
        else thief.letIn(new Person(whom.id, rules), false, at);
      }
      people[0]!.hear(thief);
      people[0]!.members.merge([...thief.before.signed(true).values(), ...thief.extra]);
    }
    meet(people);
    expectSame(people);
    expect([run, people[0]!.inside]).toEqual([run, inside]);
  }
});

test('in a group that has moved, a removed member cannot bring back somebody whom it had removed before', () => {
  const [ann, mal, eve] = ALL.slice(0, 3).map((id) => new Person(id, 1)) as [Person, Person, Person];
  ann.introduce();
  ann.letIn(mal, false);
  mal.letIn(eve, false);
  mal.remove(eve.id);
  ann.hear(mal);
  ann.move();
  ann.remove(mal.id);
  expect(ann.inside).toBe('0:0');
  for (let upTo = 0; upTo < 20; upTo += 1) mal.repeat(mal.before, upTo);
  ann.members.merge(mal.extra);
  expect(ann.inside).toBe('0:0');
});
