import { expect, test } from '@jest/globals';
import { Town, unsigned, type Lender } from './lenders.ts';

const lastAt = ({ app }: Lender): string => app.replies().findLast(({ isMine }) => !isMine)!.address;

async function offered() {
  const town = new Town();
  const [ann, bob, cat, dan] = await town.line(['Ann', 'Bob', 'Cat', 'Dan'], { hops: 3 });
  await ann.post('tent');
  await town.settle();
  return { town, ann, bob, cat, dan, item: ann.item('tent').address };
}

test('both sides go on answering over three hops, whatever the config, also after a withdrawal', async () => {
  const { town, ann, bob, cat, dan, item } = await offered();
  await dan.app.configure({ hops: 0 });
  await bob.app.configure({ tell: { label: 'family' } });
  const address = await dan.app.reply(item, 'answer', 'Friday?');
  await town.settle();
  expect(ann.item('tent').replies).toMatchObject([{ address, item, mark: 'answer', data: 'Friday?', isMine: false }]);
  await ann.app.withdraw('offer', 'tent');
  await ann.app.reply(address, 'answer', 'Yes');
  await town.settle();
  await dan.app.reply(lastAt(dan), 'answer', 'Thanks');
  await town.settle();
  const all = ['Friday?', 'Yes', 'Thanks'];
  expect([ann, bob, cat, dan].map(({ letters }) => letters)).toEqual([all, [], [], all]);
  expect(new Set([...ann.app.replies(), ...dan.app.replies()].map(({ conversation }) => conversation)).size).toBe(1);
});

test('a reply waits across a restart, counts as unconfirmed, and then has left', async () => {
  const { town, ann, cat, dan, item } = await offered();
  await town.stop(cat);
  await dan.app.reply(item, 'answer', 'Friday?');
  await town.stop(dan);
  await town.start(dan);
  expect([dan.app.replies()[0]?.state, dan.app.status.unconfirmed]).toEqual(['waiting', 1]);
  await town.start(cat);
  await town.pass(30_000);
  expect([dan.app.replies()[0]?.state, dan.app.status.unconfirmed, ann.letters]).toEqual(['left', 0, ['Friday?']]);
});

test('a reply fails if the friend on its way is blocked, before or while it waits', async () => {
  const { town, cat, dan, item } = await offered();
  await town.stop(cat);
  await dan.app.reply(item, 'answer', 'first');
  await dan.node.pals.block(cat.node.id);
  await dan.app.reply(item, 'answer', 'second');
  await town.settle();
  expect(dan.app.replies()).toMatchObject([
    { state: 'failed', reason: 'blocked' },
    { state: 'failed', reason: 'no-route' },
  ]);
});

test('a signed reply proves its sender, who can then be blocked', async () => {
  const { town, ann, dan, item } = await offered();
  await dan.app.reply(item, 'claim', 'Mine');
  await town.settle();
  expect(ann.app.replies()).toMatchObject([{ by: dan.node.id }]);
  await ann.node.pals.block(dan.node.id);
  await dan.app.reply(item, 'claim', 'Mine!');
  await town.settle();
  expect(ann.letters).toEqual([]);
  await ann.node.pals.unblock(dan.node.id);
  await town.settle();
  expect(ann.letters).toEqual(['Mine']);
});

test("each of the author's and the replier's devices has the conversation, and can go on with it", async () => {
  const town = new Town();
  const [ann, , cat] = await town.line(['Ann', 'Bob', 'Cat']);
  await ann.post('tent');
  await town.settle();
  await cat.app.reply(cat.item('tent').address, 'answer', 'Friday?');
  await town.settle();
  const [annsPhone, catsPhone] = [await town.secondDevice(ann, 'a2'), await town.secondDevice(cat, 'c2')];
  await town.stop(ann, cat);
  await annsPhone.app.reply(lastAt(annsPhone), 'answer', 'Yes');
  await town.settle();
  await catsPhone.app.reply(lastAt(catsPhone), 'answer', 'Thanks');
  for (const one of [ann, cat]) await town.start(one);
  await town.pass(30_000);
  for (const one of [ann, annsPhone, cat, catsPhone]) expect(one.letters).toEqual(['Friday?', 'Yes', 'Thanks']);
});

test('a friend can bring only so many replies, and the sender learns of the refusal', async () => {
  const town = new Town();
  const [ann, bob] = await town.line(['Ann', 'Bob']);
  await ann.post('tent');
  await town.settle();
  const send = (): Promise<string> => bob.app.reply(bob.item('tent').address, 'answer', 'x'.repeat(8_100));
  for (let round = 0; round < 6; round += 1) {
    await Promise.all(Array.from({ length: 85 }, send));
    await town.settle();
  }
  expect(ann.letters).toHaveLength(501);
  expect(bob.app.replies().filter(({ reason }) => reason === 'full')).toHaveLength(9);
  expect(ann.events.filter(({ name }) => name === 'nearly-full')).toMatchObject([{ peer: bob.node.id }]);
  expect(ann.events.filter(({ name }) => name === 'missed')[0]).toMatchObject({ peer: bob.node.id, count: 1 });
  await ann.app.remove(lastAt(ann));
  const address = await send();
  await town.settle();
  expect(lastAt(ann)).toBe(address);
});

test('under `pass`, no app sees a way, and yet replies, answers and withdrawals arrive', async () => {
  const town = new Town();
  const all = await town.line(['Ann', 'Bob', 'Cat', 'Dan'], { pass: 'stem', marks: unsigned });
  const [ann, ...others] = all;
  await ann.post('tent');
  await town.pass(300_000);
  const holders = others.filter(({ shown }) => shown.length > 0);
  expect(holders.length).toBeGreaterThan(0);
  for (const one of holders) {
    expect(one.item('tent')).not.toHaveProperty('via');
    await one.app.reply(one.item('tent').address, 'answer', one.name);
  }
  await town.settle();
  for (const { address, data } of ann.app.replies()) await ann.app.reply(address, 'answer', `Yes, ${data}`);
  await town.settle();
  for (const { name, letters } of holders) expect(letters).toEqual([name, `Yes, ${name}`]);
  await ann.app.withdraw('offer', 'tent');
  await town.pass(300_000);
  expect(all.flatMap(({ shown }) => shown)).toEqual([]);
});

test('under `pass`, a withdrawal is poked only after its rumor has been published', async () => {
  const town = new Town();
  const [ann, bob] = await town.line(['Ann', 'Bob'], { pass: 'stem', marks: unsigned });
  await ann.post('tent');
  await town.pass(300_000);
  await ann.app.withdraw('offer', 'tent');
  for (let turn = 0; turn < 200; turn += 1) await new Promise(setImmediate);
  expect([ann.shown, bob.shown]).toEqual([[], ['tent']]);
  await town.pass(300_000);
  expect(bob.shown).toEqual([]);
});
