import { describe, expect, test } from '@jest/globals';
import {
  bufferCount,
  buffer,
  delayWhen,
  filter,
  from,
  map,
  mergeAll,
  mergeMap,
  NEVER,
  pipe,
  repeat,
  Subject,
  take,
  throttle,
} from 'rxjs';
import * as z from 'zod';
import {
  defineMarks,
  refuse,
  save,
  withGossip,
  type Agent,
  type AgentEvent,
  type Group,
  type HearsayNode,
} from '../../../src/index.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { befriend } from '../../support/nodes.ts';
import { room, row } from '../events/rooms.ts';

const marks = defineMarks({ note: z.string(), signed: { schema: z.string(), signed: true } });

/** Saves the notes that it gets, and publishes those that it is poked with. */
const notes: Agent = {
  onPoke: ({ mark, data }) => [
    save('poked', data),
    marks.invent('note', data as string),
    ...(mark === 'refuse' ? [refuse('no')] : []),
  ],
  onAgent(wire, sign, { saved, src }) {
    const heard = marks.heard(wire, sign);
    return heard && [save('got', [...((saved.get('got') ?? []) as unknown[]), heard.data]), save('src', src)];
  },
  onPeek: (path, { saved }) => saved.get(path) ?? [],
};

async function run(node: HearsayNode, options: object = {}, agent = notes, group?: Group) {
  const app = await node.run('notes', withGossip(agent, { marks, hops: 2, ...options }), group && { in: group });
  const [reports, received] = [[] as AgentEvent[], [] as unknown[]];
  app.events$.subscribe((event) => reports.push(event));
  app.received$.subscribe(({ data }) => received.push(data));
  return {
    app,
    received,
    got: () => app.peek('got'),
    reported: (name: string) => reports.filter((one) => one.name === name),
  };
}

const edit = (change: (text: string) => string) =>
  map((one: Message) => ({ ...one, data: change(one.data as string) }));
const without = (text: string) => filter(({ data }: Message) => data !== text);
const failOn = (bad: string) => edit((text) => (text === bad ? (JSON.parse('{') as string) : text));

describe.each(['among friends', 'in a group'])('%s', (place) => {
  async function pair(atAnn: object, atBob: object = {}, agent = notes) {
    const { people, nodes, settle } = await row(2);
    const group = place === 'in a group' ? await nodes[0].group('us') : undefined;
    const joined = group && (await people.until(nodes[1].accept(await group.invite())));
    const [ann, bob] = [await run(nodes[0], atAnn, notes, group), await run(nodes[1], atBob, agent, joined)];
    await settle();
    return { people, nodes, settle, ann, bob };
  }

  test('operators filter and change what handlers and `publish` send, and what `onAgent` gets', async () => {
    const incoming = pipe(
      without('dull!'),
      edit((text) => text.toUpperCase()),
    );
    const { ann, bob, settle } = await pair(
      {
        outgoing: pipe(
          without('secret'),
          edit((text) => `${text}!`),
        ),
      },
      { incoming },
    );
    for (const text of ['secret', 'dull', 'a']) await ann.app.poke('add', text);
    const published: string[] = [];
    ann.app.published$.subscribe(({ id }) => published.push(id));
    const ids = [await ann.app.publish('note', 'secret'), await ann.app.publish('note', 'b')];
    await settle();
    expect([bob.got(), bob.received, ids]).toEqual([
      ['A!', 'B!'],
      ['A!', 'B!'],
      [undefined, published.at(-1)],
    ]);
  });

  test('an agent’s own methods `onMessage` and `onPublish` are no hooks', async () => {
    const calls: unknown[] = [];
    const note = (given: unknown) => void calls.push(given);
    const { ann, bob, settle } = await pair({}, {}, { ...notes, onMessage: note, onPublish: note } as Agent);
    await ann.app.publish('note', 'a');
    await bob.app.publish('note', 'b');
    await settle();
    expect([calls, bob.got(), bob.received, ann.got()]).toEqual([[], ['a'], ['a'], ['b']]);
  });

  test('a throwing operator ends one message, and fails `publish`', async () => {
    const { ann, bob, settle } = await pair({ outgoing: failOn('out') }, { incoming: failOn('in') });
    await ann.app.poke('add', 'out');
    expect(ann.app.peek('poked')).toBe('out');
    await expect(ann.app.publish('note', 'out')).rejects.toMatchObject({ code: 'HEARSAY_AGENT_FAILED' });
    for (const text of ['in', 'ok']) await ann.app.publish('note', text);
    await settle();
    expect([bob.got(), ann.reported('failed').length, bob.reported('failed').length]).toEqual([['ok'], 2, 1]);
  });

  test('a later emission is an event of its own, from the sender, and none comes of a refused event', async () => {
    const [out, into] = [new Subject(), new Subject()];
    const { nodes, ann, bob, settle } = await pair(
      { outgoing: delayWhen(() => out) },
      { incoming: delayWhen(() => into) },
    );
    await expect(ann.app.poke('refuse', 'refused')).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
    expect(await ann.app.publish('note', 'late')).toBeUndefined();
    out.next(0);
    await settle();
    expect(bob.got()).toEqual([]);
    into.next(0);
    await settle();
    expect([bob.got(), bob.app.peek('src')]).toEqual([['late'], nodes[0].id]);
  });

  test.each<[string, Agent]>([
    ['at once', notes],
    ['by a promise', { ...notes, onAgent: async (...given) => notes.onAgent!(...given) as never }],
  ])('messages that are emitted together each see what the handler saved %s for the last', async (_, agent) => {
    const { ann, bob, settle } = await pair({}, { incoming: pipe(bufferCount(3), mergeAll()) }, agent);
    for (const text of ['a', 'b', 'c']) await ann.app.publish('note', text);
    await settle();
    expect([bob.got(), bob.received]).toEqual([
      ['a', 'b', 'c'],
      ['a', 'b', 'c'],
    ]);
  });

  test('a close sends what an operator gives up, and hands back what it holds', async () => {
    const { people, ann, bob, settle } = await pair(
      { outgoing: pipe(buffer(NEVER), mergeAll()) },
      { incoming: delayWhen(() => NEVER) },
    );
    await ann.app.publish('note', 'held');
    await people.until(ann.app.close());
    await settle();
    await people.until(bob.app.close());
    expect(ann.reported('operator-dropped')).toEqual([]);
    expect(bob.reported('operator-dropped')).toMatchObject([{ count: 1, value: [{ mark: 'note', data: 'held' }] }]);
  });
});

test('a closing node reports what waits, and nothing of a filter', async () => {
  const { people, nodes } = await row(2);
  const waits = await run(nodes[0], { outgoing: delayWhen(() => NEVER) });
  const filters = await run(nodes[1], { outgoing: without('a') });
  for (const { app } of [waits, filters]) await app.publish('note', 'a');
  await people.until(Promise.all(nodes.map((node) => node.close())));
  expect([waits, filters].map(({ reported }) => reported('operator-dropped').length)).toEqual([1, 0]);
});

test('an operator that has completed passes nothing, and one that repeats does not hang a close', async () => {
  const { people, nodes, settle } = await row(2);
  const [ann, bob] = [
    await run(nodes[0], { outgoing: take(2) }),
    await run(nodes[1], { incoming: pipe(take(1), repeat()) }),
  ];
  for (const text of ['a', 'b']) await ann.app.publish('note', text);
  await expect(ann.app.publish('note', 'c')).rejects.toMatchObject({ value: 'operator-ended' });
  await settle();
  expect(bob.got()).toEqual(['a', 'b']);
  await people.until(bob.app.close());
  expect([ann, bob].map(({ reported }) => reported('operator-ended').length)).toEqual([1, 0]);
});

test('a function that is no operator fails the start, and an output that is no message is reported', async () => {
  const [ann] = (await row(1)).nodes;
  await expect(run(ann, { outgoing: () => true })).rejects.toMatchObject({ field: 'notes.outgoing' });
  const { app } = await run(ann, { outgoing: map(({ data }: Message) => data) });
  await expect(app.publish('note', 'a')).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', field: 'notes.outgoing' });
});

test('a message keeps its own hop limit, although an operator builds a new one later', async () => {
  const { nodes, settle } = await row(3);
  const gate = new Subject();
  const outgoing = pipe(
    delayWhen<Message>(() => gate),
    map(({ mark, data }: Message) => ({ mark, data: `${data as string}!` })),
  );
  const [ann, bob, cat] = [await run(nodes[0], { outgoing } as never), await run(nodes[1]), await run(nodes[2])];
  await ann.app.publish('note', 'near', 1);
  gate.next(0);
  await settle();
  expect([bob.got(), cat.got()]).toEqual([['near!'], []]);
});

test('a message that waits in `incoming` is dropped if its sender is blocked meanwhile', async () => {
  const { nodes, settle } = await row(2);
  const gate = new Subject();
  const [ann, bob] = [await run(nodes[0]), await run(nodes[1], { incoming: delayWhen(() => gate) })];
  await ann.app.publish('note', 'spam');
  await settle();
  await nodes[1].pals.block(nodes[0].id);
  gate.next(0);
  await settle();
  expect(bob.got()).toEqual([]);
});

describe('answers', () => {
  const answers = ['secret', 'a', 'b'].map((text) => marks.answer('note', text));

  test.each<[string, Agent['onWatch']]>([
    ['a list', () => answers],
    ['a promise', () => Promise.resolve(answers)],
    ['an Observable', () => from(answers)],
  ])('in %s pass through a subscription for each subscriber', async (_, onWatch) => {
    const { nodes, settle } = await row(3);
    const outgoing = pipe(
      without('secret'),
      throttle<Message>(() => NEVER),
    );
    const bob = await run(nodes[1], { outgoing, hops: 1 }, { onWatch: onWatch! });
    const others = [await run(nodes[0]), await run(nodes[2])];
    await settle();
    await bob.app.publish('note', 'live');
    await settle();
    expect(others.map(({ got }) => got())).toEqual([
      ['a', 'live'],
      ['a', 'live'],
    ]);
    expect(bob.reported('operator-dropped')).toEqual([]);
  });

  test('that an operator delays are sent, and their subscription then ends', async () => {
    const { nodes, settle } = await row(2);
    const gate = new Subject();
    const ann = await run(nodes[0], { outgoing: delayWhen(() => gate) }, { onWatch: () => answers });
    const bob = await run(nodes[1]);
    await settle();
    gate.next(0);
    await settle();
    expect([bob.got(), gate.observed]).toEqual([['secret', 'a', 'b'], false]);
    expect(ann.reported('operator-dropped')).toEqual([]);
  });

  test.each([
    ['keep their author if they pass unchanged', (text: string) => text, true],
    ['get no other author if they change', (text: string) => `${text}!`, false],
  ])('%s', async (_, change, isSent) => {
    const { people, nodes, settle } = await row(2);
    const relay: Agent = {
      onAgent: (wire, sign) => save('signature', marks.heard(wire, sign)!.signature),
      onWatch: (_path, { saved }) =>
        saved.has('signature') ? marks.answer('signed', 'hi', saved.get('signature') as Uint8Array) : [],
    };
    const ann = await run(nodes[0]);
    await run(
      nodes[1],
      { outgoing: edit(change), incoming: mergeMap((one: Message) => Promise.resolve({ ...one })) },
      relay,
    );
    await ann.app.publish('signed', 'hi');
    await settle();
    const cat = await people.node('cat');
    await people.until(befriend(nodes[1], cat));
    const authors: unknown[] = [];
    (await run(cat)).app.received$.subscribe(({ by }) => authors.push(by));
    await settle();
    expect(authors).toEqual(isSent ? [nodes[0].id] : []);
  });
});

describe('`accept`', () => {
  test('stops a flood before it is forwarded, and holds up no later message', async () => {
    const { nodes, settle } = await row(3);
    const accept = ({ data }: Message): boolean => !(data as string).startsWith('spam');
    const [ann, bob, cat] = [await room(nodes[0]), await room(nodes[1], { accept }), await room(nodes[2])];
    // More than a window, which only acknowledgements move.
    for (let count = 0; count < 3_000; count += 1) ann.emitter.emit('chat', 'spam');
    ann.emitter.emit('chat', 'ham');
    await settle();
    await settle();
    expect([bob.got, cat.got, bob.reported('bad-rumor')]).toEqual([['ham'], ['ham'], []]);
    expect(bob.reported('not-accepted').at(-1)).toMatchObject({ peer: nodes[0].id, count: 2_048 });
  });

  test.each([1, 2_000])('lets another friend bring a refused message of %i characters', async (length) => {
    const { people, nodes, settle } = await row(3);
    await people.until(befriend(nodes[0], nodes[2]));
    const asked: unknown[] = [];
    const accept = ({ src }: Message): boolean => asked.push(src) > 1;
    const [ann, bob] = [await run(nodes[0]), await run(nodes[1], { accept }), await run(nodes[2])];
    await ann.app.publish('note', 'x'.repeat(length));
    await settle();
    expect([bob.received.length, asked.sort()]).toEqual([1, [nodes[0].id, nodes[2].id].sort()]);
  });

  test('judges passed messages, and not the own that come back', async () => {
    const { people, nodes } = await row(3);
    const asked: unknown[] = [];
    const pass = { pass: 'stem', hops: 3 };
    const ann = await run(nodes[0], { ...pass, accept: ({ data }: Message) => asked.push(data) > 0 });
    const [bob, cat] = [
      await run(nodes[1], { ...pass, accept: ({ data }: Message) => data === 'ham' }),
      await run(nodes[2], pass),
    ];
    await people.pass(2_000);
    for (const text of ['spam', 'ham']) await ann.app.publish('note', text);
    await people.pass(180_000);
    expect([bob.got(), cat.got(), asked]).toEqual([['ham'], ['ham'], []]);
  });

  test.each<[string, () => unknown]>([
    ['throws', () => JSON.parse('{') as unknown],
    ['returns a promise', () => Promise.resolve(true)],
  ])('refuses if it %s', async (_, accept) => {
    const { nodes, settle } = await row(3);
    const [ann, bob, cat] = [await run(nodes[0]), await run(nodes[1], { accept }), await run(nodes[2])];
    await ann.app.publish('note', 'a');
    await settle();
    expect([bob.got(), cat.got()]).toEqual([[], []]);
    expect(bob.reported('failed')).toMatchObject([{ reason: expect.stringContaining('accept') }]);
  });

  test('lets no message of an unknown mark past', async () => {
    const { nodes, settle } = await row(3);
    const older = { marks: defineMarks({ other: String }), accept: () => true };
    const [ann, , cat] = [await run(nodes[0]), await run(nodes[1], older, {}), await run(nodes[2])];
    await ann.app.publish('note', 'a');
    await settle();
    expect(cat.got()).toEqual([]);
  });

  test('keeps a proxy from taking a passed message of an unknown mark', async () => {
    const { people, nodes } = await row(3);
    const pass = { pass: 'stem', hops: 3 };
    const older = { ...pass, marks: defineMarks({ other: String }), accept: () => true };
    const [ann, , cat] = [await run(nodes[0], pass), await run(nodes[1], older, {}), await run(nodes[2], pass)];
    await people.pass(2_000);
    await ann.app.publish('note', 'a');
    await people.pass(180_000);
    expect(cat.got()).toEqual([]);
  });

  test('judges a message once an update has made its mark known', async () => {
    const { nodes, settle } = await row(2);
    const accept = ({ data }: Message): boolean => data === 'ham';
    const [ann, old] = [
      await run(nodes[0]),
      await run(nodes[1], { marks: defineMarks({ other: String }), accept }, {}),
    ];
    for (const text of ['spam', 'ham']) await ann.app.publish('note', text);
    await settle();
    await old.app.close();
    const bob = await run(nodes[1], { accept });
    await settle();
    expect([bob.got(), bob.reported('not-accepted')]).toMatchObject([['ham'], [{ peer: nodes[0].id }]]);
  });

  test('is refused in a group', async () => {
    const [ann] = (await row(1)).nodes;
    const running = run(ann, { accept: () => true }, notes, await ann.group('us'));
    await expect(running).rejects.toMatchObject({ code: 'HEARSAY_NOT_SUPPORTED', field: 'accept' });
  });
});

test('a handler may return the promise of another app’s `publish`', async () => {
  const [ann] = (await row(1)).nodes;
  const { app } = await run(ann);
  const bridge = await ann.run('bridge', { onPoke: () => app.publish('note', 'a') });
  await expect(bridge.poke('go')).resolves.toBeUndefined();
});
