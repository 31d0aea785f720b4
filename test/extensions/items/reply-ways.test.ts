import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { MAX_STRANGER_BYTES, ReplyRoom } from '../../../src/extensions/items/core/reply-room.ts';
import { OWN_POKE, REPLY_POKE } from '../../../src/extensions/items/format/item-names.ts';
import { authorKeys, replierKeys, sealReply } from '../../../src/extensions/items/format/reply-format.ts';
import { DIRECT_POKE } from '../../../src/marks/reserved-paths.ts';
import { BOB, candidateOf, CAT, LoneCore, NOW, OUR, PHONE, scope, seedOf, STRANGER, TTL_MS } from './lone-core.ts';

const [DAN, EVE, FAY] = [...'678'].map((digit) => digit.repeat(64)) as [PeerId, PeerId, PeerId];
const DAY_MS = 86_400_000;
const lasting = candidateOf('tent', 1, 0, NOW + 9 * DAY_MS);
const offer = candidateOf('tent', 1);
const { address } = offer.version.head;
const keys = replierKeys(scope, address, offer.version.replyKey, seedOf('replier'))!;
const poked = (node: LoneCore) =>
  node.take().flatMap((effect) => (effect.type === 'poke' && effect.mark !== 'gossip-item-own' ? effect.peer : []));

function question(sentAt = NOW, bytes = 1): Uint8Array {
  const header = { to: address, expires: NOW + TTL_MS, nonce: new Uint8Array(16) };
  return sealReply(keys, header, { mark: 'direct', payload: new Uint8Array(bytes), sentAt }).bytes;
}

function holder(by: PeerId | undefined, pass = false, item = offer): LoneCore {
  const node = new LoneCore();
  node.config.pass = pass;
  node.core.resumed(true);
  node.core.received({ ...item, by }, { from: BOB, reach: 2, epoch: 0 });
  const copies = [{ from: FAY, reach: 0 }, ...[STRANGER, DAN, BOB, EVE, FAY].map((from) => ({ from, reach: 1 }))];
  node.core.copied({ raised: new Map(), senders: new Map([[item.rumor.id.slice(0, 32), copies]]) });
  node.take();
  return node;
}

function ask({ core: { conversations } }: LoneCore): string {
  return conversations.send(conversations.addressee(address)!, 'direct', Uint8Array.of(0), undefined);
}

test.each([
  { name: "a friend's item", by: CAT, own: [BOB, CAT], forwarded: [BOB, CAT] },
  { name: 'an unsigned item', own: [BOB, DAN, EVE], forwarded: [BOB] },
  { name: "a stranger's item", by: STRANGER, own: [BOB, DAN, EVE, STRANGER], forwarded: [BOB] },
  { name: "a friend's item under `pass`", by: CAT, pass: true, own: [BOB], forwarded: [BOB] },
])('own and forwarded replies to $name take their ways', ({ by, pass, own, forwarded }) => {
  const node = holder(by, pass);
  ask(node);
  expect(poked(node)).toEqual(own);
  node.core.poked(REPLY_POKE, question(), FAY);
  expect(poked(node)).toEqual(forwarded);
});

test('under `pass`, a reply takes one spare way after each day without an answer, across restarts', () => {
  const node = holder(CAT, true, lasting);
  ask(node);
  const ways = [DAY_MS - 1, DAY_MS, 2 * DAY_MS, 3 * DAY_MS].map((laterMs) => {
    node.restart();
    node.core.advance(NOW + laterMs);
    return poked(node);
  });
  expect(ways).toEqual([[], [DAN], [EVE], []]);
});

test('under `pass`, an answered reply takes no spare way', () => {
  const node = holder(CAT, true, lasting);
  const to = ask(node);
  const { conversation, until } = node.core.context.letters.get(to)!;
  const header = { to, expires: until, nonce: new Uint8Array(16) };
  const content = { mark: 'direct', payload: Uint8Array.of(0), sentAt: NOW + 1 };
  const answer = sealReply(authorKeys(scope, address, seedOf('tent'), conversation)!, header, content);
  node.core.poked(REPLY_POKE, answer.bytes, BOB);
  node.take();
  node.core.advance(NOW + DAY_MS);
  expect([poked(node), node.core.context.silences.size]).toEqual([[], 0]);
});

test("a device opens a question that it has forwarded ahead of the item's secret", () => {
  const node = holder(undefined);
  node.core.poked(REPLY_POKE, question(), FAY);
  const secret = { seed: seedOf('tent'), mark: 'offer', key: 'tent', version: 1, labels: [], until: NOW + TTL_MS };
  node.core.poked(OWN_POKE, [{ type: 'secret', address, ...secret }], PHONE);
  expect([...node.core.context.letters.all()].map(([, { via }]) => via)).toEqual([FAY]);
});

test("a device forwards its sibling's question once, although it has the record of it", () => {
  const [sibling, node] = [holder(undefined, true), holder(undefined, true)];
  sibling.core.acknowledged('reply', ask(sibling), BOB, undefined);
  const pokes = sibling.take().filter((effect) => effect.type === 'poke');
  for (const { mark, data } of pokes) if (mark === OWN_POKE) node.core.poked(mark, data, PHONE);
  const sealed = pokes.find(({ mark }) => mark === REPLY_POKE)?.data;
  for (const from of [CAT, DAN]) for (const one of [sibling, node]) one.core.poked(REPLY_POKE, sealed, from);
  expect([poked(sibling), poked(node)]).toEqual([[], [BOB]]);
});

test.each([undefined, 'blocked'])(
  'a direct reply that only a friend has waits for its mailbox (refusal: %s)',
  (refused) => {
    const node = holder(STRANGER);
    const { core } = node;
    const id = ask(node);
    core.acknowledged('reply', id, BOB, undefined);
    expect([core.context.letters.get(id)?.state, core.conversations.own.unconfirmed]).toEqual(['waiting', 0]);
    core.acknowledged('direct', id, STRANGER, refused);
    expect(core.context.letters.get(id)?.state).toBe('left');
  },
);

test('one way confirms a reply, and a mailbox hides no refusal by all friends', () => {
  const node = holder(STRANGER);
  const { core } = node;
  const id = ask(node);
  expect(core.conversations.own.unconfirmed).toBe(1);
  core.acknowledged('direct', id, STRANGER, undefined);
  expect(core.conversations.own.unconfirmed).toBe(0);
  for (const friend of [BOB, DAN, EVE]) {
    expect(core.context.letters.get(id)?.reason).toBeUndefined();
    core.acknowledged('reply', id, friend, 'no-route');
  }
  expect(core.context.letters.get(id)).toMatchObject({ state: 'left', reason: 'no-route' });
  core.acknowledged('direct', id, STRANGER, 'full');
  expect(core.context.letters.get(id)).toMatchObject({ state: 'failed', reason: 'full' });
});

test("under `pass`, a reply's time does not tell when it was written", () => {
  const node = holder(undefined, true);
  node.core.advance(NOW + 12_345);
  expect(node.core.context.letters.get(ask(node))?.sentAt).toBe(NOW);
});

test('a batch beyond the bound of routes is forwarded only once', () => {
  const node = holder(undefined, true);
  const batch = Array.from({ length: 300 }, (_, at) => question(at, 8_000));
  for (const from of [CAT, DAN]) for (const bytes of batch) node.core.poked(REPLY_POKE, bytes, from);
  expect(poked(node)).toHaveLength(300);
});

test.each(['a holder', 'the author'])('%s silently drops a direct reply that its bringer has not signed', (role) => {
  const node = holder(undefined);
  const { secrets, letters } = node.core.context;
  const secret = { seed: seedOf('tent'), mark: 'offer', key: 'tent', version: 1, labels: [], until: NOW + TTL_MS };
  if (role === 'the author') secrets.set(address, secret);
  expect([node.core.poked(DIRECT_POKE, question(), STRANGER), letters.size, poked(node)]).toEqual([undefined, 0, []]);
  node.core.poked(REPLY_POKE, question(), CAT);
  expect(letters.size + poked(node).length).toBe(1);
});

test('one stranger leaves room for the others, and all strangers leave room for friends', () => {
  const { context } = new LoneCore().core;
  const room = new ReplyRoom(context);
  const shareOf = (at: number): string => room.shareOfDirect(STRANGER) + at;
  const letter = { mark: 'direct', sentAt: NOW, until: NOW + 1, item: address, conversation: '', via: OUR };
  const payload = new Uint8Array(MAX_STRANGER_BYTES - 256);
  const fill = (at: number) =>
    context.letters.set(`${at}`, { ...letter, payload, isMine: false, isShown: true, share: shareOf(at) });
  fill(0);
  expect([room.fits(shareOf(0), 1), room.fits(shareOf(32), 1)]).toEqual([false, true]);
  for (let at = 1; at < 32; at += 1) fill(at);
  expect([room.fits(shareOf(32), 1), room.fits(room.shareOfDirect(BOB), 1)]).toEqual([false, true]);
});
