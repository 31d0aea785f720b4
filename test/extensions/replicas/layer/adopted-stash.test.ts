/** A page has called a class that persists itself, and closed before the app's very first start. */
import { expect, test } from '@jest/globals';
import { withGossip, type AgentEvent } from '../../../../src/index.ts';
import type { LayeredWrappedObject } from '../../../../src/extensions/replicas/layer/layered-object.ts';
import { TestNetwork } from '../../../support/nodes.ts';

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
