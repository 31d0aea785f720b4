import { expect, jest, test } from '@jest/globals';
import { uintBytes } from '../../../src/base/crypto/labelled-keys.ts';
import { NO_HOST } from '../../../src/base/wrapper-host.ts';
import { MAX_ROUTE_BYTES } from '../../../src/extensions/items/core/reply-routes.ts';
import { MAX_LETTER_BYTES } from '../../../src/extensions/items/core/reply-room.ts';
import { declaredHopsOf, keepUntilOf } from '../../../src/extensions/items/format/declared-hops.ts';
import { MAX_BARE_ENTRIES } from '../../../src/extensions/items/core/room.ts';
import { FINAL, keyBytes, signHead } from '../../../src/extensions/items/format/item-format.ts';
import { HEAD_POKE, OWN_POKE, REPLY_POKE } from '../../../src/extensions/items/format/item-names.ts';
import { replierKeys, sealReply } from '../../../src/extensions/items/format/reply-format.ts';
import { ChangeGuard } from '../../../src/extensions/items/change-guard.ts';
import { ItemNotices } from '../../../src/extensions/items/item-notices.ts';
import { BOB, candidateOf, CAT, LoneCore, NOW, PHONE, scope, seedOf, STRANGER, TTL_MS } from './lone-core.ts';

const first = candidateOf('kite', 1);
const { address } = first.version.head;
const withdrawal = signHead(scope, seedOf('kite'), FINAL, NOW + TTL_MS);
const currentIn = ({ core }: LoneCore): unknown => core.context.entries.get(address)?.current?.id;

test('a withdrawal retracts the version, and goes to all who were offered it', () => {
  const node = new LoneCore();
  node.receive(first);
  node.core.poked(HEAD_POKE, withdrawal.bytes, BOB);
  expect(node.take()).toMatchObject([
    { type: 'poke', data: [{ type: 'via', address, via: BOB }] },
    { type: 'retract', id: first.rumor.id },
    { type: 'poke', peer: BOB, data: withdrawal.bytes },
    { type: 'poke', peer: CAT, data: withdrawal.bytes, lastsUntilMs: NOW + TTL_MS },
    { type: 'report', report: { type: 'ended' } },
  ]);
});

test('a version that comes after its withdrawal is retracted, and the tombstone follows it both ways', () => {
  const node = new LoneCore();
  node.core.poked(HEAD_POKE, withdrawal.bytes, CAT);
  node.restart();
  node.receive(first);
  expect(node.take()).toMatchObject([{ type: 'retract', id: first.rumor.id }, { peer: BOB }, { peer: CAT }]);
  expect(currentIn(node)).toBeUndefined();
});

test("a live version's own head does not censor it, before or after", () => {
  const node = new LoneCore();
  node.core.poked(HEAD_POKE, first.version.head.bytes, CAT);
  node.receive(first);
  node.core.poked(HEAD_POKE, first.version.head.bytes, CAT);
  node.core.advance(NOW + TTL_MS - 1);
  expect(currentIn(node)).toBe(first.rumor.id);
});

test('an expired version is retracted, no earlier one returns, and at last nothing of the item is saved', () => {
  const node = new LoneCore();
  const brief = candidateOf('kite', 2, 0, NOW + 10);
  node.receive(brief);
  node.core.advance(NOW + 10);
  const retraction = { type: 'retract', id: brief.rumor.id };
  expect(node.take()).not.toContainEqual(retraction);
  node.core.advance(NOW + 10 + 2 * 86_400_000);
  expect(node.take()).toContainEqual(retraction);
  node.receive(first);
  expect(currentIn(node)).toBeUndefined();
  node.core.context.notices.delete(address);
  node.core.advance(NOW + TTL_MS + 2 * 86_400_000);
  node.take();
  expect([...node.saved.keys()].filter((key) => key.includes(address))).toEqual([]);
});

test("one friend's tombstones are bounded, and displace no other friend's", () => {
  const { core } = new LoneCore();
  core.poked(HEAD_POKE, withdrawal.bytes, CAT);
  for (let at = 0; at < MAX_BARE_ENTRIES + 10; at += 1) core.store.bury({ ...withdrawal, address: `${at}` }, BOB);
  const { entries } = core.context;
  expect([entries.size, entries.has(address), entries.has('9')]).toEqual([MAX_BARE_ENTRIES + 1, true, false]);
});

test("one friend's routes are bounded, and displace no other friend's", () => {
  const node = new LoneCore();
  node.receive(first, PHONE);
  const junk = (number: number): Uint8Array =>
    Uint8Array.of(...keyBytes(address), ...uintBytes(number, 32), ...uintBytes(NOW + 1, 8), ...new Uint8Array(8_000));
  node.core.poked(REPLY_POKE, junk(0), CAT);
  for (let at = 1; at < 300; at += 1) node.core.poked(REPLY_POKE, junk(at), BOB);
  const [cats, ...bobs] = [...node.core.context.routes.all()].map(([, route]) => route);
  expect(cats).toMatchObject({ via: CAT, bytes: junk(0) });
  expect(bobs.filter(({ bytes }) => bytes)).toHaveLength(Math.floor((MAX_ROUTE_BYTES - 299 * 256) / junk(0).length));
});

test('a stranger leaves no tombstone of an unknown item, a forged head is refused, and only own devices send seeds', () => {
  const node = new LoneCore();
  node.core.poked(HEAD_POKE, withdrawal.bytes, STRANGER);
  const forged = withdrawal.bytes.map((byte, at) => (at === 100 ? byte ^ 1 : byte));
  const secret = {
    type: 'secret',
    address,
    seed: seedOf('kite'),
    mark: 'offer',
    key: 'a',
    version: 1,
    labels: [],
    until: NOW + 1,
  };
  const refusals = [node.core.poked(HEAD_POKE, forged, BOB), node.core.poked(OWN_POKE, [secret], BOB)];
  const { entries, secrets } = node.core.context;
  expect([...refusals, entries.size, secrets.size]).toEqual(['bad-head', 'forbidden', 0, 0]);
  node.core.poked(OWN_POKE, [secret], PHONE);
  expect(secrets.size).toBe(1);
});

test('an author takes a reply once, even after its removal, and none that outlasts the item or comes after it', () => {
  const node = new LoneCore();
  const draft = { mark: 'offer', key: 'a', payload: Uint8Array.of(0), ttlMs: TTL_MS, isSigned: false, hops: undefined };
  node.core.own.publish(draft, () => undefined);
  const [item, entry] = [...node.core.context.entries.all()][0]!;
  const keys = replierKeys(scope, item, entry.current!.replyKey, seedOf('replier'))!;
  const words = { mark: 'answer', payload: Uint8Array.of(0), sentAt: NOW };
  const [good, late, overlong] = [NOW + TTL_MS, NOW + 1, NOW + TTL_MS + 1].map((expires) =>
    sealReply(keys, { to: item, expires, nonce: new Uint8Array(16) }, words),
  );
  for (const { bytes } of [overlong!, good!, good!]) node.core.poked(REPLY_POKE, bytes, BOB);
  expect([...node.core.context.letters.all()].map(([id]) => id)).toEqual([good!.id]);
  node.core.conversations.remove(good!.id);
  node.restart();
  node.core.poked(REPLY_POKE, good!.bytes, BOB);
  expect(node.core.context.letters.size).toBe(0);
  node.core.advance(NOW + TTL_MS);
  node.core.poked(REPLY_POKE, late!.bytes, BOB);
  expect(node.core.context.letters.size).toBe(0);
});

test("one friend's unread replies are bounded, and displace no other friend's", () => {
  const node = new LoneCore();
  const { context, conversations } = node.core;
  const words = { mark: 'answer', payload: new Uint8Array(MAX_LETTER_BYTES / 3), sentAt: NOW, until: NOW + 1 };
  for (const [at, share] of [CAT, BOB, BOB, BOB].entries()) {
    context.letters.set(`${at}`, { ...words, item: address, conversation: '', isMine: false, isShown: false, share });
    conversations.setAside(`${at}`);
  }
  expect([...context.letters.all()].map(([id]) => id)).toEqual(['0', '2', '3']);
  expect(node.take()).toMatchObject([{ report: { event: { name: 'evicted', count: 1, detail: ['1'] } } }]);
});

test.each([
  ['a friend take it to the others', CAT, [BOB]],
  ['another own device take it to no friend', PHONE, []],
])('for an unsigned labelled version, more hops from %s, in either order', (_, from, readers) => {
  for (const order of ['slice', 'toReversed'] as const) {
    const node = new LoneCore();
    const arrive = () => node.core.received(first, { from: BOB, hopsFrom: BOB, reach: 0, epoch: 0 });
    const raise = () => node.core.offers.raised(first.rumor.id.slice(0, 32), { from, reach: 2 });
    for (const step of [arrive, raise][order]()) step();
    node.restart();
    for (const peer of [BOB, CAT]) node.core.greet(peer);
    expect(node.take().flatMap((effect) => (effect.type === 'answer' ? effect.to : []))).toEqual(readers);
  }
});

test.each([
  ['the same limit', {}, undefined, 2],
  ['a lower limit', {}, 2, 0],
  ['one hop', {}, 1, undefined],
  ['a label', { tell: { label: 'family' } }, undefined, undefined],
  ["the user's own `hops`", { hops: 2 }, undefined, undefined],
  ['`pass` turned off', { pass: false }, undefined, undefined],
])("under `pass`, an edit with %s inherits only its due of the item's reach", (_, change, hops, inherited) => {
  const { core, config } = new LoneCore();
  const draft = { mark: 'offer', key: 'a', payload: Uint8Array.of(0), ttlMs: TTL_MS, isSigned: false, hops: undefined };
  Object.assign(config, { pass: true, hops: 3 });
  const { address: item } = core.own.publish(draft, () => undefined);
  core.context.entries.patch(item, { reach: 2 });
  Object.assign(config, change);
  core.own.publish({ ...draft, hops }, () => undefined);
  expect(core.context.entries.get(item)?.declared?.reach).toBe(inherited);
});

test('a version declares no hop limit by the accident of an inherited `keepUntil`', () => {
  const declared = Array.from({ length: 64 }, (_, late) => {
    const head = { ...first.version.head, version: 1, keepUntil: keepUntilOf(1, NOW, NOW + late, undefined) };
    return declaredHopsOf({ ...first.version, head, expires: NOW });
  });
  expect(new Set(declared)).toEqual(new Set([undefined]));
});

test('a replier keeps the keys of a conversation for as long as the renewed item lasts', () => {
  const node = new LoneCore();
  const { conversations } = node.core;
  node.receive(candidateOf('kite', 1, 0, NOW + 10));
  const author = conversations.addressee(address)!;
  conversations.send(author, 'answer', Uint8Array.of(0), undefined);
  const expires = NOW + 60 * 86_400_000;
  node.receive(candidateOf('kite', 2, 0, expires));
  node.core.advance(expires - 1);
  expect(conversations.addressee(address)?.keys.conversation).toBe(author.keys.conversation);
});

test('an edit keeps the address of an item whose mark has lost its `audience`', () => {
  const { own } = new LoneCore().core;
  const draft = { mark: 'offer', key: 'a', payload: Uint8Array.of(0), ttlMs: TTL_MS, isSigned: false, hops: undefined };
  const before = own.publish({ ...draft, audience: { to: [{ person: BOB }] } }, () => undefined);
  expect(own.publish(draft, () => undefined).address).toBe(before.address);
});

test.each([
  [1, {}],
  [0, { labels: 'family' }],
  [0, { labels: [1] }],
  [0, { address: BOB }],
])("an own device's secret makes %i items ours with the change %j", (count, change) => {
  const { core } = new LoneCore();
  const item = { address, seed: seedOf('kite'), mark: 'offer', key: 'a', version: 1, until: NOW + 1 };
  core.poked(OWN_POKE, [{ type: 'secret', ...item, labels: ['family'], ...change }], PHONE);
  expect(core.context.secrets.size).toBe(count);
});

test('an event pays for a sweep only if something is due', () => {
  const node = new LoneCore();
  node.receive(first);
  const sweep = jest.spyOn(node.core.store, 'sweep');
  for (const laterMs of [1, TTL_MS - 1, TTL_MS]) node.core.advance(NOW + laterMs);
  expect(sweep).toHaveBeenCalledTimes(1);
});

test('fresh news wait until those that the last process may have died of were handled', () => {
  const node = new LoneCore();
  node.receive(first);
  node.restart();
  const notices = new ItemNotices(node.core, {} as never, {} as never, new ChangeGuard(NO_HOST));
  node.receive(candidateOf('tent', 1));
  expect(notices.take()).toMatchObject([{ ifPoison: { detail: { address } } }]);
  node.core.context.notices.delete(address);
  void notices.tell(address, { type: 'fact', mark: 'later', data: null }, {} as never);
  expect(notices.take().map((effect) => 'ifPoison' in effect)).toEqual([false]);
});
