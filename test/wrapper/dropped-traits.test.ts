import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import { delay } from 'rxjs';
import { defineMarks, withGossip, type Agent, type AgentEvent } from '../../src/index.ts';
import { row } from './events/rooms.ts';

const marks = defineMarks({ line: String });
const withOperator = () => withGossip(new EventEmitter(), { events: { line: String }, outgoing: delay(1) });
const spread = (agent: Agent): Agent => ({ ...agent });
const publicOnly = (agent: Agent): Agent =>
  Object.fromEntries(Object.entries(agent).filter(([key]) => key !== 'traits'));

async function eventsAtStart(agent: Agent, isInGroup = false): Promise<readonly AgentEvent[]> {
  const { nodes, people, settle } = await row(1);
  const group = isInGroup ? await people.until(nodes[0].group('team')) : undefined;
  const app = await people.until(
    nodes[0].run('chat', agent as ReturnType<typeof withOperator>, group && { in: group }),
  );
  const events: AgentEvent[] = [];
  app.events$.subscribe((event) => events.push(event));
  await settle();
  return events;
}

test.each<[string, () => Agent, boolean]>([
  ['a target and an operator', withOperator, false],
  ['a target, in a group', withOperator, true],
  ['no `onAgent`', () => withGossip({}, { marks }), false],
  [
    'a mark that notifies',
    () => withGossip({ onAgent() {} }, { marks: defineMarks({ line: { schema: String, notify: true } }) }),
    false,
  ],
])(
  'a wrapper that drops the traits of an agent with %s is reported, and a spread is not',
  async (_, make, isInGroup) => {
    expect(await eventsAtStart(publicOnly(make()), isInGroup)).toMatchObject([
      {
        name: 'failed',
        error: { code: 'HEARSAY_BAD_CONFIG' },
        reason: expect.stringContaining('{ ...agent, onPoke }'),
      },
    ]);
    expect(await eventsAtStart(spread(make()), isInGroup)).toEqual([]);
  },
);

test('a wrapper that drops nothing which the agent needs is not reported', async () => {
  expect(await eventsAtStart(publicOnly(withGossip({ onAgent() {} }, { marks })))).toEqual([]);
});

test('a wrapper that keeps the public field `wrapped`, and no traits, keeps the calls of its object', async () => {
  const { nodes, people, settle } = await row(2);
  const lists = nodes.map(() => new Set<string>());
  const apps = await people.until(
    Promise.all(
      nodes.map((node, at) => {
        const list = lists[at]!;
        const agent = withGossip(list, {
          methods: { add: String },
          reset: () => list.clear(),
          adopt: () => [],
          hops: 1,
        });
        return node.run('list', publicOnly(agent) as typeof agent);
      }),
    ),
  );
  await people.until(apps[0]!.call.add('tea'));
  await settle();
  expect(lists).toEqual([new Set(['tea']), new Set(['tea'])]);
});

test("an app's own agent may have a field `traits`", async () => {
  expect(await eventsAtStart({ traits: ['brave'] } as Agent)).toEqual([]);
});
