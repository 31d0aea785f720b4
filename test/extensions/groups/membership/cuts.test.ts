/** Each cut of another device's log reads the relay first, and a removal that waits for it gives nothing new away. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../../src/index.ts';
import { endOtherDevices } from '../../../../src/integrations/share/page/own-access.ts';
import { openDoc } from '../../../../src/integrations/yjs/index.ts';
import { addAt, itemsAt } from '../support/list-app.ts';
import { Timed, type Device } from '../support/timed.ts';
import '../../../support/cheap-scrypt.ts';

const RELAY = { storeForAnybody: { maxBytes: 2 ** 24 } };
const keepers = ['memory://host-0'];

async function atRelay() {
  const world = new Timed();
  const relay = await world.device('Relay', RELAY);
  const [ann, bob] = [await world.device('Ann', { keepers }), await world.device('Bob', { keepers })];
  await ann.open();
  await bob.join(ann);
  const phone = await world.device('Bob', { keepers, link: await bob.newLink() });
  await world.settle();
  await phone.open();
  /** Leaves an item of the phone at the relay alone, and stops all. */
  const strand = async (): Promise<void> => {
    for (const device of [ann, bob]) await device.stop();
    await addAt(world, phone, 'minutes');
    for (const device of [phone, relay]) await device.stop();
  };
  /** The relay answers later than a call waits for members. */
  const slowly = async (call?: Promise<unknown>): Promise<void> => {
    await world.settle(6_000);
    await relay.start(RELAY);
    await world.until(Promise.resolve(call));
    await world.settle();
  };
  return { world, relay, ann, bob, phone, strand, slowly };
}

test('a demotion keeps an item that only a slow relay has', async () => {
  const { world, ann, bob, strand, slowly } = await atRelay();
  await strand();
  await ann.start({ keepers });
  await slowly(ann.trip.setRole(bob.id, 'reader'));
  expect(await itemsAt(world, ann)).toEqual([['minutes']]);
});

test('a demotion warns while the relay is down', async () => {
  const { world, ann, bob, strand } = await atRelay();
  await strand();
  await ann.start({ keepers });
  await world.until(ann.trip.setRole(bob.id, 'reader'));
  expect(ann.events).toMatchObject([{ name: 'unheard', reason: expect.stringContaining('a reader') }]);
});

test('a demotion counts nobody as heard once the last link is gone', async () => {
  const world = new Timed();
  const ann = await world.device('Ann');
  await ann.open();
  const [bob, cat] = [await (await world.device('Bob')).join(ann), await (await world.device('Cat')).join(ann)];
  await world.settle(10_000);
  // Their goodbyes are lost.
  for (const host of ['host-1', 'host-2']) world.network.cut('host-0', host);
  await Promise.all([bob.stop(), cat.stop()]);
  const demotion = ann.trip.setRole(bob.id, 'reader');
  await expect(world.until(demotion)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', value: ['Cat'] });
});

test("leaving everywhere keeps the other device's item that only a slow relay has", async () => {
  const { world, ann, bob, strand, slowly } = await atRelay();
  await strand();
  await bob.start({ keepers });
  await slowly(bob.trip.leave({ everywhere: true }));
  expect(await itemsAt(world, await ann.start({ keepers }))).toEqual([['minutes']]);
});

test("a friend's node drops a lost device as a pal at once, and reads the relay before it removes it", async () => {
  const { world, ann, bob, phone, strand, slowly } = await atRelay();
  await ann.meet(bob);
  await world.until(bob.trip.leave());
  await world.settle();
  await strand();
  await bob.start({ keepers });
  await world.until(bob.node.me.remove(phone.id));
  await ann.start({ keepers });
  const woken = world.time.nowMs;
  while (ann.node.pals.targets().includes(phone.id) && world.time.nowMs < woken + 20_000) await world.settle(500);
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 1']);
  await slowly();
  expect([ann.people, await itemsAt(world, ann)]).toEqual([['Ann: 1'], [['minutes']]]);
});

test.each([true, false])('with force: %s, new data wait for a removal that waits for the relay', async (force) => {
  const { world, relay, ann, bob, phone } = await atRelay();
  const cat = await (await world.device('Cat', { keepers })).join(ann);
  const dan = await (await world.device('Dan', { keepers })).join(ann);
  await world.until(ann.trip.setRole(dan.id, 'reader'));
  for (const device of [dan, phone, relay, ann]) await device.stop();
  await ann.start({ keepers });
  const textAt = ({ trip }: Device) => openDoc(trip).getText('text');
  const seenBy = (device: Device) => [device.texts, textAt(device).toJSON()];
  for (const device of [ann, bob, cat]) textAt(device);
  await world.settle(3_000);
  const removal = ann.trip.remove(bob.id, { force }).then(
    () => 'done',
    () => 'refused',
  );
  await world.settle(500);
  textAt(ann).insert(0, 'plan');
  await world.until(ann.trip.send('secret'));
  await world.settle(8_000);
  expect(seenBy(bob)).toEqual([[], '']);
  expect(await world.until(removal)).toBe(force ? 'done' : 'refused');
  await world.settle();
  expect([seenBy(cat), seenBy(bob)]).toEqual([[['secret'], 'plan'], force ? [[], ''] : [['secret'], 'plan']]);
});

test('apps and the status wait for the removal of a device', async () => {
  const { world, relay, ann, bob, phone } = await atRelay();
  await ann.meet(bob);
  for (const device of [phone, relay, bob]) await device.stop();
  await bob.start({ keepers });
  const run = async ({ node }: Device) => {
    const app = await world.until(node.run('notes', withGossip({}, { marks: defineMarks({ note: String }) })));
    const got: unknown[] = [];
    app.received$.subscribe(({ data }) => got.push(data));
    return { app, got };
  };
  const [author, friend] = [await run(bob), await run(ann)];
  const isShown = () => JSON.stringify(ann.trip.people).includes('hiding');
  await world.settle(3_000);
  const removal = bob.node.me.remove(phone.id);
  await world.settle(500);
  const calls = Promise.all([removal, author.app.publish('note', 'secret'), bob.trip.show('hiding')]);
  await world.settle(5_000);
  // Ann would pass both on.
  expect([friend.got, isShown()]).toEqual([[], false]);
  await world.until(calls);
  await world.settle(60_000);
  expect([friend.got, isShown()]).toEqual([['secret'], true]);
  const lost = await run(await phone.start({ keepers }));
  await world.settle();
  expect(lost.got).toEqual([]);
});

test.each([true, false])("with revoke: %s, the result names a removed device's last backup", async (revoke) => {
  const { world, bob, phone } = await atRelay();
  await phone.node.me.backup();
  await world.settle();
  await phone.stop();
  const { backups } = bob.node.me;
  const result = await world.until(bob.node.me.remove(phone.id, { revoke }));
  expect(result).toMatchObject(revoke ? [{ group: 'trip', reason: 'backup', backup: backups[0]!.id }] : []);
  expect(result.backups).toEqual(backups);
  expect([await world.until(bob.node.me.revoke(backups[0]!.id)), bob.node.me.backups]).toEqual([[], []]);
});

test.each([false, true])("the bar's sign-out ends the other devices' backup (restored before: %s)", async (isUsed) => {
  const { world, ann, bob, phone } = await atRelay();
  const backup = await phone.node.me.backup();
  await world.settle();
  if (isUsed) await world.device('Bob', { keepers, backup });
  await world.settle();
  await world.until(endOtherDevices(bob.trip, bob.node));
  await world.settle();
  for (const device of [bob, phone]) await device.stop();
  await world.device('Thief', { keepers, backup });
  await world.settle();
  expect(ann.people).toEqual(['Ann: 1', 'Bob: 1']);
});

test("a backup stays revoked when its maker's removal cuts the revocation off", async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const phone = await bob.link();
  await bob.node.me.backup();
  await world.settle();
  await phone.stop();
  await world.until(bob.node.me.revoke(bob.node.me.backups[0]!.id));
  await world.settle();
  for (const device of [ann, bob]) await device.stop();
  await phone.start();
  await world.until(phone.node.me.remove(bob.id));
  await ann.start();
  await world.settle();
  expect(phone.node.me.backups).toEqual([]);
});

test.each([{}, { anyMember: true }, { for: 'Cat' }])(
  'a revoked device that returns by %j raises an event',
  async (how) => {
    const { world, ann } = await atRelay();
    const cat = await (await world.device('Cat', { keepers })).join(ann);
    await world.until(ann.trip.remove(cat.id, { revoke: true }));
    await world.settle();
    await world.until(cat.node.accept(await world.until(ann.trip.invite(how))));
    await world.settle();
    expect(ann.eventNames).toContain('removal-undone');
  },
);
