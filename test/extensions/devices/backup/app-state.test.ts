/** Apps in a backup. */
import { expect, test } from '@jest/globals';
import { lastValueFrom, toArray } from 'rxjs';
import { save, withGossip, type HearsayNode, type PeerId } from '../../../../src/index.ts';
import { Friends } from '../../groups/support/friends.ts';
import '../../../support/cheap-scrypt.ts';
import { ManualClock } from '../../../support/clock.ts';
import { befriend, next } from '../../../support/nodes.ts';
import { counter, HOUR_MS, marks, tips } from './tips-app.ts';

const STRANGER = 'ab'.repeat(32) as PeerId;

const seenBy = async (node: HearsayNode): Promise<readonly string[]> =>
  (await lastValueFrom(node.seen('tips').replay().pipe(toArray()))).map(({ id }) => id);

test('a restored device has the values, config, seen-set and blocks, and handles no message twice', async () => {
  const friends = new Friends();
  const [laptop, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const [atLaptop, atBob] = [await laptop.run('tips', tips), await bob.run('tips', tips)];
  await befriend(laptop, bob);
  const got = next(atLaptop.received$, ({ data }) => data === 'Stalker');
  await atBob.poke('add', 'Stalker');
  await got;
  await atLaptop.configure({ tell: 'mutuals' });
  await laptop.pals.block(STRANGER);
  await atLaptop.close();
  const backup = await laptop.me.backup();
  const restored = await friends.node('new', { backup });
  expect(await seenBy(restored)).toEqual(await seenBy(laptop));
  const app = await restored.run('tips', tips);
  expect([app.peek('/x/~/gossip/config'), restored.pals.blocked()]).toMatchObject([{ tell: 'mutuals' }, [STRANGER]]);
  let isHeard = false;
  app.received$.subscribe(() => (isHeard = true));
  for (let i = 0; !isHeard; i += 1) await atBob.poke('add', `later ${i}`);
  expect(app.peek('/')).toMatchObject({ starts: 1, Stalker: 1 });
  expect(restored.metrics().apps.find(({ name }) => name === 'tips')!.published).toBe(0);
});

test('a timer fires on the restored device at its time, with nobody online', async () => {
  const [friends, clock] = [new Friends(), new ManualClock()];
  const laptop = await friends.node('Ann');
  await (await laptop.run('tips', tips)).poke('remind');
  const backup = await laptop.me.backup();
  await laptop.close();
  clock.advance(Date.now() - clock.now());
  const restored = await friends.node('new', { backup, clock });
  const running = restored.run('tips', tips);
  clock.advance(5_000);
  const app = await running;
  expect(app.peek('/')).toEqual({ starts: 1 });
  const changed = next(app.changed$, () => 'reminded' in (app.peek('/') as object));
  clock.advance(HOUR_MS);
  await changed;
});

test('a backup made amid messages has seen exactly those that the app has handled', async () => {
  const friends = new Friends();
  const [laptop, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const quiet = withGossip({ ...counter, onWatch: () => undefined }, { marks });
  const [, atBob] = [await laptop.run('tips', quiet), await bob.run('tips', quiet)];
  await befriend(laptop, bob);
  let isMade = false;
  const making = laptop.me.backup().finally(() => (isMade = true));
  for (let i = 0; !isMade; i += 1) await atBob.poke('add', `tip ${i}`);
  await bob.close();
  await laptop.close();
  const restored = await friends.node('new', { backup: await making });
  const { length } = await seenBy(restored);
  const { starts: _starts, ...handled } = (await restored.run('tips', quiet)).peek('/') as Record<string, number>;
  expect(length).toBeGreaterThan(0);
  expect(Object.keys(handled)).toHaveLength(length);
});

test('a wrapped object and an agent without gossip come back, and are in the backup of the restored device', async () => {
  const friends = new Friends();
  const runList = async (node: HearsayNode): Promise<[string[], (text: string) => Promise<void>]> => {
    const list: string[] = [];
    const app = await node.run(
      'list',
      withGossip({ add: (text: string) => void list.push(text) }, { methods: { add: String }, hops: 1 }),
    );
    return [list, app.call.add];
  };
  const laptop = await friends.node('Ann');
  await (await runList(laptop))[1]('milk');
  await laptop.run('plain', { onInit: () => save('note', 'mine') });
  const second = await friends.node('second', { backup: await laptop.me.backup() });
  const third = await friends.node('third', { backup: await second.me.backup() });
  expect((await runList(third))[0]).toEqual(['milk']);
  expect((await third.run('plain', { onPeek: (key, { saved }) => saved.get(key) })).peek('note')).toBe('mine');
});

test('a restore into a directory whose object has a snapshot keeps the calls of both, each once', async () => {
  const friends = new Friends();
  const run = async (node: HearsayNode, prefix = '', count = 0): Promise<string[]> => {
    const list = { all: [] as string[], add: (text: string) => void list.all.push(text) };
    const snapshot = { save: () => list.all, load: (all: unknown) => void (list.all = all as string[]) };
    const shared = withGossip(list, {
      methods: { add: String },
      reset: () => (list.all = []),
      adopt: () => [],
      snapshot,
      hops: 1,
    });
    const app = await node.run('list', shared);
    await Promise.all(Array.from({ length: count }, (_, i) => app.call.add(prefix + i)));
    await app.close();
    return list.all;
  };
  const [laptop, phone] = [await friends.node('Ann'), await friends.node('phone')];
  const texts = [...(await run(laptop, 'laptop', 300)), ...(await run(phone, 'phone', 300))].sort();
  // A start takes the snapshot.
  for (const node of [laptop, phone]) await run(node);
  const backup = await laptop.me.backup();
  await phone.close();
  const restored = await friends.node('phone', { backup }, phone.remains);
  expect([(await run(restored)).sort(), (await run(restored)).sort()]).toEqual([texts, texts]);
});
