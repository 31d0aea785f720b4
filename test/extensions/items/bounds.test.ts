/** Each bound of the item core evicts by a saved time, and says so. */
import { expect, test } from '@jest/globals';
import type { AgentEvent, PeerId } from '../../../src/index.ts';
import { MAX_FORMER_STRANGERS } from '../../../src/extensions/items/core/audience.ts';
import { MAX_SIGNERS } from '../../../src/extensions/items/core/item-store.ts';
import type { LocalLetter } from '../../../src/extensions/items/core/records.ts';
import { MAX_LETTER_BYTES, ReplyRoom } from '../../../src/extensions/items/core/reply-room.ts';
import { MAX_ROUTE_BYTES, ReplyRoutes } from '../../../src/extensions/items/core/reply-routes.ts';
import { MAX_BARE_ENTRIES } from '../../../src/extensions/items/core/room.ts';
import { BOB, candidateOf, CAT, LoneCore, NOW, STRANGER, TTL_MS } from './lone-core.ts';

function eventsOf(node: LoneCore): readonly AgentEvent[] {
  return node.take().flatMap((one) => (one.type === 'report' && one.report.type === 'event' ? one.report.event : []));
}

/** Two of them fit a room. */
function addReplies({ core }: LoneCore, times: readonly number[], change: Partial<LocalLetter> = {}): void {
  const content = { mark: 'answer', payload: new Uint8Array(MAX_LETTER_BYTES / 3), by: CAT, until: NOW + 1 };
  const letter = { ...content, item: '', conversation: '', isMine: false, isShown: true, share: BOB, ...change };
  for (const sentAt of times) core.context.letters.set(`${sentAt}`, { ...letter, sentAt });
}

test.each([
  ['the oldest', NOW - 2, 'old'],
  ['one that is dated in the future', 2 * NOW, 'other'],
])('after a restart, a full node evicts of an author’s items %s', (_, version, evicted) => {
  const node = new LoneCore();
  const receive = (name: string, number: number): void => {
    const candidate = candidateOf(name, number);
    node.receive({ ...candidate, rumor: { ...candidate.rumor, bytes: new Uint8Array(400_000) } });
  };
  receive('old', NOW - 3);
  receive('other', version);
  node.restart();
  receive('new', NOW - 1);
  expect(eventsOf(node)).toMatchObject([{ name: 'evicted', detail: [candidateOf(evicted, 1).version.head.address] }]);
});

test.each([
  ['that are listed', {}, false],
  ['of a blocked person', { by: STRANGER }, true],
  ['that `incoming` has dropped', { isShown: false }, true],
  ['that an update cannot read', { mark: 'refused' }, true],
])('replies %s leave room for others: %j, %s', (_, change, fits) => {
  const node = new LoneCore();
  node.blocked.add(STRANGER);
  addReplies(node, [1, 2], change);
  expect(new ReplyRoom(node.core.context).fits(BOB, MAX_LETTER_BYTES / 2)).toBe(fits);
});

test('a block moves replies to the room that evicts the oldest', () => {
  const node = new LoneCore();
  addReplies(node, [2, 1, 3]);
  node.blocked.add(CAT);
  node.core.conversations.trustChanged();
  expect(eventsOf(node)).toMatchObject([{ name: 'evicted', detail: ['1'] }]);
});

test('the oldest of too many expired replies is reported', () => {
  const node = new LoneCore();
  addReplies(node, [2, 1, 3]);
  node.core.advance(NOW + 1);
  expect(eventsOf(node)).toMatchObject([{ name: 'evicted', detail: ['1'] }]);
});

test('the oldest of too many early replies is reported, also after restarts', () => {
  const node = new LoneCore();
  for (const at of [1, 2, 3]) {
    node.restart();
    node.core.advance(NOW + at);
    const reply = { id: `${at}`, expires: NOW + TTL_MS, bytes: new Uint8Array(MAX_ROUTE_BYTES / 3) };
    new ReplyRoutes(node.core.context).holdEarly(reply as never, BOB);
  }
  expect(eventsOf(node)).toMatchObject([{ name: 'evicted', detail: ['1'] }]);
});

test('the oldest of too many tombstones is reported', () => {
  const node = new LoneCore();
  const { head } = candidateOf('kite', 1).version;
  for (let at = 0; at <= MAX_BARE_ENTRIES; at += 1)
    node.core.store.bury({ ...head, address: `${at}`, keepUntil: NOW + (at === 7 ? 1 : 2) }, BOB);
  expect(eventsOf(node)).toMatchObject([{ name: 'evicted', detail: ['7'] }]);
});

test('the earliest of too many former strangers is reported, also after a restart', () => {
  const node = new LoneCore();
  for (let at = 0; at <= MAX_FORMER_STRANGERS; at += 1) {
    if (at === MAX_FORMER_STRANGERS) node.restart();
    node.core.context.standings.set(`${at}`, { isStranger: true });
    node.core.audience.dismiss(`${at}` as PeerId);
  }
  expect(eventsOf(node)).toMatchObject([{ name: 'evicted', peer: '0' }]);
});

test('an item with too many signers keeps a blocked one, and reports the one that it forgets', () => {
  const node = new LoneCore();
  node.blocked.add('0' as PeerId);
  for (let at = 0; at <= MAX_SIGNERS; at += 1) node.receive({ ...candidateOf('kite', at + 1), by: `${at}` as PeerId });
  expect(eventsOf(node)).toMatchObject([{ name: 'evicted', peer: '1' }]);
});
