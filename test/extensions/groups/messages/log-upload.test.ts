/** The entries that a keeper gets next, given its summary. */
import { expect, test } from '@jest/globals';
import { entriesFor } from '../../../../src/extensions/groups/messages/log-upload.ts';
import { MessageLog } from '../../../../src/extensions/groups/messages/message-log.ts';
import { linesOf, MAX_GAPS } from '../../../../src/extensions/groups/messages/version-vector.ts';
import { idOf } from '../support/members.ts';

const ann = idOf(1);

/** The next delta from a log of 200 entries of one byte, of which only the last is unconfirmed. */
function nextDelta(line: readonly number[], maxBytes: number): number[] {
  const log = new MessageLog(() => Infinity);
  for (let number = 1; number <= 200; number += 1)
    log.add({ author: ann, number, at: 0, order: number, data: null, link: '', signed: new Uint8Array(1) });
  const entries = entriesFor({ our: ann, log, unconfirmedData: { confirmed: 199 } }, { [ann]: line }, maxBytes);
  return entries.map(({ number }) => number);
}

test('an unconfirmed entry goes ahead only of a history that needs several deltas', () => {
  expect(nextDelta([0, 197], 2)).toEqual([200]);
  expect(nextDelta([0, 197], 3)).toEqual([198, 199, 200]);
});

test('no entry goes ahead while the summary has no room for another gap', () => {
  const gaps = Array.from({ length: MAX_GAPS }, (_, i) => [2 * i + 1, 2 * i + 1]);
  expect(nextDelta([0, 197, ...gaps.flat()], 2)).toEqual([1, 3]);
});

test.each([[[-1, 5]], [[0, 1.5]], [[0, 5, 2]], [[]]])('the malformed line %j of a summary is skipped', (line) => {
  expect([...linesOf({ [ann]: [0, 5], [idOf(2)]: line }).keys()]).toEqual([ann]);
});
