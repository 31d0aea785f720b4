import { describe, expect, test } from '@jest/globals';
import * as rx from 'rxjs';
import * as z from 'zod';
import { defineMarks, withGossip, type Agent, type Bowl, type Group, type HearsayNode } from '../../../src/index.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { room, row } from '../events/rooms.ts';

const marks = defineMarks({ note: { schema: z.string(), signed: true } });
const bare = ({ mark, data }: Message): Message => ({ mark, data: `${data as string}!` });
const spread = (one: Message): Message => ({ ...one, ...bare(one) });
const behind = (gate: rx.Observable<unknown>, make: typeof bare) =>
  rx.mergeMap((one: Message) =>
    gate.pipe(
      rx.take(1),
      rx.map(() => make(one)),
    ),
  );

async function run(node: HearsayNode, options: object = {}, group?: Group) {
  const [got, names] = [[] as object[], [] as string[]];
  const agent: Agent = {
    // A function gets a bowl of its own, which must say the same.
    onAgent: (wire, sign, first) => (second: Bowl) => {
      const { data, by } = marks.heard(wire, sign) as Message;
      got.push({ data, by, src: first.src === second.src && first.src, admin: first.admin || second.admin });
    },
  };
  const app = await node.run('notes', withGossip(agent, { marks, ...options }), group && { in: group });
  app.events$.subscribe(({ name }) => names.push(name));
  return { app, got, failures: () => names.filter((name) => name === 'failed').length };
}

describe('`incoming`', () => {
  async function fromTwo(make: (gate: rx.Observable<unknown>) => unknown) {
    const { nodes, settle } = await row(3);
    const gate = new rx.Subject();
    const bob = await run(nodes[1], { incoming: make(gate) });
    for (const at of [0, 2]) {
      await (await run(nodes[at]!)).app.publish('note', `${at}`);
      await settle();
    }
    gate.next(0);
    await settle();
    const own = (at: number) => ({ data: `${at}!`, by: nodes[at]!.id, src: nodes[at]!.id, admin: false });
    return { got: bob.got, failures: bob.failures(), own };
  }

  test.each<[string, (gate: rx.Observable<unknown>) => unknown]>([
    ['a late spread', (gate) => behind(gate, spread)],
    ['a late output with its id', (gate) => behind(gate, (one) => ({ ...bare(one), id: one.id! }))],
    ['a map behind a buffer', () => rx.pipe(rx.bufferCount<Message>(2), rx.mergeAll(), rx.map(bare))],
    ['a spread behind `publish`', () => rx.pipe(rx.publish<Message>(), rx.refCount(), rx.map(spread))],
    [
      'a spread of the app’s own',
      () => (input$: rx.Observable<Message>) =>
        new rx.Observable((output) => input$.subscribe((one) => output.next(spread(one)))),
    ],
  ])('keeps each author for %s', async (_, make) => {
    const { got, failures, own } = await fromTwo(make);
    expect([got, failures]).toEqual([[own(0), own(2)], 0]);
  });

  test.each<[string, () => unknown]>([
    ['a map behind `endWith`', () => rx.pipe(rx.endWith<Message, Message[]>(), rx.map(bare))],
    ['a map inside `connect`', () => rx.connect(rx.map(bare))],
    ['a map behind `publish`', () => rx.pipe(rx.publish<Message>(), rx.refCount(), rx.map(bare))],
    [
      'a map of the app’s own',
      () => (input$: rx.Observable<Message>) =>
        new rx.Observable((output) => input$.subscribe((one) => output.next(bare(one)))),
    ],
  ])('refuses the outputs of %s, which it cannot observe', async (_, make) => {
    const { got, failures } = await fromTwo(make);
    expect([got, failures]).toEqual([[], 2]);
  });

  test('does not credit a map’s output to the message that a filter dropped', async () => {
    const { got, own } = await fromTwo(() =>
      rx.pipe(
        rx.filter(({ data }: Message) => data === '2'),
        rx.map(bare),
      ),
    );
    expect(got).toEqual([own(2)]);
  });

  test.each<[string, (gate: rx.Observable<unknown>) => unknown]>([
    ['later', (gate) => behind(gate, bare)],
    [
      'during another input',
      () =>
        rx.pipe(
          rx.bufferCount<Message>(2),
          rx.mergeMap((all) => all.map(bare)),
        ),
    ],
  ])('refuses bare outputs that come %s', async (_, make) => {
    const { got, failures } = await fromTwo(make);
    expect([got, failures]).toEqual([[], 2]);
  });

  test.each([
    [spread, true],
    [(one: Message): Message => ({ ...bare(one), src: one.src!, by: one.by! }), false],
  ])('leaves an admin’s rights only to a traced output (%#)', async (make, admin) => {
    const { people, nodes, settle } = await row(2);
    const gate = new rx.Subject();
    await people.until(nodes[1].close());
    const node = await people.node('person1', nodes[1].remains, { admins: [nodes[0].id] });
    const bob = await run(node, { incoming: behind(gate, make) });
    await (await run(nodes[0])).app.publish('note', 'a');
    await people.pass(60_000);
    gate.next(0);
    await settle();
    expect(bob.got).toEqual([{ data: 'a!', by: nodes[0].id, src: nodes[0].id, admin }]);
  });

  test('drops a waiting message whose author, two hops away, is blocked meanwhile', async () => {
    const { nodes, settle } = await row(3);
    const gate = new rx.Subject();
    const [ann, bob] = [await run(nodes[0], { hops: 2 }), await run(nodes[1])];
    const cat = await run(nodes[2], { incoming: behind(gate, spread) });
    await Promise.all([ann.app.publish('note', 'spam'), bob.app.publish('note', 'ham')]);
    await settle();
    await nodes[2].pals.block(nodes[0].id);
    gate.next(0);
    await settle();
    expect(cat.got).toMatchObject([{ data: 'ham!' }]);
  });
});

test('a member’s message in a group is not `admin`', async () => {
  const { people, nodes, settle } = await row(2);
  const group = await nodes[0].group('us');
  const bob = await run(nodes[1], {}, await people.until(nodes[1].accept(await group.invite())));
  await (await run(nodes[0], {}, group)).app.publish('note', 'a');
  await settle();
  expect(bob.got).toEqual([{ data: 'a', by: nodes[0].id, src: nodes[0].id, admin: false }]);
});

test('a backlog whose neighbour was kept off the disk has no `src`, and is not `admin`, after a restart', async () => {
  const { people, nodes, settle } = await row(2);
  const pass = { pass: 'stem', hops: 2 } as const;
  const stuck = await nodes[1].run(
    'notes',
    withGossip({ onAgent: () => new Promise<never>(() => 0) }, { marks, ...pass }),
  );
  await (await run(nodes[0])).app.publish('note', 'a');
  await settle();
  await people.until(stuck.close());
  const bob = await run(nodes[1], pass);
  await settle();
  expect(bob.got).toEqual([{ data: 'a', by: nodes[0].id, src: '0'.repeat(64), admin: false }]);
});

describe('`outgoing`', () => {
  async function afterLimited(make: (gate: rx.Observable<unknown>) => unknown, hops = 1) {
    const { nodes, settle } = await row(3);
    const [gate, options] = [new rx.Subject(), { events: { chat: z.unknown() } }];
    const ann = await room(nodes[0], { ...options, outgoing: make(gate) });
    const others = [await room(nodes[1], options), await room(nodes[2], options)];
    await ann.app.publish('chat', 'near', hops);
    await ann.app.publish('chat', 'far');
    gate.next(0);
    await settle();
    return { ann, got: others.map(({ got }) => got) };
  }

  test('gives each late spread its own limit', async () => {
    expect((await afterLimited((gate) => behind(gate, spread))).got).toEqual([['near!', 'far!'], ['far!']]);
  });

  test.each([0, 1])('hands back each output that may stem from a message with `hops: %d`', async (hops) => {
    const { ann, got } = await afterLimited((gate) => behind(gate, bare), hops);
    expect(got).toEqual([[], []]);
    const reason = expect.stringContaining('{ ...message, data }');
    expect(ann.reported('failed')).toMatchObject(['near!', 'far!'].map((data) => ({ value: [{ data }], reason })));
  });
});
