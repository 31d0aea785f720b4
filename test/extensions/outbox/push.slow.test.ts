/** Which messages ring whom, with whole nodes on a manual clock. */
import { expect, test } from '@jest/globals';
import * as z from 'zod/mini';
import { defineMarks, withGossip, type Agent, type PeerId } from '../../../src/index.ts';
import type { PushRegistrar } from '../../../src/extensions/outbox/push/push-registrar.ts';
import { FakePush } from '../keepers/server/open/fake-push.ts';
import { registerForPush } from './ringing.ts';
import { DAY_MS, Relay, Town, Visitor } from './visitors.ts';

const Offer = z.object({ id: z.string(), text: z.optional(z.string()), only: z.optional(z.string()) });
const marks = defineMarks({
  quiet: String,
  loud: { schema: String, notify: true, repeat: false },
  offer: {
    schema: Offer,
    key: 'id',
    ttlMs: DAY_MS,
    notify: true,
    audience: ({ only }) => (only === undefined ? {} : { to: [{ person: only }] }),
  },
});
/** A local poke sends a lasting poke that rings. */
const poker: Agent = {
  open: { pokes: ['knock'] },
  onPoke: ({ mark, data }, { now, agent }) =>
    mark === 'knock'
      ? []
      : {
          type: 'poke',
          wire: '/k',
          peer: data as PeerId,
          agent,
          mark: 'knock',
          data: 1,
          lastsUntilMs: now + DAY_MS,
          rings: true,
        },
};

class RingingTown extends Town {
  readonly push = (this.main.push = new FakePush());
  readonly pages = new Map<Visitor, PushRegistrar>();

  override async come(one: Visitor): Promise<void> {
    one.node = await this.until(this.node('visitor', one.remains, { keepers: this.keepers, ...one.options }));
    one.app = (await this.until(one.node.run('app', withGossip(poker, { marks, ...one.sharing })))) as never;
    if (one.options.outbox === true) this.pages.set(one, registerForPush(one.node, one.name));
    await this.pass(5_000);
  }

  /** Whom a visit rings. They then visit, which ends their pauses. */
  async rungBy(one: Visitor, work?: () => unknown): Promise<string[]> {
    await this.visit(one, work);
    const rung = this.push.take();
    for (const other of [...this.pages.keys()]) if (rung.includes(other.name)) await this.visit(other);
    return rung;
  }
}

async function friends() {
  const town = await new RingingTown().startRelay();
  const [ann, bob, cat] = await town.line(['ann', 'bob', 'cat']);
  return { town, ann, bob, cat };
}

test('an own message with `notify` rings friends once, and forwarding, other marks and `pass` ring nobody', async () => {
  const { town, ann, bob } = await friends();
  expect(await town.rungBy(ann, () => ann.app.publish('loud', 'a'))).toEqual(['bob']);
  expect(await town.rungBy(ann, () => ann.app.publish('loud', 'a'))).toEqual([]);
  expect(await town.rungBy(bob, () => bob.app.publish('loud', 'b'))).toEqual(['ann', 'cat']);
  expect(await town.rungBy(bob, () => bob.app.publish('quiet', 'c'))).toEqual([]);
  await town.visit(bob, async () => {
    await bob.app.configure({ pass: true });
    await bob.app.publish('loud', 'd');
    await bob.app.publish('offer', { id: 'saw' });
    await bob.app.configure({ pass: false });
  });
  expect(await town.rungBy(bob)).toEqual([]);
});

test('a new item rings its audience, and its edit and withdrawal do not', async () => {
  const { town, ann, bob } = await friends();
  const offer = (data: z.infer<typeof Offer>) => town.rungBy(bob, () => bob.app.publish('offer', data));
  expect(await offer({ id: 'saw' })).toEqual(['ann', 'cat']);
  expect(await offer({ id: 'saw', text: 'sharp' })).toEqual([]);
  expect(await offer({ id: 'tent', only: ann.id })).toEqual(['ann']);
  expect(await offer({ id: 'tent' })).toEqual([]);
  expect(await town.rungBy(bob, () => bob.app.withdraw('offer' as never, 'saw'))).toEqual([]);
});

test('an item that was written and edited offline rings at the visit that uploads it', async () => {
  const { town, ann } = await friends();
  await town.main.stop();
  for (const text of ['a', 'b']) await town.visit(ann, () => ann.app.publish('offer', { id: 'saw', text }));
  await town.startRelay();
  expect(await town.rungBy(ann)).toEqual(['bob']);
});

test("a request waits on disk for the reader's relay, while another has the message", async () => {
  const town = await new RingingTown().startRelay();
  town.keepers.push((await new Relay(town, 'spare').start()).url);
  const [ann] = await town.line(['ann', 'bob']);
  await town.main.stop();
  await town.visit(ann, () => ann.app.publish('loud', 'a'));
  await town.startRelay();
  expect([await town.rungBy(ann), await town.rungBy(ann)]).toEqual([['bob'], []]);
});

test.each(['message', 'poke'])('a %s over a link rings a hidden page, and no visible one', async (kind) => {
  const { town, ann, bob } = await friends();
  const send = async (text: string, ms: number): Promise<string[]> => {
    await town.until<unknown>(kind === 'poke' ? ann.app.poke('send', bob.id) : ann.app.publish('loud', text));
    await town.pass(ms);
    return town.push.take();
  };
  for (const one of [ann, bob]) await town.come(one);
  expect(ann.node.peers).toContain(bob.id);
  expect(await send('a', 100_000)).toEqual([]);
  town.pages.get(bob)!.setVisible(false);
  expect(await send('b', 700_000)).toEqual(['bob']);
  for (const one of [ann, bob]) await town.leave(one);
});

test('`hear` mutes the messages of a friend, and a block also its pokes', async () => {
  const { town, ann, bob } = await friends();
  await town.visit(bob, () => bob.app.configure({ hear: { label: 'close' } }));
  expect(await town.rungBy(ann, () => ann.app.publish('loud', 'a'))).toEqual([]);
  expect(await town.rungBy(ann, () => ann.app.poke('send', bob.id))).toEqual(['bob']);
  await town.visit(bob, () => bob.node.pals.block(ann.id));
  expect(await town.rungBy(ann, () => ann.app.poke('send', bob.id))).toEqual([]);
});

test('an invite rings each end once, and `outbox: false` deletes the registration', async () => {
  const town = await new RingingTown().startRelay();
  const [ann, bob] = [new Visitor('ann'), new Visitor('bob')];
  let link = '';
  await town.visit(ann, async () => (link = await ann.node.pals.invite()));
  await town.visit(bob, () => void bob.node.pals.redeem(link, { wait: true }).catch(() => undefined));
  await town.visit(bob);
  await town.pass(700_000);
  expect(town.push.take()).toEqual(['ann']);
  expect([await town.rungBy(ann), await town.rungBy(ann)]).toEqual([['bob'], []]);
  ann.options = {};
  await town.visit(ann);
  expect(town.gauges().registrations).toBe(1);
});

test('an event takes `notify`, which must be a boolean', async () => {
  const town = new Town();
  const push = (town.main.push = new FakePush());
  const [ann, bob] = await (await town.startRelay()).line(['ann', 'bob']);
  await town.visit(bob, () => registerForPush(bob.node, 'bob'));
  Object.assign(ann.sharing, { events: { line: { schema: String, notify: true } } });
  await town.visit(ann, () => ann.chat.say('hello'));
  expect(push.take()).toEqual(['bob']);
  expect(() => defineMarks({ line: { schema: String, notify: 'yes' as never } })).toThrow('marks.line.notify');
});

test('a page says that it is hidden within the same task, which is the last of one that closes', async () => {
  const { town, ann } = await friends();
  await town.come(ann);
  const { sentBytes } = ann.node.metrics();
  town.pages.get(ann)!.setVisible(false);
  expect(ann.node.metrics().sentBytes).toBeGreaterThan(sentBytes);
  await town.leave(ann);
});

test('a visible page that runs no app has seen nothing, so the push follows once it has left', async () => {
  const town = await new RingingTown().startRelay();
  const [ann, bob] = await town.line(['Ann', 'Bob']);
  bob.node = await town.until(town.node('visitor', bob.remains, { keepers: town.keepers, outbox: true }));
  registerForPush(bob.node, bob.name);
  await town.visit(ann, () => ann.app.publish('loud', 'hello'));
  expect(town.push.take()).toEqual([]);
  await town.leave(bob);
  await town.pass(60_000);
  expect(town.push.take()).toEqual(['Bob']);
});
