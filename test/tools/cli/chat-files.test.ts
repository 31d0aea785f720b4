/** Files in a chat at a terminal. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { ReceivedFiles, textOf } from '../../../src/tools/cli/chat/received-files.ts';
import type { Attachment } from '../../../src/extensions/groups/files/attachment.ts';
import type { ChatGroup } from '../../../src/extensions/control/cli-chat-backend.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-saved-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const photo = { file: `${'0'.repeat(64)}-6`, size: 6, name: 'view.jpg', type: 'image/jpeg', key: 'k'.repeat(43) };

function filesOf(find: ChatGroup['find'], isHere: (file: Attachment) => boolean = () => true): ReceivedFiles {
  return new ReceivedFiles({ find, has: (file) => Promise.resolve(isHere(file)) } as ChatGroup);
}

async function save(files: ReceivedFiles): Promise<readonly string[]> {
  const lines: string[] = [];
  await files.save(dir, (line) => lines.push(line));
  return lines;
}

test('a message with a file shows its text and the name, and the name once if there is no more', () => {
  expect(textOf({ text: 'Look', files: [photo] })).toBe('Look [view.jpg]');
  expect(textOf({ text: 'view.jpg', files: [photo] })).toBe('[view.jpg]');
  expect(textOf({ photo })).toContain('[view.jpg]');
});

test('saving puts each file into the folder once, and replaces nothing there', async () => {
  const source = join(dir, 'source');
  writeFileSync(source, 'pixels');
  writeFileSync(join(dir, 'view.jpg'), 'mine');
  const files = filesOf(() => Promise.resolve(source));
  expect([files.collect('no file'), files.collect({ photo })]).toEqual([false, true]);
  expect([await save(files), await save(files)]).toEqual([
    [`Saved ${join(dir, 'view (2).jpg')}`],
    ['There is no new file.'],
  ]);
  expect(readdirSync(dir).sort()).toEqual(['source', 'view (2).jpg', 'view.jpg']);
  expect(readFileSync(join(dir, 'view.jpg'), 'utf8')).toBe('mine');
});

test('a file that could not be saved holds up no other, and is saved the next time', async () => {
  const source = join(dir, 'source');
  writeFileSync(source, 'pixels');
  let isLate = true;
  const find: ChatGroup['find'] = ({ name }) =>
    isLate && name === 'film.mp4' ? Promise.reject(new Error('not here yet')) : Promise.resolve(source);
  const files = filesOf(find);
  files.collect([
    { ...photo, name: 'film.mp4' },
    { ...photo, name: 'sea.jpg' },
  ]);
  expect(await save(files)).toEqual(['Not saved: film.mp4: not here yet', `Saved ${join(dir, 'sea.jpg')}`]);
  isLate = false;
  expect(await save(files)).toEqual([`Saved ${join(dir, 'film.mp4')}`]);
});

test('files that are here are saved before one that is missing, also under a name of more than 255 bytes', async () => {
  const source = join(dir, 'source');
  writeFileSync(source, 'pixels');
  let arrive = (): void => undefined;
  const late = new Promise<string>((resolve) => (arrive = () => resolve(source)));
  const isHere = ({ name }: Attachment): boolean => name !== 'late.mp4';
  const files = filesOf((file) => (isHere(file) ? Promise.resolve(source) : late), isHere);
  files.collect({ ...photo, name: 'late.mp4' });
  files.collect({ ...photo, name: `${'🎉'.repeat(70)}.jpg` });
  const lines: string[] = [];
  await files.save(dir, (line) => {
    lines.push(line);
    if (line.startsWith('Waiting')) arrive();
  });
  expect(lines).toEqual(
    [/^Saved .*🎉\.jpg$/u, /^Waiting for late\.mp4\./, /^Saved .*late\.mp4$/].map((form) =>
      expect.stringMatching(form),
    ),
  );
});

test('saving says how many files it leaves out', async () => {
  const files = filesOf(() => Promise.reject(new Error('not here')));
  for (let i = 0; i < 103; i += 1) files.collect(photo);
  expect((await save(files))[0]).toBe('/save takes the latest 100 files, and leaves out 3.');
});
