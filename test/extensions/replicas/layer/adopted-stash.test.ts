/** A page has called a class that persists itself, and closed before the app's very first start. */
import { expect, test } from '@jest/globals';
import { withGossip, type AgentEvent } from '../../../../src/index.ts';
import type { LogCall } from '../../../../src/base/unsaved.ts';
import type { LayeredWrappedObject } from '../../../../src/extensions/replicas/layer/layered-object.ts';
import { newRemains, TestNetwork } from '../../../support/nodes.ts';

function basketOf(saved: readonly string[]) {
  const basket = { items: [...saved], add: (item: string): void => void basket.items.push(item) };
  const agent = withGossip(basket, {
    methods: { add: String },
    reset: () => void (basket.items = []),
    adopt: () => basket.items.map((item) => ['add', item] as const),
    inPlace: true,
    hops: 1,
  });
  return { basket, agent, layer: (agent.wrapped as LayeredWrappedObject).layered! };
}

test.each([
  ['has data to adopt, goes back to the app', ['milk'], [{ reason: 'adopted', method: 'add', args: ['milk'] }]],
  ['has none, is made', [], []],
])('a stashed call, if the class %s', async (_, saved, handedBack) => {
  const network = new TestNetwork();
  const closed = basketOf([]);
  await (await network.node('closed')).run('basket', closed.agent);
  closed.basket.add('milk');
  const calls = closed.layer.session!.unwritten;

  const next = basketOf(saved);
  let takes = 0;
  next.layer.inherited = { calls, edits: [], taken: () => void (takes += 1) };
  const app = await (await network.node('next')).run('basket', next.agent);
  const events: AgentEvent[] = [];
  app.events$.subscribe((event) => event.name === 'call-rejected' && events.push(event));
  await app.saved();
  expect([calls.length, next.basket.items, takes]).toEqual([1, ['milk'], 1]);
  expect(events).toMatchObject(handedBack);
});

test.each(['among friends', 'in a group'])(
  '%s, a stash that outlasts the adoption adds only later calls',
  async (where) => {
    const network = new TestNetwork();
    const closed = basketOf([]);
    await (await network.node('closed')).run('basket', closed.agent);
    for (const item of ['milk', 'tea']) closed.basket.add(item);
    const [milk, tea] = closed.layer.session?.unwritten ?? [];
    const remains = newRemains('ann');
    /** The page is killed before it can clear the stash. */
    async function visit(...stashed: (LogCall | undefined)[]) {
      const node = await network.node('ann', {}, remains);
      const { basket, agent, layer } = basketOf(['milk']);
      layer.inherited = { calls: stashed.filter((call) => call !== undefined), edits: [], taken: () => undefined };
      const app = await node.run('basket', agent, where === 'in a group' ? { in: await node.group('home') } : {});
      await app.saved();
      await node.close();
      return basket.items;
    }
    expect(await visit(milk)).toEqual(['milk']);
    expect((await visit(milk, tea)).toSorted()).toEqual(['milk', 'tea']);
  },
);
