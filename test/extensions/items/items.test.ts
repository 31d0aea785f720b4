import { describe, expect, test } from '@jest/globals';
import { defineMarks } from '../../../src/index.ts';
import { DAY_MS, Offer, schemas, Town, type Lender } from './lenders.ts';
import '../../support/cheap-scrypt.ts';

const family = { tell: { label: 'family' } };
const shownBy = (...all: readonly Lender[]): unknown => all.map(({ shown }) => shown);

describe('an item', () => {
  test('travels its hops, names who brought it, and is replaced by its key', async () => {
    const town = new Town();
    const [ann, bob, cat, dan] = await town.line(['Ann', 'Bob', 'Cat', 'Dan']);
    await ann.post('drill');
    await town.settle();
    const { address } = ann.item('drill');
    expect(cat.item('drill')).toMatchObject({ address, isMine: false, by: ann.node.id, via: bob.node.id });
    expect(ann.item('drill')).toMatchObject({ isMine: true, replies: [] });
    await ann.post('drill', 'taken');
    await town.settle();
    expect(shownBy(ann, bob, cat, dan)).toEqual([['taken'], ['taken'], ['taken'], []]);
    expect(cat.item('drill').address).toBe(address);
    expect(cat.ended).toEqual([]);
    expect(structuredClone(cat.app.items('offer'))).toEqual(cat.app.items('offer'));
  });

  test("reaches a new friend's friend after a restart, and expires on time", async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    await ann.post('pot');
    await town.settle();
    await town.stop(ann, bob);
    town.clock.advance(20 * DAY_MS);
    await town.start(bob);
    const [cat, dan] = await town.line(['Cat', 'Dan']);
    await town.befriend(bob, cat);
    await town.settle();
    expect(shownBy(bob, cat, dan)).toEqual([['pot'], ['pot'], []]);
    await town.stop(bob, cat, dan);
    town.clock.advance(10 * DAY_MS - 120_000);
    await town.start(cat);
    expect(cat.shown).toEqual(['pot']);
    await town.pass(120_000);
    expect(cat.ended).toMatchObject([{ mark: 'offer', key: 'pot', reason: 'expired', isMine: false }]);
    expect(cat.shown).toEqual([]);
  });

  test('that gains hops goes on to a friend who came after it', async () => {
    const town = new Town();
    const [ann, , cat] = await town.line(['Ann', 'Bob', 'Cat']);
    await ann.post('desk');
    const dan = await town.lender('Dan');
    await town.befriend(cat, dan);
    await town.settle();
    expect(shownBy(cat, dan)).toEqual([['desk'], []]);
    await town.befriend(ann, cat);
    await town.settle();
    expect(dan.shown).toEqual(['desk']);
    await ann.app.withdraw('offer', 'desk');
    await town.settle();
    expect(dan.shown).toEqual([]);
  });

  test('can be published again after its withdrawal', async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    await ann.post('saw');
    await town.settle();
    expect([await ann.app.withdraw('offer', 'saw'), await ann.app.withdraw('offer', 'saw')]).toEqual([true, false]);
    await ann.post('saw', 'again');
    await town.settle();
    expect(shownBy(ann, bob)).toEqual([['again'], ['again']]);
    expect([ann.ended, bob.ended]).toMatchObject([[], [{ key: 'saw', reason: 'withdrawn' }]]);
  });

  test('does not return from a friend who was away, who instead loses it', async () => {
    const town = new Town();
    const [bob, ann, dan] = await town.line(['Bob', 'Ann', 'Dan']);
    for (const id of ['a', 'b']) await ann.post(id);
    await town.settle();
    await town.stop(bob);
    await ann.post('a', 'new');
    await ann.app.withdraw('offer', 'b');
    await town.settle();
    await town.stop(ann);
    await town.start(bob);
    await town.befriend(bob, dan);
    await town.settle();
    expect(shownBy(bob, dan)).toEqual([['new'], ['new']]);
  });

  test('that is over leaves the backlog of an absent friend, also across a restart', async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    await town.stop(bob);
    await ann.post('shed', 'secret');
    await ann.app.withdraw('offer', 'shed');
    for (const what of ['first', 'second']) await ann.post('jars', what);
    await town.stop(ann);
    const seen: string[] = [];
    bob.setup = { accept: ({ mark, data }) => mark === 'offer' && seen.push(data.what) > 0 };
    await town.start(bob);
    await town.start(ann);
    await town.pass(30_000);
    expect(seen).toEqual(['second']);
  });

  test('of a blocked author is hidden until the unblock', async () => {
    const town = new Town();
    const [ann, , cat] = await town.line(['Ann', 'Bob', 'Cat']);
    await ann.post('bike');
    await town.settle();
    const lengths: number[] = [];
    cat.app.items$('offer').subscribe(({ length }) => lengths.push(length));
    await cat.node.pals.block(ann.node.id);
    await town.settle();
    await cat.node.pals.unblock(ann.node.id);
    await town.settle();
    expect(lengths.filter((length, at) => length !== lengths[at - 1])).toEqual([1, 0, 1]);
  });

  test('that the app removes stays away, while its edits and its withdrawal still pass', async () => {
    const town = new Town();
    const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat']);
    await ann.post('junk');
    await town.settle();
    const { address } = bob.item('junk');
    expect([await bob.app.remove(address), await bob.app.remove(address)]).toEqual([true, false]);
    await ann.post('junk', 'more');
    await town.settle();
    expect(shownBy(bob, cat)).toEqual([[], ['more']]);
    await ann.app.withdraw('offer', 'junk');
    await town.settle();
    expect(cat.shown).toEqual([]);
  });

  test('stays the same object while others change', async () => {
    const ann = await new Town().lender('Ann');
    await ann.post('a');
    const [list, item] = [ann.app.items('offer'), ann.item('a')];
    expect(ann.app.items('offer')).toBe(list);
    await ann.post('b');
    expect(ann.app.items('offer')).not.toBe(list);
    expect(ann.item('a')).toBe(item);
  });
});

describe('a withdrawal and an edit reach all holders', () => {
  test.each<[string, (ann: Lender, bob: Lender, cat: Lender) => Promise<unknown>]>([
    ['the author narrows `tell`', (ann) => ann.app.configure(family)],
    ['the author lowers `hops`', (ann) => ann.app.configure({ hops: 1 })],
    ['the friend between narrows `tell`', (_, bob) => bob.app.configure(family)],
    ['the friend between pauses', (_, bob) => bob.app.configure({ hops: 0 })],
    ['the friend between drops the holder', (_, bob, cat) => bob.node.pals.part(cat.node.id)],
    ['the holder stops hearing', (_, __, cat) => cat.app.configure({ hear: { label: 'family' } })],
  ])('after %s', async (_, change) => {
    const town = new Town();
    const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat']);
    for (const id of ['sofa', 'lamp']) await ann.post(id);
    await town.settle();
    await change(ann, bob, cat);
    await town.settle();
    await ann.app.withdraw('offer', 'sofa');
    await ann.post('lamp', 'taken');
    await town.settle();
    expect(cat.shown).toEqual([]);
    expect(cat.ended.map(({ reason }) => reason)).toEqual(['withdrawn', 'replaced']);
  });

  test('after restarts of everybody, and `unconfirmed` counts the wait', async () => {
    const town = new Town();
    const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat']);
    await ann.post('tent');
    await town.settle();
    await town.stop(bob, cat);
    await ann.app.configure({ hops: 0 });
    await ann.app.withdraw('offer', 'tent');
    await town.settle();
    expect(ann.app.status.unconfirmed).toBe(1);
    await town.stop(ann);
    for (const one of [ann, bob, cat]) await town.start(one);
    await town.pass(30_000);
    expect([cat.shown, ann.app.status.unconfirmed]).toEqual([[], 0]);
  });

  test.each([
    ['the author has blocked the forwarder', 0, 1],
    ['the forwarder has blocked the author', 1, 0],
    ['the forwarder has blocked the reader', 1, 2],
    ['the reader has blocked the forwarder', 2, 1],
  ] as const)('also if %s', async (_, by, whom) => {
    const town = new Town();
    const all = await town.line(['Ann', 'Bob', 'Cat']);
    const [ann, , cat] = all;
    await ann.post('tent');
    await town.settle();
    await all[by].node.pals.block(all[whom].node.id);
    await ann.app.withdraw('offer', 'tent');
    await town.settle();
    expect([cat.shown, ann.app.status.unconfirmed]).toEqual([[], 0]);
  });

  test('through an app with only another keyed mark, which has the current item after its update', async () => {
    const known = { wish: { schema: Offer, key: 'id', ttlMs: DAY_MS } };
    const town = new Town();
    const ann = await town.lender('Ann');
    const bob = await town.lender('Bob', { marks: defineMarks(known) });
    const cat = await town.lender('Cat');
    for (const other of [ann, cat]) await town.befriend(bob, other);
    for (const id of ['a', 'b']) await ann.post(id);
    await town.settle();
    await ann.post('a', 'new');
    await town.settle();
    await cat.app.reply(cat.item('a').address, 'answer', 'Still there?');
    await ann.app.withdraw('offer', 'b');
    await town.settle();
    await ann.app.reply(ann.app.replies()[0]!.address, 'answer', 'Yes');
    await town.settle();
    expect([cat.shown, cat.letters]).toEqual([['new'], ['Still there?', 'Yes']]);
    await town.stop(bob);
    bob.setup = { marks: defineMarks(schemas) };
    await town.start(bob);
    await town.settle();
    expect(bob.shown).toEqual(['new']);
  });
});

describe('an item that was made for a label', () => {
  async function household() {
    const town = new Town();
    const [mum, ann, bob] = await town.line(['Mum', 'Ann', 'Bob'], { hops: 1 });
    await ann.node.pals.meet(mum.node.id, ['family']);
    await ann.app.configure(family);
    await ann.post('ring');
    await ann.app.configure({ tell: 'mutuals' });
    await town.settle();
    return { town, mum, ann, bob };
  }

  test('stays within it, with its edits and tombstones', async () => {
    const { town, mum, ann, bob } = await household();
    const { address } = ann.item('ring');
    await ann.post('ring', 'gold ring');
    await town.settle();
    expect(shownBy(mum, bob)).toEqual([['gold ring'], []]);
    await ann.app.withdraw('offer', 'ring');
    await town.settle();
    await town.stop(bob);
    await town.start(bob);
    await town.pass(30_000);
    expect([mum.shown, await knows(mum, address), await knows(bob, address)]).toEqual([[], true, false]);
  });

  test("stays within it on the author's other device", async () => {
    const { town, ann, bob, mum } = await household();
    const phone = await town.secondDevice(ann, 'phone');
    await ann.post('ring', 'gold ring');
    await town.settle();
    await town.stop(ann);
    await phone.post('ring', 'old ring');
    await town.settle();
    expect(shownBy(phone, mum, bob)).toEqual([['old ring'], ['old ring'], []]);
  });

  test('reaches a friend who gains the label', async () => {
    const { town, ann, bob } = await household();
    await ann.node.pals.meet(bob.node.id, ['family']);
    await town.settle();
    expect(bob.shown).toEqual(['ring']);
  });

  async function knows(lender: Lender, address: string): Promise<boolean> {
    await lender.app.close();
    let keys: readonly string[] = [];
    const agent = {
      onRumor: () => undefined,
      onLoad: ({ saved }: { saved: ReadonlyMap<string, unknown> }) => void (keys = [...saved.keys()]),
    };
    await (await lender.node.run('lend', agent)).close();
    return keys.some((key) => key.endsWith(address));
  }
});

describe("the user's devices", () => {
  test('can each edit and withdraw an item, which loses no hop between them', async () => {
    const town = new Town();
    const ann = await town.lender('Ann');
    for (const id of ['crib', 'hose', 'pram']) await ann.post(id);
    const phone = await town.secondDevice(ann, 'phone');
    await town.stop(ann);
    const [bob, cat] = await town.line(['Bob', 'Cat']);
    await town.befriend(phone, bob);
    await phone.post('hose', 'long hose');
    await phone.app.withdraw('offer', 'pram');
    await town.start(ann);
    await town.pass(30_000);
    expect(shownBy(ann, cat)).toEqual([
      ['crib', 'long hose'],
      ['crib', 'long hose'],
    ]);
    expect(phone.item('crib').isMine).toBe(true);
  });

  test('end with one item if they publish one key apart', async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    const phone = await town.secondDevice(ann, 'phone');
    await town.stop(phone);
    await ann.post('kite', 'red');
    await town.settle();
    await town.stop(ann, bob);
    await town.start(phone);
    await phone.post('kite', 'blue');
    for (const one of [ann, bob]) await town.start(one);
    await town.pass(30_000);
    expect(shownBy(ann, phone, bob)).toEqual([['blue'], ['blue'], ['blue']]);
    await ann.app.withdraw('offer', 'kite');
    await town.settle();
    expect(shownBy(ann, phone, bob)).toEqual([[], [], []]);
  });

  test('include one that was restored from a backup', async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    for (const id of ['drum', 'harp']) await ann.post(id);
    const backup = await town.until(ann.node.me.backup());
    await ann.post('drum', 'big drum');
    await town.settle();
    await town.stop(ann);
    const restored = await town.lender('restored', { node: { backup } });
    await town.until(restored.node.me.confirmRestore());
    await town.pass(30_000);
    await restored.post('drum', 'broken drum');
    await restored.app.withdraw('offer', 'harp');
    await town.settle();
    expect(shownBy(restored, bob)).toEqual([['broken drum'], ['broken drum']]);
  });
});

describe('a full store', () => {
  const limits = { maxSavedBytes: 40_000 };
  const fill = async (author: Lender, count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1) await author.post(`${at}`, author.name.padEnd(3_000));
  };
  const countBy = ({ shown }: Lender, { name }: Lender): number => shown.filter((what) => what.trim() === name).length;

  test("keeps the user's own items, then near ones, and says what it has evicted", async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    const cat = await town.lender('Cat', { node: { limits } });
    await town.befriend(bob, cat);
    await fill(bob, 3);
    await fill(ann, 12);
    await town.settle();
    await fill(cat, 2);
    await town.settle();
    expect([cat, bob, ann].map((author) => countBy(cat, author))).toEqual([2, 3, 5]);
    const evicted = cat.events.filter(({ name }) => name === 'evicted').flatMap(({ detail }) => detail);
    expect(evicted).toHaveLength(7);
    expect(cat.ended.map(({ address, reason }) => [address, reason])).toEqual(evicted.map((one) => [one, 'evicted']));
  });

  test('lets no near author crowd out the far ones', async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    const cat = await town.lender('Cat', { node: { limits } });
    await town.befriend(bob, cat);
    await fill(ann, 3);
    await town.settle();
    await fill(bob, 20);
    await town.settle();
    expect([bob, ann].map((author) => countBy(cat, author))).toEqual([7, 3]);
  });

  test('still carries the replies and the withdrawal of an evicted item', async () => {
    const town = new Town();
    const [ann, cat] = [await town.lender('Ann'), await town.lender('Cat')];
    const bob = await town.lender('Bob', { node: { limits } });
    for (const other of [ann, cat]) await town.befriend(bob, other);
    await fill(ann, 12);
    await town.settle();
    expect(() => bob.item('0')).toThrow();
    await cat.app.reply(cat.item('0').address, 'answer', 'Mine?');
    await ann.app.withdraw('offer', '0');
    await town.settle();
    expect([ann.letters, cat.shown.length]).toEqual([['Mine?'], 11]);
  });

  test('warns of too many own items, then refuses a new one, but not an edit', async () => {
    const ann = await new Town().lender('Ann', { node: { limits } });
    await expect(fill(ann, 12)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
    await ann.post('0', 'Ann'.padEnd(3_000));
    expect(ann.shown).toHaveLength(10);
    expect(ann.events.filter(({ name }) => name === 'nearly-full')).toHaveLength(1);
  });
});

describe('with settings and devices that change', () => {
  test('an edit of a labelled item goes no further than the item did', async () => {
    const town = new Town();
    const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat']);
    await town.until(ann.node.pals.meet(bob.node.id, ['family']));
    await ann.app.configure({ ...family, hops: 1 });
    await ann.post('secret');
    for (const config of [{ tell: 'mutuals', hops: 2 } as const, family]) {
      await ann.app.configure(config);
      await ann.post('secret', JSON.stringify(config.tell));
      await town.settle();
      expect(shownBy(bob, cat)).toEqual([[JSON.stringify(config.tell)], []]);
    }
    expect(ann.item('secret').labels).toEqual(['family']);
  });

  test("a blocked stranger's item stays hidden after an edit on her other device", async () => {
    const town = new Town();
    const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat']);
    const phone = await town.secondDevice(ann, 'Phone');
    await ann.post('drill');
    await town.settle();
    await town.until(cat.node.pals.block(cat.item('drill').by!));
    await phone.post('drill', 'edited');
    await town.settle();
    expect(shownBy(bob, cat)).toEqual([['edited'], []]);
  });

  test.each([true, false])(
    'a reply does not need the device that brought the item, linked first: %s',
    async (isFirst) => {
      const town = new Town();
      const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat'], { hops: 3 });
      const early = isFirst ? await town.secondDevice(cat, 'Phone') : undefined;
      if (early !== undefined) await town.stop(early);
      await ann.post('drill');
      await town.settle();
      await town.stop(bob);
      if (early !== undefined) await town.start(early);
      const phone = early ?? (await town.secondDevice(cat, 'Phone'));
      await town.settle();
      expect(phone.item('drill').via).toBe(bob.node.id);
      await town.start(bob);
      await town.pass(60_000);
      await town.stop(cat);
      await phone.app.reply(phone.item('drill').address, 'answer', 'Mine?');
      await town.settle();
      expect(ann.letters).toEqual(['Mine?']);
    },
  );
});

describe('with a second device', () => {
  test('a reply reaches the author after she has removed the device that published the item', async () => {
    const town = new Town();
    const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat']);
    const phone = await town.secondDevice(ann, 'Phone');
    await town.stop(ann);
    await phone.post('drill');
    await town.settle();
    await town.start(ann);
    await town.pass(60_000);
    await town.until(ann.node.me.remove(phone.node.id));
    await town.settle();
    await cat.app.reply(cat.item('drill').address, 'answer', 'Mine?');
    await town.settle();
    expect([ann.letters, bob.item('drill').via]).toEqual([['Mine?'], ann.node.id]);
  });

  test('replies stay for as long as edits extend their item', async () => {
    const town = new Town();
    const [ann, bob] = await town.line(['Ann', 'Bob']);
    await ann.post('drill');
    await town.settle();
    await bob.app.reply(bob.item('drill').address, 'answer', 'Mine?');
    await town.settle();
    const lettersAfter = async (days: number): Promise<readonly string[]> => {
      await town.stop(ann);
      town.clock.advance(days * DAY_MS);
      await town.start(ann);
      await town.settle();
      return ann.letters;
    };
    await town.stop(bob);
    await lettersAfter(20);
    await ann.post('drill', 'later');
    expect([await lettersAfter(20), await lettersAfter(11)]).toEqual([['Mine?'], []]);
  });
});
