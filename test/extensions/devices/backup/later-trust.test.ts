/** The user changes their trust after a backup, and loses the device. */
import { expect, test } from '@jest/globals';
import { firstValueFrom } from 'rxjs';
import '../../../support/cheap-scrypt.ts';
import { defineMarks, type Backup } from '../../../../src/index.ts';
import { Circles, eventsOf } from '../../items/circles.ts';
import type { Lender } from '../../items/lenders.ts';

const PLAIN = { marks: defineMarks({ line: String }) };

async function household(hasRelay = true) {
  const town = new Circles();
  if (hasRelay) await town.startRelay();
  const people = await town.household(PLAIN);
  const backUp = (one: Lender) => town.until(one.node.me.backup());
  const lose = (one: Lender) => town.settle().then(() => town.stop(one));
  const restore = (lost: Lender, backup: Backup) =>
    town.lender(`New${lost.name}`, { ...lost.setup, node: { ...lost.setup.node, backup } });
  return { ...people, backUp, lose, restore };
}

function heardBy({ app }: Lender): readonly unknown[] {
  const lines: unknown[] = [];
  app.received$.subscribe(({ data }) => lines.push(data));
  return lines;
}

const say = ({ app }: Lender, text: string) => app.publish('line' as never, text as never, 1);
const reported = (one: Lender) => eventsOf(one, 'unrecovered').map(({ value, detail }) => detail ?? value);

test.each(['block', 'part'] as const)('after a later `%s`, the first message leaves that friend out', async (end) => {
  const { town, ann, mum, bob, backUp, restore } = await household();
  const backup = await backUp(ann);
  await town.until(ann.node.pals[end](bob.node.id).then(() => ann.node.close()));
  const heard = [heardBy(mum), heardBy(bob)];
  const next = await restore(ann, backup);
  await say(next, 'my address');
  await town.pass(20_000);
  expect([heard, reported(next)]).toEqual([[['my address'], []], []]);
});

test('a later loss of a label holds, also for a friend who has changed devices since', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await household();
  const [hers, mums] = [await backUp(ann), await backUp(mum)];
  await lose(mum);
  const newMum = await restore(mum, mums);
  await town.until(newMum.node.me.remove(mum.node.id));
  await town.pass(20_000);
  await town.until(ann.node.pals.part(newMum.node.id, ['family']));
  await lose(ann);
  const next = await restore(ann, hers);
  const friends = next.node.pals.people().map(({ devices, lists }) => [devices, lists]);
  expect(friends).toHaveLength(2);
  expect(friends).toEqual(
    expect.arrayContaining([
      [[newMum.node.id], []],
      [[bob.node.id], []],
    ]),
  );
  expect(reported(next)).toEqual([]);
});

test('a friend who has changed devices since is named until she answers', async () => {
  const { town, ann, mum, backUp, lose, restore } = await household();
  const [hers, mums] = [await backUp(ann), await backUp(mum)];
  await lose(mum);
  const newMum = await restore(mum, mums);
  await town.until(newMum.node.me.remove(mum.node.id));
  await town.pass(20_000);
  for (const one of [ann, newMum]) await lose(one);
  const next = await restore(ann, hers);
  await town.settle();
  expect(next.app.status.unansweredBy).toEqual([mum.node.id]);
  await town.start(Object.assign(newMum, { setup: mum.setup }));
  await town.settle();
  expect(next.app.status.unansweredBy).toBeUndefined();
});

test('nothing widens, and each start names what still differs until a new backup', async () => {
  const { town, ann, mum, bob, cat, backUp, lose, restore } = await household();
  await town.until(ann.node.pals.block(mum.node.id));
  const backup = await backUp(ann);
  await town.until(ann.node.pals.unblock(mum.node.id));
  await town.until(ann.node.pals.meet(bob.node.id, ['work']));
  await town.befriend(ann, cat);
  await town.until(ann.app.configure({ tell: 'anybody' }));
  await lose(ann);
  const next = await restore(ann, backup);
  const { pals } = next.node;
  const label = { change: 'label', peer: bob.node.id, label: 'work' };
  const others = [
    { change: 'friend', peer: cat.node.id },
    { change: 'unblock', peer: mum.node.id },
    { change: 'config', app: 'lend', option: 'tell', value: 'anybody' },
  ];
  await town.settle();
  expect([pals.blocked(), pals.people().length, pals.lists()]).toEqual([[mum.node.id], 2, ['family']]);
  expect((await firstValueFrom(next.app.config$)).tell).toBe('mutuals');
  expect([reported(next)[0], new Set(reported(next)[1] as unknown[])]).toEqual([
    'old-trust',
    new Set([label, ...others]),
  ]);
  await town.until(next.node.me.confirmRestore());
  await town.until(pals.meet(bob.node.id, ['work']));
  await town.update(next, {});
  expect(new Set(reported(next)[2] as unknown[])).toEqual(new Set(others));
  await backUp(next);
  await town.update(next, {});
  expect(reported(next)).toHaveLength(3);
});

test('without an outbox, a restored app neither tells nor hears until the user confirms, also after a restart', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await household(false);
  const backup = await backUp(ann);
  await town.until(ann.node.pals.block(bob.node.id));
  await lose(ann);
  const next = await restore(ann, backup);
  await say(next, 'my address');
  await town.update(next, {});
  const heard = [heardBy(mum), heardBy(bob), heardBy(next)];
  await town.pass(20_000);
  for (const one of [mum, bob]) await say(one, `from ${one.name}`);
  await town.settle();
  expect([heard, reported(next)]).toEqual([
    [[], [], []],
    ['old-trust', 'old-trust'],
  ]);
  expect([next.node.me.restored?.isConfirmed, next.app.status.unconfirmed]).toEqual([false, 1]);
  // Not awaited, as in a handler of a click.
  void next.node.pals.block(bob.node.id);
  await town.until(next.node.me.confirmRestore());
  await town.settle();
  expect(heard).toEqual([['my address'], [], ['from Mum']]);
  await town.update(next, {});
  expect([next.node.me.restored?.isConfirmed, reported(next).length]).toEqual([true, 2]);
});

test('a message waits for a relay that is away, and then leaves out the friend whom its record blocks', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await household();
  const backup = await backUp(ann);
  await town.until(ann.node.pals.block(bob.node.id));
  await lose(ann);
  await town.stopRelay();
  const [next, bobs] = [await restore(ann, backup), heardBy(bob)];
  await town.stop(mum);
  await say(next, 'my address');
  await town.pass(20_000);
  await town.startRelay();
  await town.pass(120_000);
  await town.stop(next);
  await town.stopRelay();
  await town.start(mum);
  const mums = heardBy(mum);
  await town.startRelay();
  await town.pass(120_000);
  expect([mums, bobs]).toEqual([['my address'], []]);
});

test('a later config keeps the outbox silent, too, until the user has set it again and confirmed', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await household();
  const backup = await backUp(ann);
  await town.until(ann.app.configure({ tell: { label: 'family' } }));
  await lose(ann);
  const [next, heard] = [await restore(ann, backup), [heardBy(mum), heardBy(bob)]];
  await say(next, 'my address');
  await town.pass(60_000);
  expect(heard).toEqual([[], []]);
  await town.until(next.app.configure({ tell: { label: 'family' } }));
  await town.until(next.node.me.confirmRestore());
  await town.pass(20_000);
  expect(heard).toEqual([['my address'], []]);
});

test('another device that comes online later ends the silence, unless it is just as outdated', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await household(false);
  const laptop = await town.secondDevice(ann, 'Laptop');
  const backup = await backUp(ann);
  await lose(ann);
  await town.until(laptop.node.pals.block(bob.node.id));
  await lose(laptop);
  const [next, heard] = [await restore(ann, backup), [heardBy(mum), heardBy(bob)]];
  await town.lender('Twin', { ...ann.setup, node: { backup } });
  await say(next, 'my address');
  await town.pass(60_000);
  expect([heard, next.node.me.devices.length]).toEqual([[[], []], 4]);
  await town.start(laptop);
  await town.pass(120_000);
  expect(heard).toEqual([['my address'], []]);
});

test('records that come after the start apply once, and end only what the backup had', async () => {
  const { town, ann, mum, bob, cat, backUp, lose, restore } = await household();
  const backup = await backUp(ann);
  await town.until(ann.node.pals.part(bob.node.id));
  await lose(ann);
  await town.stopRelay();
  const next = await restore(ann, backup);
  await town.until(next.node.pals.meet(cat.node.id));
  await town.until(next.node.pals.meet(mum.node.id, ['near']));
  await town.startRelay();
  await town.pass(120_000);
  const friends = () => new Set(next.node.pals.people().map(({ id }) => id));
  expect([friends(), next.node.pals.lists()]).toEqual([new Set([mum.node.id, cat.node.id]), ['family', 'near']]);
  await town.until(next.node.pals.meet(bob.node.id));
  await town.update(next, {});
  expect([friends().size, reported(next)]).toEqual([3, ['old-trust']]);
});

test("the user's other device overrules a block, and a drop that it may have undone is named", async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await household();
  const laptop = await town.secondDevice(ann, 'Laptop');
  const backup = await backUp(ann);
  await town.until(ann.node.pals.block(mum.node.id));
  await town.until(ann.node.pals.part(bob.node.id));
  await lose(ann);
  await town.until(laptop.node.pals.unblock(mum.node.id));
  await town.until(laptop.node.pals.meet(bob.node.id));
  await town.stopRelay();
  const next = await restore(ann, backup);
  await town.pass(20_000);
  await town.startRelay();
  await town.pass(120_000);
  expect([next.node.pals.blocked(), laptop.node.pals.blocked()]).toEqual([[], []]);
  expect([next.node.pals.people().length, reported(next)]).toEqual([1, [[{ change: 'dropped', peer: bob.node.id }]]]);
});

test('an own device that was removed after the backup is named', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await household();
  const laptop = await town.secondDevice(ann, 'Laptop');
  const backup = await backUp(ann);
  await lose(laptop);
  await town.until(ann.node.me.remove(laptop.node.id));
  for (const one of [ann, mum, bob]) await lose(one);
  const next = await restore(ann, backup);
  await town.settle();
  expect(reported(next)).toEqual(['old-trust', [{ change: 'removal', peer: laptop.node.id }]]);
});
