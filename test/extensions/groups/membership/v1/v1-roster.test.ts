import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  MAX_ADMITTED,
  type SignedV1Statement,
  type V1Statement,
} from '../../../../../src/extensions/groups/membership/v1/v1-roster.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';
import { DraftingRoster } from '../../support/v1-signer.ts';

const idOf = (digit: string): PeerId => digit.repeat(64) as PeerId;
const [ANN, BOB, CAT, DAN, EVE, PHONE] = ['a', 'b', 'c', 'd', 'e', 'f'].map(idOf) as [
  PeerId,
  PeerId,
  PeerId,
  PeerId,
  PeerId,
  PeerId,
];
let clock = 0;

function said(by: PeerId, statement: V1Statement): SignedV1Statement {
  return { id: `${by.slice(0, 4)} ${JSON.stringify(statement)}`, by, statement, signed: new Uint8Array(0) };
}

function add(by: PeerId, device: PeerId, isOwn = false): SignedV1Statement {
  clock += 1;
  return said(by, { type: 'add', device, isOwn, name: device.slice(0, 1), at: clock });
}

const profile = (by: PeerId, person: PeerId, name: string, at = 1): SignedV1Statement =>
  said(by, { type: 'profile', person, name, at });

/** Ann made the group. */
function rosterOf(...statements: SignedV1Statement[]): DraftingRoster {
  const roster = new DraftingRoster(ANN);
  roster.learn(statements);
  return roster;
}

/** Removes a device as that member sees the group now. */
function remove(roster: DraftingRoster, by: PeerId, device: PeerId, upTo = 5, secret = ''): SignedV1Statement {
  return said(by, roster.removal(device, upTo, secret));
}

const inside = (roster: DraftingRoster): string =>
  [...roster.members.values()]
    .filter(({ isIn }) => isIn)
    .map(({ device }) => device[0])
    .sort()
    .join('');

describe('members', () => {
  test('the creator is in, and so is everyone whom a member let in', () => {
    expect(inside(rosterOf(add(ANN, BOB), add(BOB, CAT)))).toBe('abc');
  });

  test('a stranger lets nobody in, and such a statement is dropped', () => {
    const roster = rosterOf(add(EVE, DAN));
    expect(inside(roster)).toBe('a');
    expect(roster.statements).toEqual([]);
  });

  test('only those above can remove somebody, so no two can remove each other', () => {
    const roster = rosterOf(add(ANN, BOB), add(BOB, CAT), add(ANN, DAN));
    expect([
      roster.canRemove(ANN, CAT),
      roster.canRemove(BOB, CAT),
      roster.canRemove(CAT, BOB),
      roster.canRemove(DAN, CAT),
      roster.canRemove(BOB, ANN),
    ]).toEqual([true, true, false, false, false]);
    for (const [by, device] of [
      [CAT, BOB],
      [DAN, CAT],
      [BOB, ANN],
    ] as const) {
      roster.learn([remove(roster, by, device)]);
      expect(inside(roster)).toBe('abcd');
    }
    roster.learn([remove(roster, ANN, CAT, 7)]);
    expect(inside(roster)).toBe('abd');
    expect([CAT, BOB, EVE].map((one) => roster.members.get(one)?.upTo)).toEqual([7, Infinity, undefined]);
  });

  test('those whom a removed member let in stay, but not those whom it lets in later with an earlier date', () => {
    const roster = rosterOf(add(ANN, BOB), add(BOB, CAT));
    roster.learn([remove(roster, ANN, BOB)]);
    roster.learn([add(BOB, EVE)]);
    expect(inside(roster)).toBe('ac');
  });

  test('what a member removed stays removed when that member leaves, and it has no power afterwards', () => {
    const roster = rosterOf(add(ANN, BOB), add(BOB, CAT), add(CAT, DAN));
    roster.learn([remove(roster, BOB, DAN)]);
    roster.learn([remove(roster, BOB, BOB)]);
    expect(inside(roster)).toBe('ac');
    roster.learn([remove(roster, BOB, CAT)]);
    expect(inside(roster)).toBe('ac');
  });

  test('a removal that crosses an invitation: whom the removed member let in meanwhile is out', () => {
    const [ann, bob] = [rosterOf(add(ANN, BOB)), new DraftingRoster(ANN)];
    bob.learn(ann.statements);
    bob.learn([add(BOB, CAT)]);
    ann.learn([remove(ann, ANN, BOB)]);
    ann.learn(bob.statements);
    bob.learn(ann.statements);
    expect([inside(ann), inside(bob)]).toEqual(['a', 'a']);
  });

  test('somebody who left can be let in again, even by a friend of his own, and cannot remove that friend', () => {
    const roster = rosterOf(add(ANN, BOB), add(BOB, CAT));
    roster.learn([remove(roster, BOB, BOB, 3)]);
    expect(roster.members.get(BOB)?.upTo).toBe(3);
    roster.learn([add(CAT, BOB)]);
    expect([
      inside(roster),
      roster.members.get(BOB)?.upTo,
      roster.canRemove(BOB, CAT),
      roster.canRemove(CAT, BOB),
    ]).toEqual(['abc', Infinity, false, true]);
    roster.learn([remove(roster, BOB, CAT)]);
    expect(inside(roster)).toBe('abc');
  });

  test('a device admits 128 at most, and a group 1,024, also if they have been removed since', () => {
    const visits = (host: PeerId, count: number): readonly SignedV1Statement[] => {
      const adds = Array.from({ length: count }, () => add(host, EVE));
      return [...adds, said(host, { ...rosterOf().removal(EVE, 0, ''), adds: adds.map(({ id }) => id) })];
    };
    const hosts = [...'12345678'].map(idOf);
    const roster = rosterOf(...hosts.flatMap((host, i) => [add(ANN, host), ...visits(host, i === 0 ? 118 : 128)]));
    expect([hosts[0]!, hosts[1]!, ANN].map((one) => roster.canAdd(one))).toEqual([true, false, true]);
    roster.learn([add(ANN, BOB)]);
    expect([roster.isIn(BOB), roster.canAdd(ANN)]).toEqual([true, false]);
  });

  test('one person holds 32 grants at most, and removing the person frees them', () => {
    const fakes = Array.from({ length: 3 * MAX_ADMITTED }, (_, i) =>
      add(EVE, i.toString(16).padStart(64, '0') as PeerId),
    );
    const roster = rosterOf(add(ANN, EVE), ...fakes);
    expect(inside(roster)).toHaveLength(2 + MAX_ADMITTED);
    expect([roster.canAdd(EVE), roster.canAdd(ANN), roster.canAdd(BOB)]).toEqual([false, true, false]);
    const accomplices = roster.removal(EVE, 0, '');
    roster.learn([said(ANN, { ...accomplices, keeps: [] })]);
    expect(inside(roster)).toBe('a');
  });
});

describe('people', () => {
  test('a device belongs to the person who let it in only if both say so', () => {
    const own = add(ANN, PHONE, true);
    expect(rosterOf(own).members.get(PHONE)?.person).toBe(PHONE);
    expect(rosterOf(own, profile(PHONE, ANN, 'Ann')).members.get(PHONE)?.person).toBe(ANN);
    expect(rosterOf(add(ANN, PHONE), profile(PHONE, ANN, 'Ann')).members.get(PHONE)?.person).toBe(PHONE);
  });

  test('a member cannot claim the device of another one', () => {
    const roster = rosterOf(add(ANN, BOB), add(ANN, EVE), add(EVE, BOB, true), profile(BOB, BOB, 'Bob'));
    expect(roster.members.get(BOB)?.person).toBe(BOB);
  });

  test('each device of a person can remove those whom another one let in', () => {
    const roster = rosterOf(add(ANN, PHONE, true), profile(PHONE, ANN, 'Ann'), add(ANN, BOB));
    expect([roster.canRemove(PHONE, BOB), roster.canRemove(PHONE, ANN), roster.canRemove(ANN, PHONE)]).toEqual([
      true,
      false,
      true,
    ]);
    roster.learn([remove(roster, PHONE, BOB)]);
    expect(inside(roster)).toBe('af');
  });

  test('a person has the newest name that one of the devices gave', () => {
    const roster = rosterOf(add(ANN, BOB));
    expect([roster.nameOf(BOB), roster.nameOf(ANN), roster.nameOf(EVE)]).toEqual(['b', 'aaaaaaaa', 'eeeeeeee']);
    roster.learn([profile(BOB, BOB, 'Robert', 2), profile(BOB, BOB, 'Bob', 3), profile(BOB, BOB, 'Bobby', 1)]);
    expect(roster.nameOf(BOB)).toBe('Bob');
    expect(roster.statements).toHaveLength(2);
  });
});

test('each removal brings a secret that members need, the same ones for all', () => {
  const roster = rosterOf(add(ANN, BOB), add(ANN, CAT));
  const [bob, cat] = [remove(roster, ANN, BOB, 0, '22'), remove(roster, ANN, CAT, 0, '11')];
  roster.learn([bob]);
  roster.learn([cat]);
  expect(roster.secrets).toEqual(['11', '22']);
});

test('any order of statements, in any portions, gives the same members', async () => {
  const devices = [ANN, BOB, CAT, DAN, EVE, PHONE];
  const device = fc.constantFrom(...devices);
  const step = fc.record({ by: device, device, isOwn: fc.boolean(), isRemoval: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 25 }), fc.iterator(fc.nat()), (steps, random) => {
      const history: SignedV1Statement[] = [];
      const roster = new DraftingRoster(ANN);
      for (const { by, device: whom, isOwn, isRemoval } of steps) {
        const next = isRemoval ? remove(roster, by, whom) : add(by, whom, isOwn);
        history.push(next);
        // Some members say things before they have heard the latest.
        if (random.next().value! % 3 > 0) roster.learn(history);
      }
      const shuffled = history
        .map((one) => [random.next().value!, one] as const)
        .sort(([a], [b]) => a - b)
        .map(([, one]) => one);
      const [one, two] = [new DraftingRoster(ANN), new DraftingRoster(ANN)];
      one.learn(history);
      const half = random.next().value! % (history.length + 1);
      for (const part of [shuffled.slice(0, half), shuffled.slice(half)]) two.learn(part);
      // As members do: whoever lacks something gets it from the other.
      for (let i = 0; i < 10; i += 1) {
        one.learn(two.statements);
        two.learn(one.statements);
      }
      expect([...two.members]).toEqual([...one.members]);
      expect(two.statements).toEqual(one.statements);
    }),
    { numRuns: 300 },
  );
});
