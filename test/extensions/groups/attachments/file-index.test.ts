/** Which messages name a file, after edits, take-backs and pruning. */
import { expect, test } from '@jest/globals';
import { FileIndex } from '../../../../src/extensions/groups/attachments/file-index.ts';
import { idOf } from '../../../../src/extensions/groups/history/history.ts';
import type { Entry, MessageFields } from '../../../../src/extensions/groups/messages/message-log.ts';
import type { PeerId } from '../../../../src/base/ids.ts';

const [LAPTOP, PHONE, BOB] = ['a', 'b', 'c'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];
const photo = (digit: string) => ({ file: `${digit.repeat(64)}-9`, name: digit, type: '', key: 'k'.repeat(43) });
const FILE = photo('1').file;

function entry(author: PeerId, number: number, said: MessageFields): Entry {
  return { ...said, author, number, at: number, order: number, link: '', signed: new Uint8Array(0) };
}

const change = (author: PeerId, number: number, of: Entry, data: unknown = null): Entry =>
  entry(author, number, { data, changes: { id: idOf(of.author, of.number), isTakenBack: data === null } });

function indexOf(...entries: readonly Entry[]): FileIndex {
  const index = new FileIndex();
  index.setPeople([{ id: LAPTOP, devices: [LAPTOP, PHONE] }]);
  index.restore(entries);
  return index;
}

const sent = entry(LAPTOP, 1, { data: photo('1') });

test.each([
  { by: 'another device of its author', change: change(PHONE, 2, sent), lost: 1 },
  { by: 'somebody else', change: change(BOB, 2, sent), lost: 0 },
])('a file whose message is taken back by $by has $lost lost uses, in either order', ({ change: last, lost }) => {
  for (const index of [indexOf(sent, last), indexOf(last, sent)]) expect(index.lostUsesOf(FILE)).toHaveLength(lost);
});

test('a void message or edit neither keeps a file nor counts as sent, and a take-back finds its file', () => {
  const voids = [change(LAPTOP, 2, sent, photo('2')), entry(LAPTOP, 3, { data: photo('3') })];
  const index = new FileIndex(undefined, (one) => voids.includes(one));
  index.restore([sent, ...voids]);
  const files = ['1', '2', '3'].map((digit) => photo(digit).file);
  expect(files.map((file) => index.usesOf(file).length)).toEqual([1, 0, 0]);
  expect(index.sentBy(LAPTOP).map(({ attachment }) => attachment.name)).toEqual(['1']);
  index.add([change(LAPTOP, 4, sent), change(LAPTOP, 5, voids[1]!)]);
  expect([...index.takenBack.values()].flat()).toEqual(files);
});

test('an edit by somebody else does not keep a file that was taken back', () => {
  const other = entry(LAPTOP, 2, { data: 'text' });
  const index = indexOf(sent, other, change(BOB, 3, other, photo('1')), change(LAPTOP, 3, sent));
  expect(index.lostUsesOf(FILE)).toHaveLength(1);
});

test("taking back one copy of a message takes back the author's other copies, and nobody else's", () => {
  const [first, ...copies] = [LAPTOP, PHONE, BOB].map((by) => entry(by, 1, { data: photo('1'), origin: 'notes/1' }));
  const index = indexOf(first!, ...copies, change(LAPTOP, 2, first!));
  expect(index.usesOf(FILE).map((use) => use.entry.author)).toEqual([BOB]);
});

test('only the current version of a message counts as sent, until it is dropped', () => {
  const edit = change(PHONE, 2, sent, photo('2'));
  const index = indexOf(sent, edit, entry(BOB, 3, { data: photo('3') }));
  expect(index.sentBy(LAPTOP).map(({ attachment }) => attachment.name)).toEqual(['2']);
  index.drop([sent, edit]);
  expect([index.sentBy(LAPTOP), index.usesOf(FILE)]).toEqual([[], []]);
});

test('a message that is dropped before the first question is not read', () => {
  const index = indexOf(sent);
  index.drop([sent]);
  expect(index.hasFiles).toBe(false);
});
