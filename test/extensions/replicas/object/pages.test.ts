/** A store's newcomer takes its history in whole pages. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import * as z from 'zod';
import { primitives } from '../../../../src/base/crypto/index.ts';
import { poke, type Agent, type AppStatus, type Rumor } from '../../../../src/index.ts';
import { Exchange } from '../../../../src/runtime/exchange/exchange.ts';
import { CallLog } from '../../../../src/extensions/replicas/object/call-log.ts';
import type { Page } from '../../../../src/extensions/replicas/object/catch-up-pokes.ts';
import { CatchUpSender } from '../../../../src/extensions/replicas/object/catch-up-sender.ts';
import { PageSender } from '../../../../src/extensions/replicas/object/page-sender.ts';
import { Timed } from '../../groups/support/timed.ts';
import { friends, numbered, type Friend, type Setup } from './friend.ts';

const STORE = { isStore: true };
const FAR = { isStore: true, hops: 2 };
/** About 40 pages. */
const LONG = numbered('a', 300, 7_500);

afterEach(() => void jest.restoreAllMocks());

const spyOnOffers = () => jest.spyOn(Exchange.prototype, 'firstAnswer').mock;
const spyOnLogged = () => jest.spyOn(CallLog.prototype, 'appendAll').mock;
const countOf = ({ calls }: ReturnType<typeof spyOnLogged>): number => calls.flatMap(([page]) => page).length;
const sorted = ({ items }: Friend): string[] => items.map((item) => item.trim()).sort();

/** Has senders change their pages. @returns the refusals that they get */
function tamper(change: (page: Page) => unknown): () => unknown[] {
  const next = Reflect.get(PageSender.prototype, 'next');
  jest.spyOn(PageSender.prototype, 'next').mockImplementation(function (this: PageSender, ...given) {
    return next.apply(this, given).map(change) as Page[];
  });
  const { mock } = jest.spyOn(CatchUpSender.prototype, 'answered');
  return () => mock.calls.flatMap(([, refused]) => refused ?? []);
}

async function untilDone(world: Timed, { app }: Friend, calls: number): Promise<void> {
  while ((app.status.progress?.done ?? 0) < calls) await world.settle(10);
}

describe('a newcomer', () => {
  test('checks a few signatures, gets no Offers, makes none, and shows only the last state', async () => {
    const [ann, bob] = await friends(new Timed(), FAR, FAR);
    await ann.add(...numbered('a', 700));
    const [offers, checks] = [spyOnOffers(), jest.spyOn(primitives(), 'ed25519Verify').mock];
    await ann.befriend(bob);
    expect(sorted(bob)).toEqual(sorted(ann));
    expect(bob.shown).toEqual([0, 700]);
    expect(checks.calls.length).toBeLessThan(14);
    expect(offers.calls.length).toBeLessThan(64);
    expect([ann.app.status.unconfirmed, bob.app.status.isCaughtUp]).toEqual([0, true]);
    expect(sorted(await bob.start())).toEqual(sorted(ann));
  });

  test('has WebCrypto check the end of each run first, where there is one', async () => {
    const [ann, bob] = await friends(new Timed(), STORE, STORE);
    await ann.add(...LONG.slice(0, 40));
    const [logged, ed25519Preverify] = [spyOnLogged(), jest.fn(() => Promise.resolve())];
    Object.assign(primitives(), { ed25519Preverify });
    await ann.befriend(bob).finally(() => Reflect.deleteProperty(primitives(), 'ed25519Preverify'));
    expect([countOf(logged), bob.items.length]).toEqual([40, 40]);
    expect(ed25519Preverify).toHaveBeenCalledTimes(logged.calls.length);
  });

  test('says how far it has come, and reports each call once', async () => {
    const [ann, bob] = await friends(new Timed(), FAR, STORE);
    await ann.add(...LONG);
    const [statuses, received] = [new Array<AppStatus>(), new Array<Rumor>()];
    bob.app.status$.subscribe((status) => statuses.push(status));
    bob.app.received$.subscribe((rumor) => received.push(rumor as Rumor));
    await ann.befriend(bob);
    const steps = statuses.flatMap(({ progress }) => progress ?? []);
    expect(new Set(steps.map(({ total }) => total))).toEqual(new Set([300]));
    expect(steps.map(({ done }) => done)).toEqual(steps.map(({ done }) => done).sort((a, b) => a - b));
    expect([steps[0]!.done, steps.length > 5]).toEqual([0, true]);
    expect(bob.app.status).toEqual({
      connection: 'online',
      online: expect.anything(),
      unconfirmed: 0,
      isCaughtUp: true,
    });
    expect(new Set(received.map(({ id }) => id)).size).toBe(300);
    expect(received).toEqual(Array(300).fill(expect.objectContaining({ by: ann.id, src: ann.id, hops: 1 })));
  });

  test('takes pages from one of two friends, and only ids from the other', async () => {
    const [ann, bob, cat] = await friends(new Timed(), FAR, FAR, FAR);
    await ann.befriend(bob);
    await ann.add(...LONG);
    await cat.do(cat.app.close());
    await cat.befriend(ann, bob);
    const logged = spyOnLogged();
    await cat.start();
    expect([countOf(logged), cat.items.length, cat.app.status.isCaughtUp]).toEqual([300, 300, true]);
    expect(cat.device.node.metrics().receivedBytes).toBeLessThan(1.1 * 300 * 7_500);
  });

  test('goes on with the second friend when the first leaves in the middle', async () => {
    const world = new Timed();
    const [ann, bob, cat] = await friends(world, FAR, FAR, FAR);
    await ann.befriend(bob);
    await ann.add(...LONG);
    const logged = spyOnLogged();
    await cat.device.befriend(ann.device);
    await untilDone(world, cat, 1);
    await cat.device.befriend(bob.device);
    await cat.do(ann.device.stop());
    expect([countOf(logged), cat.items.length, cat.app.status.isCaughtUp]).toEqual([300, 300, true]);
  });

  test.each(['the link breaks', 'it restarts'])('resumes the pages after %s', async (fault) => {
    const world = new Timed();
    const [ann, bob] = await friends(world, STORE, STORE);
    await ann.add(...LONG);
    const logged = spyOnLogged();
    await bob.device.befriend(ann.device);
    await untilDone(world, bob, 150);
    const before = ann.device.node.metrics().sentBytes;
    if (fault === 'it restarts') await bob.start();
    else world.network.cut('host-0', 'host-1');
    await world.settle();
    expect([countOf(logged), sorted(bob)]).toEqual([300, sorted(ann)]);
    expect(ann.device.node.metrics().sentBytes - before).toBeLessThan(225 * 7_500);
  });

  test('keeps an edit that it makes in the middle', async () => {
    const world = new Timed();
    const [ann, bob] = await friends(world, STORE, STORE);
    await ann.add(...LONG);
    await bob.device.befriend(ann.device);
    await untilDone(world, bob, 30);
    await bob.add('own');
    expect([bob.items.length, sorted(bob)]).toEqual([301, sorted(ann)]);
  });

  test('passes paged calls on with their hops, and raises those of calls that it had', async () => {
    const [ann, bob, cat, dan, eve] = await friends(new Timed(), FAR, STORE, STORE, STORE, STORE);
    await ann.befriend(bob);
    await ann.add('early');
    await cat.befriend(bob, dan);
    await dan.befriend(eve);
    await bob.device.stop();
    await ann.add(...LONG.slice(0, 40));
    expect([cat.items.length, dan.items.length]).toEqual([1, 0]);
    await cat.befriend(ann);
    expect([cat.items.length, dan.items.length, eve.items.length]).toEqual([41, 41, 0]);
  });

  test('cuts the hops of paged calls to its own `maxHops`', async () => {
    const [ann, bob] = await friends(new Timed(), { ...STORE, hops: 5 }, { ...STORE, maxHops: 2 });
    await ann.add(...LONG.slice(0, 40));
    const logged = spyOnLogged();
    const left: number[] = [];
    bob.app.received$.subscribe(({ hops }) => left.push(hops));
    await ann.befriend(bob);
    expect([countOf(logged), left]).toEqual([40, Array(40).fill(1)]);
  });

  test('leaves out a blocked author, and gets those calls after an unblock', async () => {
    const [ann, bob, cat] = await friends(new Timed(), FAR, FAR, STORE);
    await ann.befriend(bob);
    await ann.add(...LONG.slice(0, 40));
    await bob.add('bob');
    await cat.do(cat.pals.block(ann.id));
    const logged = spyOnLogged();
    await cat.befriend(bob);
    expect([countOf(logged), cat.items]).toEqual([1, ['bob']]);
    await cat.do(cat.pals.unblock(ann.id));
    expect(sorted(cat)).toEqual(sorted(bob));
  });

  test('learns no number of the calls that are withheld from it', async () => {
    const [ann, bob] = await friends(new Timed(), { ...STORE, hops: 0 }, STORE);
    await ann.add(...numbered('private', 40, 7_500));
    await ann.do(ann.app.configure({ hops: 1 }));
    await ann.add(...LONG.slice(0, 40));
    const totals = new Set<number | undefined>();
    bob.app.status$.subscribe(({ progress }) => totals.add(progress?.total));
    await ann.befriend(bob);
    expect([totals, bob.items.length]).toEqual([new Set([undefined, 40]), 40]);
  });

  test.each<Setup>([{ pinAudience: true }, { pass: true, hops: 2 }, { isStore: false }])(
    'gets Offers with %j',
    async (setup) => {
      const [ann, bob] = await friends(new Timed(), { isStore: setup.isStore ?? true }, { ...STORE, ...setup });
      await ann.add(...LONG.slice(0, 40));
      const logged = spyOnLogged();
      await ann.befriend(bob);
      expect([logged.calls.length, bob.items.length]).toEqual([0, 40]);
    },
  );

  test('whose log is too small confirms nothing', async () => {
    const [ann, bob] = await friends(new Timed(), STORE, { ...STORE, node: { limits: { maxLogBytes: 1_000_000 } } });
    await ann.add(...LONG);
    await ann.befriend(bob);
    expect(bob.eventsNamed('incomplete')).not.toEqual([]);
    expect([ann.app.status.unconfirmed, bob.app.status.isCaughtUp]).toEqual([300, false]);
  });

  test('reports a paged change that its schema refuses', async () => {
    const [ann, bob] = await friends(new Timed(), STORE, { ...STORE, schema: z.string().min(100) });
    await ann.add('short', ...LONG.slice(0, 40));
    await ann.befriend(bob);
    expect([bob.items.length, bob.eventsNamed('call-failed').length]).toEqual([40, 1]);
  });
});

describe('a bad page is refused, and Offers bring its calls', () => {
  const flipped = (payload: Uint8Array, at: number): Uint8Array => payload.with(at, payload[at]! ^ 1);
  const withCall = (at: number, change: (call: Page['calls'][number]) => unknown) => (page: Page) => ({
    ...page,
    calls: page.calls.map((call) => (call === page.calls.at(at) ? change(call) : call)),
  });

  test.each<[string, (page: Page) => unknown, string]>([
    ['no map', () => 7, 'bad-payload'],
    ['a call without hops', withCall(0, ([mark, payload]) => [mark, payload]), 'bad-payload'],
    ['too many calls', (page) => ({ ...page, calls: Array(257).fill(['a', new Uint8Array(1), 0]) }), 'bad-payload'],
    ['too long a cursor', (page) => ({ ...page, calls: [], cursor: 'x'.repeat(513) }), 'bad-payload'],
    ['another round', (page) => ({ ...page, round: page.round + 1 }), 'declined'],
    ['a gap before it', (page) => ({ ...page, number: page.number + 1 }), 'declined'],
    ['an unknown mark', withCall(0, ([, payload, hops]) => ['other', payload, hops]), 'declined'],
    [
      'an altered call inside a run',
      withCall(1, ([mark, bytes, hops]) => [mark, flipped(bytes, 4_000), hops]),
      'declined',
    ],
    ['a forged end of a run', withCall(-1, ([mark, bytes, hops]) => [mark, flipped(bytes, 50), hops]), 'declined'],
  ])('%s', async (_name, change, reason) => {
    const [ann, bob] = await friends(new Timed(), STORE, STORE);
    await ann.add(...LONG.slice(0, 40));
    const [refusals, logged] = [tamper(change), spyOnLogged()];
    await ann.befriend(bob);
    expect([refusals()[0], countOf(logged)]).toEqual([reason, 0]);
    expect(bob.items).toEqual(ann.items);
  });

  test("larger than the subscriber's payloads", async () => {
    const [ann, bob] = await friends(new Timed(), STORE, { ...STORE, node: { limits: { maxPayloadBytes: 30_000 } } });
    await ann.add(...LONG.slice(0, 40));
    const refusals = tamper((page) => page);
    await ann.befriend(bob);
    expect([refusals()[0], bob.items.length]).toEqual(['bad-payload: too-large', 40]);
  });
});

test('a page that nobody asked for is refused before any call is checked', async () => {
  const [ann, bob] = await friends(new Timed(), STORE, STORE);
  await ann.befriend(bob);
  const refusals: unknown[] = [];
  const sender: Agent = {
    onPoke: ({ data }) => poke('/page', bob.id, 'list', 'gossip-page', data),
    onAgent: (_wire, sign) => void refusals.push(sign.type === 'poke-ack' && sign.refused),
  };
  const app = await ann.device.node.run('sender', sender);
  const logged = spyOnLogged();
  await ann.do(app.poke('send', { round: 1, number: 0, left: 999, calls: [] }));
  await ann.do(app.poke('send', { round: 1, number: 1, left: 999, calls: [['a', new Uint8Array(1), 0]] }));
  expect([refusals, logged.calls.length]).toEqual([['declined', 'declined'], 0]);
});
