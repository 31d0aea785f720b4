/** The upload of the whole history after each rotation, in a group with a personal link. */
import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { runList } from '../../../../node/status/lists.ts';
import { Family, type Storage } from './family.ts';

const MB = 1_000_000;
const sentBy = ({ node }: Storage): number => node.metrics().sentBytes;

async function write(storage: Storage, bytes: number): Promise<void> {
  for (let left = bytes; left > 0; left -= 50_000) await storage.say(randomBytes(25_000).toString('hex'));
}

/** Ann, Bob and Eve share 3 MB. Bob is offline. */
async function large(sizes?: Parameters<typeof Family.start>[0]) {
  const family = await Family.start(sizes);
  const ann = await family.ann();
  await write(ann, 3 * MB);
  const link = await ann.invite('Bob');
  await ann.invite('Eve');
  return { family, ann, link, bob: await (await family.opener(link)).leave() };
}

test('it runs behind the removal, and another member resumes it after a break', async () => {
  const { family, ann, bob, link } = await large();
  const before = sentBy(ann);
  await ann.remove('Eve');
  expect(sentBy(ann) - before).toBeLessThan(MB / 2);
  while (sentBy(ann) - before < 2 * MB) await family.pass(40);
  await ann.stop();
  const rest = await bob.visit(async () => (await family.pass(), sentBy(bob)));
  expect([rest > 0.5 * MB, rest < 1.7 * MB]).toEqual([true, true]);
  expect(await ann.visit(async () => sentBy(ann))).toBeLessThan(0.1 * MB);
  await family.passDays(40);
  expect((await family.opener(link)).texts).toHaveLength(61);
});

test('two members who are online upload it once, and an opener reads one copy', async () => {
  const { family, ann, bob, link } = await large();
  await (await bob.start()).open();
  await family.pass();
  const before = sentBy(ann) + sentBy(bob);
  await ann.remove('Eve');
  await family.pass(60_000);
  expect(sentBy(ann) + sentBy(bob) - before).toBeLessThan(3.6 * MB);
  await ann.say('last');
  for (const storage of [ann, bob]) await storage.leave();
  const opener = await family.opener(link);
  expect(opener.texts).toHaveLength(62);
  expect(opener.node.metrics().receivedBytes).toBeLessThan(3.5 * MB);
});

test('closed copies make way for the open one', async () => {
  const { family, ann, link } = await large({ quotaBytes: 4 * MB });
  await ann.remove('Eve');
  await ann.say('last');
  await ann.leave();
  await family.passDays(40);
  expect((await family.opener(link)).texts).toHaveLength(62);
});

test('`invite` and the status say when the history no longer fits', async () => {
  const family = await Family.start({ quotaBytes: MB });
  const ann = await family.ann();
  await ann.invite('Bob');
  const { app } = await family.until(runList(ann.node, ann.board));
  expect(app.status.isKeeperFull).toBeUndefined();
  await write(ann, 1.2 * MB);
  await family.pass();
  expect(app.status.isKeeperFull).toBe(true);
  expect(ann.board.keepers).toMatchObject([{ hasAll: false, isFull: true }]);
  await expect(ann.invite('Cat')).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  const zoe = await family.ann({ name: 'Zoe' });
  await write(zoe, 1.2 * MB);
  await expect(zoe.invite('Cat')).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  expect([ann.names, zoe.names]).toEqual([['Ann', 'Bob'], ['Zoe']]);
});
