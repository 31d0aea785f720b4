/** The file of a backup, and its words. */
import { beforeAll, expect, test } from '@jest/globals';
import { decryptBackup, encryptBackup } from '../../../../src/extensions/devices/backup/backup-file.ts';
import { makeWords } from '../../../../src/extensions/devices/backup/backup-passphrase.ts';

const content = new TextEncoder().encode('all that Ann has');
let words: string;
let data: Uint8Array;
beforeAll(async () => {
  words = await makeWords();
  data = await encryptBackup(content, words);
});
const changed = (at: number): Uint8Array =>
  data.map((byte, i) => (i === (at + data.length) % data.length ? byte ^ 1 : byte));
const refusal = (file: unknown, typed: string): Promise<string> =>
  decryptBackup(file as Uint8Array, typed).then(
    () => 'opened',
    (error: Error & { code: string }) => `${error.code} ${error.message}`,
  );

test('six words open it, in capitals, with numbers, and on several lines', async () => {
  expect(words.split(' ')).toHaveLength(6);
  const typed = words.split(' ').map((word, i) => ` ${i + 1}.\t${word.toUpperCase()} \r\n`);
  expect(await decryptBackup(data, typed.join(''))).toEqual(content);
});

test('each backup has words of its own, and shows nothing of its content', async () => {
  expect(await makeWords()).not.toBe(words);
  expect(Buffer.from(data).includes(Buffer.from('Ann'))).toBe(false);
});

test('a wrong word has an error of its own, which does not show the word', async () => {
  const list = words.split(' ');
  expect(await refusal(data, [...list.slice(0, 5), 'hearsay'].join(' '))).toMatch(/BAD_BACKUP The sixth word is none/);
  expect(await refusal(data, list.slice(1).join(' '))).toMatch(/has 6 words, and you gave 5/);
  expect(await refusal(data, `${list.slice(0, 5).join(' ')} ${list[5] === 'zoo' ? 'zone' : 'zoo'}`)).toMatch(
    /not the words of this backup/,
  );
});

test('a damaged file, another file and one of a later version have errors of their own', async () => {
  for (const bad of [data.subarray(0, -1), data.subarray(0, 40), changed(20), changed(60), changed(-1)])
    expect(await refusal(bad, words)).toMatch(/damaged/);
  for (const bad of [new Uint8Array(0), content, changed(3), 'text', undefined])
    expect(await refusal(bad, words)).toMatch(/no backup of hearsay/);
  const later = Buffer.concat([Buffer.from('hearsay-backup-2\n'), data.subarray(17)]);
  expect(await refusal(later, words)).toMatch(/later version .* Update hearsay/);
});

test('words in an array are refused with the remedy', async () => {
  expect(await refusal(data, words.split(' ') as never)).toMatch(/BAD_BACKUP Give the words as one string/);
});
