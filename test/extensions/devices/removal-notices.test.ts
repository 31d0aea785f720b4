/** The user finds the phone that they have removed, and writes on it. */
import { expect, test } from '@jest/globals';
import '../../support/cheap-scrypt.ts';
import { Circles } from '../items/circles.ts';

const REMOVED = { code: 'HEARSAY_NOT_A_MEMBER' };

/** Bob has heard of the removal, and Mum has not. */
async function afterRemoval(hasRelay: boolean) {
  const town = new Circles();
  if (hasRelay) await town.startRelay();
  const { ann, mum, bob } = await town.household();
  await ann.post('a');
  const backup = await town.until(ann.node.me.backup());
  await town.settle();
  await town.stop(ann, mum);
  const next = await town.lender('Next', { ...ann.setup, node: { ...ann.setup.node, backup } });
  await town.until(next.node.me.remove(ann.node.id));
  await town.pass(20_000);
  await town.stop(next);
  return { town, ann, bob };
}

test.each(['an outbox', 'a link'])('a removed phone learns of it through %s, and refuses to write', async (way) => {
  const { town, ann, bob } = await afterRemoval(way === 'an outbox');
  if (way === 'an outbox') await town.stop(bob);
  // The news can come before the manual clock hands the app to this test.
  const logged: string[] = [];
  const log = (_fields: object, name: string): void => void logged.push(name);
  ann.setup = { ...ann.setup, node: { ...ann.setup.node, logger: { debug: log, info: log, warn: log, error: log } } };
  await town.start(ann);
  await town.pass(20_000);
  expect([ann.app.status.isRemoved, logged.filter((name) => name === 'device-removed').length]).toEqual([true, 1]);
  await town.update(ann, {});
  await expect(ann.post('b')).rejects.toMatchObject(REMOVED);
  await expect(ann.app.withdraw('offer', 'a')).rejects.toMatchObject(REMOVED);
  expect(ann.shown).toEqual(['a']);
});

test('a removed phone writes again once somebody has added it anew', async () => {
  const { town, ann, bob } = await afterRemoval(false);
  await town.start(ann);
  await town.pass(20_000);
  const dan = await town.lender('Dan', bob.setup);
  await town.befriend(ann, dan);
  await ann.post('b');
  await town.settle();
  expect([ann.app.status.isRemoved, dan.shown]).toEqual([undefined, ['a', 'b']]);
});
