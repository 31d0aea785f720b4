/** A backup is older than its device's items and replies, and the relay has the rest. */
import { expect, test } from '@jest/globals';
import '../../support/cheap-scrypt.ts';
import { withGossip, type Backup } from '../../../src/index.ts';
import { addressed, Circles, eventsOf, FAMILY, offer } from './circles.ts';
import { DAY_MS, unsigned, type Lender, type Setup } from './lenders.ts';

async function withRelay(setup: Setup = { marks: addressed }) {
  const town = new Circles();
  await town.startRelay();
  const people = await town.household(setup);
  const backUp = (one: Lender) => town.until(one.node.me.backup());
  const lose = (one: Lender) => town.settle().then(() => town.stop(one));
  const restore = async (lost: Lender, backup: Backup): Promise<Lender> => {
    const next = await town.lender(`New${lost.name}`, { ...lost.setup, node: { ...lost.setup.node, backup } });
    await town.until(next.node.me.remove(lost.node.id));
    await town.pass(20_000);
    return next;
  };
  return { ...people, backUp, lose, restore };
}

test.each([
  ['signed', addressed],
  ['unsigned', unsigned],
])('a restored author edits and withdraws later %s items', async (_, marks) => {
  const { town, ann, cat, backUp, lose, restore } = await withRelay({ marks });
  const backup = await backUp(ann);
  for (const id of 'ab') await ann.post(id);
  expect(ann.node.me.isBackupStale).toBe(false);
  await lose(ann);
  const { address } = cat.item('a');
  const next = await restore(ann, backup);
  await next.post('a', 'edited');
  expect(await next.app.withdraw('offer', 'b')).toBe(true);
  await town.settle();
  expect([cat.shown, cat.item('a').address, eventsOf(next, 'unrecovered')]).toEqual([['edited'], address, []]);
});

test('`run` resolves with the later items listed', async () => {
  const { town, ann, backUp, lose } = await withRelay();
  const backup = await backUp(ann);
  for (let at = 0; at < 20; at += 1) await offer(ann, String(at), { to: [] });
  await lose(ann);
  const node = await town.until(town.node('Next', undefined, { ...ann.setup.node, backup }));
  const run = node.run('lend', withGossip({}, { marks: addressed }));
  expect(await town.until(run.then((app) => app.items('offer').length))).toBe(20);
});

test("friends who were away get the lost phone's last item and withdrawal from the next", async () => {
  const { town, ann, mum, backUp, lose, restore } = await withRelay();
  const backup = await backUp(ann);
  await offer(ann, 'a', FAMILY);
  await lose(mum);
  await ann.app.withdraw('offer', 'a');
  await offer(ann, 'b', FAMILY);
  await lose(ann);
  await lose(await restore(ann, backup));
  expect([await town.visits(mum), eventsOf(mum, 'missed')]).toEqual([['b'], []]);
});

test('no new reader gets a withdrawn item, while the relay is down or afterwards', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await withRelay();
  for (const id of 'ab') await offer(ann, id, FAMILY);
  const backup = await backUp(ann);
  await ann.app.withdraw('offer', 'a');
  for (const one of [ann, mum]) await lose(one);
  await town.stopRelay();
  const next = await restore(ann, backup);
  const dan = await town.lender('Dan', bob.setup);
  await town.befriend(next, dan);
  await town.until(next.node.pals.meet(dan.node.id, ['family']));
  await town.settle();
  expect([dan.shown, next.app.status.isSyncing]).toEqual([[], true]);
  await town.startRelay();
  await town.pass(120_000);
  expect([next.shown, dan.shown, dan.ended]).toEqual([['b'], ['b'], []]);
});

test('a withdrawal ahead of the records also ends the address to which the item has moved', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await withRelay();
  await offer(ann, 'a', {});
  const backup = await backUp(ann);
  await offer(ann, 'a', FAMILY);
  for (const one of [ann, mum, bob]) await lose(one);
  await town.stopRelay();
  const next = await restore(ann, backup);
  await next.app.withdraw('offer', 'a');
  await town.startRelay();
  await town.pass(120_000);
  expect([next.shown, await town.visits(mum)]).toEqual([[], ['']]);
});

test('a label and a friendship that only the backup has bring nobody a later item', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await withRelay();
  const backup = await backUp(ann);
  await town.until(ann.node.pals.part(mum.node.id, ['family']));
  await town.until(ann.node.pals.block(bob.node.id));
  await offer(ann, 'family', FAMILY);
  await offer(ann, 'friends', { hops: 1 });
  await lose(ann);
  const next = await restore(ann, backup);
  expect([next.shown, mum.shown, bob.shown]).toEqual([['family', 'friends'], ['friends'], []]);
  expect([next.node.pals.lists(), next.node.pals.blocked(), eventsOf(next, 'unrecovered')]).toEqual([
    [],
    [bob.node.id],
    [],
  ]);
});

test('a `tell` that only the backup has brings nobody a later item, and the app is told whom it admits', async () => {
  const { town, ann, bob, backUp, lose, restore } = await withRelay();
  const backup = await backUp(ann);
  await town.until(ann.app.configure({ tell: { label: 'family' } }));
  await offer(ann, 'a', {});
  await lose(ann);
  const next = await restore(ann, backup);
  await town.until(next.node.me.confirmRestore());
  await town.settle();
  expect(bob.shown).toEqual([]);
  expect(eventsOf(next, 'unrecovered')).toMatchObject([
    { value: 'old-trust' },
    { value: 'stale' },
    { value: 'trust', detail: [bob.node.id] },
  ]);
});

test('a former friend who never knew the new phone is named, and keeps nothing unconfirmed', async () => {
  const { town, ann, mum, bob, backUp, lose, restore } = await withRelay();
  await ann.post('hers');
  await bob.post('his');
  await lose(bob);
  await town.until(ann.node.pals.part(bob.node.id));
  const backup = await backUp(ann);
  await lose(ann);
  const next = await restore(ann, backup);
  await next.app.withdraw('offer', 'hers');
  await next.app.reply(next.item('his').address, 'answer', 'Friday?');
  await town.pass(20_000);
  expect([mum.shown, next.app.status]).toMatchObject([['his'], { unconfirmed: 0, unansweredBy: [bob.node.id] }]);
  expect(eventsOf(next, 'unrecovered')).toMatchObject([{ value: 'former-friend', detail: [next.item('his').address] }]);
});

test('a withdrawal that comes before its key takes effect with the records', async () => {
  const { town, ann, bob, backUp, lose, restore } = await withRelay();
  const backup = await backUp(ann);
  for (const id of 'ab') await ann.post(id);
  await lose(ann);
  await town.stopRelay();
  const next = await restore(ann, backup);
  expect(await next.app.withdraw('offer', 'a')).toBe(false);
  await town.startRelay();
  await town.pass(120_000);
  expect([next.shown, bob.shown]).toEqual([['b'], ['b']]);
});

test('a reply that a restored phone has recovered survives the loss of that phone', async () => {
  const { town, ann, bob, backUp, lose, restore } = await withRelay();
  await bob.post('a');
  await lose(bob);
  const first = await backUp(ann);
  await ann.app.reply(ann.item('a').address, 'answer', 'Friday?');
  await lose(ann);
  const second = await restore(ann, first);
  const backup = await backUp(second);
  await lose(second);
  await restore(second, backup);
  await town.start(bob);
  await town.pass(20_000);
  expect(bob.letters).toEqual(['Friday?']);
});

test('a question that no friend had read arrives, and the restored asker reads its answer', async () => {
  const { town, ann, bob, cat, backUp, lose, restore } = await withRelay();
  const backup = await backUp(cat);
  await ann.post('a');
  await lose(bob);
  await cat.app.reply(cat.item('a').address, 'answer', 'Friday?');
  await lose(cat);
  const next = await restore(cat, backup);
  await town.start(bob);
  await town.pass(20_000);
  await ann.app.reply(ann.app.replies()[0]!.address, 'answer', 'Yes');
  await town.settle();
  expect(next.letters).toEqual(['Friday?', 'Yes']);
});

test('a revoked backup reads no records, not even those from before its revocation', async () => {
  const { town, ann, backUp, lose } = await withRelay();
  const backup = await backUp(ann);
  await offer(ann, 'a', { to: [] });
  await town.settle();
  await town.until(ann.node.me.revoke(ann.node.me.backups[0]!.id));
  await backUp(ann);
  await offer(ann, 'b', { to: [] });
  await lose(ann);
  const thief = await town.lender('Thief', { ...ann.setup, node: { ...ann.setup.node, backup } });
  await town.settle();
  expect([thief.shown, await thief.app.withdraw('offer', 'a')]).toEqual([[], false]);
  expect(eventsOf(thief, 'unrecovered')).toMatchObject([{ value: 'old-trust' }, { value: 'no-records' }]);
});

test('under `pass` an item adds nothing for the backup, and the restored app is told', async () => {
  const growth = [];
  for (const hasBackup of [false, true]) {
    const { town, ann, backUp, lose, restore } = await withRelay({ marks: unsigned, pass: 'stem', passWaitMs: DAY_MS });
    const backup = hasBackup ? await backUp(ann) : undefined;
    await town.settle();
    const bytes = () => ann.node.metrics().outbox!.bytes;
    const before = bytes();
    await ann.post('a');
    await town.pass(20_000);
    growth.push(bytes() - before);
    if (backup === undefined) continue;
    await lose(ann);
    const next = await restore(ann, backup);
    expect(eventsOf(next, 'unrecovered')).toMatchObject([{ value: 'pass' }]);
    expect(await next.app.withdraw('offer', 'a')).toBe(false);
  }
  expect(growth[1]).toBe(growth[0]);
});

test('under `pass`, a restored item that waited for a proxy is sent', async () => {
  const setup = { marks: unsigned, pass: 'stem', passWaitMs: 60_000 } as const;
  const { town, ann, mum, bob, backUp, lose, restore } = await withRelay(setup);
  await town.stop(mum, bob);
  await ann.post('a');
  const backup = await backUp(ann);
  await lose(ann);
  await restore(ann, backup);
  await town.start(bob);
  await town.pass(180_000);
  expect(bob.shown).toEqual(['a']);
});

test.each([true, false])(
  'two restored friends meet, or are named. His old phone has met her new one: %s',
  async (hasMet) => {
    const { town, ann, bob, backUp, lose, restore } = await withRelay();
    const backups = [await backUp(ann), await backUp(bob)] as const;
    await lose(ann);
    if (!hasMet) await lose(bob);
    const hers = await restore(ann, backups[0]);
    if (hasMet) await lose(bob);
    const his = await restore(bob, backups[1]);
    await hers.post('a');
    await town.pass(20_000);
    expect([his.shown, hers.app.status.unansweredBy]).toEqual(hasMet ? [['a'], undefined] : [[], [bob.node.id]]);
    await hers.app.withdraw('offer', 'a');
    await town.pass(20_000);
    expect(hers.app.status.unconfirmed).toBe(0);
  },
);

test('a block covers a restored phone whose first list already has the removal of the blocked one', async () => {
  const { town, ann, bob, backUp, lose, restore } = await withRelay();
  const backup = await backUp(bob);
  await town.until(ann.node.pals.block(bob.node.id));
  for (const one of [ann, bob]) await lose(one);
  const next = await restore(bob, backup);
  await next.post('his');
  await town.start(ann);
  await town.settle();
  await ann.post('hers');
  await town.pass(20_000);
  expect([ann.shown, next.shown]).toEqual([['hers'], ['his']]);
});

test('a restored forwarder that gets a question ahead of its item carries the answer', async () => {
  const { town, ann, bob, cat, backUp, lose, restore } = await withRelay({ marks: unsigned });
  const backup = await backUp(bob);
  await ann.post('a');
  await town.settle();
  await cat.app.reply(cat.item('a').address, 'answer', 'Friday?');
  for (const one of [ann, bob]) await lose(one);
  await restore(bob, backup);
  await lose(cat);
  await town.start(ann);
  await town.pass(20_000);
  await ann.app.reply(ann.app.replies()[0]!.address, 'answer', 'Yes');
  await town.start(cat);
  await town.pass(20_000);
  expect(cat.letters).toEqual(['Friday?', 'Yes']);
});

test('a third phone from the same file removes the second, and stays a friend', async () => {
  const { town, ann, bob, backUp, lose, restore } = await withRelay();
  const backup = await backUp(ann);
  await lose(ann);
  const second = await restore(ann, backup);
  await second.post('a');
  await lose(second);
  const third = await town.lender('Third', second.setup);
  await town.pass(20_000);
  await town.until(third.node.me.remove(second.node.id));
  await third.post('b');
  await town.pass(20_000);
  expect([bob.shown, await third.app.withdraw('offer', 'a')]).toEqual([['a', 'b'], false]);
  expect(eventsOf(third, 'unrecovered')).toMatchObject([{ value: 'no-key', detail: [{ mark: 'offer', key: 'a' }] }]);
});

test("a reader is told of a withdrawal that only a removed forwarder's outbox has", async () => {
  const { town, ann, bob, cat, backUp, lose, restore } = await withRelay();
  const backup = await backUp(bob);
  await ann.post('a');
  await lose(cat);
  await ann.app.withdraw('offer', 'a');
  for (const one of [ann, bob]) await lose(one);
  await lose(await restore(bob, backup));
  expect([await town.visits(cat, cat), eventsOf(cat, 'missed')]).toMatchObject([['a', 'a'], [{ count: 1 }]]);
});

test('a withdrawal that waited for a lost phone reaches the next, although `tell` bars it', async () => {
  const { town, ann, bob, backUp, lose, restore } = await withRelay();
  await offer(ann, 'a', { hops: 1 });
  await town.settle();
  const backup = await backUp(bob);
  await lose(bob);
  await ann.app.configure({ tell: { label: 'family' } });
  await ann.app.withdraw('offer', 'a');
  await lose(ann);
  const next = await restore(bob, backup);
  expect(next.shown).toEqual(['a']);
  await lose(next);
  expect(await town.visits(ann, next)).toEqual(['', '']);
});
