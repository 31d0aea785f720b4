/** Direct replies at their bounds, after losses, and beside other features. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { INTRODUCE } from '../../../src/extensions/keepers/outbox-wire.ts';
import { KeeperSession } from '../../../src/extensions/outbox/relays/keeper-session.ts';
import { registerForPush } from '../outbox/ringing.ts';
import { newRemains } from '../../support/nodes.ts';
import { eventsOf } from './circles.ts';
import { Correspondents, write } from './correspondents.ts';
import type { Lender } from './lenders.ts';

afterEach(() => void jest.restoreAllMocks());

async function writeMany(one: Lender, count: number, bytes = 0): Promise<void> {
  for (let at = 0; at < count; at += 1) await write(one, `${at}`.padEnd(bytes));
}

/** The next box gets this answer, and never reaches the relay. */
function interceptBox(refused: string | undefined): void {
  const spy = jest.spyOn(KeeperSession.prototype, 'poke');
  spy.mockImplementation(function (this: KeeperSession, mark, data) {
    spy.mockRestore();
    if (mark === INTRODUCE) return Promise.resolve(refused);
    const answer = this.poke(mark, data);
    interceptBox(refused);
    return answer;
  });
}

async function withLaptop(town: Correspondents, one: Lender, bob: Lender): Promise<Lender> {
  for (const lender of [one, bob]) await town.start(lender);
  const link = await town.until(one.node.me.link({ confirm: () => Promise.resolve(true) }));
  const laptop = await town.lender('laptop', { ...one.setup, node: { ...one.setup.node, link } });
  laptop.setup = one.setup;
  await town.pass(20_000);
  await town.stop(one, bob, laptop);
  return laptop;
}

test('answers beyond a full list are unconfirmed, and follow the receipts, even if those are lost once', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.says(cat, 'May I?');
  await town.visit(ann, () => writeMany(ann, 50));
  interceptBox(undefined);
  expect((await town.visit(cat)).split(',')).toHaveLength(49);
  await town.visit(ann, () => expect(ann.app.status.unconfirmed).toBe(2));
  await town.visit(cat);
  await town.visit(ann, () => expect(ann.app.status.unconfirmed).toBe(0));
  expect((await town.visit(cat)).split(',')).toHaveLength(51);
});

test('a box that a full mailbox has refused is posted again during the visit', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.says(cat, 'May I?');
  await town.start(ann);
  await town.settle();
  interceptBox('full');
  await write(ann, 'Yes');
  await town.pass(300);
  expect([ann.app.replies()[1]?.state, ann.app.status.unconfirmed]).toEqual(['waiting', 1]);
  await town.settle();
  expect([ann.app.replies()[1]?.state, ann.app.status.unconfirmed]).toEqual(['left', 0]);
});

test('a reply whose body a full relay has refused leaves during the same visit, once there is room', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.says(cat, 'May I?');
  await town.relay.start({ quotaBytes: 65_536 });
  await town.start(ann);
  await town.settle();
  await town.until(writeMany(ann, 12, 6_000));
  await town.settle();
  expect(ann.app.status).toMatchObject({ isKeeperFull: true });
  await town.relay.start();
  await town.pass(60_000);
  await town.stop(ann);
  expect((await town.visit(cat)).split(',').length).toBe(13);
});

test.each(['a box', 'its disk'])("the sender's next visit repairs a relay that has lost %s", async (lost) => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.visit(cat, () => (lost === 'a box' && interceptBox(undefined), write(cat, 'May I?')));
  const { identity, listen } = town.relay.remains;
  if (lost === 'its disk') town.relay.remains = { ...newRemains('relay'), identity, listen };
  await town.relay.start();
  expect(await town.visit(ann)).toBe('');
  await town.visit(cat);
  expect(await town.visit(ann)).toBe('May I?');
});

test("a running node whose boxes once took the strangers' allowance counts them again", async () => {
  const { town, ann, cat } = await Correspondents.meet();
  jest.spyOn(KeeperSession.prototype, 'receivedWaiting').mockImplementationOnce(function (this: KeeperSession) {
    for (let at = 0; at < 500; at += 1) this.noteIntroduced(`${at}` as never);
  });
  await town.start(cat);
  await town.settle();
  await write(cat, 'May I?');
  expect(await town.visit(ann)).toBe('');
  await town.pass(75 * 60_000);
  expect(await town.visit(ann)).toBe('May I?');
});

test('both ends learn of a direct reply that finds no room', async () => {
  const { town, ann, cat } = await Correspondents.meet();
  await town.says(cat, 'May I?');
  for (const one of [ann, cat]) await town.start(one);
  await town.settle();
  await writeMany(ann, 66, 8_000);
  await town.pass(20_000);
  expect(cat.letters).toHaveLength(1 + 63);
  expect(ann.app.replies().filter(({ state, reason }) => state === 'failed' && reason === 'full')).toHaveLength(3);
  for (const name of ['nearly-full', 'missed']) expect(eventsOf(cat, name)[0]).toMatchObject({ peer: ann.node.id });
});

test("an early answer follows the question's slow copy to the asker's other device", async () => {
  const { town, ann, bob, cat } = await Correspondents.meet();
  const laptop = await withLaptop(town, cat, bob);
  await town.says(cat, 'May I?');
  await town.says(ann, 'Yes');
  for (const one of [bob, ann, bob]) await town.visit(one);
  expect(await town.visit(laptop)).toBe('May I?,Yes');
});

test("the author's other device answers without the friend, and its block holds on the first", async () => {
  const { town, ann, bob, cat } = await Correspondents.meet();
  const laptop = await withLaptop(town, ann, bob);
  await town.says(cat, 'May I?');
  await town.visit(ann);
  await town.says(laptop, 'No');
  expect(await town.visit(cat)).toBe('May I?,No');
  await town.visit(laptop, () => laptop.node.pals.block(cat.node.id));
  await town.says(cat, 'Please!');
  const heard: unknown[] = [];
  ann.setup = { ...ann.setup, agent: { onAgent: (_, sign) => void heard.push(sign) } };
  expect([await town.visit(ann), heard]).toEqual(['No', []]);
});

test("an answer's box does not cost a guest the acceptance that it replaces", async () => {
  const { town, ann, cat } = await Correspondents.meet();
  let link = '';
  await town.visit(ann, async () => (link = await ann.node.pals.invite()));
  await town.visit(cat, () => void cat.node.pals.redeem(link, { wait: true }).catch(() => undefined));
  await town.says(cat, 'May I?');
  await town.says(ann, 'Yes');
  expect(await town.visit(cat, () => expect(cat.node.pals.mutuals()).toContain(ann.node.id))).toBe('May I?,Yes');
});

test.each(['claim', 'answer'] as const)(
  'a conversation of `%s` goes on after the version that began it',
  async (mark) => {
    const { town, ann, bob, cat } = await Correspondents.meet();
    await town.visit(cat, () => write(cat, 'May I?', mark));
    await town.visit(bob);
    await town.skipDays(25);
    await town.visit(ann, () => ann.post('tent', 'taken'));
    // The other two read the renewal only after the first version has expired.
    await town.skipDays(10);
    await town.visit(ann, () => write(ann, 'Now', mark));
    await town.visit(bob);
    await town.visit(cat, () => expect(cat.letters).toEqual(['May I?', 'Now']));
    await town.visit(cat, () => write(cat, 'Thanks', mark));
    await town.visit(bob);
    await town.visit(ann, () => {
      expect(ann.letters).toEqual(['May I?', 'Now', 'Thanks']);
      expect(new Set(ann.app.replies().map(({ conversation }) => conversation)).size).toBe(1);
    });
  },
);

test.each(['before', 'after'])('a friend whose copy came %s her visit carries a conversation', async (order) => {
  const { town, ann, bob, cat } = await Correspondents.meet({});
  const dan = await town.lender('Dan', bob.setup);
  await town.visit(ann, () => ann.app.withdraw('offer', 'tent'));
  for (const one of [ann, cat]) {
    await town.start(one);
    await town.befriend(one, dan);
  }
  await town.settle();
  await town.stop(ann, cat, dan);
  await town.visit(ann, () => ann.post('tent'));
  for (const one of order === 'before' ? [bob, dan] : [bob, cat, dan]) await town.visit(one);
  let spare = dan;
  await town.visit(cat, () => (spare = cat.item('tent').via === bob.node.id ? dan : bob));
  await town.says(cat, 'May I?');
  await town.visit(spare);
  await town.says(ann, 'Yes');
  await town.visit(spare);
  expect(await town.visit(cat)).toBe('May I?,Yes');
});

test('a reply rings its recipient once, and neither its forwarder nor anybody for its copies or receipts', async () => {
  const { town, ann, bob, cat } = await Correspondents.meet();
  const rungAfter = async (one: Lender, work?: () => unknown): Promise<string[]> => {
    await town.visit(one, () => (registerForPush(one.node, one.name), work?.()));
    await town.pass(60_000);
    return town.push.take();
  };
  for (const one of [ann, bob]) await rungAfter(one);
  expect(await rungAfter(cat, () => write(cat, 'May I?'))).toEqual(['Ann']);
  for (const one of [ann, cat, bob, ann]) expect(await rungAfter(one)).toEqual([]);
  expect(await rungAfter(ann, () => write(ann, 'Yes'))).toEqual(['Cat']);
  expect(await rungAfter(bob, () => write(bob, 'quietly', 'answer'))).toEqual([]);
  expect(await rungAfter(bob, () => write(bob, 'And I?'))).toEqual(['Ann']);
});
