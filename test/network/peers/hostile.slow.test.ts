/** Attacks by authenticated peers: a raw peer on real channels, against a node with an honest pal. */
import { afterEach, describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as z from 'zod';
import {
  RumorFrameWriter,
  HEAD_BYTES,
  recordOf,
  RUMOR,
  WANT,
} from '../../../src/runtime/exchange/rumor-frame-format.ts';
import {
  defineMarks,
  withGossip,
  type Agent,
  type AgentEvent,
  type GossipApp,
  type HearsayNode,
  type NodeEvent,
} from '../../../src/index.ts';
import type { NodeLimits } from '../../../src/base/limits.ts';
import { encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { decodeOverlay } from '../../../src/network/peers/overlays/overlay-codec.ts';
import { encodeMessage, type NodeMessage } from '../../../src/network/peers/wire/messages.ts';
import { ManualClock } from '../../support/clock.ts';
import { HostilePeer } from '../../support/hostile-peer.ts';
import { TestNetwork, befriend, next } from '../../support/nodes.ts';
import { frameOf, linesFrame, recordFor, recordsIn } from '../../support/rumor-frames.ts';

const marks = defineMarks({ line: z.string().max(100) });
type LineApp = GossipApp<{ readonly line: z.ZodString }>;
const WATCH_PATH = '/~/gossip/gossip';

interface Scene {
  readonly network: TestNetwork;
  readonly victim: HearsayNode;
  readonly app: LineApp;
  readonly honest: LineApp;
  readonly eve: HostilePeer;
  readonly events: NodeEvent[];
  readonly appEvents: AgentEvent[];
  readonly clock: ManualClock;
}

const peers: HostilePeer[] = [];
afterEach(async () => {
  await Promise.all(peers.splice(0).map((peer) => peer.close()));
});

const lines: Agent = { onPoke: ({ data }) => marks.invent('line', data as string) };

/** A victim, its pal, and eve with a link to it. */
async function scene({
  inner = lines,
  limits = {},
  hops = 3,
  tell = 'mutuals',
}: { inner?: Agent; limits?: Partial<NodeLimits>; hops?: number; tell?: 'mutuals' | 'anybody' } = {}): Promise<Scene> {
  const network = new TestNetwork();
  const clock = new ManualClock(Date.now());
  const victim = await network.node('victim', { limits, clock });
  const app = await victim.run('lines', withGossip(inner, { hops, tell, marks }));
  const pal = await network.node('pal', { clock });
  const honest = await pal.run('lines', withGossip(lines, { hops, marks }));
  await befriend(victim, pal);
  const events: NodeEvent[] = [];
  victim.events$.subscribe((event) => events.push(event));
  const appEvents: AgentEvent[] = [];
  app.events$.subscribe((event) => appEvents.push(event));
  const eve = new HostilePeer(network.memory.transport('eve'), victim.addresses[0] ?? '');
  peers.push(eve);
  await eve.connect();
  return { network, victim, app, honest, eve, events, appEvents, clock };
}

/** The victim still works: it and its pal hear each other. */
async function expectWell({ app, honest }: Scene): Promise<void> {
  for (const [from, to] of [
    [app, honest],
    [honest, app],
  ] as const) {
    const line = `well ${Math.floor(performance.now() * 1_000)}`;
    const heard = next(to.received$, ({ data }) => data === line);
    await from.poke('say', line);
    await heard;
  }
}

/** Makes eve a pal that the victim watches. @returns the number of that watch */
async function makePal({ victim, eve }: Scene): Promise<number> {
  await victim.pals.meet(eve.id);
  eve.hey();
  const { sub } = await eve.next('Watch');
  eve.send({ type: 'WatchAck', sub, refused: '' });
  return sub;
}

function wants(id: Uint8Array): Uint8Array {
  const writer = new RumorFrameWriter();
  writer.head(WANT, 0, 0, id);
  return writer.take().slice();
}

const u32 = fc.oneof(fc.constantFrom(0, 1, 2, 2 ** 32 - 1), fc.nat());
const text = fc.oneof(
  fc.string({ maxLength: 64 }),
  fc.constantFrom(
    '',
    '/~/gossip/gossip',
    '/targets',
    '__proto__',
    'gossip-rumor',
    'pals-gesture',
    'pals-hello',
    'pals-redeem',
    'gossip-config',
  ),
);
const payload = fc.oneof(
  fc.uint8Array({ maxLength: 200 }),
  fc.constantFrom(
    linesFrame(255, 'x'),
    encodePayload({ kind: 'hey', seq: 1, incarnation: '0'.repeat(32) }),
    Uint8Array.from({ length: 5_000 }, () => 0x81),
  ),
);

/** Well-formed messages with random contents. */
function message(topics: readonly string[]): fc.Arbitrary<NodeMessage> {
  const topic = fc.constantFrom(...topics);
  const shortText = text.filter((value) => Buffer.byteLength(value) < 200);
  return fc.oneof(
    fc.record({ type: fc.constant('Watch' as const), sub: u32, topic, path: shortText }),
    fc.record({ type: fc.constant('WatchAck' as const), sub: u32, refused: shortText }),
    fc.record({ type: fc.constant('Fact' as const), sub: u32, mark: shortText, payload }),
    fc.record({ type: fc.constant('Rumors' as const), sub: u32, records: payload }),
    fc.record({ type: fc.constant('Receipts' as const), sub: u32, records: payload }),
    fc.record({ type: fc.constant('Kick' as const), sub: u32, reason: shortText }),
    fc.record({ type: fc.constant('Leave' as const), sub: u32 }),
    fc.record({ type: fc.constant('Poke' as const), number: u32, topic, mark: shortText, payload }),
    fc.record({ type: fc.constant('PokeAck' as const), number: u32, refused: shortText }),
    fc.record({ type: fc.constant('Record' as const), record: payload }),
    fc.record({ type: fc.constant('Barrier' as const), number: u32 }),
    fc.record({ type: fc.constant('BarrierAck' as const), number: u32 }),
  );
}

describe('random and forbidden messages', () => {
  test('random bytes and random messages do not stop a node from serving its pals', async () => {
    const the = await scene({ tell: 'anybody' });
    const { eve, victim } = the;
    await makePal(the);
    const topics = ['lines', 'pals', 'links', 'nothing'].map((agent) => eve.topic(agent));
    const bytes = fc.oneof(
      { weight: 1, arbitrary: fc.uint8Array({ maxLength: 300 }) },
      { weight: 6, arbitrary: message(topics).map(encodeMessage) },
    );
    const cut = fc
      .tuple(bytes, fc.double({ min: 0, max: 1, noNaN: true }))
      .map(([whole, part]) => whole.subarray(0, Math.ceil(whole.length * part)));
    await fc.assert(
      fc.property(
        fc.array(fc.oneof({ weight: 5, arbitrary: bytes }, { weight: 1, arbitrary: cut }), { maxLength: 40 }),
        async (all) => {
          await eve.connect();
          for (const each of all) eve.raw(each);
          await eve.heard();
          eve.inbox.length = 0;
        },
      ),
      { numRuns: 150 },
    );
    await expectWell(the);
    expect(victim.pals.mutuals()).toHaveLength(2);
  });

  test('a message that no honest peer sends ends the link and is counted, and the peer may come back', async () => {
    const the = await scene();
    const { eve, events } = the;
    for (let times = 1; times <= 2; times += 1) {
      await eve.connect();
      eve.raw(Uint8Array.of(5, 1));
      await eve.down();
      expect(events.filter(({ type }) => type === 'misbehaved')).toHaveLength(times);
      expect(events.findLast(({ type }) => type === 'misbehaved')).toEqual({
        type: 'misbehaved',
        peer: eve.id,
        reason: 'truncated',
        count: times,
      });
    }
    await expectWell(the);
  });

  test('messages of later versions are ignored and counted, and many or large ones end the link', async () => {
    const the = await scene();
    const { eve, events } = the;
    eve.raw(Uint8Array.of(200, 1, 2, 3));
    eve.send({ type: 'Overlay', topic: eve.topic('lines'), payload: encodePayload({ type: 'Greet' }) });
    await eve.heard();
    expect(events.filter(({ type }) => type === 'ignored')).toEqual(
      ['unknown-type', 'overlay: unknown-type'].map((reason) => ({ type: 'ignored', peer: eve.id, reason, count: 1 })),
    );
    const large = new Uint8Array(2 ** 20).fill(200);
    for (let bytes = 0; bytes < 25 * 2 ** 20; bytes += large.length) eve.raw(large);
    await eve.down();
    expect(events.findLast(({ type }) => type === 'misbehaved')).toMatchObject({ reason: 'too-many-messages' });
    await expectWell(the);
  });

  test('answers and facts that we did not ask for are ignored, and the link stays', async () => {
    const the = await scene();
    const { eve } = the;
    for (const number of [0, 1, 77, 2 ** 32 - 1]) {
      eve.send({ type: 'WatchAck', sub: number, refused: '' });
      eve.send({ type: 'Fact', sub: number, mark: 'line', payload: encodePayload('unasked') });
      eve.send({ type: 'Rumors', sub: number, records: linesFrame(0, 'unasked') });
      eve.send({ type: 'Receipts', sub: number, records: new Uint8Array(9) });
      eve.send({ type: 'Kick', sub: number, reason: 'out' });
      eve.send({ type: 'Leave', sub: number });
      eve.send({ type: 'PokeAck', number, refused: 'no' });
      eve.send({ type: 'BarrierAck', number });
    }
    await eve.heard();
    expect([eve.isUp, the.appEvents, the.victim.seenCount]).toEqual([true, [], 0]);
  });
});

describe('floods', () => {
  /** Twice the largest of these bounds, and some more. */
  const COUNT = 2_500;
  const flood = (eve: HostilePeer, make: (n: number) => NodeMessage): void => {
    for (let n = 0; n < COUNT; n += 1) eve.send(make(n));
  };

  test.each<{
    name: string;
    make: (n: number, topic: string) => NodeMessage;
    check?: (eve: HostilePeer) => Promise<void> | void;
  }>([
    {
      name: 'watches',
      make: (sub, topic) => ({ type: 'Watch', sub, topic, path: WATCH_PATH }),
      check: async (eve) => {
        const acks: { readonly refused: string }[] = [];
        while (acks.length < COUNT) acks.push(await eve.next('WatchAck'));
        // A thousand at a time: each new one ends the one before, so the next turn has room again.
        expect(new Set(acks.map(({ refused }) => refused))).toEqual(new Set(['', 'overloaded']));
      },
    },
    {
      name: 'watches and leaves',
      make: (n, topic) =>
        n % 2 === 0 ? { type: 'Watch', sub: n, topic, path: WATCH_PATH } : { type: 'Leave', sub: n - 1 },
    },
    {
      name: 'pokes at pals',
      make: (number) => ({ type: 'Poke', number, topic: '', mark: 'pals-gesture', payload: encodePayload(null) }),
      check: async (eve) => {
        for (let answers = 0; answers < COUNT; answers += 1)
          expect(['overloaded', 'bad-form']).toContain((await eve.next('PokeAck')).refused);
      },
    },
    { name: 'questions whether we settled', make: (number) => ({ type: 'Barrier', number }) },
  ])('of $name: answered within the bounds, and the pal is served', async ({ make, check }) => {
    const the = await scene({ tell: 'anybody', limits: { maxStalledBytes: 2 ** 26 } });
    const { eve } = the;
    const topic = eve.topic('lines');
    const pals = eve.topic('pals');
    flood(eve, (n) => {
      const made = make(n, topic);
      return made.type === 'Poke' ? { ...made, topic: pals } : made;
    });
    const served = expectWell(the);
    await eve.heard();
    await served;
    await check?.(eve);
    expect(eve.isUp).toBe(true);
  });

  test('in a flood of bad address records a thousand are counted, then the link ends', async () => {
    const the = await scene();
    flood(the.eve, () => ({ type: 'Record', record: new Uint8Array(100) }));
    await the.eve.down();
    // Ten events tell of them.
    const counts = the.events.flatMap((event) =>
      event.type === 'misbehaved' && event.reason === 'record: malformed' ? [event.count] : [],
    );
    expect(counts).toEqual(Array.from({ length: 10 }, (_, n) => 2 ** n));
    expect(
      the.events.filter((event) => event.type === 'misbehaved' && event.reason === 'too-many-records'),
    ).toHaveLength(1);
    await expectWell(the);
  });

  test('rumors wait for a busy agent on disk, however many: they are relayed at once, and the agent gets them all in order', async () => {
    let release: () => void = () => undefined;
    const stuck: Agent = { ...lines, onAgent: () => new Promise<void>((resolve) => (release = resolve)) };
    const the = await scene({ inner: stuck, limits: { maxQueuedEvents: 50 } });
    const { eve, app, honest, appEvents } = the;
    const sub = await makePal(the);
    const texts = Array.from({ length: 500 }, (_, n) => `n${n}`);
    const [received, heard]: [unknown[], unknown[]] = [[], []];
    app.received$.subscribe(({ data }) => received.push(data));
    const all = new Promise<void>((resolve) =>
      honest.received$.subscribe(({ data }) => heard.push(data) === 500 && resolve()),
    );
    for (const text of texts) eve.send({ type: 'Rumors', sub, records: linesFrame(2, text) });
    await all;
    expect(received.length).toBeLessThan(2);
    while (received.length < 500) {
      release();
      await new Promise(setImmediate);
    }
    expect([received, heard, appEvents]).toEqual([texts, texts, []]);
  });
});

describe('payloads', () => {
  test('a poke of 1 MiB, of garbage, or nested too deeply is refused', async () => {
    const the = await scene({ inner: { ...lines, open: { pokes: ['ask'] } } });
    const { eve } = the;
    const topic = eve.topic('lines');
    for (const [number, bytes] of [Buffer.alloc(2 ** 20), Buffer.alloc(50, 0xff), Buffer.alloc(40, 0x81)].entries())
      eve.send({ type: 'Poke', number, topic, mark: 'ask', payload: bytes });
    const answers = [await eve.next('PokeAck'), await eve.next('PokeAck'), await eve.next('PokeAck')];
    // The answer tells a stranger nothing.
    expect(answers.map(({ refused }) => refused)).toEqual(['forbidden', 'forbidden', 'forbidden']);
    await expectWell(the);
  });

  test.each<{ name: string; record: Uint8Array; event: object }>([
    { name: 'bytes that are not CBOR', record: recordFor(Buffer.alloc(9, 0xff)), event: { name: 'invalid-data' } },
    { name: 'deep nesting', record: recordFor(Buffer.alloc(99, 0x81)), event: { name: 'invalid-data' } },
    {
      name: 'a claim of 2^31 elements',
      record: recordFor(Buffer.from('9a80000000', 'hex')),
      event: { name: 'invalid-data' },
    },
    {
      name: 'a payload that is too large',
      record: recordFor(encodePayload('x'.repeat(80_000))),
      event: { name: 'bad-rumor', reason: 'too-large' },
    },
    {
      name: 'fewer bytes than its mark',
      record: recordOf(new Uint8Array(16), Uint8Array.of(0, 9, 9)),
      event: { name: 'bad-rumor', reason: 'truncated' },
    },
    {
      name: 'the id of another',
      record: recordOf(new Uint8Array(16).fill(7), recordFor(encodePayload('x')).subarray(HEAD_BYTES)),
      event: { name: 'bad-rumor', reason: 'wrong-id' },
    },
    {
      name: 'data that the schema refuses',
      record: recordFor(encodePayload('x'.repeat(101))),
      event: { name: 'invalid-data' },
    },
  ])('a rumor of a pal with $name is reported and not relayed', async ({ record, event }) => {
    const the = await scene();
    const { eve, appEvents, honest } = the;
    const sub = await makePal(the);
    const heard: unknown[] = [];
    honest.received$.subscribe(({ data }) => heard.push(data));
    eve.send({ type: 'Rumors', sub, records: frameOf(2, record) });
    await eve.heard();
    expect(appEvents).toMatchObject([{ ...event, peer: eve.id }]);
    await expectWell(the);
    expect(heard).toHaveLength(1);
  });

  test('half a record ends the link', async () => {
    const the = await scene();
    const sub = await makePal(the);
    the.eve.send({ type: 'Rumors', sub, records: linesFrame(0, 'half').subarray(0, 30) });
    await the.eve.down();
    expect(the.events.find(({ type }) => type === 'misbehaved')).toMatchObject({
      peer: the.eve.id,
      reason: 'rumors: malformed frame',
    });
    await expectWell(the);
  });

  test('a rumor that claims 255 hops is clamped', async () => {
    const the = await scene();
    const sub = await makePal(the);
    const received = next(the.honest.received$);
    the.eve.send({ type: 'Rumors', sub, records: linesFrame(255, 'far') });
    expect(await received).toMatchObject({ data: 'far', hops: 13 });
  });
});

test('a pal that does not know the name of an app can neither hear it nor join its overlay with the topic that we sent', async () => {
  const the = await scene({ tell: 'anybody' });
  const { eve, victim } = the;
  await victim.pals.meet(eve.id);
  eve.hey();
  const { topic } = await eve.next('Watch');
  eve.send({ type: 'Watch', sub: 1, topic, path: WATCH_PATH });
  expect((await eve.next('WatchAck')).refused).toBe('forbidden');
  eve.send({ type: 'Watch', sub: 2, topic: eve.topic('lines'), path: WATCH_PATH });
  expect((await eve.next('WatchAck')).refused).toBe('');
  eve.send({
    type: 'Overlay',
    topic,
    payload: encodePayload({ type: 'Join', generation: 1, leaf: true, record: null }),
  });
  const { payload: answer } = await eve.next('Overlay', (message) => message.topic === topic);
  expect(decodeOverlay(answer)).toMatchObject({ message: { type: 'JoinReply', accepted: false, contacts: [] } });
});

describe('a peer that never reads', () => {
  test('a peer that stops reading gets its rumors later, each once, and others get theirs at once', async () => {
    const the = await scene({ tell: 'anybody', limits: { maxBufferedBytes: 2_000 } });
    const { eve, network, app, events } = the;
    eve.send({ type: 'Watch', sub: 1, topic: eve.topic('lines'), path: WATCH_PATH });
    await eve.next('WatchAck');
    network.memory.stall('eve');
    for (let n = 0; n < 60; n += 1) await app.poke('say', `${n} ${'x'.repeat(90)}`);
    await expectWell(the);
    network.memory.unstall('eve');
    const came: string[] = [];
    // The sixty lines, and one from each side of `expectWell`.
    while (came.length < 62) {
      for (const { kind, id } of recordsIn((await eve.next('Rumors')).records)) {
        if (kind === RUMOR) came.push(Buffer.from(id).toString('hex'));
        else eve.send({ type: 'Receipts', sub: 1, records: wants(id) });
      }
    }
    await eve.heard();
    expect([new Set(came).size, eve.inbox.filter(({ type }) => type === 'Rumors')]).toEqual([62, []]);
    expect(events.filter(({ type }) => type === 'dropped')).toEqual([]);
  });

  test('a peer that floods us with pokes and never reads is disconnected', async () => {
    const the = await scene({ limits: { maxBufferedBytes: 8_000, maxStalledBytes: 32_000 } });
    const { eve, network, victim, events } = the;
    network.memory.stall('eve');
    const gone = next(victim.events$, ({ type }) => type === 'link-down');
    for (let number = 0; number < 5_000; number += 1) eve.poke('nothing', 'm', null, number);
    expect(await gone).toMatchObject({ peer: eve.id, reason: 'stalled' });
    await expectWell(the);
    network.memory.unstall('eve');
    expect(events.filter(({ type }) => type === 'link-down')).toHaveLength(1);
  });
});

describe('an agent that is stuck', () => {
  test('while the promise of a handler hangs, rumors are still relayed, and after handlerTimeoutMs the agent continues', async () => {
    let stuck = true;
    const the = await scene({ inner: { ...lines, onAgent: () => (stuck ? new Promise(() => undefined) : undefined) } });
    const { eve, honest, app, appEvents, clock } = the;
    const sub = await makePal(the);
    for (const line of ['one', 'two']) {
      const relayed = next(honest.received$, ({ data }) => data === line);
      eve.send({ type: 'Rumors', sub, records: linesFrame(2, line) });
      await relayed;
    }
    stuck = false;
    const two = next(app.received$, ({ data }) => data === 'two');
    clock.advance(30_000);
    await two;
    expect(appEvents).toMatchObject([{ name: 'failed', error: { code: 'HEARSAY_TIMEOUT', field: 'lines.onAgent' } }]);
    await expectWell(the);
  });
});

describe('a peer whose link flaps', () => {
  test('a link that breaks fifty times, with watches and pokes on their way, leaves nothing behind', async () => {
    const the = await scene({ tell: 'anybody' });
    const { eve, app, network } = the;
    for (let times = 0; times < 50; times += 1) {
      await eve.connect();
      eve.hey(times);
      eve.send({ type: 'Watch', sub: 1, topic: eve.topic('lines'), path: WATCH_PATH });
      if (times % 3 === 0) await eve.heard();
      network.memory.cut('eve', 'victim');
      await eve.down();
    }
    await eve.connect();
    eve.inbox.length = 0;
    eve.send({ type: 'Watch', sub: 1, topic: eve.topic('lines'), path: WATCH_PATH });
    expect(await eve.next('WatchAck')).toMatchObject({ sub: 1, refused: '' });
    await app.poke('say', 'once');
    await eve.heard();
    expect(eve.inbox.filter(({ type }) => type === 'Rumors')).toHaveLength(1);
    await expectWell(the);
  });
});

test('a node that closes in the middle of a flood answers all calls', async () => {
  // Unless the limit is set, a close goes on waiting while the queue shrinks.
  const the = await scene({ tell: 'anybody', limits: { closeTimeoutMs: 3_000 } });
  const { eve, victim, app } = the;
  for (let n = 0; n < 5_000; n += 1) {
    eve.poke('pals', 'pals-gesture', null, n);
    eve.send({ type: 'Watch', sub: n, topic: eve.topic('lines'), path: WATCH_PATH });
  }
  const asked = [app.poke('say', 'last'), victim.pals.meet(eve.id)].map((each) =>
    each.then(
      () => 'done',
      (error: { code: string }) => error.code,
    ),
  );
  const closing = victim.close();
  // Eve acknowledges nothing.
  void Promise.all(asked).then(() => the.clock.advance(3_000));
  await closing;
  for (const answer of await Promise.all(asked)) expect(['done', 'HEARSAY_CLOSED']).toContain(answer);
  await eve.down();
});
