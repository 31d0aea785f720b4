import { EventEmitter } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { BehaviorSubject, filter, map, Subject } from 'rxjs';
import * as z from 'zod';
import { args, defineMarks, withGossip, type MarkedData } from '../../../src/index.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { simulateApp } from '../../../src/tools/sim/index.ts';
import { MAX_REPEATS } from '../../../src/wrapper/events/echo-guard.ts';
import { events, room, row, share } from './rooms.ts';

describe('an emitter', () => {
  test('shares equal events as two, over two hops and no further, without an echo', async () => {
    const { nodes, settle } = await row(4);
    const rooms = await Promise.all(nodes.map((node) => room(node)));
    rooms[0]!.emitter.emit('chat', 'hi');
    rooms[0]!.emitter.emit('chat', 'hi');
    expect(rooms[0]!.got).toHaveLength(2);
    await settle();
    expect(rooms.map(({ got }) => got.length)).toEqual([2, 2, 2, 0]);
  });

  test('gives listeners the arguments as they were at the emit, and reports undeclared ones once', async () => {
    const { nodes, settle } = await row(2);
    const more = { events: { ...events, put: z.object({ n: z.number() }), bell: z.undefined() } };
    const [ann, bob, got] = [await room(nodes[0], more), await room(nodes[1], more), [] as unknown[]];
    for (const name of ['move', 'ping', 'put', 'bell']) bob.emitter.on(name, (...given) => got.push(given));
    const put = { n: 1, secret: 'local' };
    ann.emitter.emit('move', 'rook', 4);
    ann.emitter.emit('move', 'pawn', undefined);
    ann.emitter.emit('ping');
    ann.emitter.emit('put', put);
    put.n = 2;
    ann.emitter.emit('bell');
    for (const text of ['a', 'b']) ann.emitter.emit('chat', text, 'surplus');
    await settle();
    expect([got, bob.got]).toEqual([
      [['rook', 4], ['pawn'], [], [{ n: 1 }], [undefined]],
      ['a', 'b'],
    ]);
    expect(ann.reported('argument-dropped')).toMatchObject([{ method: 'chat' }]);
  });

  test('keeps an event ahead of the answer of a local listener, and shares an answer to a friend', async () => {
    const { nodes, settle } = await row(2);
    const [ann, bob] = [await room(nodes[0]), await room(nodes[1])];
    ann.emitter.on('chat', (text) => text === 'one' && ann.emitter.emit('chat', 'two'));
    bob.emitter.on('chat', (text) => text === 'two' && bob.emitter.emit('chat', 'three'));
    ann.emitter.emit('chat', 'one');
    await settle();
    expect([ann.got, bob.got]).toEqual([0, 1].map(() => ['one', 'two', 'three']));
  });

  test('is heard through `on`, if the app has replaced a method', async () => {
    const { nodes, settle } = await row(2);
    const [inner, bob] = [new EventEmitter(), await room(nodes[1])];
    const [on, emit, prependListener] = [inner.on, inner.emit, inner.once].map((method) => method.bind(inner));
    await share(nodes[0], { on, emit, prependListener });
    for (const text of ['one', 'two']) inner.emit('chat', text);
    await settle();
    expect(bob.got).toEqual(['one', 'two']);
  });

  test('is told if a schema demands the Buffer that no friend would get', async () => {
    const [node] = (await row(1)).nodes;
    const ann = await room(node, { events: { file: z.object({ body: z.instanceof(Buffer) }) } });
    const publishing = ann.app.publish('file' as never, { body: Buffer.of(1) } as never);
    await expect(publishing).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
  });

  test('goes on after invalid data and a throwing listener, and reports both', async () => {
    const { nodes, settle } = await row(2);
    const [ann, bob] = [await room(nodes[0]), await room(nodes[1])];
    bob.emitter.once('chat', () => {
      throw new Error('no');
    });
    for (const text of ['x'.repeat(21), 'one', 'two']) ann.emitter.emit('chat', text);
    await settle();
    expect(bob.got).toEqual(['one', 'two']);
    expect(ann.reported('failed')).toMatchObject([{ error: { code: 'HEARSAY_BAD_DATA' } }]);
    expect(bob.reported('failed')).toMatchObject([{ peer: nodes[0].id, error: { cause: { message: 'no' } } }]);
  });

  test('hears an agent with the same marks, and none of its unknown or invalid messages', async () => {
    const { nodes, settle } = await row(2);
    const marks = defineMarks({ chat: { schema: z.any(), repeat: true }, other: z.string() });
    const [agent, bob] = [await nodes[0].run('room', withGossip({}, { marks })), await room(nodes[1])];
    const [atAgent, atBob] = [[] as unknown[], [] as unknown[]];
    agent.received$.subscribe(({ data }) => atAgent.push(data));
    bob.app.received$.subscribe(({ data }) => atBob.push(data));
    await Promise.all([agent.publish('chat', 5), agent.publish('other', 'x'), agent.publish('chat', 'ok')]);
    await settle();
    bob.emitter.emit('chat', 'back');
    await settle();
    expect([bob.got, atBob, atAgent]).toEqual([['ok', 'back'], ['ok'], ['back']]);
  });

  test.each(['app', 'node'] as const)('saves what it emitted just before its %s closes', async (closed) => {
    const { people, nodes, settle } = await row(2);
    const [ann, bob] = [await room(nodes[0]), await room(nodes[1])];
    await settle();
    ann.emitter.emit('chat', 'bye');
    await people.until((closed === 'app' ? ann.app : nodes[0]).close());
    expect(ann.emitter.listenerCount('ping')).toBe(0);
    await settle();
    expect(bob.got).toEqual(['bye']);
  });

  test('in a group gets what came while it was closed, once, also if a listener threw', async () => {
    const { people, nodes, settle } = await row(2);
    const group = await nodes[0].group('us');
    const joined = await people.until(nodes[1].accept(await group.invite()));
    const [ann, bob] = [await room(nodes[0], {}, group), await room(nodes[1], {}, joined)];
    bob.emitter.on('chat', () => {
      throw new Error('no');
    });
    ann.emitter.emit('chat', 'one');
    await settle();
    await people.until(bob.app.close());
    ann.emitter.emit('chat', 'two');
    await people.until(ann.app.close());
    await settle();
    expect([bob.got, (await room(nodes[1], {}, joined)).got]).toEqual([['one'], ['two']]);
  });

  test('shares an event in one app at a time', async () => {
    const [ann] = (await row(1)).nodes;
    const { emitter, app } = await room(ann);
    await ann.run('other', withGossip(emitter, { events: { other: z.string() } }));
    const again = withGossip(emitter, { events: { chat: z.string() } });
    await expect(ann.run('again', again)).rejects.toMatchObject({ code: 'HEARSAY_ALREADY_RUNNING' });
    await expect(ann.run('again', again)).rejects.toMatchObject({ code: 'HEARSAY_ALREADY_RUNNING' });
    await app.close();
    await ann.run('again', again);
  });

  test('with `marks` is refused, with a remedy that names `events`', () => {
    expect(() => withGossip(new EventEmitter() as never, { marks: defineMarks({}) })).toThrow('its `events`');
  });

  test('runs in `simulateApp`', async () => {
    const emitters: EventEmitter[] = [];
    const simulation = await simulateApp({
      people: 6,
      run: (node) =>
        node.run('room', withGossip(emitters[emitters.push(new EventEmitter()) - 1]!, { events, hops: 6 })),
    });
    emitters[0]!.emit('chat', 'hello');
    await simulation.pass(10_000);
    expect(simulation.heard('hello')).toHaveLength(5);
    await simulation.close();
  });
});

test('an EventTarget shares the detail of its events', async () => {
  const { nodes, settle } = await row(2);
  const [targets, got] = [[new EventTarget(), new EventTarget()] as const, [] as unknown[]];
  for (const [at, target] of targets.entries()) {
    await share(nodes[at]!, target);
    for (const name of ['chat', 'ping'])
      target.addEventListener(name, (one) => got.push([at, (one as CustomEvent).detail]));
  }
  targets[0].dispatchEvent(new CustomEvent('chat', { detail: 'hi' }));
  targets[0].dispatchEvent(new Event('ping'));
  await settle();
  expect(got).toEqual([
    [0, 'hi'],
    [0, undefined],
    [1, 'hi'],
    [1, []],
  ]);
});

test('a Subject shares neither its past nor other marks, but an equal answer', async () => {
  const { nodes, settle } = await row(2);
  const [ann, bob] = [await room(nodes[0]), new BehaviorSubject<MarkedData>({ mark: 'chat', data: 'past' })];
  bob.pipe(filter((one) => 'src' in one)).subscribe(({ mark, data }) => bob.next({ mark, data }));
  await share(nodes[1], bob);
  bob.next({ mark: 'local', data: 1 });
  ann.emitter.emit('chat', 'hi');
  await settle();
  expect(ann.got).toEqual(['hi', 'hi']);
});

describe('a target that hands events back later', () => {
  type HandBack = (event: MarkedData) => MarkedData;
  function late(handBack: HandBack, echoes?: boolean) {
    const [own, got] = [new Subject<MarkedData>(), [] as unknown[]];
    const next = (event: MarkedData): void => {
      got.push(event.data);
      queueMicrotask(() => own.next(handBack(event)));
    };
    return { own, got, next, subscribe: (send: (event: MarkedData) => void) => own.subscribe(send), echoes };
  }
  const copied: HandBack = ({ mark, data }) => ({ mark, data: structuredClone(data) });

  async function deliveries(make: () => ReturnType<typeof late>, wrap = (one: ReturnType<typeof late>): object => one) {
    const { nodes, settle } = await row(3);
    const targets = nodes.map(make);
    const apps = await Promise.all(nodes.map((node, at) => share(node, wrap(targets[at]!))));
    for (let time = 0; time < 2; time += 1) targets[0]!.own.next({ mark: 'chat', data: 'hi' });
    await settle();
    return { counts: targets.map(({ got }) => got.length), loops: apps.flatMap((app) => app.reported('echo-loop')) };
  }

  test.each<[string, HandBack, boolean | undefined]>([
    ['as they are', (event) => event, true],
    ['as they are, and denies it', (event) => event, false],
    ['as copies, and says so', copied, true],
  ])('%s publishes none again', async (_, handBack, echoes) => {
    expect(await deliveries(() => late(handBack, echoes))).toEqual({ counts: [0, 2, 2], loops: [] });
  });

  test('as an emitter loops for a while, and is reported', async () => {
    const asEmitter = ({ own, next }: ReturnType<typeof late>) => ({
      on: (name: string, listener: (data: unknown) => void) =>
        own.subscribe((one) => one.mark === name && listener(one.data)),
      emit: (mark: string, data: unknown) => next({ mark, data }),
    });
    const { counts, loops } = await deliveries(() => late(copied), asEmitter);
    expect(Math.max(...counts)).toBeLessThanOrEqual(2 + 2 * MAX_REPEATS);
    expect(loops[0]).toMatchObject({ method: 'chat', value: 'hi', reason: expect.stringContaining('`echoes: true`') });
  });
});

test.each([
  ['`on` and `emit`', MAX_REPEATS],
  ['`echoes: false`', 100],
])('a socket with %s can answer with an equal event %i times', async (form, times) => {
  const { people, nodes, settle } = await row(2);
  const [ann, own] = [await room(nodes[0]), new Subject<MarkedData>()];
  const on = (name: string, listener: (data: unknown) => void) =>
    own.subscribe(({ mark, data }) => mark === name && listener(data));
  const adapter = { subscribe: (send: never) => own.subscribe(send), next() {}, echoes: false };
  await share(nodes[1], form.includes('emit') ? { on, emit() {} } : adapter);
  for (let time = 0; time < times; time += 1) ann.emitter.emit('chat', 'ok');
  await people.pass(500);
  for (let time = 0; time < times; time += 1) own.next({ mark: 'chat', data: 'ok' });
  await settle();
  expect(ann.got).toHaveLength(2 * times);
});

test('a promise of `next` that rejects is reported, and a signed event names its author', async () => {
  const { nodes, settle } = await row(2);
  const signed = { events: { chat: { schema: z.string(), signed: true } } };
  const next = ({ by }: { by: string }) => Promise.reject(new Error(by));
  const [ann, bob] = [
    await room(nodes[0], signed),
    await share(nodes[1], { subscribe: () => 0, next, echoes: false }, signed),
  ];
  ann.emitter.emit('chat', 'hi');
  await settle();
  expect(bob.reported('failed')).toMatchObject([{ error: { cause: { message: nodes[0].id } } }]);
});

test.each<[string, object, object]>([
  ['target', { lines: [] }, { events }],
  ['target', new (class Chat {})(), { events }],
  ['target', Object.create({ say() {} }) as object, { events }],
  ['echoes', { subscribe() {}, next() {} }, { events }],
  ['marks', new EventEmitter(), { marks: defineMarks({}) }],
  ['marks', { say() {} }, { marks: defineMarks({}) }],
  [
    'marks',
    new (class Chat {
      say() {}
    })(),
    { marks: defineMarks({}) },
  ],
  ['marks', new (class extends Map {})(), { marks: defineMarks({}) }],
  ['events', new EventEmitter(), { events: {} }],
  ['events', new EventEmitter(), { events: ['chat'] }],
  ['events.chat', new EventEmitter(), { events: { chat: 'string' } }],
  ['events.chat', new EventEmitter(), { events: { chat: { schema: args(), singed: true } } }],
  ['events.gossip-x', new EventEmitter(), { events: { 'gossip-x': String } }],
  ['outgoing', new EventEmitter(), { events, outgoing: [filter(Boolean)] }],
  ['marks', new EventEmitter(), { events, marks: defineMarks({}) }],
  ['hopz', new EventEmitter(), { events, hopz: 2 }],
  ['accept', new Set(), { methods: { add: String }, accept: () => true }],
  ['outgoing', new Set(), { methods: { add: String }, inPlace: true, reset: () => 0, outgoing: filter(Boolean) }],
  ['incoming', {}, { state: {}, incoming: filter(Boolean) }],
])('`withGossip` names the bad `%s`', (field, target, options) => {
  expect(() => withGossip(target as never, options as never)).toThrow(
    expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field }),
  );
});

test('the error of an option lists those of its form, or quotes what was given', () => {
  expect(() => withGossip({}, { marks: defineMarks({}), durabel: false } as never)).toThrow(/outgoing, .*durable/);
  const options = { inPlace: true, replay: false, methods: { add: String } };
  expect(() => withGossip(new Set(), options as never)).toThrow('left out with `inPlace`, got `false`');
});

test.each([1, 2, 3, 4])('in seeded history %i of events and restarts, everybody gets each event once', async (seed) => {
  const random = seededRandom(seed);
  const { people, nodes, settle } = await row(3);
  const rooms = await Promise.all(nodes.map((node) => room(node)));
  const [sent, before] = [[] as string[], nodes.map((): unknown[] => [])];
  for (let step = 0; step < 60; step += 1) {
    const [at, kind] = [random.below(3), random.below(10)];
    if (kind < 6) rooms[at]!.emitter.emit('chat', sent[sent.push(`${random.below(3)}`) - 1]);
    else if (kind < 8) await people.pass(random.below(1_500));
    else {
      await people.until((kind === 8 ? rooms[at]!.app : nodes[at]!).close());
      before[at]!.push(...rooms[at]!.got);
      if (kind === 9) nodes[at] = await people.node(`person${at}`, nodes[at]!.remains);
      rooms[at] = await room(nodes[at]!);
    }
  }
  await people.pass(60_000);
  await settle();
  expect(rooms.map(({ got }, at) => [...before[at]!, ...got].sort())).toEqual(nodes.map(() => sent.toSorted()));
});

describe('data that are not plain', () => {
  test.each([
    ['at once', (run: () => void) => run()],
    ['later', queueMicrotask],
  ])('an echo that `outgoing` converts back is not published, if it comes %s', async (_when, defer) => {
    const { nodes, settle } = await row(2);
    const start = async (node: (typeof nodes)[0]) => {
      const [bus, got] = [new Subject<Date>(), [] as Date[]];
      bus.subscribe((date) => got.push(date));
      const port = {
        subscribe: (send: (event: MarkedData) => void) => bus.subscribe((data) => send({ mark: 'at', data })),
        // The bound lets a loop fail the test.
        next: ({ data }: MarkedData) => got.length < 9 && defer(() => bus.next(new Date(data as number))),
        echoes: true,
      };
      const outgoing = map(({ mark, data }: MarkedData) => ({ mark, data: Number(data) }));
      await share(node, port, { events: { at: z.number() }, outgoing });
      return { bus, got };
    };
    const [ann, bob] = [await start(nodes[0]), await start(nodes[1])];
    for (const at of [1, 1, 2]) ann.bus.next(new Date(at));
    await settle();
    expect([ann.got.map(Number), bob.got.map(Number)]).toEqual([0, 1].map(() => [1, 1, 2]));
  });

  test('an echo that always comes back changed is reported, and ends', async () => {
    const { nodes, people } = await row(2);
    const start = async (node: (typeof nodes)[0]) => {
      const bus = new Subject<MarkedData>();
      // The bound lets an endless loop fail the test.
      const next = ({ mark, data }: MarkedData) =>
        (data as number) < 999 && bus.next({ mark, data: (data as number) + 1 });
      const port = { subscribe: (send: (event: MarkedData) => void) => bus.subscribe(send), next, echoes: true };
      return { bus, ...(await share(node, port, { events: { at: z.number() } })) };
    };
    const [ann, bob] = [await start(nodes[0]), await start(nodes[1])];
    ann.bus.next({ mark: 'at', data: 0 });
    await people.pass(60_000);
    expect([...ann.reported('echo-loop'), ...bob.reported('echo-loop')]).toMatchObject([{ value: 129 }]);
  });

  test('an instance travels as the fields of its schema, and not where the schema takes anything', async () => {
    class User {
      name = 'Ann';
      token = 'secret';
    }
    const { nodes, settle } = await row(2);
    const chat = z.object({ by: z.array(z.object({ name: z.string().transform((name) => `${name}!`) })) });
    const options = { events: { chat, any: z.unknown() } };
    const [ann, bob] = [await room(nodes[0], options), await room(nodes[1], options)];
    bob.emitter.on('any', (data) => bob.got.push(data));
    ann.emitter.emit('chat', { by: [new User()] });
    ann.emitter.emit('any', new User());
    await settle();
    expect([bob.got, ann.reported('failed').length]).toEqual([[{ by: [{ name: 'Ann!' }] }], 1]);
    expect(ann.reported('events-not-shared')).toMatchObject([{ method: 'any' }]);
  });

  test('a Subject of bare values is reported once', async () => {
    const { nodes, settle } = await row(1);
    const bus = new Subject<string>();
    const { reported } = await share(nodes[0], bus);
    for (const text of ['a', 'b']) bus.next(text);
    await settle();
    expect(reported('events-not-shared')).toHaveLength(1);
  });
});

test('a Subject with `echoes: false` still knows a delivery by its identity', async () => {
  const { nodes, settle } = await row(2);
  const ann = await room(nodes[0]);
  const subject = Object.assign(new Subject<MarkedData>(), { echoes: false });
  const got: unknown[] = [];
  subject.subscribe(({ data }) => got.push(data));
  await share(nodes[1], subject);
  ann.emitter.emit('chat', 'hi');
  await settle();
  expect([ann.got, got]).toEqual([['hi'], ['hi']]);
});
