/** Trust that names people: blocks, labels and `pals`. */
import { describe, expect, test } from '@jest/globals';
import { from, ignoreElements } from 'rxjs';
import * as z from 'zod';
import { withGossip, type Agent, type PeerId, type SharingOptions } from '../../src/index.ts';
import { block, MAX_BLOCKED } from '../../src/pals/block-list.ts';
import { trustOf } from '../../src/pals/trust-of.ts';
import { befriend, next, TestNetwork } from '../support/nodes.ts';
import { marks, person, type Person } from './person.ts';

/** Ann, and two friends of hers. */
async function three(options: SharingOptions = {}): Promise<[Person, Person, Person, TestNetwork]> {
  const network = new TestNetwork();
  const [ann, bob, cat] = [
    await person(network, options),
    await person(network, options),
    await person(network, options),
  ];
  for (const friend of [bob, cat]) await befriend(ann.node, friend.node);
  return [ann, bob, cat, network];
}

let lines = 0;

/** Publishes new lines until one arrives, since a subscription takes a round trip. Links keep their order. */
async function reaches(from: Person, to: Person): Promise<void> {
  const before = lines;
  while (!to.heard.some((line) => Number(line) > before)) {
    await from.app.publish('line', String((lines += 1)));
    await new Promise(setImmediate);
  }
}

/** Resolves when a friend next refuses this person's subscription. */
const refusalAt = ({ app }: Person): Promise<unknown> => next(app.events$, ({ name }) => name === 'watch-refused');

const wordsOf = ({ heard }: Person): unknown[] => heard.filter((line) => Number.isNaN(Number(line)));

/** Publishes a line. @returns the reason why `peer` does not get it, or its state */
async function say({ app }: Person, line: string, peer: PeerId): Promise<string | undefined> {
  const [{ id }] = await Promise.all([next(app.published$), app.publish('line', line)]);
  const found = app.explain(id)?.peers.find((one) => one.peer === peer);
  return found?.reason ?? found?.state;
}

describe('a blocked person', () => {
  test.each(['mutuals', 'anybody'] as const)('is neither told nor heard under `%s`, until unblocked', async (whos) => {
    const [ann, mal] = await three({ hear: whos, tell: whos });
    const kicked = next(mal.app.events$, ({ name }) => name === 'kicked');
    await ann.node.pals.block(mal.id);
    expect(await say(ann, 'secret', mal.id)).toBe('blocked');
    await kicked;
    expect(await say(mal, 'spam', ann.id)).not.toBe('sent');
    expect([ann.node.pals.blocked(), ann.node.pals.mutuals().includes(mal.id)]).toEqual([[mal.id], true]);
    expect([wordsOf(ann), wordsOf(mal)]).toEqual([[], []]);
    await ann.node.pals.unblock(mal.id);
    await reaches(mal, ann);
    await reaches(ann, mal);
  });

  test('gets a message that is published right after `unblock`', async () => {
    const [ann, mal] = await three();
    await Promise.all([refusalAt(mal), ann.node.pals.block(mal.id)]);
    await ann.app.publish('line', 'before');
    await ann.node.pals.unblock(mal.id);
    await ann.app.publish('line', 'after');
    await reaches(ann, mal);
    expect(wordsOf(mal)).toEqual(['after']);
  });

  test('stays blocked after a restart, from the first moment', async () => {
    const [before, mal, , network] = await three({ tell: 'anybody' });
    await before.node.pals.block(mal.id);
    await before.node.close();
    await mal.app.close();
    const ann = await person(network, { tell: 'anybody' }, before.node.remains);
    const atMal = await mal.node.run('lines', withGossip({}, { marks }));
    await next(atMal.events$, ({ name, reason }) => name === 'watch-refused' && reason === 'gossip-forbidden');
    expect(await say(ann, 'secret', mal.id)).toBe('blocked');
  });

  test('has signed messages neither delivered nor relayed, even if a friend brings them', async () => {
    const [ann, bob, cat, network] = await three({ hops: 3 });
    const mal = await person(network, { hops: 3 });
    await befriend(bob.node, mal.node);
    await ann.node.pals.block(mal.id);
    const last = next(cat.app.received$, ({ data }) => data === 'unsigned');
    await mal.app.publish('signed', 'spam');
    await mal.app.publish('line', 'unsigned');
    await last;
    expect([bob, ann, cat].map(wordsOf)).toEqual([['spam', 'unsigned'], ['unsigned'], ['unsigned']]);
  });

  test('has earlier calls of an object left out of greetings', async () => {
    const network = new TestNetwork();
    const [ann, mal, cat] = [await network.node('ann'), await network.node('mal'), await network.node('cat')];
    const got = new Set<string>();
    const options = { methods: { add: z.string() }, hops: 2 };
    const atAnn = await ann.run('set', withGossip(new Set<string>(), options));
    const atMal = await mal.run('set', withGossip(new Set<string>(), options));
    const atCat = await cat.run('set', withGossip(got, options));
    await befriend(ann, mal);
    await Promise.all([next(atAnn.received$), atMal.call.add('spam')]);
    await atAnn.call.add('milk');
    await ann.pals.block(mal.id);
    await Promise.all([next(atCat.received$, ({ data }) => data === 'milk'), befriend(ann, cat)]);
    expect([...got]).toEqual(['milk']);
  });

  test('cannot be ourselves, or a text that is no id', async () => {
    const { node, id } = await person(new TestNetwork());
    await expect(node.pals.block(id)).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
    await expect(node.pals.block('Mal' as PeerId)).rejects.toMatchObject({ code: 'HEARSAY_BAD_PEER_ID' });
    expect(node.pals.blocked()).toEqual([]);
  });
});

describe('blocks and labels', () => {
  const [laptop, phone, ours] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [PeerId, PeerId, PeerId];
  const known = {
    devicesOf: (peer: PeerId) => (peer === ours ? [ours] : [laptop, phone]),
    isOurs: (peer: PeerId) => peer === ours,
  };

  test('hold for a device that was linked later, and our own devices have every label', () => {
    const said = new Map<string, unknown>([
      [`/blocked/${laptop}`, true],
      [`/labels/${laptop}`, ['family']],
    ]);
    const trust = trustOf(
      (path) => said.get(path) ?? (path.startsWith('/blocked') ? false : []),
      known,
      () => said,
    );
    expect([trust.isBlocked(phone), trust.hasLabel(phone, 'family'), trust.hasLabel(phone, 'work')]).toEqual([
      true,
      true,
      false,
    ]);
    expect([trust.isBlocked(ours), trust.hasLabel(ours, 'work')]).toEqual([false, true]);
  });

  test('fail closed while the friend graph cannot be read', () => {
    const trust = trustOf(
      () => undefined,
      known,
      () => undefined,
    );
    expect([trust.isBlocked(phone), trust.hasLabel(phone, 'family')]).toEqual([true, false]);
  });

  test('are looked up once for all deliveries, and no answer outlives a block, a new device or a stop', () => {
    const state = { blocked: [] as PeerId[] | undefined, devices: [phone], peeks: 0 };
    const peek = (path: string) => ((state.peeks += 1), state.blocked?.some((id) => path.endsWith(id)));
    const trust = trustOf(peek, { ...known, devicesOf: () => state.devices }, () => state.blocked);
    const after = (change: Partial<typeof state>) => (Object.assign(state, change), trust.isBlocked(phone));
    expect([after({}), after({}), state.peeks]).toEqual([false, false, 1]);
    expect(after({ blocked: [phone] })).toBe(true);
    expect(after({ blocked: [laptop] })).toBe(false);
    expect(after({ devices: [laptop, phone] })).toBe(true);
    expect(after({ blocked: [] })).toBe(false);
    expect(after({ blocked: undefined })).toBe(true);
  });

  test('a block past the bound is refused', () => {
    const saved = new Map(Array.from({ length: MAX_BLOCKED }, (_, n) => [`/blocked/${n}`, true]));
    expect(block(saved, [phone])).toEqual([{ type: 'refuse', reason: 'too-many-blocked' }]);
  });
});

describe('a label', () => {
  test('in `tell` follows its changes at once', async () => {
    const [ann, bob, cat] = await three();
    await ann.node.pals.meet(bob.id, ['family']);
    await ann.app.configure({ tell: { label: 'family' } });
    expect(await say(ann, 'first', cat.id)).toBe('no-label');
    await ann.node.pals.part(bob.id, ['family']);
    expect(await say(ann, 'second', bob.id)).toBe('no-label');
    await ann.node.pals.meet(cat.id, ['family']);
    await reaches(ann, cat);
    await ann.app.configure({ tell: 'mutuals' });
    await reaches(ann, bob);
    expect([wordsOf(bob), wordsOf(cat)]).toEqual([['first'], []]);
  });

  test('in `tell` lets a friend get a message that is published right after `meet`', async () => {
    const [ann, bob] = await three();
    await Promise.all([refusalAt(bob), ann.app.configure({ tell: { label: 'family' } })]);
    await ann.app.publish('line', 'before');
    await ann.node.pals.meet(bob.id, ['family']);
    await ann.app.publish('line', 'after');
    await reaches(ann, bob);
    expect(wordsOf(bob)).toEqual(['after']);
  });

  test('can be given by a handler that waits for `meet`', async () => {
    const [{ node }, bob] = await three();
    const agent: Agent = { onPoke: () => from(node.pals.meet(bob.id, ['family'])).pipe(ignoreElements()) };
    await (await node.run('labeller', withGossip(agent, { marks }))).poke('label', null);
    expect(node.pals.targets('family')).toEqual([bob.id]);
  });

  test('in `hear` follows its changes, and brings the backlog that the friend holds', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await person(network, { hear: { label: 'family' } }), await person(network)];
    await befriend(ann.node, bob.node);
    expect(await say(bob, 'first', ann.id)).toBe('not-listening');
    await ann.node.pals.meet(bob.id, ['family']);
    await reaches(bob, ann);
    expect(wordsOf(ann)).toEqual(['first']);
  });
});

test('`pals` are those whom we added and those who added us, and no stranger', async () => {
  const network = new TestNetwork();
  const ann = await person(network, { hear: 'pals', tell: 'pals' });
  const open = { hear: 'anybody', tell: 'anybody' } as const;
  const [target, leeche, stranger] = [
    await person(network, open),
    await person(network, open),
    await person(network, open),
  ];
  for (const { node } of [target, leeche, stranger]) await befriend(ann.node, node);
  const away = next(ann.node.pals.changes$, ({ type }) => type === 'away');
  await target.node.pals.part(ann.id);
  await away;
  await ann.node.pals.part(leeche.id);
  for (const pal of [target, leeche]) {
    await reaches(ann, pal);
    await reaches(pal, ann);
  }
  const gone = next(ann.node.pals.changes$, ({ type, peer }) => type === 'away' && peer === stranger.id);
  await stranger.node.pals.part(ann.id);
  await gone;
  await ann.node.pals.part(stranger.id);
  await ann.app.publish('line', 'queued behind both changes');
  expect(ann.app.peek(`/x/~/gossip/refusal/${stranger.id}`)).toBe('not-a-pal');
});

describe('options from Urbit', () => {
  test('with `pinConfig`, the config of the first start stays', async () => {
    const network = new TestNetwork();
    const { node } = await person(network, { hops: 2, pinConfig: true });
    await node.close();
    const { app } = await person(network, { hops: 5, tell: 'anybody', pinConfig: true }, node.remains);
    expect(await next(app.config$)).toEqual({ hops: 2, hear: 'mutuals', tell: 'mutuals', pass: false });
  });

  test('`passWithOneHop` is refused, with its remedy', async () => {
    const options = { hops: 2, pass: true, passWithOneHop: true };
    await expect(person(new TestNetwork(), options)).rejects.toThrow(/passWithOneHop.*Give `hops: 2` or more/);
  });
});
