/** Popular emitters, and targets that fail or stop listening. */
import { EventEmitter, once } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import Emittery from 'emittery2';
import Emittery1 from 'emittery1';
import eventemitter2 from 'eventemitter2';
import { EventEmitter as EventEmitter3 } from 'eventemitter3';
import { delayWhen, finalize, NEVER, pipe, Subject } from 'rxjs';
import * as z from 'zod';
import { withGossip } from '../../../src/gossip.ts';
import { room, row, share } from './rooms.ts';

const { EventEmitter2 } = eventemitter2;
const fail = (): never => {
  throw new Error('broken');
};

async function afterBacklog(emitter: object) {
  const { people, nodes, settle } = await row(2);
  const [ann, bob] = [await room(nodes[0]), await share(nodes[1], emitter)];
  for (const text of ['a', 'b', 'c']) await ann.app.publish('chat', text);
  await settle();
  return { people, nodes, settle, ann, bob, got: [] as unknown[] };
}

describe.each([
  ['Node’s emitter', EventEmitter],
  ['EventEmitter2', EventEmitter2],
  ['eventemitter3', EventEmitter3],
  ['Emittery 1', Emittery1],
  ['Emittery 2', Emittery],
] as [string, typeof EventEmitter][])('%s', (name, Emitter) => {
  const on = (emitter: EventEmitter, listener: (data: never) => unknown) =>
    emitter.on('chat', (given: { data: never }) => listener(name === 'Emittery 2' ? given.data : (given as never)));

  test('delivers an event once, although a listener changes it', async () => {
    const { nodes, settle } = await row(2);
    const [emitters, got] = [[new Emitter(), new Emitter()], [] as string[]];
    for (const [at, emitter] of emitters.entries()) {
      // The bound lets a loop fail the test.
      on(emitter, (user: { name: string; at: number }) => (user.at = Math.min(9, got.push(user.name))));
      await share(nodes[at]!, emitter, { events: { chat: z.object({ name: z.string(), at: z.number() }) } });
    }
    emitters[0]!.emit('chat', { name: 'Ann', at: 0 });
    await settle();
    expect(got).toEqual(['Ann', 'Ann']);
  });

  test('holds the backlog for a late listener', async () => {
    const emitter = new Emitter();
    const { settle, ann, bob, got } = await afterBacklog(emitter);
    on(emitter, (text) => got.push(text));
    await settle();
    expect([got, ann.got, bob.reported('unheard')]).toEqual([['a', 'b', 'c'], [], []]);
  });
});

describe('a held backlog', () => {
  test.each(['a later event', 'a close'])('goes ahead of %s', async (what) => {
    const emitter = new EventEmitter();
    const { people, ann, bob, got } = await afterBacklog(emitter);
    emitter.on('chat', (text) => got.push(text));
    await people.until<unknown>(what === 'a close' ? bob.app.close() : ann.app.publish('chat', 'd'));
    await people.pass(50);
    expect(got.join('')).toBe(what === 'a close' ? 'abc' : 'abcd');
  });

  test('serves a loop around `once`, also with an event that comes between two turns', async () => {
    const emitter = new EventEmitter();
    const { people, settle, ann, bob, got } = await afterBacklog(emitter);
    while (got.length < 3) got.push(await people.until(once(emitter, 'chat')));
    await ann.app.publish('chat', 'd');
    await settle();
    got.push(await people.until(once(emitter, 'chat')));
    expect([got.join(''), bob.reported('unheard')]).toEqual(['abcd', []]);
  });

  test('waits for a listener that comes after an hour', async () => {
    const emitter = new EventEmitter();
    const { people, got } = await afterBacklog(emitter);
    await people.pass(3_600_000);
    emitter.on('chat', (text) => got.push(text));
    await people.pass(5_000);
    expect(got).toEqual(['a', 'b', 'c']);
  });

  test('waits in an emitter of the shape of mitt, which cannot count its listeners', async () => {
    type Listener = (data: unknown) => unknown;
    const all = new Map<string, Listener[]>();
    const on = (name: string, listener: Listener) => void all.set(name, [...(all.get(name) ?? []), listener]);
    const emit = (name: string, data: unknown) => all.get(name)?.forEach((listener) => listener(data));
    const { settle, ann, got } = await afterBacklog({ all, on, off() {}, emit });
    on('chat', (text) => got.push(text));
    await settle();
    expect([got, ann.got]).toEqual([['a', 'b', 'c'], []]);
  });

  test('loses the events of somebody who is blocked meanwhile', async () => {
    const emitter = new EventEmitter();
    const { nodes, settle, got } = await afterBacklog(emitter);
    await nodes[1].pals.block(nodes[0].id);
    emitter.on('chat', (text) => got.push(text));
    await settle();
    expect(got).toEqual([]);
  });

  test('is none if the app hears events in another way', async () => {
    const got: unknown[] = [];
    const note = (name: unknown, text: unknown) => name === 'chat' && got.push(text) > 0;
    await afterBacklog(Object.assign(new EventEmitter(), { emit: note }));
    await afterBacklog(new EventEmitter2().onAny(note));
    expect(got.join('')).toBe('abcabc');
  });
});

test('a pattern is refused only where the emitter has wildcards', () => {
  const wrap = (wildcard: boolean, name: string) => () =>
    withGossip(new EventEmitter2({ wildcard }), { events: { [name]: z.number() } });
  for (const name of ['order.*', '**']) expect(wrap(true, name)).toThrow('without a wildcard');
  for (const allowed of [wrap(true, 'order.created'), wrap(false, 'order.*')]) expect(allowed).not.toThrow();
});

test('an `emit` that numbers each payload causes no loop', async () => {
  const { nodes, settle } = await row(2);
  let serial = 0;
  class Bus extends EventEmitter {
    override emit(name: string): boolean {
      return name === 'chat' && serial < 9 && super.emit(name, `${(serial += 1)}`);
    }
  }
  const bus = new Bus();
  await Promise.all([share(nodes[0], bus), share(nodes[1], new Bus())]);
  bus.emit('chat');
  await settle();
  expect(serial).toBe(2);
});

test('the answer of a listener that runs before hearsay’s is no echo', async () => {
  const { nodes, settle } = await row(2);
  const [ann, bob] = [await room(nodes[0]), await room(nodes[1])];
  bob.emitter.prependOnceListener('chat', () => bob.emitter.emit('chat', 'pong'));
  await ann.app.publish('chat', 'ping');
  await settle();
  expect(ann.got).toEqual(['pong']);
});

test.each([
  ['at once', new EventEmitter(), 1],
  ['at the next delivery', new EventEmitter3() as unknown as EventEmitter, 0],
])('the removal of hearsay’s listener is reported %s', async (_, emitter, atOnce) => {
  const { people, nodes, settle } = await row(2);
  const [ann, bob, got] = [await room(nodes[0]), await share(nodes[1], emitter), [] as unknown[]];
  emitter.removeAllListeners('chat').on('chat', (text) => got.push(text));
  await settle();
  expect(bob.reported('events-not-shared')).toHaveLength(atOnce);
  await ann.app.publish('chat', 'hi');
  await settle();
  expect([got, bob.reported('events-not-shared').length]).toEqual([['hi'], 1]);
  await people.until(bob.app.close());
  expect([emitter.eventNames(), bob.reported('events-not-shared').length]).toEqual([['chat'], 1]);
});

test.each<[string, unknown, object, number]>([
  ['an end that throws', fail, {}, 1],
  ['an end that rejects', () => Promise.reject(new Error('broken')), {}, 1],
  ['a client with an `unsubscribe`', Object.assign(new EventEmitter(), { unsubscribe: fail }), {}, 0],
  [
    'an operator’s teardown',
    undefined,
    {
      outgoing: pipe(
        delayWhen(() => NEVER),
        finalize(fail),
      ),
    },
    1,
  ],
])('a node closes in spite of %s', async (_, end, options, failures) => {
  const { people, nodes } = await row(1);
  const { app, reported } = await share(nodes[0], { subscribe: () => end, next() {}, echoes: false }, options);
  await app.publish('chat', 'hi');
  await people.until(nodes[0].close());
  expect(reported('failed')).toHaveLength(failures);
});

test.each([
  ['error', 'failed'],
  ['complete', 'events-not-shared'],
] as const)('a Subject’s `%s` becomes the event `%s`', async (method, name) => {
  const { nodes, settle } = await row(1);
  const subject = new Subject();
  const { reported } = await share(nodes[0], subject);
  subject[method](new Error('broken'));
  await settle();
  expect(reported(name)).toHaveLength(1);
});

test.each([undefined, pipe()])('a Subject’s `hops` limits its event (%#)', async (outgoing) => {
  const { nodes, settle } = await row(3);
  const [subject, bob, cat] = [new Subject(), await room(nodes[1]), await room(nodes[2])];
  await share(nodes[0], subject, { outgoing });
  for (const hops of [0, 1, 2]) subject.next({ mark: 'chat', data: `${hops}`, hops });
  await settle();
  expect([bob.got, cat.got]).toEqual([['1', '2'], ['2']]);
});

test('a Subject’s event with a field that would be ignored is refused, and a spread of a received one is not', async () => {
  const { nodes, settle } = await row(2);
  const [subject, bob] = [new Subject(), await room(nodes[1])];
  const { reported } = await share(nodes[0], subject);
  subject.next({ mark: 'chat', data: 'secret', to: [{ person: nodes[0].id }] });
  subject.next({ mark: 'chat', data: 'answer', id: 'of the question', src: nodes[1].id, to: undefined });
  await settle();
  const error = { code: 'HEARSAY_BAD_DATA', field: 'room.chat.to' };
  expect([bob.got, reported('failed')]).toMatchObject([['answer'], [{ error, value: [{ data: 'secret' }] }]]);
});

test('an Error travels as the fields of its schema, and is reported where it has no listener', async () => {
  const { nodes, settle } = await row(2);
  const options = { events: { error: z.object({ message: z.string() }) } };
  const [ann, bob] = [await room(nodes[0], options), await room(nodes[1], options)];
  bob.emitter.on('error', (error) => bob.got.push(error));
  ann.emitter.emit('error', new TypeError('out of paper'));
  await settle();
  expect(bob.got).toStrictEqual([{ message: 'out of paper' }]);
  expect([ann, bob].map(({ reported }) => reported('failed').length)).toEqual([1, 0]);
});

test('a payload that `outgoing` delays travels as it was at the emit', async () => {
  const { nodes, settle } = await row(2);
  const [gate, events, list] = [new Subject(), { chat: z.array(z.string()) }, ['a']];
  const [ann, bob] = [
    await room(nodes[0], { events, outgoing: delayWhen(() => gate) }),
    await room(nodes[1], { events }),
  ];
  ann.emitter.emit('chat', list);
  list.push('secret');
  gate.next(0);
  await settle();
  expect(bob.got).toEqual([['a']]);
});
