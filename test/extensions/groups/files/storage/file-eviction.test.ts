import { expect, test } from '@jest/globals';
import { filesToEvict, US, type StoredFile } from '../../../../../src/extensions/groups/files/storage/file-eviction.ts';

const [ANN, BOB] = ['a'.repeat(64), 'b'.repeat(64)] as const;
let made = 0;

/** A file of so many bytes. */
const file = (bytes: number, by: string): [string, StoredFile] => {
  made += 1;
  return [`${String(made).padStart(64, '0')}-${bytes}`, { by, atMs: made, isWhole: true }];
};

test('whoever sent most loses the oldest files, and what we attached stays', () => {
  const files = [file(90, US), file(10, ANN), file(30, BOB), file(30, BOB), file(30, BOB)] as const;
  const [, , first, second, last] = files.map(([name]) => name);
  expect(filesToEvict(new Map(files), 100, last!)).toEqual([]);
  expect(filesToEvict(new Map(files), 60, last!)).toEqual([first, second]);
});

test('a film that is larger than the quota pushes out nothing of others, and stays until the next one', () => {
  const [photo, film, next] = [file(10, ANN), file(500, BOB), file(20, BOB)];
  expect(filesToEvict(new Map([photo, film]), 100, film[0])).toEqual([]);
  expect(filesToEvict(new Map([photo, film, next]), 100, next[0])).toEqual([film[0]]);
});
