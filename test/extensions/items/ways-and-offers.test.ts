/** The peers that an item core chooses for versions and replies. */
import { expect, jest, test } from '@jest/globals';
import type { Flood } from '../../../src/extensions/items/core/own-items.ts';
import { REPLY_POKE } from '../../../src/extensions/items/format/item-names.ts';
import { replierKeys, sealReply } from '../../../src/extensions/items/format/reply-format.ts';
import { BOB, candidateOf, CAT, LoneCore, NOW, PHONE, scope, seedOf, TTL_MS } from './lone-core.ts';

const first = candidateOf('tent', 1);
const second = candidateOf('tent', 2);
const { address } = first.version.head;

function peersOfReply(node: LoneCore, to: string): unknown[] {
  const { conversations } = node.core;
  node.take();
  conversations.send(conversations.addressee(to)!, 'answer', Uint8Array.of(0), undefined);
  return node.take().flatMap((effect) => (effect.type === 'poke' && effect.mark === REPLY_POKE ? effect.peer : []));
}

test('a copy of a question adds no way for the answer if a known friend or an own device brings it', () => {
  const node = new LoneCore();
  const until = NOW + TTL_MS;
  node.core.context.secrets.set(address, {
    seed: seedOf('tent'),
    mark: 'offer',
    key: 'tent',
    version: 1,
    labels: [],
    until,
  });
  const keys = replierKeys(scope, address, first.version.replyKey, seedOf('replier'))!;
  const header = { to: address, expires: until, nonce: new Uint8Array(16) };
  const question = sealReply(keys, header, { mark: 'answer', payload: Uint8Array.of(0), sentAt: NOW });
  for (const from of [BOB, BOB, PHONE, CAT, CAT]) node.core.poked(REPLY_POKE, question.bytes, from);
  expect(node.core.context.letters.get(question.id)).toMatchObject({ via: BOB, otherVias: [CAT] });
  expect(peersOfReply(node, question.id)).toEqual([BOB, CAT]);
});

test.each([
  { name: 'the friend who has brought the latest version', from: CAT, way: CAT },
  { name: 'a friend, although an own device has brought the latest version', from: PHONE, way: BOB },
])('a reply goes first to $name', ({ from, way }) => {
  const node = new LoneCore();
  node.receive(first, BOB);
  node.receive(second, from);
  expect(peersOfReply(node, address)[0]).toBe(way);
});

test('an item for a label floods, and so can take a proxy, only while `tell` names that label', () => {
  const node = new LoneCore();
  node.config.pass = true;
  const draft = { mark: 'offer', key: 'tent', payload: Uint8Array.of(0), ttlMs: TTL_MS, isSigned: false, hops: 2 };
  const flood = jest.fn<Flood>();
  for (const tell of [{ label: 'family' }, 'mutuals', { label: 'work' }] as const) {
    node.config.tell = tell;
    node.core.own.publish(draft, flood);
  }
  expect(flood.mock.calls.map(([, , hops]) => hops !== 0)).toEqual([true, false, false]);
});

test('a version is not offered while the head of a newer one waits for its flood', () => {
  const offersAfter = ({ version, rumor }: typeof first): number => {
    const node = new LoneCore();
    node.config.hops = 3;
    jest.spyOn(node.core.context.gossip, 'isPassing').mockImplementation((id) => id === second.rumor.id);
    node.config.pass = true;
    node.core.received(first, { from: BOB, reach: 2, epoch: node.core.audience.epoch });
    node.core.store.bury(version.head, BOB, rumor.id);
    node.take();
    node.core.greet(CAT);
    return node.take().filter((effect) => 'id' in effect && effect.id === first.rumor.id).length;
  };
  expect([offersAfter(first), offersAfter(second)]).toEqual([1, 0]);
});
