/** A forwarded edit costs what a post does, and a withdrawal still finds every way. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { envelopeBytes } from '../../../src/extensions/outbox/format/envelope.ts';
import { RestingHeads } from '../../../src/extensions/outbox/writing/resting-heads.ts';
import { LastingPokeTable } from '../../../src/runtime/host/lasting/lasting-poke-table.ts';
import { SavedRecords } from '../../../src/runtime/host/state/saved-records.ts';
import type { Lender } from '../items/lenders.ts';
import { circle, envelopesOf } from './circle.ts';

afterEach(() => void jest.restoreAllMocks());

/** The deliveries that enter any queue meanwhile. */
async function queuedDuring(work: () => Promise<unknown>): Promise<number> {
  const add = jest.spyOn(LastingPokeTable.prototype, 'add').mockClear();
  await work();
  return add.mock.calls.length;
}

test('the edits of three friends take one envelope of versions and one of heads', async () => {
  const { town, hub, ann, bob, cat } = await circle();
  await town.start(hub);
  await town.settle();
  const before = envelopesOf(hub);
  const bytes = (): number => hub.node.metrics().outbox?.bytes ?? NaN;
  const maxBytes = bytes() + 2 * envelopeBytes(3, 0) + 3 * 180;
  await town.stop(hub);
  for (const one of [ann, bob, cat]) await town.visit(one, () => one.post(one.name, 'new'));
  await town.visit(hub, () => {
    expect(envelopesOf(hub) - before).toBe(2);
    expect(bytes()).toBeLessThanOrEqual(maxBytes);
  });
  await town.visit(ann, () => expect(ann.shown).toEqual(['new', 'new', 'new']));
});

test('a forwarded head is saved with its peers once, and no later start loads it', async () => {
  const { town, hub, ann } = await circle();
  await town.visit(ann, () => ann.post('Ann', 'new'));
  const { change } = SavedRecords.prototype;
  const written: unknown[] = [];
  jest.spyOn(SavedRecords.prototype, 'change').mockImplementation(function (this: SavedRecords, key, snapshot) {
    change.call(this, key, () => {
      written.push(snapshot());
      return written.at(-1);
    });
  });
  await town.visit(hub);
  expect(written.filter((value) => Array.isArray(value) && value[1] === 'gossip-item-head')).toHaveLength(1);
  expect(await queuedDuring(() => town.visit(hub))).toBe(0);
});

test.each([
  { name: 'go at the next visit', isErased: false, left: 0 },
  { name: 'stay if the outbox was erased since', isErased: true, left: 3 },
])('deliveries that were saved after they had left, as by 0.8, $name', async ({ isErased, left }) => {
  const { town, hub, ann, bob, cat } = await circle();
  await town.visit(ann, () => ann.post('Ann', 'new'));
  const rest = jest.spyOn(RestingHeads.prototype, 'rest').mockReturnValue();
  await town.visit(hub);
  for (const outbox of isErased ? [false, true] : []) {
    hub.setup = { node: { ...hub.setup.node, outbox } };
    for (const one of [hub, ann, bob, cat, hub]) await town.visit(one);
  }
  rest.mockRestore();
  expect(await queuedDuring(() => town.visit(hub))).toBe(3);
  expect(await queuedDuring(() => town.visit(hub))).toBe(left);
});

test.each<[string, (hub: Lender, bob: Lender) => Promise<unknown>]>([
  ['has been dropped', (hub, bob) => hub.node.pals.part(bob.node.id)],
  ['is no longer told', (hub) => hub.app.configure({ tell: { label: 'family' } })],
  ['meets a forwarder with no hops', (hub) => hub.app.configure({ hops: 0 })],
])('without the relay, one link brings a withdrawal to a friend who %s', async (_name, change) => {
  const { town, hub, ann, bob } = await circle();
  await town.visit(ann, () => ann.app.withdraw('offer', 'Ann'));
  await town.visit(hub, () => change(hub, bob));
  await town.visit(hub);
  await town.relay.stop();
  await town.start(bob);
  expect(bob.shown).toContain('Ann');
  await town.visit(hub, () => town.settle());
  expect(bob.shown).toEqual(['Bob', 'Cat']);
  expect(await queuedDuring(() => town.visit(hub, () => town.settle()))).toBe(0);
});

test('a withdrawal that rests in the outbox outlasts its erasure', async () => {
  const { town, hub, ann, bob } = await circle();
  await town.visit(ann, () => ann.app.withdraw('offer', 'Ann'));
  await town.visit(hub, () => hub.app.configure({ hops: 0 }));
  hub.setup = { node: { ...hub.setup.node, outbox: false } };
  await town.visit(hub);
  await town.start(bob);
  await town.settle();
  expect(bob.shown).toContain('Ann');
  await town.start(hub);
  await town.pass(20_000);
  expect(bob.shown).not.toContain('Ann');
});
