/** A restored device's agent without `withGossip`, beside a friend on the previous release. */
import { expect, test } from '@jest/globals';
import '../support/cheap-scrypt.ts';
import { poke, type Agent } from '../../src/index.ts';
import { oldDevice } from '../extensions/groups/support/previous-release.ts';
import { Timed } from '../extensions/groups/support/timed.ts';

test('it pokes that friend only once the restore is confirmed', async () => {
  const world = new Timed();
  const [ann, bob] = [await world.device('Ann'), await oldDevice(world, 'Bob')];
  await ann.befriend(bob);
  await world.settle();
  const backup = await world.until(ann.node.me.backup());
  await ann.stop();
  const { node } = await world.device('Ann', { backup });
  const got: unknown[] = [];
  await world.until(bob.node.run('notes', { open: { pokes: ['note'] }, onPoke: ({ data }) => void got.push(data) }));
  const notes: Agent = { onPoke: ({ data }) => poke('/note', bob.id, 'notes', 'note', data) };
  const app = await world.until(node.run('notes', notes));
  const tell = async (text: string): Promise<void> => {
    await world.settle(20_000);
    await world.until(app.poke('tell', text));
    await world.settle(20_000);
  };
  await tell('unconfirmed');
  await world.until(node.me.confirmRestore());
  await tell('confirmed');
  expect(got).toEqual(['confirmed']);
});
