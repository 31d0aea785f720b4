/** Classes and stores beside the previous release, and on its data. */
import { describe, expect, test } from '@jest/globals';
import { startNode } from '../../../../src/full/node.ts';
import { withGossip, type Agent } from '../../../../src/index.ts';
import { PREVIOUS, versionOf } from '../../../support/version.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';
import { notes } from '../state/notes.ts';
import { Friend } from './friend.ts';
import { hallAt } from './hall.ts';
import { PLACES, type pairIn } from './pair.ts';
import { List } from './shared.ts';

const { withGossip: wrap } = await versionOf(PREVIOUS);
const { startNode: startPrevious } = await versionOf(PREVIOUS, 'node/node');

/** The devices in `outdated` start with the previous release. Both do at first. */
async function mixedPair(place: (typeof PLACES)[number]) {
  const world = new Timed();
  const outdated = new Set(['Ann', 'Bob']);
  const device = (name: string): Promise<Device> =>
    world.device(name, {}, (given) => (outdated.has(name) ? startPrevious : startNode)(given));
  const [ann, bob] = [await device('Ann'), await device('Bob')];
  if (place === 'among friends') await ann.befriend(bob);
  else await world.until(bob.node.accept(await world.until((await world.until(ann.node.group('trip'))).invite())));
  const run = async ({ node }: Device, agent: Agent) => {
    // The previous release loads code at a start, which takes real time.
    if (place === 'among friends') return node.run('app', agent);
    return world.until(node.run('app', agent, { in: await world.until(node.group('trip')) }));
  };
  await world.settle();
  return { world, ann, bob, outdated, run: run as Awaited<ReturnType<typeof pairIn>>['run'] };
}

describe.each(PLACES)('%s', (place) => {
  test('the previous release applies new calls, is told when one is undone, and agrees after its update', async () => {
    const pair = await mixedPair(place);
    const { world, ann, bob, outdated } = pair;
    const setup = { hasSnapshot: true };
    await bob.stop();
    outdated.delete('Bob');
    let hers = await hallAt(pair, ann, { ...setup, wrap });
    await (await hallAt(pair, await bob.start(), setup)).bookAll(['first']);
    await world.settle();
    expect([hers.paid, hers.app.status.isOutdated]).toEqual([['first'], undefined]);
    await bob.stop();
    await hers.bookAll(['a']);
    await ann.stop();
    await world.settle(240_000);
    const his = await hallAt(pair, await bob.start(), setup);
    // So many follow that Ann saves a checkpoint with the failed call.
    await his.bookAll(['a', ...Array.from({ length: 1_024 }, (_, n) => String(n))]);
    hers = await hallAt(pair, await ann.start(), { ...setup, wrap });
    await world.settle();
    expect([his.paid.slice(0, 3), hers.paid.slice(0, 3)]).toEqual([
      ['first', 'a', '0'],
      ['first', 'a', 'a'],
    ]);
    expect([hers.app.status.isOutdated, his.app.status.isOutdated]).toEqual([true, undefined]);
    expect(his.app.status.outdatedAuthors).toEqual([ann.node.id]);
    // A second start confirms that checkpoint.
    await ann.stop();
    await hallAt(pair, await ann.start(), { ...setup, wrap });
    await ann.stop();
    outdated.delete('Ann');
    hers = await hallAt(pair, await ann.start(), setup);
    await world.settle();
    expect([hers.paid, hers.app.status.isOutdated]).toEqual([his.paid, undefined]);
    await hers.bookAll(['last']);
    await world.settle();
    expect(his.app.status.outdatedAuthors).toBeUndefined();
  });

  test('a stored call of the previous release keeps what it changed before it threw', async () => {
    const pair = await mixedPair(place);
    const { world, ann, bob, outdated } = pair;
    await bob.stop();
    await (await hallAt(pair, ann, { wrap })).bookAll(['a']);
    await ann.stop();
    await (await hallAt(pair, await bob.start(), { wrap })).bookAll(['a']);
    outdated.delete('Ann');
    const hers = await hallAt(pair, await ann.start());
    await world.settle();
    expect(hers.paid).toEqual(['a', 'a']);
  });
});

test('an app without `hops` and `adopt` opens whole with both choices made, and keeps its `/previous`', async () => {
  const { world, ann, outdated } = await mixedPair('among friends');
  const list = new List();
  const snapshot = { save: () => list.items, load: (items: readonly string[]) => list.load(items) };
  const options = { methods: { add: String }, reset: () => list.load([]), snapshot };
  list.load(['earlier']);
  await world.until((await ann.node.run('list', wrap(list, options))).call.add('milk'));
  await ann.stop();
  outdated.delete('Ann');
  const { node } = await ann.start();
  const app = await world.until(node.run('list', withGossip(list, { ...options, existing: 'discard', hops: 1 })));
  expect([list.items, app.peek('/previous')]).toEqual([['milk'], ['earlier']]);
});

test('a class that cannot read a call of the previous release is not caught up', async () => {
  const world = new Timed();
  const ann = await new Friend(world).start({ release: PREVIOUS });
  const bob = await new Friend(world).start({ methods: { add: String } });
  await ann.device.befriend(bob.device);
  await ann.add('milk');
  expect(bob.app.status.isCaughtUp).toBe(true);
  await ann.do(ann.app.call.addOnce('eggs'));
  expect(bob.app.status).toMatchObject({ isCaughtUp: false, isOutdated: true });
});

test("a store knows of a gap by the previous release's edit of a card that it lacks", async () => {
  const { world, ann, bob } = await mixedPair('among friends');
  const cat = await world.device('Cat');
  await cat.befriend(bob);
  const [hers, his] = [notes({}, wrap), notes({}, wrap)];
  await ann.node.run('notes', hers.agent);
  await bob.node.run('notes', his.agent);
  const app = await world.until(cat.node.run('notes', notes({}).agent));
  for (const [{ store }, title] of [
    [hers, 'Paint'],
    [his, 'Paint it red'],
  ] as const) {
    store.setState({ cards: [{ id: 'door', title }] as never });
    await world.settle();
  }
  expect(app.status).toMatchObject({ isCaughtUp: false, isIncomplete: true });
});
