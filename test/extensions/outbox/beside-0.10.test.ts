/** The loss of a phone, where release 0.10 is a friend, the relay or the other device, or wrote the directory. */
import { cpSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import * as today from '../../../src/index.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import { closedLater } from '../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { befriend, next } from '../../support/nodes.ts';
import { until } from '../../support/until.ts';
import { preload, TENTH, versionOf } from '../../support/version.ts';
import { run } from '../../tools/cli/command.ts';
import { schemas } from '../items/lenders.ts';

type Library = typeof today;
const placeOf = (name: string) => ({ dir: newDir(), listen: `memory://${name}` });
type Place = ReturnType<typeof placeOf>;

/** Its relay runs 0.10. */
async function town() {
  const old = await versionOf(TENTH);
  await preload(TENTH, /^(device-linking|later-trust|own-item-names)-/);
  const memory = new MemoryNetwork();
  const start = async (library: Library, place: Place, options: Partial<today.NodeOptions>) =>
    closedLater(await library.createNode({ ...place, transports: [memory.transport(place.listen)], ...options }));
  const relay = placeOf('relay');
  await start(old, relay, { storeForFriends: false, relay: 'anybody', storeForAnybody: { maxBytes: 2 ** 26 } });
  async function come(library: Library, place: Place, options?: Partial<today.NodeOptions>) {
    const node = await start(library, place, { keepers: [relay.listen], outbox: true, ...options });
    const [lines, events]: [string[], today.AgentEvent[]] = [[], []];
    const marks = library.defineMarks({ ...schemas, line: String });
    const onAgent: today.Agent['onAgent'] = (wire, sign) => {
      const heard = marks.heard(wire, sign);
      if (heard?.mark === 'line') lines.push(heard.data);
    };
    const app = await node.run('lend', library.withGossip({ onAgent }, { marks }));
    app.events$.subscribe((event) => events.push(event));
    const leave = async (): Promise<void> => {
      await next(app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
      await node.close();
    };
    const shows = (count: number) => next(app.items$('offer'), ({ length }) => length === count);
    const link = () => node.me.link({ confirm: () => true });
    return { node, app, place, lines, events, leave, shows, link };
  }
  return { old, come };
}

test('a restored phone on 0.10 gets the lines that 0.10 has left for the lost one, once their writer has updated', async () => {
  const { old, come } = await town();
  const [ann, bob] = [await come(old, placeOf('ann')), await come(old, placeOf('bob'))];
  await befriend(ann.node, bob.node);
  await until(() => ann.node.metrics().outbox?.readers === 1);
  const backup = await bob.node.me.backup();
  await bob.leave();
  const lines = ['one', 'two'.padEnd(3_000)];
  for (const line of lines) await ann.app.publish('line', line);
  await ann.leave();
  const phone = await come(old, placeOf('phone'), { backup });
  await phone.node.me.remove(bob.node.id, { now: true });

  const updated = await come(today, ann.place);
  await until(() => phone.lines.length === lines.length);
  await updated.leave();
  await (await come(old, ann.place)).app.publish('line', 'three');
  await until(() => phone.lines.length > lines.length);
  expect(phone.lines).toEqual([...lines, 'three']);
});

test('a relay on 0.10 holds the envelopes that wait for a restored phone, and 0.10 can run on their writer meanwhile', async () => {
  const { old, come } = await town();
  const [ann, bob] = [await come(old, placeOf('ann')), await come(old, placeOf('bob'))];
  await befriend(ann.node, bob.node);
  await until(() => ann.node.metrics().outbox?.readers === 1);
  const backup = await bob.node.me.backup();
  await bob.leave();
  await ann.app.publish('line', 'one');
  await ann.leave();
  const phone = await come(old, placeOf('phone'), { backup, keepers: [], outbox: false });
  await phone.node.me.remove(bob.node.id, { now: true });
  const laptop = await come(old, placeOf('laptop'), { link: await phone.link() });
  await until(() => laptop.node.pals.targets().includes(ann.node.id) && laptop.node.me.devices.length === 2);
  await phone.node.close();

  const updated = await come(today, ann.place);
  await until(() => updated.node.pals.mutuals().join() === laptop.node.id);
  for (const one of [laptop, updated]) await one.leave();
  await (await come(old, ann.place)).leave();
  await come(today, ann.place);
  const again = await come(old, phone.place);
  await until(() => again.lines.length > 0);
  expect(again.lines).toEqual(['one']);
});

test('a laptop that 0.10 has linked does not name the item of a former friend on 0.10 who has known it', async () => {
  const { old, come } = await town();
  const [ann, bob] = [await come(old, placeOf('ann')), await come(old, placeOf('bob'))];
  await befriend(ann.node, bob.node);
  const first = await come(old, placeOf('laptop'), { link: await bob.link() });
  await ann.app.publish('offer', { id: 'drill', what: 'drill' });
  await first.shows(1);
  await until(() => first.node.peers.includes(ann.node.id) && ann.node.pals.mutuals().includes(first.node.id));
  await first.leave();
  const laptop = await come(today, first.place);
  await ann.node.pals.part(bob.node.id);
  await until(() => !laptop.node.pals.mutuals().includes(ann.node.id));
  await laptop.leave();
  const again = await come(today, first.place);
  await again.leave();
  expect(again.events.filter(({ name }) => name === 'unrecovered')).toEqual([]);
});

test('on a directory of 0.10, which has no record of its keepers, the command names what a removal loses', async () => {
  const { old, come } = await town();
  const [ann, bob] = [await come(old, placeOf('ann')), await come(old, placeOf('bob'))];
  const home = await ann.node.group('home');
  await bob.node.accept(await home.invite());
  const phone = await come(old, placeOf('phone'), { link: await ann.link() });
  await next(home.people$, (people) => people.some(({ devices }) => devices.includes(phone.node.id)));
  await next(home.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
  for (const one of [phone, bob, ann]) await one.leave();
  const { errors } = await run(['devices', '--remove', phone.node.id, '-d', ann.place.dir]);
  expect(errors.join()).toMatch(/Open your app now.*only there is lost/);
});

test('a barred phone on 0.10 gets the withdrawal of an item that 0.10 has published', async () => {
  const { old, come } = await town();
  const [ann, bob] = [await come(old, placeOf('ann')), await come(old, placeOf('bob'))];
  await befriend(ann.node, bob.node);
  await ann.app.publish('offer', { id: 'drill', what: 'drill' });
  await bob.shows(1);
  const backup = await bob.node.me.backup();
  await ann.leave();
  const updated = await come(today, ann.place);
  await updated.app.withdraw('offer', 'drill');
  await bob.shows(0);
  await updated.app.configure({ tell: { label: 'nobody' } });
  for (const one of [bob, updated]) await one.leave();

  const phone = await come(old, placeOf('phone'), { backup });
  await phone.shows(1);
  await come(today, ann.place);
  expect(await phone.shows(0)).toEqual([]);
});

/** Ann's phone has answered Bob's item while he was away, and is lost. */
async function afterReply(releases: (old: Library) => readonly [phone: Library, laptop: Library]) {
  const { old, come } = await town();
  const [onPhone, onLaptop] = releases(old);
  const [phone, bob] = [await come(onPhone, placeOf('phone')), await come(old, placeOf('bob'))];
  await befriend(phone.node, bob.node);
  const first = await come(old, placeOf('laptop'), { link: await phone.link() });
  await until(() => bob.node.pals.mutuals().includes(first.node.id));
  await bob.app.publish('offer', { id: 'drill', what: 'drill' });
  const [[item]] = await Promise.all([phone.shows(1), first.shows(1)]);
  for (const one of [bob, first]) await one.leave();
  const laptop = await come(onLaptop, first.place);
  await phone.app.reply(item!.address, 'answer', 'Friday?');
  await until(() => laptop.app.replies().length === 1);
  await phone.leave();
  return { old, come, phone, laptop, bob };
}

test('a friend on 0.10 gets the reply of a removed phone from a laptop that 0.10 has linked', async () => {
  const { old, come, phone, laptop, bob } = await afterReply(() => [today, today]);
  await laptop.node.me.remove(phone.node.id, { now: true });
  const again = await come(old, bob.place);
  await until(() => again.app.replies().length === 1);
  expect(again.app.replies()).toMatchObject([{ data: 'Friday?' }]);
});

test('the removal of a phone on 0.10 names its unanswered reply', async () => {
  const { phone, laptop } = await afterReply((old) => [old, today]);
  await laptop.node.me.remove(phone.node.id, { now: true });
  await until(() => laptop.events.some(({ name }) => name === 'evicted'));
  expect(laptop.events).toContainEqual(expect.objectContaining({ value: 'replies-of-lost-device', count: 1 }));
});

test('a laptop on 0.10 skips the record with the sealed reply, and shows the reply', async () => {
  const { laptop } = await afterReply((old) => [today, old]);
  expect(laptop.app.replies()).toMatchObject([{ data: 'Friday?', state: 'left' }]);
});

test('a device on 0.10 gets a block from one that has returned to a copy which 0.10 wrote', async () => {
  const { old, come } = await town();
  const [forgotten, later] = ['ab'.repeat(32), 'cd'.repeat(32)] as [today.PeerId, today.PeerId];
  const first = await come(old, placeOf('phone'));
  const laptop = await come(old, placeOf('laptop'), { link: await first.link() });
  await first.leave();
  const copy = { ...first.place, dir: newDir() };
  cpSync(first.place.dir, copy.dir, { recursive: true });
  const second = await come(old, first.place);
  await second.node.pals.block(forgotten);
  await until(() => laptop.node.pals.blocked().length === 1);
  for (const one of [second, laptop]) await one.leave();

  const alone = await come(today, copy, { keepers: [], outbox: false });
  await alone.node.pals.block(later);
  const again = await come(old, laptop.place);
  await until(() => again.node.pals.blocked().length === 2);
  expect(again.node.pals.blocked().toSorted()).toEqual([forgotten, later]);
});

test('a device on 0.10 follows blocks that are numbered by the time, and more unblocks than the map holds', async () => {
  const { old, come } = await town();
  const first = await come(old, placeOf('phone'));
  const laptop = await come(old, placeOf('laptop'), { link: await first.link() });
  const peers = Array.from({ length: 20 }, (_, n) => `7f${n.toString(16).padStart(62, '0')}` as today.PeerId);
  for (const peer of peers) await first.node.pals.block(peer);
  await until(() => laptop.node.pals.blocked().length === peers.length);
  for (const one of [first, laptop]) await one.leave();

  const phone = await come(today, first.place);
  for (const peer of peers) await phone.node.pals.unblock(peer);
  const again = await come(old, laptop.place);
  await until(() => again.node.pals.blocked().length === 0);
  await again.node.pals.block(peers[0]!);
  await until(() => phone.node.pals.blocked().length === 1);
  expect(phone.node.pals.blocked()).toEqual([peers[0]]);
});
