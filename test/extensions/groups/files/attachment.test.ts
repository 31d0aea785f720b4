import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { attachmentOf, attachmentsIn, safeName, safeType } from '../../../../src/extensions/groups/files/attachment.ts';

const photo = { file: `${'a'.repeat(64)}-5`, size: 5, name: 'view.jpg', type: 'image/jpeg', key: 'k'.repeat(43) };

test.each([
  ['view.jpg', 'view.jpg'],
  ['../../etc/passwd', '_.._etc_passwd'],
  ['C:\\Windows\\a.exe', 'C__Windows_a.exe'],
  ['photo\u202Egnp.exe', 'photo_gnp.exe'],
  ['.bashrc', 'bashrc'],
  ['con.txt', 'file_con.txt'],
  ['', 'file_'],
  [`${'🏔'.repeat(99)}.jpg`, `${'🏔'.repeat(59)}.jpg`],
  [`${'x'.repeat(99)}.jpg`, `${'x'.repeat(76)}.jpg`],
  [`a.${'x'.repeat(79)}`, 'x'.repeat(79)],
  ['view.jpg. ', 'view.jpg'],
])('the name %j is shown and saved as %j', (name, safe) => expect(safeName(name)).toBe(safe));

test.each([
  ['image/jpeg', 'image/jpeg'],
  ['Video/MP4; codecs="avc1"', 'video/mp4'],
  ['text/html', 'application/octet-stream'],
  ['image/svg+xml', 'application/octet-stream'],
  ['application/xhtml+xml', 'application/octet-stream'],
  ['', 'application/octet-stream'],
])('the type %j is served as %j', (type, safe) => expect(safeType(type)).toBe(safe));

test('the name of the file decides about its size, and whatever is no attachment is none', () => {
  expect(attachmentOf({ ...photo, size: 6 })).toEqual(photo);
  const others = [{ file: '../x' }, { file: `${'a'.repeat(64)}-9999999999` }, { name: 5 }, { key: 'short' }];
  for (const other of others) expect(attachmentOf({ ...photo, ...other })).toBeUndefined();
  for (const data of [undefined, null, 5, 'text', []]) expect(attachmentOf(data)).toBeUndefined();
});

test('all files are found anywhere in a message, in the order of the sender', () => {
  const photos = Array.from({ length: 40 }, (_, i) => ({ ...photo, name: `${i}.jpg` }));
  const [first, second, ...rest] = photos;
  const message = { text: 'the view', photos: [first, { of: second }], bytes: new Uint8Array(9), none: null, rest };
  expect(attachmentsIn(message)).toEqual(photos);
});

test('an attachment is found inside JSON text, however often that is quoted', () => {
  const text = JSON.stringify({ photo }, null, 2);
  for (const data of [text, { note: text }, [JSON.stringify({ text })]]) expect(attachmentsIn(data)).toEqual([photo]);
  expect(attachmentsIn(text.slice(0, -1))).toEqual([]);
});

test('a name of 1 MiB is cut before it is cleaned', () => {
  expect(safeName(`a${' '.repeat(2 ** 20)}b.jpg`)).toBe('b.jpg');
});

test('every name fits a file system, has no dot or space at its ends, and is the same when it is read again', async () => {
  const pieces = fc.constantFrom('.', ' ', 'con', '/', '🏔', '写', 'é', '\ud83c', 'x'.repeat(37), '写'.repeat(39));
  const isSafe = (name: string): boolean =>
    Buffer.byteLength(name) <= 240 && !/^[.\s]|[.\s]$|\//.test(name) && name !== '' && safeName(name) === name;
  await fc.assert(
    fc.property(fc.array(pieces, { maxLength: 30 }), (list) => isSafe(safeName(list.join('')))),
    { seed: 1, numRuns: 2_000 },
  );
});
