import { expect, jest, test } from '@jest/globals';
import { MAX_EXPIRED_BYTES } from '../../../src/extensions/items/core/expired-replies.ts';
import { RECORD_BYTES } from '../../../src/extensions/items/core/reply-routes.ts';
import { FINAL, signHead } from '../../../src/extensions/items/format/item-format.ts';
import { HEAD_POKE, REPLY_POKE } from '../../../src/extensions/items/format/item-names.ts';
import { authorKeys, replierKeys, sealReply } from '../../../src/extensions/items/format/reply-format.ts';
import { BOB, candidateOf, LoneCore, NOW, PHONE, scope, seedOf, TTL_MS } from './lone-core.ts';

const day = (number: number): number => NOW + number * 86_400_000;
const { address } = candidateOf('kite', 1).version.head;
const words = { mark: 'answer', payload: Uint8Array.of(0), sentAt: NOW };
const nonce = new Uint8Array(16);

/** The user has asked about an item that expires on day 30, and has the author's answer. */
function conversation() {
  const node = new LoneCore();
  node.receive(candidateOf('kite', 1, 0, day(30)));
  const author = node.core.conversations.addressee(address)!;
  const question = node.core.conversations.send(author, 'answer', words.payload, undefined);
  const keys = authorKeys(scope, address, seedOf('kite'), author.keys.conversation)!;
  const answer = sealReply(keys, { to: question, expires: day(30), nonce }, words);
  node.core.poked(REPLY_POKE, answer.bytes, BOB);
  return { node, author, question, answer: answer.id };
}

function renewOn(node: LoneCore, number: number): void {
  node.core.advance(day(number));
  node.restart();
  node.core.advance(day(number));
  node.receive(candidateOf('kite', 9, 0, day(number + 20)));
}

const listedBy = ({ core }: LoneCore): Set<string> => new Set([...core.context.letters.all()].map(([id]) => id));

test('replies end with their item, and return with a renewal that comes within 30 days, also after a restart', () => {
  const { node, question, answer } = conversation();
  node.core.advance(day(30));
  expect(listedBy(node).size).toBe(0);
  renewOn(node, 59);
  node.core.advance(day(78));
  expect(listedBy(node)).toEqual(new Set([question, answer]));
  expect(node.core.context.expiredLetters.size).toBe(0);
});

test('expired replies wait for 30 days from the end of the latest version that the node has had', () => {
  const { node } = conversation();
  node.receive(candidateOf('kite', 2, 0, day(55)));
  renewOn(node, 84);
  expect(listedBy(node).size).toBe(2);
});

test('without a renewal, nothing of a reply is saved after 30 more days and the lag of deletion', () => {
  const { node, question, answer } = conversation();
  node.core.advance(day(62));
  node.take();
  expect([...node.saved.keys()].filter((key) => key.includes(question) || key.includes(answer))).toEqual([]);
});

test('the replies about a withdrawn item are deleted at its expiry', () => {
  const { node } = conversation();
  node.core.poked(HEAD_POKE, signHead(scope, seedOf('kite'), FINAL, day(30)).bytes, BOB);
  node.core.advance(day(30));
  expect([listedBy(node).size, node.core.context.expiredLetters.size]).toEqual([0, 0]);
});

test.each([
  [0, []],
  [1, [PHONE]],
])(
  "an author's device holds %i expired replies, depending on whether another could renew the item",
  (count, others) => {
    const { core } = new LoneCore();
    jest.spyOn(core.context.peers, 'devicesOf').mockReturnValue(others);
    const draft = { mark: 'offer', key: 'a', payload: words.payload, ttlMs: TTL_MS, isSigned: false, hops: undefined };
    const { address: item } = core.own.publish(draft, () => undefined);
    const keys = replierKeys(scope, item, core.context.entries.get(item)!.current!.replyKey, seedOf('replier'))!;
    core.poked(REPLY_POKE, sealReply(keys, { to: item, expires: NOW + TTL_MS, nonce }, words).bytes, BOB);
    core.advance(NOW + TTL_MS);
    expect(core.context.expiredLetters.size).toBe(count);
  },
);

test('an expired reply that the app has removed does not return', () => {
  const { node, question, answer } = conversation();
  node.core.advance(day(30));
  node.core.conversations.remove(answer);
  renewOn(node, 35);
  expect(listedBy(node)).toEqual(new Set([question]));
});

test.each([true, false])('a reply that returns goes to the handlers only if they have not had it: %s', (isShown) => {
  const { node, answer } = conversation();
  node.core.context.letters.patch(answer, { isShown });
  renewOn(node, 35);
  expect(node.core.context.notices.has(answer)).toBe(!isShown);
});

test.each([
  ['failed', {}],
  ['left', { isWithFriend: true }],
  ['left', { state: 'left' }],
] as const)('an own reply returns as `%s` if it expired with %j, and is not unconfirmed', (state, change) => {
  const { node, question } = conversation();
  node.core.context.letters.patch(question, change);
  renewOn(node, 35);
  expect([node.core.context.letters.get(question)?.state, node.core.conversations.own.unconfirmed]).toEqual([state, 0]);
});

test('expired replies are bounded, at the cost of the sender who takes the most room', () => {
  const { node, author, answer } = conversation();
  const payload = new Uint8Array(8_192);
  for (let sent = 0; sent < 520; sent += 1) node.core.conversations.send(author, 'answer', payload, undefined);
  renewOn(node, 35);
  const large = [...node.core.context.letters.all()].filter(([, letter]) => letter.payload.length === payload.length);
  expect(large).toHaveLength(Math.floor(MAX_EXPIRED_BYTES / (RECORD_BYTES + payload.length)));
  expect(listedBy(node)).toContain(answer);
});
