import { expect, test } from '@jest/globals';
import { defineMarks, verifyAgent, withGossip, type Agent, type Group, type HearsayNode } from '../../../src/index.ts';
import { simulateApp } from '../../../src/tools/sim/index.ts';
import { Friends } from '../groups/support/friends.ts';

/** Three members with a shared list, in a group that keeps five chat messages. */
async function members() {
  const [groups, lists]: [Group[], string[][]] = [[], []];
  const retention = { messages: 5 };
  const run = async (node: HearsayNode) => {
    const last = groups.at(-1);
    groups.push(
      last === undefined
        ? await node.group('trip', { retention })
        : await node.accept(await last.invite(), { retention }),
    );
    const list: string[] = [];
    lists.push(list);
    const object = { add: (item: string) => void list.push(item), mark: () => void list.push('!') };
    const shared = withGossip(object, {
      methods: { add: String, mark: () => undefined },
      reset: () => (list.length = 0),
      adopt: () => [],
    });
    return node.run('list', shared, { in: groups.at(-1)! });
  };
  return { town: await simulateApp({ people: 3, run }), groups, lists };
}

test('calls in a group outlive the chat around them, evict none of it, and reach a member who was away', async () => {
  const { town: simulation, groups, lists } = await members();
  simulation.away([2]);
  for (let i = 0; i < 100; i += 1) {
    await simulation.apps[0]!.call.add(`call ${i}`);
    await groups[0]!.send(`chat ${i}`);
  }
  await simulation.apps[2]!.call.add('apart');
  simulation.back();
  await simulation.pass(120_000);
  expect(lists[0]).toHaveLength(101);
  expect(lists).toEqual([lists[0], lists[0], lists[0]]);
  expect(groups.map(({ history }) => history.length)).toEqual([5, 5, 5]);
  expect(simulation.apps.map(({ isComplete }) => isComplete)).toEqual([true, true, true]);
  await simulation.close();
});

test('a call that would pass the limit of a group fails and changes nothing, after a warning', async () => {
  const node = await new Friends().node('Ann', { limits: { maxLogBytes: 64 * 2 ** 20 } });
  const [list, events]: [string[], string[]] = [[], []];
  const object = { list, add: (item: string) => void list.push(item) };
  const shared = withGossip(object, { methods: { add: String }, reset: () => (list.length = 0), adopt: () => [] });
  const app = await node.run('list', shared, { in: await node.group('trip') });
  app.events$.subscribe(({ name }) => events.push(name));
  const large = 'x'.repeat(1_000_000);
  for (let i = 0; i < 16; i += 1) await app.call.add(large);
  expect(events).toEqual(['nearly-full']);
  await expect(app.call.add(large)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  expect(list.length).toBe(16);
});

test('a method without an argument is shared in a group', async () => {
  const { town: simulation, lists } = await members();
  await simulation.apps[0]!.call.mark(undefined);
  await simulation.pass(60_000);
  expect(lists).toEqual([['!'], ['!'], ['!']]);
  await simulation.close();
});

test("an app in a group signs under the app's name", async () => {
  const [[ann, trip]] = await new Friends().group('Ann');
  const text = Uint8Array.of(1, 2, 3);
  const signer: Agent = { onPeek: (_path, { agent, sign }) => ({ agent, signature: sign(text) }) };
  const app = await ann.run('notes', withGossip(signer, { marks: defineMarks({ note: String }) }), { in: trip });
  const { agent, signature } = app.peek('/') as { agent: string; signature: Uint8Array };
  expect([agent, 'other'].map((name) => verifyAgent(ann.id, name, text, signature))).toEqual([true, false]);
});

test('the simulator counts no hops for the deliveries of an app in a group', async () => {
  const { town: simulation } = await members();
  await simulation.apps[0]!.call.add('milk');
  await simulation.pass(60_000);
  expect(simulation.heard('milk').map(({ hops }) => hops)).toStrictEqual([undefined, undefined]);
  await simulation.close();
});
