/** The collector runs between a revocation's commit and the update that tells the index. */
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { FileGarbageCollector } from '../../../../src/extensions/groups/attachments/file-garbage-collector.ts';
import { FileIndex } from '../../../../src/extensions/groups/attachments/file-index.ts';
import { APP_VALUES } from '../../../../src/extensions/groups/core/group-storage.ts';
import { DroppedFiles } from '../../../../src/extensions/groups/messages/erasure/dropped-files.ts';
import type { Entry } from '../../../../src/extensions/groups/messages/message-log.ts';

const [BOB, CAT] = ['b', 'c'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId];
const photo = { file: `${'1'.repeat(64)}-9`, size: 9, name: 'a', type: '', key: 'k'.repeat(43) };

function photoBy(author: PeerId): Entry {
  return { data: photo, author, number: 1, at: 1, order: 1, link: '', signed: new Uint8Array(0) };
}

test.each([
  { result: 'goes', others: [], deleted: [photo.file] },
  { result: 'stays if another message has it', others: [photoBy(BOB)], deleted: [] },
])('the file of a revoked message $result, although the collector ran before the sync', ({ others, deleted }) => {
  const saved = new Map<string, unknown>();
  const save = (key: string, value: unknown) => void (value === undefined ? saved.delete(key) : saved.set(key, value));
  const index = new FileIndex();
  const collector = new FileGarbageCollector(index, {
    our: BOB,
    hasFolder: true,
    saved: (prefix) => Object.fromEntries([...saved].filter(([key]) => key.startsWith(prefix))),
    save: (values) => Object.entries(values).forEach(([key, value]) => save(key, value)),
  });
  const collect = (): string[] => {
    const erasures = collector.erasures();
    erasures.done();
    return erasures.files.map(({ file }) => file);
  };
  const revoked = photoBy(CAT);
  index.restore([revoked, ...others]);

  new DroppedFiles({
    our: BOB,
    members: { members: new Map() },
    saved,
    save: (key, value) => save(key.slice(APP_VALUES.length), value),
  }).revoked(revoked);
  expect(collect()).toEqual([]);
  index.drop([revoked]);
  expect(collect()).toEqual(deleted);
  expect([...saved.keys()].filter((key) => key !== 'spent')).toEqual([]);
});
