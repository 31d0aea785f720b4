/** The status of a group that fills up, and the way to a new one. */
import { expect, test } from '@jest/globals';
import { runList } from '../../node/status/lists.ts';
import { Family, type Storage } from './invites/personal/family.ts';

const limits = { maxLogBytes: 2 ** 20 };

async function annAndBob() {
  const family = await Family.start();
  const ann = await family.ann({ limits });
  const link = await ann.invite('Bob');
  const bob = await (await family.opener(link, { limits })).leave();
  const statusOf = async ({ node, board }: Storage) => (await family.until(runList(node, board))).app.status;
  return { family, ann, bob, link, statusOf };
}

test('a refused write makes the log full for every member, except for one with a higher limit', async () => {
  const { family, ann, bob, link, statusOf } = await annAndBob();
  const { app } = await family.until(runList(ann.node, ann.board));
  const add = (bytes: number) => family.until(app.call.add('x'.repeat(bytes)));
  await expect(add(300_000)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  await add(205_000);
  expect(app.status.isLogNearlyFull).toBeUndefined();
  await add(10_000);
  expect([app.status.isLogNearlyFull, app.status.isLogFull]).toEqual([true, undefined]);
  await expect(add(50_000)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  await ann.leave();
  expect(await bob.visit(statusOf)).toMatchObject({ isLogNearlyFull: true, isLogFull: true });
  const roomy = await family.opener(link);
  await family.pass();
  expect((await statusOf(roomy)).isLogFull).toBeUndefined();
});

test('among friends, the status warns at 80 % of the log', async () => {
  const family = await Family.start();
  const { app } = await family.until(runList((await family.storage({ limits })).node));
  const flags = [];
  for (let count = 1; count <= 18; count += 1) {
    await family.until(app.call.add('x'.repeat(50_000)));
    flags.push(app.status.isLogNearlyFull);
  }
  expect([flags[14], flags[17]]).toEqual([undefined, true]);
});

test('a notice that was written offline goes out although the app never opens the old group again', async () => {
  const { family, ann, bob, statusOf } = await annAndBob();
  await family.pass();
  await family.relay.stop();
  await family.until(ann.board.moveTo(await ann.node.group('next')));
  await ann.stop();
  await family.relay.start();
  await (await ann.start()).leave();
  expect((await bob.visit(statusOf)).movedBy).toEqual({ id: ann.identity.id, name: 'Ann', me: false });
});

test("a member's notice ends with their right to write", async () => {
  const { family, ann, bob } = await annAndBob();
  const { app } = await family.until(runList(ann.node, ann.board));
  const move = async ({ node, board }: Storage) => family.until(board.moveTo(await node.group('next')));
  await bob.visit(move);
  expect(app.status.movedBy?.name).toBe('Bob');
  await family.until(ann.board.setRole(ann.person('Bob').id, 'reader'));
  expect(app.status.movedBy).toBeUndefined();
  await expect(bob.visit(move)).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
});

test('the notice outlives its device, which the founder signs out from another one', async () => {
  const { family, ann, bob, statusOf } = await annAndBob();
  const phone = await (await family.opener(await ann.invite(ann.me), { limits })).leave();
  await family.until(ann.board.moveTo(await ann.node.group('next')));
  await ann.leave();
  await phone.visit(({ board }) => family.until(board.remove(ann.identity.id)));
  expect((await bob.visit(statusOf)).movedBy).toEqual({ id: ann.identity.id, name: 'Ann', me: false });
});

test('a member who has heard of the move keeps the notice for the others when its founder leaves', async () => {
  const { family, ann, bob, statusOf } = await annAndBob();
  const cat = await (await family.opener(await ann.invite('Cat'), { limits })).leave();
  await family.until(ann.board.moveTo(await ann.node.group('next')));
  await family.pass();
  await bob.visit(() => family.until(ann.board.leave()));
  await ann.leave();
  expect((await cat.visit(statusOf)).movedBy).toEqual({ id: ann.identity.id, name: 'Ann', me: false });
});

test('the notice of a person who is removed ends, also if their device had signed out', async () => {
  const { family, ann, bob } = await annAndBob();
  const { app } = await family.until(runList(ann.node, ann.board));
  await bob.visit(async ({ node, board }) => {
    await family.until(board.moveTo(await node.group('next')));
    await family.pass();
    await family.until(board.leave());
  });
  expect(app.status.movedBy?.name).toBe('Bob');
  await ann.remove('Bob');
  expect(app.status.movedBy).toBeUndefined();
});

test('the status names the member who has started afresh last', async () => {
  const { family, ann, bob } = await annAndBob();
  const { app } = await family.until(runList(ann.node, ann.board));
  await (await bob.start()).open();
  const names = [];
  for (const [turn, { node, board }] of [ann, bob, ann].entries()) {
    await family.until(board.moveTo(await node.group(`next-${turn}`)));
    await family.pass();
    names.push(app.status.movedBy?.name);
  }
  expect(names).toEqual(['Ann', 'Bob', 'Ann']);
});

test('a group moves neither to itself nor to one of another node', async () => {
  const { family, ann } = await annAndBob();
  for (const next of [ann.board, (await family.ann()).board])
    await expect(ann.board.moveTo(next)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'next' });
});
