/** A start with a clock that is a year ahead hides what has expired by that clock, and deletes none of it. */
import { expect, jest, test } from '@jest/globals';
import { systemClock } from '../../../src/base/clock.ts';
import { ConfirmedClock, confirmedNow, isConfirmed } from '../../../src/base/confirmed-clock.ts';
import { Correspondents, write } from './correspondents.ts';
import { DAY_MS, unsigned, type Lender } from './lenders.ts';

/** No handshake succeeds with such a clock. @returns what the app shows meanwhile */
async function visitAt(
  town: Correspondents,
  one: Lender,
  aheadDays: number,
  work?: () => unknown,
): Promise<readonly string[]> {
  const { setup } = one;
  const clock = { now: () => town.clock.now() + aheadDays * DAY_MS, after: town.clock.after.bind(town.clock) };
  let shown: readonly string[] = [];
  one.setup = { ...setup, node: { ...setup.node, clock } };
  await town.relay.stop();
  await town.visit(one, () => ((shown = one.shown), work?.()));
  await town.relay.start();
  one.setup = setup;
  return shown;
}

test('items and replies return, and their author can still withdraw', async () => {
  const { town, ann, bob, cat } = await Correspondents.meet();
  await town.says(cat, 'Friday?');
  await town.visit(ann, () => ann.post('unread'));
  expect(await visitAt(town, ann, 365)).toEqual([]);
  expect(await town.visit(ann, () => expect(ann.shown).toEqual(['tent', 'unread']))).toBe('Friday?');
  await town.visit(ann, () => ann.app.withdraw('offer', 'tent'));
  await town.visit(bob, () => expect(bob.shown).toEqual(['unread']));
});

test.each(['claim', 'answer'] as const)('a waiting reply of the mark `%s` still leaves', async (mark) => {
  const { town, ann, bob, cat } = await Correspondents.meet();
  await town.relay.stop();
  await town.visit(cat, () => write(cat, 'Friday?', mark));
  await visitAt(town, cat, 365);
  for (const one of mark === 'claim' ? [cat] : [cat, bob]) await town.visit(one);
  expect(await town.visit(ann)).toBe('Friday?');
});

test('the items of a user who has no friend yet return, too', async () => {
  const { town } = await Correspondents.meet();
  const dan = await town.lender('Dan');
  await dan.post('diary');
  await town.stop(dan);
  expect(await visitAt(town, dan, 365)).toEqual([]);
  await town.visit(dan, () => expect(dan.shown).toEqual(['diary']));
});

test('an item that waits for a proxy still leaves', async () => {
  const { town, ann, bob, cat } = await Correspondents.meet({ marks: unsigned, pass: 'stem', passWaitMs: DAY_MS });
  await town.visit(ann, () => ann.post('bike'));
  await visitAt(town, ann, 365);
  for (const one of [ann, bob, cat]) await town.visit(one);
  await town.visit(bob, () => expect(bob.shown).toContain('bike'));
});

test('a message that is written with a clock a year behind waits its full time in the outbox', async () => {
  const { town, ann, bob } = await Correspondents.meet();
  await visitAt(town, ann, -365, () => ann.app.publish('answer', 'from last year'));
  await town.visit(ann);
  await town.skipDays(29);
  await town.visit(ann);
  const heard: unknown[] = [];
  bob.setup = {
    ...bob.setup,
    agent: { onAgent: (_wire, sign) => void (sign.type === 'fact' && heard.push(sign.data)) },
  };
  await town.visit(bob);
  expect(heard).toEqual(['from last year']);
});

test('a handshake with a clock that is hours ahead deletes neither an item nor a waiting reply', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.skipDays(29.5);
  await town.says(cat, 'Friday?');
  const { setup } = cat;
  const clock = { now: () => town.clock.now() + (20 / 24) * DAY_MS, after: town.clock.after.bind(town.clock) };
  cat.setup = { ...setup, node: { ...setup.node, clock } };
  await town.visit(cat, () => expect([cat.shown, cat.node.links().length > 0]).toEqual([[], true]));
  cat.setup = setup;
  await town.visit(cat, () => expect(cat.shown).toEqual(['tent']));
  expect(await town.visit(ann)).toBe('Friday?');
});

test.each([
  ['was hours ahead', 20 / 24, ['unconfirmed-clock']],
  ['is right', 0, []],
])(
  'expired items that found no room are reported only if they were live: the clock %s',
  async (_, aheadDays, codes) => {
    const { town, ann } = await Correspondents.meet();
    const setup = { ...ann.setup, node: { ...ann.setup.node, limits: { maxSavedBytes: 131_072 } } };
    const clock = { now: () => town.clock.now() + aheadDays * DAY_MS, after: town.clock.after.bind(town.clock) };
    ann.setup = setup;
    await town.visit(ann, () => ann.post('photo', 'x'.repeat(40_000)));
    await town.skipDays(30.3 - aheadDays);
    ann.setup = { ...setup, node: { ...setup.node, clock } };
    await town.visit(ann, () => expect(ann.shown).toEqual([]));
    ann.setup = setup;
    await town.visit(ann, () => expect(ann.shown).toEqual([]));
    expect(ann.events.flatMap(({ name, value }) => (name === 'evicted' ? value : []))).toEqual(codes);
  },
);

test('the seen-set outlasts many such starts', async () => {
  const { town, bob } = await Correspondents.meet();
  bob.setup = { ...bob.setup, node: { ...bob.setup.node, limits: { seenRetentionMs: DAY_MS / 4 } } };
  for (let starts = 0; starts < 4; starts += 1) await visitAt(town, bob, 365);
  await town.visit(bob, () => expect(bob.node.seenCount).toBeGreaterThan(0));
});

test('an expiry that a handshake has confirmed is for good', async () => {
  const { town, bob } = await Correspondents.meet();
  await town.skipDays(33);
  await town.visit(bob);
  expect(await visitAt(town, bob, -32)).toEqual([]);
});

test("a jump of the system's clock counts only after the next handshake", () => {
  const wall = jest.spyOn(systemClock, 'now').mockReturnValue(100 * DAY_MS);
  const clock = new ConfirmedClock(systemClock);
  const state = () => [isConfirmed(clock), Math.round(confirmedNow(clock) / DAY_MS)];
  const states = [state()];
  for (const step of [() => clock.confirm(), () => wall.mockReturnValue(500 * DAY_MS), () => clock.confirm()]) {
    step();
    states.push(state());
  }
  wall.mockRestore();
  expect(states).toEqual([
    [false, 0],
    [true, 98],
    [false, 98],
    [true, 498],
  ]);
});
