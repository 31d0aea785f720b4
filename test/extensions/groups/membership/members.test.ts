import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { V2MembershipLog } from '../../../../src/extensions/groups/membership/v2/v2-membership-log.ts';
import { V2Roster } from '../../../../src/extensions/groups/membership/v2/v2-roster.ts';
import { MAX_ADMITTED, MAX_GRANTS } from '../../../../src/extensions/groups/membership/v2/evaluate-v2.ts';
import { signed } from '../../../../src/extensions/groups/keys/keyring.ts';
import { decodeV2Statement } from '../../../../src/extensions/groups/membership/v2/statement-wire.ts';
import {
  CREATION,
  MAX_PER_GRANT,
  type SignedStatement,
  type Statement,
} from '../../../../src/extensions/groups/membership/statement-types.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { seededRandom } from '../../../../src/base/random.ts';

const NAMES = new Map<PeerId, string>();
function device(name: string): PeerId {
  const id = createHash('sha256').update(name).digest('hex') as PeerId;
  NAMES.set(id, name);
  return id;
}
const [ANN, BOB, CAT, DAN, EVE] = ['Ann', 'Bob', 'Cat', 'Dan', 'Eve'].map(device) as [
  PeerId,
  PeerId,
  PeerId,
  PeerId,
  PeerId,
];
const [LAPTOP, PHONE, TABLET, WATCH] = ['laptop', 'phone', 'tablet', 'watch'].map(device) as [
  PeerId,
  PeerId,
  PeerId,
  PeerId,
];

function said(by: PeerId, statement: Statement): SignedStatement {
  const id = createHash('sha256')
    .update(JSON.stringify([by, statement]))
    .digest('hex')
    .slice(0, 32);
  return { id, by, statement, signed: new Uint8Array(0) };
}

/** A group in which everybody hears everything at once, unless a test keeps something back. */
class Group extends V2Roster {
  say(by: PeerId, statement: Statement): SignedStatement {
    const one = said(by, statement);
    this.merge([one]);
    return one;
  }

  letIn(by: PeerId, whom: PeerId, isOwn = false): void {
    this.say(by, this.add(by, whom, isOwn, NAMES.get(whom)!));
    if (isOwn) this.say(whom, this.agreement(whom));
  }

  remove(by: PeerId, whom: PeerId, upTo = 5): SignedStatement {
    return this.say(by, this.removal(by, whom, upTo));
  }

  /** What somebody knows who hears nothing from now on. */
  copy(): Group {
    return groupOf(this.creator, this.statements);
  }

  get inside(): string {
    return [...this.members.values()]
      .filter(({ isIn }) => isIn)
      .map((one) => NAMES.get(one.device))
      .sort()
      .join(' ');
  }
}

function groupOf(creator: PeerId, statements: readonly SignedStatement[] = []): Group {
  const group = new Group(creator);
  group.merge(statements);
  return group;
}

/** Somebody's three devices, in this order. */
function devices(): Group {
  const group = groupOf(LAPTOP);
  group.letIn(LAPTOP, PHONE, true);
  group.letIn(LAPTOP, TABLET, true);
  return group;
}

describe('friends', () => {
  test('the creator is in, and so is everyone whom a member lets in', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    group.letIn(BOB, CAT);
    expect(group.inside).toBe('Ann Bob Cat');
  });

  test('only those above can remove somebody, so no two people can remove each other', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    group.letIn(BOB, CAT);
    expect([group.mayRemove(CAT, BOB), group.mayRemove(BOB, ANN), group.mayRemove(ANN, CAT)]).toEqual([
      false,
      false,
      true,
    ]);
    group.remove(CAT, BOB);
    expect(group.inside).toBe('Ann Bob Cat');
    group.remove(BOB, CAT, 7);
    expect(group.inside).toBe('Ann Bob');
    expect([CAT, BOB, EVE].map((one) => group.members.get(one)?.upTo)).toEqual([7, Infinity, undefined]);
  });

  test('whom a removed member has let in stays, and nobody whom that member lets in later comes in', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    group.letIn(BOB, CAT);
    const atBob = group.copy();
    group.remove(ANN, BOB);
    atBob.letIn(BOB, EVE);
    group.merge(atBob.statements);
    expect(group.inside).toBe('Ann Cat');
  });

  test('a removal that knew too little can be corrected', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    const early = group.copy();
    group.letIn(BOB, CAT);
    group.letIn(CAT, DAN);
    group.merge([early.remove(ANN, BOB, 1)]);
    expect(group.inside).toBe('Ann');
    const removal = early.removal(ANN, BOB, 9);
    group.say(ANN, { ...removal, keeps: group.statements.filter(({ by }) => by === BOB).map(({ id }) => id) });
    expect(group.inside).toBe('Ann Cat Dan');
    expect(group.members.get(BOB)?.upTo).toBe(9);
  });

  test('a removed member who is let in again by a friend has no power over that friend', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, EVE);
    group.letIn(EVE, BOB);
    group.remove(ANN, EVE);
    group.letIn(BOB, EVE);
    expect(group.inside).toBe('Ann Bob Eve');
    expect([group.mayRemove(EVE, BOB), group.mayRemove(BOB, EVE)]).toEqual([false, true]);
  });

  test('who left cannot throw out friends later, once somebody above has signed, too', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, EVE);
    group.letIn(EVE, BOB);
    const before = group.copy();
    group.remove(EVE, EVE);
    expect(group.toConfirm(ANN)).toEqual([EVE]);
    group.remove(ANN, EVE);
    expect(group.toConfirm(ANN)).toEqual([]);
    const second = { ...before.removal(EVE, EVE, 0), keeps: [], count: 1 };
    group.merge([said(EVE, second)]);
    expect(group.inside).toBe('Ann Bob');
  });

  test('after 128 invites and as many goodbyes, a device can still remove somebody, and leave', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    for (let i = 2; i <= 128; i += 1) {
      const guest = (1_000 + i).toString(16).padStart(64, '0') as typeof ANN;
      group.letIn(ANN, guest);
      group.remove(guest, guest);
      for (const device of group.toConfirm(ANN)) group.remove(ANN, device);
    }
    expect([group.mayAdd(ANN), group.mayRemove(ANN, BOB), group.mayRemove(ANN, ANN)]).toEqual([false, true, true]);
    expect(group.removalsLeft(ANN)).toBe(64);
  });

  test('a stranger lets nobody in, and a member cannot sign under the grant of somebody else', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    const add = { type: 'add', device: EVE, isOwn: false, name: 'Eve', count: 9 } as const;
    group.merge([
      said(DAN, { ...add, place: CREATION }),
      said(BOB, { ...add, place: CREATION }),
      said(DAN, { ...add, place: 'nowhere' }),
    ]);
    expect(group.inside).toBe('Ann Bob');
  });
});

describe('devices of one person', () => {
  test('a device belongs to a person only if it agrees', () => {
    const group = groupOf(LAPTOP);
    group.say(LAPTOP, group.add(LAPTOP, BOB, true, 'mine'));
    expect(group.members.get(BOB)?.person).toBe(BOB);
    expect(group.mayRemove(BOB, LAPTOP)).toBe(false);
    group.say(BOB, group.agreement(BOB));
    expect(group.members.get(BOB)?.person).toBe(LAPTOP);
    expect(group.mayRemove(BOB, LAPTOP)).toBe(true);
  });

  test('the second device can remove the first, which then has no power left over the friends', () => {
    const group = devices();
    group.letIn(LAPTOP, BOB);
    group.remove(PHONE, LAPTOP);
    expect(group.inside).toBe('Bob phone tablet');
    expect(group.mayRemove(TABLET, BOB)).toBe(true);
  });

  test('of two devices that remove each other, the one that was there first stays', () => {
    const group = devices();
    const atPhone = group.copy();
    group.remove(LAPTOP, PHONE);
    group.merge([atPhone.remove(PHONE, LAPTOP), atPhone.remove(PHONE, TABLET)]);
    expect(group.inside).toBe('laptop tablet');
  });

  test('what a stolen device has done to the others ends with it', () => {
    const group = devices();
    const atTablet = group.copy();
    group.remove(PHONE, LAPTOP);
    group.merge([atTablet.remove(TABLET, PHONE)]);
    expect(group.inside).toBe('laptop tablet');
  });

  test('a stolen device that a later one has removed stays out, once an earlier one has signed, too', () => {
    const group = devices();
    group.remove(TABLET, PHONE);
    const [alone, together] = [group.copy(), group.copy()];
    expect([group.toConfirm(LAPTOP), group.toConfirm(TABLET)]).toEqual([[PHONE], []]);
    together.remove(LAPTOP, PHONE);
    const thief = devices();
    const revenge = [thief.remove(PHONE, TABLET), thief.remove(PHONE, LAPTOP)];
    for (const at of [alone, together]) at.merge(revenge);
    expect([alone.inside, together.inside]).toEqual(['phone', 'laptop tablet']);
  });

  test('a phone that was lost twice stays out, although it removes the laptop that removed it', () => {
    const group = devices();
    group.remove(LAPTOP, PHONE);
    group.letIn(LAPTOP, PHONE, true);
    const atPhone = group.copy();
    group.remove(LAPTOP, PHONE);
    const revenge = atPhone.remove(PHONE, LAPTOP);
    group.merge([revenge, said(PHONE, { ...revenge.statement, upTo: 3 } as Statement)]);
    expect(group.inside).toBe('laptop tablet');
  });

  test('of three devices that remove each other in a circle, the first one stays', () => {
    const group = devices();
    const [atPhone, atTablet] = [group.copy(), group.copy()];
    group.remove(LAPTOP, TABLET);
    group.merge([atPhone.remove(PHONE, LAPTOP), atTablet.remove(TABLET, PHONE)]);
    expect(group.inside).toBe('laptop phone');
  });

  test('a thief cannot let in a device with an earlier count than those that were there', () => {
    const group = devices();
    group.say(PHONE, { ...group.add(PHONE, EVE, true, 'thief'), count: 1 });
    group.say(PHONE, group.add(PHONE, WATCH, true, 'thief'));
    group.say(WATCH, { ...group.agreement(WATCH), count: 1 });
    expect(group.members.get(WATCH)?.person).toBe(WATCH);
    expect(group.members.has(EVE)).toBe(false);
  });
});

describe('a key that can let somebody in', () => {
  const KEY = device('key');
  /** Ann has made a key, and somebody may have used it. */
  function withKey(by = ANN, isOwn = false): Group {
    const group = groupOf(ANN);
    if (by !== ANN) group.letIn(ANN, by);
    group.say(by, group.add(by, KEY, isOwn, 'a link', true));
    if (isOwn) group.say(KEY, group.agreement(KEY));
    return group;
  }
  /** Whoever has the key lets in a device, and ends the key. */
  function use(group: Group, whom: PeerId, isOwn = false): void {
    const add = group.say(KEY, group.add(KEY, whom, isOwn, NAMES.get(whom)!));
    group.say(KEY, { ...group.removal(KEY, KEY, 0), keeps: [...group.removal(KEY, KEY, 0).keeps, add.id] });
  }

  test('is no member, and works once', () => {
    const group = withKey();
    expect([group.inside, group.members.has(KEY)]).toEqual(['Ann', false]);
    use(group, CAT);
    expect([group.inside, group.mayAdd(KEY)]).toEqual(['Ann Cat', false]);
  });

  test('lets in nobody if two people have it, and nobody else once its maker has signed, too', () => {
    const found = withKey();
    const early = found.copy();
    use(found, CAT);
    use(early, EVE);
    const confirmed = found.copy();
    found.merge(early.statements);
    expect(found.inside).toBe('Ann');
    expect(confirmed.toConfirm(ANN)).toEqual([KEY]);
    confirmed.remove(ANN, KEY, 0);
    confirmed.merge(early.statements);
    expect(confirmed.inside).toBe('Ann Cat');
  });

  test('ends with the member who made it, unless it was used before', () => {
    const [unused, used] = [withKey(EVE), withKey(EVE)];
    use(used, CAT);
    for (const group of [unused, used]) group.remove(ANN, EVE);
    use(unused, EVE);
    expect([unused.inside, used.inside]).toEqual(['Ann', 'Ann Cat']);
  });

  test('of a backup brings back its person, who then removes the lost device', () => {
    const group = withKey(ANN, true);
    use(group, LAPTOP, true);
    group.say(LAPTOP, group.agreement(LAPTOP));
    expect(group.members.get(LAPTOP)?.person).toBe(ANN);
    group.remove(LAPTOP, ANN);
    expect(group.inside).toBe('laptop');
  });

  test('of a backup lets in no thief who finds the file later, although he can throw out the new device', () => {
    const group = withKey(ANN, true);
    const thief = group.copy();
    use(group, LAPTOP, true);
    group.say(LAPTOP, group.agreement(LAPTOP));
    group.remove(LAPTOP, ANN);
    use(thief, EVE, true);
    thief.say(EVE, thief.agreement(EVE));
    group.merge(thief.statements);
    expect(group.inside).toBe('Ann');
  });
});

describe('secrets', () => {
  const secret = (digit: string): string => digit.repeat(32);

  test('a new secret replaces all that members know, and two at once count together', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    group.say(ANN, group.newSecret(ANN, secret('1')));
    const atBob = group.copy();
    group.say(ANN, group.newSecret(ANN, secret('2')));
    group.merge([atBob.say(BOB, atBob.newSecret(BOB, secret('3')))]);
    expect(group.secrets).toEqual([secret('2'), secret('3')]);
    group.say(BOB, group.newSecret(BOB, secret('4')));
    expect(group.secrets).toEqual([secret('4')]);
  });

  test('nobody can bring an old secret back', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, BOB);
    const old = group.say(ANN, group.newSecret(ANN, secret('1')));
    for (const [by, digit] of [
      [BOB, '2'],
      [ANN, '3'],
      [ANN, '4'],
      [BOB, '5'],
    ] as const)
      group.say(by, group.newSecret(by, secret(digit)));
    group.merge([old]);
    expect(group.secrets).toEqual([secret('5')]);
  });
});

describe('bounds', () => {
  test('invites and removals without end push out no friend', () => {
    const group = groupOf(ANN);
    const friends = Array.from({ length: 8 }, (_, i) => device(`friend ${i}`));
    for (const friend of friends) group.letIn(ANN, friend);
    for (let i = 0; i < MAX_PER_GRANT - 8; i += 1) {
      const guest = device(`guest ${i}`);
      group.letIn(ANN, guest);
      group.remove(ANN, guest);
    }
    expect(friends.every((friend) => group.isIn(friend))).toBe(true);
    expect(group.mayAdd(ANN)).toBe(false);
    expect(group.mayAdd(friends[0]!)).toBe(true);
  });

  test('a person lets in so many at once, and more once somebody has left', () => {
    const group = groupOf(ANN);
    for (let i = 0; i < MAX_ADMITTED; i += 1) group.letIn(ANN, device(`friend ${i}`));
    expect(group.mayAdd(ANN)).toBe(false);
    group.remove(ANN, device('friend 3'));
    expect(group.mayAdd(ANN)).toBe(true);
  });

  test('nobody may admit a device once the group has its most grants, although nearly all have ended', () => {
    const group = groupOf(ANN);
    const friends = Array.from({ length: 14 }, (_, i) => device(`friend ${i}`));
    for (const friend of friends) group.letIn(ANN, friend);
    const visitsEach = (MAX_GRANTS - 2 - friends.length) / friends.length;
    const visits = friends.flatMap((friend) => {
      const add = group.add(friend, EVE, false, 'Eve');
      const adds = Array.from({ length: visitsEach }, (_, i) => said(friend, { ...add, count: add.count + i }));
      const ends = adds.map(({ id }) => id);
      return [...adds, said(friend, { ...group.removal(friend, EVE, 0), ends, count: add.count + visitsEach })];
    });
    group.merge(visits);
    expect(group.mayAdd(ANN)).toBe(true);
    group.letIn(ANN, BOB);
    expect([group.isIn(BOB), group.mayAdd(ANN), group.mayAdd(BOB)]).toEqual([true, false, false]);
  });

  test('a removed member who signs without end changes nothing', () => {
    const group = groupOf(ANN);
    group.letIn(ANN, EVE);
    group.letIn(EVE, BOB);
    const atEve = group.copy();
    group.remove(ANN, EVE);
    const flood = Array.from({ length: 2 * MAX_PER_GRANT }, (_, i) =>
      said(EVE, { ...atEve.add(EVE, device(`fake ${i}`), false, 'x'), count: 0 }),
    );
    group.merge(flood);
    expect(group.inside).toBe('Ann Bob');
    expect(group.statements.length).toBeLessThan(2 * MAX_PER_GRANT);
  });
});

test('any order of statements, in any portions, gives the same members, also for a newcomer', async () => {
  const all = [LAPTOP, PHONE, TABLET, BOB, CAT, EVE];
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const random = seededRandom(seed);
      const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
      const start = random.below(2) === 0 ? devices() : groupOf(LAPTOP);
      const views = new Map(all.map((one) => [one, start.copy()]));
      const history = [...start.statements];
      for (let i = 2 + random.below(14); i > 0; i -= 1) {
        const [by, whom, view] = [pick(all), pick(all), views.get(pick(all))!];
        const ids = history.map(({ id }) => id);
        const some = (): string[] => [...ids, CREATION].filter(() => random.below(2) === 0);
        const own = views.get(by)!;
        const kind = random.below(10);
        const statement =
          kind < 4
            ? own.add(by, whom, random.below(2) === 0, 'x', random.below(4) === 0)
            : kind < 6
              ? own.agreement(by)
              : kind < 9
                ? own.removal(by, whom, random.below(9))
                : { ...own.removal(by, whom, 1), ends: some(), keeps: some(), count: random.below(12) };
        history.push(said(by, statement));
        own.merge(history.slice(-1));
        // Some members say things before they have heard the latest.
        if (random.below(3) > 0) view.merge(history);
        if (random.below(3) > 0) own.merge(history);
      }
      const shuffled = history
        .map((one) => [random.below(2 ** 31), one] as const)
        .sort(([a], [b]) => a - b)
        .map(([, one]) => one);
      const [one, two] = [groupOf(LAPTOP, history), groupOf(LAPTOP)];
      while (shuffled.length > 0) two.merge(shuffled.splice(0, 1 + random.below(3)));
      for (let i = 0; i < 5; i += 1) {
        two.merge(one.statements);
        one.merge(two.statements);
      }
      expect([...two.members]).toEqual([...one.members]);
      expect([...groupOf(LAPTOP, one.statements).members]).toEqual([...one.members]);
      expect(two.statements.map(({ id }) => id).sort()).toEqual(one.statements.map(({ id }) => id).sort());
    }),
    { numRuns: 300 },
  );
});

test('the key of a backup that removed itself is removed by the first device, too', () => {
  const [all, atLaptop] = [new V2Roster(LAPTOP), new V2MembershipLog(LAPTOP, LAPTOP)];
  const say = (by: PeerId, statement: object): void => {
    const bytes = signed(by, () => new Uint8Array(64), statement);
    all.merge([decodeV2Statement(bytes)!]);
    atLaptop.merge([bytes]);
  };
  say(LAPTOP, all.add(LAPTOP, WATCH, true, 'key', true));
  say(WATCH, all.removal(WATCH, WATCH, 0));
  expect([all.toConfirm(LAPTOP), all.members.has(WATCH)]).toEqual([[WATCH], false]);
  const news = [...atLaptop.introduce({ person: LAPTOP, name: 'Ann' }, () => new Uint8Array(32))];
  expect(news.at(-1)).toMatchObject({ type: 'remove', device: WATCH, upTo: 0 });
});
