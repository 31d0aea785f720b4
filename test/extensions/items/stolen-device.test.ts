/** `me.remove` with `revoke` moves the user's items to keys that the removed device lacks. */
import { expect, test } from '@jest/globals';
import { addressOf } from '../../../src/extensions/items/format/item-format.ts';
import { defineMarks, type PeerId } from '../../../src/index.ts';
import { Correspondents } from './correspondents.ts';
import { DAY_MS, schemas, unsigned, type Lender, type Setup } from './lenders.ts';
import { LoneCore, NOW, PHONE, seedOf, TTL_MS } from './lone-core.ts';

/** Ann's phone has the key of her drill, which has reached Cat through Bob. */
async function theft(setup: Setup = {}, hasOutbox = false) {
  const town = new Correspondents();
  await town.relay.start();
  const node = hasOutbox ? { outbox: true, keepers: [town.relay.url] } : {};
  const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat'], { ...setup, node });
  const phone = await town.secondDevice(ann, 'phone');
  await ann.post('drill');
  await town.settle();
  await town.stop(phone);
  const remove = async (by = ann) => (await town.until(by.node.me.remove(phone.node.id, { revoke: true }))).items;
  const meet = async (...lenders: readonly Lender[]): Promise<void> => {
    for (const one of lenders) await town.start(one);
    await town.pass(60_000);
  };
  return { town, ann, bob, cat, phone, remove, meet };
}

const DRILL = [{ app: 'lend', mark: 'offer', key: 'drill' }];

test.each([
  ['withdraw a signed item', {}, (thief: Lender) => thief.app.withdraw('offer', 'drill')],
  ['edit an unsigned item', { marks: unsigned }, (thief: Lender) => thief.post('drill', 'forged')],
])('a thief whom a reader still hears cannot %s', async (_, setup, act) => {
  const { town, ann, bob, cat, phone, remove, meet } = await theft(setup);
  await town.start(phone);
  await town.stop(ann, bob);
  await town.befriend(phone, cat);
  await town.stop(phone, cat);
  await town.start(ann);
  const left = await remove();
  await meet(bob, cat);
  await town.stop(ann, bob, cat);
  await town.start(phone);
  await town.until(act(phone));
  await meet(cat, bob, ann);
  expect([left, ann.shown, bob.shown, cat.shown]).toEqual([[], ['drill'], ['drill'], ['drill']]);
});

test('a moved item keeps its expiry, its hops and its open conversation, and its author can still withdraw it', async () => {
  const { town, ann, bob, cat, remove } = await theft({ hops: 3 });
  await town.until(ann.app.publish('offer', { id: 'drill', what: 'drill' }, 2));
  const dan = await town.lender('Dan', { hops: 3 });
  await town.befriend(cat, dan);
  await town.settle();
  const before = cat.item('drill');
  await cat.app.reply(before.address, 'answer', 'Mine?');
  await town.pass(60_000);
  await remove();
  await town.settle();
  expect(cat.item('drill').address).not.toBe(before.address);
  expect([cat.item('drill').expiresAt, cat.shown, dan.shown]).toEqual([before.expiresAt, ['drill'], []]);
  await ann.app.reply(ann.app.replies()[0]!.address, 'answer', 'Yes');
  await town.settle();
  await cat.app.reply(cat.item('drill').address, 'answer', 'When?');
  await town.settle();
  for (const one of [ann, cat]) expect(one.letters).toEqual(['Mine?', 'Yes', 'When?']);
  await ann.post('drill', 'edited');
  await town.settle();
  expect([cat.shown, dan.shown]).toEqual([['edited'], []]);
  await ann.app.withdraw('offer', 'drill');
  await town.settle();
  expect([bob.shown, cat.shown]).toEqual([[], []]);
});

test('a moved item reaches its absent audience through the outbox, and no other friend', async () => {
  const audience = () => ({ to: [{ label: 'family' }] });
  const offer = { ...schemas.offer, ttlMs: 30 * DAY_MS, audience };
  const { town, ann, bob, cat, remove } = await theft({ marks: defineMarks({ ...schemas, offer }) }, true);
  await town.befriend(ann, cat);
  await town.until(ann.node.pals.meet(bob.node.id, ['family']));
  await town.settle();
  const { address } = bob.item('drill');
  await town.stop(bob);
  await remove();
  await town.settle();
  await town.stop(ann);
  await town.start(bob);
  await town.settle();
  expect([bob.shown, bob.item('drill').address === address, cat.shown]).toEqual([['drill'], false, []]);
});

test('an app that was closed moves its items at its next start, and only once', async () => {
  const { town, ann, bob, remove, meet } = await theft();
  const addresses = [bob.item('drill').address];
  await town.until(ann.app.close());
  expect(await remove()).toEqual(DRILL);
  for (let start = 0; start < 2; start += 1) {
    await town.stop(ann);
    await meet(ann);
    addresses.push(bob.item('drill').address);
  }
  expect([bob.shown, new Set(addresses).size, addresses[2]]).toEqual([['drill'], 2, addresses[1]]);
});

test.each([
  ['removes the phone, too', undefined, ['drill']],
  ['has withdrawn the item', (tablet: Lender) => tablet.app.withdraw('offer', 'drill'), []],
  ['has edited the item', (tablet: Lender) => tablet.post('drill', 'edited'), ['edited']],
])('all agree if another device of hers %s meanwhile', async (_, act, shown) => {
  const { town, ann, bob, cat, remove, meet } = await theft();
  const tablet = await town.secondDevice(ann, 'tablet');
  const { address } = tablet.item('drill');
  await town.stop(ann, bob, cat);
  await (act === undefined ? remove(tablet) : town.until(act(tablet)));
  await town.stop(tablet);
  await town.start(ann);
  await remove();
  await meet(tablet);
  await meet(bob, cat);
  for (const one of [ann, tablet, bob, cat]) expect(one.shown).toEqual(shown);
  expect(cat.app.items('offer').map((item) => item.address)).not.toContain(address);
});

test.each(['Ann', 'tablet'])('a device that is linked again by %s gets the new keys', async (name) => {
  const { town, ann, bob, phone, remove, meet } = await theft();
  const tablet = await town.secondDevice(ann, 'tablet');
  await remove();
  await meet(phone);
  await town.stop(phone);
  const [by, other] = name === 'Ann' ? [ann, tablet] : [tablet, ann];
  await town.stop(other);
  phone.setup = { node: { link: await town.until(by.node.me.link({ confirm: () => true })) } };
  await meet(phone);
  await phone.app.withdraw('offer', 'drill');
  await town.pass(60_000);
  expect(bob.shown).toEqual([]);
});

test('a device that has not heard of the removal keeps a new key from the removed one', () => {
  const node = new LoneCore();
  const seed = seedOf('moved');
  const secret = { seed, mark: 'offer', key: 'drill', version: NOW, labels: [], until: NOW + TTL_MS };
  const pokes = (notFor: readonly PeerId[]): number => {
    node.core.context.secrets.set(addressOf(seed), { ...secret, moved: { from: [], notFor } });
    node.core.context.standings.delete(PHONE);
    node.core.greet(PHONE);
    return node.take().filter(({ type }) => type === 'poke').length;
  };
  expect([pokes([PHONE]), pokes([])]).toEqual([0, 1]);
});

test('under `pass`, the items that move would name their author, so the result lists them', async () => {
  const { town, ann, remove } = await theft({ pass: true });
  const { address } = ann.item('drill');
  expect(await remove()).toEqual(DRILL);
  await town.settle();
  expect(ann.item('drill').address).toBe(address);
});

test('without `revoke`, a withdrawal on the lost device counts, although the remover had not heard of it', async () => {
  const { town, ann, bob, cat, phone, meet } = await theft();
  await town.stop(ann);
  await meet(phone);
  await phone.app.withdraw('offer', 'drill');
  await town.settle();
  await town.stop(phone, bob);
  await town.start(ann);
  await town.until(ann.node.me.remove(phone.node.id));
  await meet(bob);
  expect([ann.shown, bob.shown, cat.shown]).toEqual([[], [], []]);
});

test('a handler can await a removal with `revoke`', async () => {
  const { town, ann, bob, phone, meet } = await theft();
  const { address } = bob.item('drill');
  const onPoke = async (): Promise<undefined> => void (await ann.node.me.remove(phone.node.id, { revoke: true }));
  await town.stop(ann);
  ann.setup = { agent: { onPoke } };
  await meet(ann);
  await town.until(ann.app.poke('stolen', null));
  await town.settle();
  expect(bob.item('drill').address).not.toBe(address);
});
