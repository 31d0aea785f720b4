import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineMarks, withGossip, type Agent, type AgentEvent, type HearsayNode } from '../../../src/index.ts';
import { MAX_PROBLEMS } from '../../../src/node/problems/problems.ts';
import { printed, Programs } from './programs.ts';

const offer = { schema: z.looseObject({ id: z.string() }), key: 'id', ttlMs: 86_400_000 } as const;
const marks = defineMarks({ offer, answer: z.string() });
const lines = (...parts: string[]) => parts.map((part) => expect.stringContaining(part));

function onLine(text: string): never {
  throw new Error(text);
}

describe('the console', () => {
  test("a handler's exception is printed once whatever its message, which is escaped and cut", async () => {
    const town = new Programs();
    const { ann, bob } = await town.friends();
    await town.run(bob, { onLine });
    const { say } = await town.run(ann);
    await say(`\u001b[2J\u202e\n    at forged ${'x'.repeat(5_000)}`);
    await say('another');
    expect(printed).toHaveLength(1);
    const [message, frame] = printed[0]!.split('\n');
    expect(message).toMatch(/threw: \\u\{1b\}\[2J\\u\{202e\}\\u\{a\} {4}at forged x{1,400}…$/);
    expect(frame).toContain('onLine');
  });

  test("a handler's exception is printed before any other code can end the process", async () => {
    let count = 0;
    const exitSoon = (): void => queueMicrotask(() => (count = printed.length));
    await new Programs().together({}, { onLine: () => (exitSoon(), onLine('broken')) });
    expect(count).toBe(1);
  });

  test("a peer's names are escaped and bounded, and leave room for this node's errors", async () => {
    const town = new Programs();
    const { ann, bob } = await town.friends();
    const { app, say } = await town.run(bob, { onLine });
    const events: AgentEvent[] = [];
    app.events$.subscribe((event) => event.name === 'unknown-mark' && events.push(event));
    const names = [...Array.from({ length: 70 }, (_, at) => `\u009b${at}`), 'line'];
    const many = defineMarks(
      Object.fromEntries(names.map((name) => [name, { schema: String, repeat: true as const }])),
    );
    const hers = await ann.run('chat', withGossip({}, { marks: many }));
    await Promise.all(names.flatMap((name) => [hers.publish(name, 'broken'), hers.publish(name, 'again')]));
    await town.pass(5_000);
    await say(5);
    expect(events.map(({ method }) => method)).toEqual(names.slice(0, 64));
    const unknown = printed.filter((line) => line.includes('sent "\\u{9b}'));
    expect([unknown.length, unknown.at(-1)]).toEqual([MAX_PROBLEMS, ...lines('Further problems')]);
    expect(printed.filter((line) => !unknown.includes(line))).toEqual(lines('threw: broken', 'to fit the schema'));
  });

  test('a call that rejects prints nothing', async () => {
    const ann = await new Programs().start('Ann');
    const app = await ann.run('lend', withGossip({ onPoke: () => onLine('broken') }, { marks }));
    await expect(app.publish('answer', 5 as never)).rejects.toThrow('schema');
    await expect(app.poke('any')).rejects.toThrow('broken');
    expect(printed).toEqual([]);
  });

  test('a node with a logger prints nothing, and `explain` still has the problem', async () => {
    const town = new Programs();
    const ann = await town.start('Ann', { logger: { debug() {}, info() {}, warn() {}, error() {} } });
    expect(await (await town.run(ann)).say(5)).toContain('to fit the schema of `line`');
    expect(printed).toEqual([]);
  });

  test.each<[string, object]>([
    ['an empty object', {}],
    [
      'an instance without methods',
      new (class {
        count = 0;
      })(),
    ],
    ['an agent with `onStop` alone', { onStop() {} }],
    ['an agent with a helper', { onPoke() {}, help() {} }],
  ])('with `marks`, %s runs, and prints nothing', async (_, object) => {
    const ann = await new Programs().start('Ann');
    await (await ann.run('lend', withGossip(object as Agent, { marks }))).publish('answer', 'hi');
    expect(printed).toEqual([]);
  });

  test.each([
    [
      { answer: String },
      ['an item is not forwarded until', 'sent "offer", an item that this app does not list with a `key`'],
    ],
    [{ offer: { ...offer, schema: z.object({ id: z.number() }) } }, ['sent "offer", whose data do not fit']],
  ])('an item that another version cannot read is named once, and its withdrawal never', async (schemas, texts) => {
    const town = new Programs();
    const { ann, bob } = await town.friends();
    await bob.run('lend', withGossip({}, { marks: defineMarks(schemas as never) }));
    const app = await ann.run('lend', withGossip({}, { marks, hops: 2, pass: true }));
    await town.pass(5_000);
    await app.publish('offer', { id: 'drill' });
    await town.pass(120_000);
    await app.withdraw('offer', 'drill');
    await town.pass(120_000);
    expect(printed).toEqual(lines(...texts));
  });

  test('a reply that does not fit is named by its mark', async () => {
    const town = new Programs();
    const { ann, bob } = await town.friends();
    const his = await bob.run('lend', withGossip({}, { marks: defineMarks({ offer, answer: z.number() }) }));
    await (await ann.run('lend', withGossip({}, { marks }))).publish('offer', { id: 'drill' });
    await town.pass(5_000);
    await his.reply(his.items('offer')[0]!.address, 'answer', 5);
    await town.pass(5_000);
    expect(printed).toEqual(lines('sent "answer", '));
  });

  test('a class prints nothing for the method of a newer version', async () => {
    const town = new Programs();
    const { ann, bob } = await town.friends();
    const his = await bob.run('set', withGossip(new Set<string>(), { methods: { add: String }, hops: 1 }));
    await (
      await ann.run('set', withGossip(new Set<string>(), { methods: { delete: String }, hops: 1 }))
    ).call.delete('x');
    await town.reaches(his, { isOutdated: true });
    await town.pass(5_000);
    expect(printed).toEqual([]);
  });

  test('a broken or missing `audience` is printed', async () => {
    const town = new Programs();
    const ann = await town.start('Ann');
    await (await town.run(ann, { name: 'a', schema: { ...offer, audience: () => 'family' } })).say({ id: 'drill' });
    const { app, say } = await town.run(ann, { name: 'b', schema: offer });
    await say({ id: 'drill' });
    await app.configure({ hops: 3 });
    await say({ id: 'drill', what: 'new' });
    expect(printed).toEqual(lines('`audience` of `line`', 'Give the mark an `audience`'));
  });
});

describe('`app.explain()`', () => {
  test('it explains an event of the same turn, then a received one, also after a restart', async () => {
    const town = new Programs();
    const { ann, bob } = await town.friends();
    const [{ app, chat }, his] = [await town.run(ann), await town.run(bob)];
    chat.say('hi');
    expect(await app.explain()).toContain('published here');
    await his.say();
    expect(await app.explain()).toMatch(/: from \w{8} \(Bob\)/);
    await app.close();
    await expect(app.explain()).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    expect(await (await town.run(ann)).app.explain()).toMatch(/: from \w{8} \(Bob\)/);
  });

  test('it finds an item for some friends, and a message that waits for a proxy, which are in no log', async () => {
    const town = new Programs();
    const schema = { ...offer, audience: () => ({ to: [{ label: 'family' }] }) };
    expect(await town.together({ schema }, { schema }, { id: 'drill' })).toContain('outside the audience');
    const { say } = await town.run(await town.start('Cat', await town.withOutbox()), {
      pass: true,
      passWaitMs: 86_400_000,
    });
    expect(await say()).toMatch(/hops? left\n.*No friend can be a proxy/s);
    expect(printed).toEqual([]);
  });

  test('it says that `pass` has no proxy, which may happen to a correct program', async () => {
    const town = new Programs();
    const { app, say } = await town.run(await town.start('Ann'), { pass: true });
    await say();
    await town.pass(600_000);
    expect(await app.explain()).toContain('No friend can be a proxy');
    expect(printed).toEqual([]);
  });

  test('in a group it lists the problems', async () => {
    const town = new Programs();
    const ann = await town.start('Ann');
    const group = await ann.group('trip');
    const run = (name: string, agent: Agent) => ann.run(name, agent, { in: group });
    expect(await (await town.run({ run } as unknown as HearsayNode)).say(5)).toMatch(
      /runs in a group.*\nProblems of the app.*\n.*to fit the schema/,
    );
  });
});
