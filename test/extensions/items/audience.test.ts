import { describe, expect, test } from '@jest/globals';
import { defineMarks, handlers, withGossip } from '../../../src/index.ts';
import { next } from '../../support/nodes.ts';
import { Addressed, addressed, Circles, eventsOf, FAMILY, offer, shownBy } from './circles.ts';
import { schemas } from './lenders.ts';

describe('an item with an audience', () => {
  test('reaches those people alone, and shows them to its author', async () => {
    const { town, mum, ann, bob, cat } = await new Circles().household();
    const toBob = [{ person: bob.node.id }];
    const audiences = {
      a: FAMILY,
      b: { to: toBob },
      c: { to: [...toBob, ...FAMILY.to], hops: 9 },
      d: { hops: 1 },
      e: {},
      f: { to: [] },
    };
    await Promise.all(Object.entries(audiences).map(([id, audience]) => offer(ann, id, audience)));
    await town.settle();
    expect(shownBy(mum, bob, cat)).toEqual(['a,c,d,e', 'b,c,d,e', 'c,e']);
    expect([...'acde'].map((id) => ann.item(id).hops)).toEqual([1, 2, 1, 2]);
    expect([ann.item('a').to, ann.item('a').labels, mum.item('a').to]).toEqual([FAMILY.to, undefined, undefined]);
  });

  test('stays within `tell`, which does not stick to it', async () => {
    const { town, ann, bob } = await new Circles().household();
    await ann.app.configure({ tell: { label: 'family' } });
    await offer(ann, 'a', { to: [{ person: bob.node.id }] });
    await town.settle();
    expect(bob.shown).toEqual([]);
    await ann.app.configure({ tell: 'mutuals' });
    await town.settle();
    expect(bob.shown).toEqual(['a']);
  });

  test('keeps its address until an edit on any device chooses other people', async () => {
    const { town, mum, ann, bob, cat } = await new Circles().household();
    const phone = await town.secondDevice(ann, 'phone');
    const to = [{ person: bob.node.id }, ...FAMILY.to];
    await offer(ann, 'a', { to, hops: 2 });
    await town.settle();
    const { address } = cat.item('a');
    await offer(phone, 'a', { to: to.toReversed(), hops: 2 });
    expect(phone.item('a').address).toBe(address);
    await offer(phone, 'a', FAMILY, 'secret');
    await town.settle();
    expect(shownBy(ann, mum, bob, cat)).toEqual(['secret', 'secret', '', '']);
    expect(ann.item('a').address).not.toBe(address);
    await town.until(ann.node.pals.meet(bob.node.id, ['family']));
    await town.settle();
    expect(bob.shown).toEqual(['secret']);
    await town.until(ann.node.pals.part(bob.node.id, ['family']));
    await town.settle();
    expect(shownBy(ann, phone, mum, bob)).toEqual(['secret', 'secret', 'secret', '']);
  });

  test('is in `published$`, in `explain`, and in `unconfirmed` across restarts', async () => {
    const { town, mum, ann, bob } = await new Circles().household();
    const published = next(ann.app.published$);
    await offer(ann, 'a', FAMILY);
    expect(await published).toMatchObject({ hops: 0, sent: [mum.node.id], refused: [{ peer: bob.node.id }] });
    await town.settle();
    await town.stop(mum);
    const second = next(ann.app.published$);
    await offer(ann, 'b', FAMILY);
    const { id } = await second;
    const states = () => {
      const peers = [mum, bob].map(({ node }) => ann.app.explain(id)?.peers.find(({ peer }) => peer === node.id));
      return [ann.app.status.unconfirmed, ...peers.map((one) => one?.reason ?? one?.state)];
    };
    await town.update(ann, {});
    expect(states()).toEqual([1, 'offline', 'not-in-audience']);
    await town.visits(mum);
    await town.update(ann, {});
    expect(states()).toEqual([0, 'has', 'not-in-audience']);
  });

  test('reaches a connected reader although its author closes at once', async () => {
    const { town, mum, ann } = await new Circles().household();
    await offer(ann, 'a', FAMILY);
    await town.stop(ann);
    await town.settle();
    expect(mum.shown).toEqual(['a']);
  });

  test('can be edited after the end of a friendship, and no longer waits for that friend', async () => {
    const { town, ann, bob } = await new Circles().household();
    const audience = { to: [{ person: bob.node.id }] };
    await town.stop(bob);
    await offer(ann, 'a', audience);
    await town.until(ann.node.pals.part(bob.node.id));
    await town.settle();
    expect(ann.app.status.unconfirmed).toBe(0);
    await offer(ann, 'a', audience, 'edited');
    expect(await town.visits(bob)).toEqual(['']);
  });

  test('can be an event under `handlers`', async () => {
    const { town, mum, ann, bob } = await new Circles().household();
    await town.until(ann.app.close());
    const shop = { add(_offer: { id: string; what: string }): void {}, onOffer(): void {} };
    const agent = withGossip(handlers(shop, { offer: { send: 'add', receive: 'onOffer' } }), {
      events: { offer: { ...schemas.offer, audience: ({ what }) => (what.endsWith('ring') ? FAMILY : {}) } },
    });
    await town.until(ann.node.run('lend', agent));
    for (const id of ['ring', 'tent']) shop.add({ id, what: id });
    await town.pass(30_000);
    expect(shownBy(mum, bob)).toEqual(['ring,tent', 'tent']);
  });
});

describe('nothing is published', () => {
  test('if `audience` throws, returns something unknown, or names a stranger', async () => {
    let choose = (): unknown => FAMILY;
    const marks = defineMarks({ offer: { ...schemas.offer, audience: () => choose() as never } });
    const { town, mum, ann, bob, cat } = await new Circles().household({ marks });
    await ann.post('a');
    const readers = [
      'family',
      {},
      { label: '' },
      { person: 'Bob' },
      { person: cat.node.id },
      { label: 'a', person: bob.node.id },
    ];
    const results = [
      undefined,
      null,
      [],
      new Map(),
      Promise.resolve({}),
      { too: [] },
      { to: null },
      { hops: 0 },
      { hops: 16 },
    ];
    for (const result of [...results, ...readers.map((one) => ({ to: [one] })), { to: Array(65).fill(FAMILY.to[0]) }]) {
      choose = () => result;
      await expect(ann.post('a', 'leak')).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', field: 'audience' });
    }
    choose = () => JSON.parse('');
    await expect(ann.post('a', 'leak')).rejects.toThrow('`offer.audience` threw');
    await town.settle();
    expect(shownBy(ann, mum, bob)).toEqual(['a', 'a', '']);
  });

  test('with `to` under `pass`', async () => {
    const ann = await new Circles().lender('Ann', { marks: addressed, pass: 'stem' });
    await expect(offer(ann, 'a', FAMILY)).rejects.toThrow('no `to` under `pass`');
    expect(ann.shown).toEqual([]);
  });
});

test('under `pass`, an item with one hop is refused', async () => {
  const { town, mum, ann, bob, cat } = await new Circles().household({ marks: addressed, pass: 'stem' });
  await expect(offer(ann, 'a', { hops: 1 })).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA', field: 'hops' });
  await town.pass(30_000);
  expect([ann.shown, shownBy(mum, bob, cat)]).toEqual([[], ['', '', '']]);
});

test('`audience` needs a key, and takes the type of its schema', () => {
  expect(() => defineMarks({ line: { schema: String, audience: () => ({}) } })).toThrow('beside `key`');
  // @ts-expect-error -- An offer has no such field.
  defineMarks({ offer: { ...schemas.offer, audience: ({ hops }) => ({ hops }) } });
  // @ts-expect-error -- Hops are a number.
  defineMarks({ offer: { ...schemas.offer, audience: ({ what }) => ({ hops: what }) } });
});

test('adding `audience` to a mark widens no item, until an edit chooses other people', async () => {
  const marks = defineMarks({ offer: { ...schemas.offer, schema: Addressed } });
  const { town, mum, ann, bob, cat } = await new Circles().household({ marks });
  await ann.app.configure({ hops: 1 });
  await ann.post('near');
  await ann.app.configure({ tell: { label: 'family' } });
  await ann.post('ring');
  await ann.app.configure({ tell: 'mutuals', hops: 2 });
  await town.update(ann, { marks: addressed });
  for (const id of ['near', 'ring', 'near', 'ring']) await ann.post(id, `${id}!`);
  await town.pass(30_000);
  expect(shownBy(mum, bob, cat)).toEqual(['near!,ring!', 'near!', '']);
  await offer(ann, 'ring', { hops: 2 });
  await town.settle();
  expect(cat.shown).toEqual(['ring']);
});

describe('without `audience`', () => {
  test('an edit on any device keeps the hop limit of `publish`, unless it gives another', async () => {
    const { town, ann, bob, cat } = await new Circles().household({});
    const phone = await town.secondDevice(ann, 'phone');
    await ann.app.publish('offer', { id: 'a', what: 'first' }, 1);
    await town.settle();
    await phone.post('a', 'second');
    await town.settle();
    expect(shownBy(bob, cat)).toEqual(['second', '']);
    await phone.app.publish('offer', { id: 'a', what: 'third' }, 2);
    await town.settle();
    await ann.post('a', 'fourth');
    await town.settle();
    expect([cat.shown, eventsOf(phone, 'audience-changed')]).toEqual([['fourth'], []]);
  });

  test('a lower `hops` narrows an item in a backlog, and a higher one restores it', async () => {
    const { town, ann, bob, cat } = await new Circles().household({});
    await town.stop(bob);
    await ann.post('a');
    await ann.app.configure({ hops: 1 });
    await town.start(bob);
    await town.pass(30_000);
    expect([shownBy(bob, cat), ann.item('a').hops]).toEqual([['a', ''], 1]);
    await ann.app.configure({ hops: 3 });
    await town.settle();
    expect([cat.shown, ann.item('a').hops]).toEqual([['a'], 2]);
  });

  test.each([{ hops: 3 }, { tell: { label: 'family' } }])('edits under %j warn once', async (config) => {
    const ann = await new Circles().lender('Ann');
    for (const id of 'aba') await ann.post(id);
    expect(eventsOf(ann, 'audience-changed')).toEqual([]);
    await ann.app.configure(config);
    for (const id of 'ab') await ann.post(id);
    expect(eventsOf(ann, 'audience-changed')).toMatchObject([{ reason: expect.stringContaining('`audience`') }]);
  });
});

test.each([2, 3])('an unsigned item with %i hops does not spread from a device that lacks its secret', async (hops) => {
  const audience = () => ({ ...FAMILY, hops });
  const marks = defineMarks({ offer: { schema: Addressed, key: 'id', ttlMs: schemas.offer.ttlMs, audience } });
  const { town, mum, ann, bob } = await new Circles().household({ marks, hops });
  const aunt = await town.lender('Aunt', ann.setup);
  await town.befriend(mum, aunt);
  const phone = await town.secondDevice(ann, 'phone');
  await town.pass(30_000);
  await town.stop(phone);
  await ann.post('ring');
  await town.settle();
  await town.stop(ann);
  for (const device of [phone, ann]) {
    await town.start(device);
    await town.pass(30_000);
  }
  expect([shownBy(phone, mum, aunt, bob), bob.ended]).toEqual([['ring', 'ring', 'ring', ''], []]);
});
