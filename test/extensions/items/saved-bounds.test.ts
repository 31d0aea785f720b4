import { expect, test } from '@jest/globals';
import { OWN_POKE } from '../../../src/extensions/items/format/item-names.ts';
import { Circles } from './circles.ts';
import type { Lender } from './lenders.ts';
import { candidateOf, LoneCore, NOW, PHONE, seedOf, TTL_MS } from './lone-core.ts';

const draft = { mark: 'offer', key: 'a', payload: Uint8Array.of(0), ttlMs: TTL_MS, isSigned: false, hops: undefined };

/** Ann's phone is off during the edit, and gets it from a friend while her laptop is off. */
async function editedApart(edit: (ann: Lender) => Promise<unknown>) {
  const household = await new Circles().household({ hops: 3 });
  const { town, ann } = household;
  const phone = await town.secondDevice(ann, 'phone');
  await ann.post('a', 'public');
  await town.settle();
  await town.stop(phone);
  await edit(ann);
  await town.settle();
  await ann.app.configure({ tell: 'mutuals' });
  await town.stop(ann);
  await town.start(phone);
  await town.settle();
  expect(phone.shown).toEqual(['edited']);
  return { ...household, phone };
}

test('a device that lacks the label of an edit neither forwards nor edits it, until the record comes', async () => {
  const { town, ann, phone, mum, bob } = await editedApart(async (laptop) => {
    await laptop.app.configure({ tell: { label: 'family' } });
    await laptop.post('a', 'edited');
  });
  await town.update(phone, {});
  expect(bob.shown).toEqual([]);
  await expect(phone.post('a')).rejects.toMatchObject({ code: 'HEARSAY_REFUSED', value: 'unknown-labels' });
  await town.visits(ann);
  await phone.post('a', 'again');
  await town.settle();
  expect([mum.shown, bob.shown]).toEqual([['again'], []]);
});

test('a device that lacks the second label of an edit offers it to nobody who has only the first', async () => {
  const { town, ann, mum, bob } = await new Circles().household({ hops: 3 });
  for (const friend of [mum, bob]) await town.until(ann.node.pals.meet(friend.node.id, ['near']));
  await ann.app.configure({ tell: { label: 'near' } });
  const phone = await town.secondDevice(ann, 'phone');
  await ann.post('a');
  await town.settle();
  await town.stop(phone);
  await ann.app.configure({ tell: { label: 'family' } });
  await ann.post('a', 'edited');
  await town.settle();
  await town.stop(ann);
  await town.start(phone);
  await town.settle();
  expect([phone.shown, bob.shown]).toEqual([['edited'], []]);
  await expect(phone.post('a')).rejects.toMatchObject({ value: 'unknown-labels' });
});

test('a device that lacks the hop limit of an edit needs one for its own edit', async () => {
  const { phone } = await editedApart(({ app }) => app.publish('offer', { id: 'a', what: 'edited' }, 2));
  await expect(phone.post('a')).rejects.toMatchObject({ code: 'HEARSAY_REFUSED', value: 'unknown-hops' });
  await phone.app.publish('offer', { id: 'a', what: 'again' }, 2);
  expect(phone.shown).toEqual(['again']);
});

test("only a version's own record ends the doubt, and one with all its hops causes none", () => {
  const node = new LoneCore();
  const edit = candidateOf('a', 2);
  const { address } = edit.version.head;
  const record = { type: 'secret', address, seed: seedOf('a'), mark: 'offer', key: 'a', labels: [] };
  const riskAfter = (versions: object, hops: number) => {
    node.config.hops = hops;
    node.core.poked(OWN_POKE, [{ ...record, ...versions, until: NOW + TTL_MS }], PHONE);
    return node.core.own.boundAtRisk(draft);
  };
  node.receive(edit);
  expect(riskAfter({ version: 1 }, 3)).toBeUndefined();
  expect(riskAfter({ version: 1 }, 4)).toBe('hops');
  expect(riskAfter({ version: 2, recorded: 1 }, 4)).toBe('hops');
  expect(riskAfter({ version: 2 }, 4)).toBeUndefined();
});

test("a reissue sends its record to the user's other devices", () => {
  const node = new LoneCore();
  node.config.hops = 3;
  node.core.resumed(true);
  node.core.own.publish(draft, () => undefined);
  node.take();
  node.config.hops = 2;
  node.core.reviewOwn();
  const records = node.take().filter((effect) => effect.type === 'poke' && effect.mark === OWN_POKE);
  expect(records).toMatchObject([{ data: [{ version: NOW + 1, recorded: undefined }] }]);
});

test('a start repeats the retraction of an own version, until the item expires', () => {
  const node = new LoneCore();
  const { id } = node.core.own.publish(draft, () => undefined);
  node.core.own.publish(draft, () => undefined);
  node.restart();
  node.core.resumed(true);
  expect(node.take().filter(({ type }) => type === 'retract')).toEqual([{ type: 'retract', id }]);
  node.core.advance(NOW + TTL_MS);
  expect(node.core.context.retractions.size).toBe(0);
});
