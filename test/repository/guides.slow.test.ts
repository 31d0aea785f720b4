/** Runs the guides whose programs need two terminals, and their React components. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { transformSync } from 'esbuild';
import { builtFile, spawnModule, type Running } from '../support/child.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-guides-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const GUIDES: Readonly<Record<string, string>> = {
  groups: 'groups/README',
  documents: 'integrations/yjs',
  'file-sharing': 'groups/files',
};

/** The first code of a language in a guide, or below one of its headings: `groups#Roles`. */
function codeIn(guide: string, language: string): string {
  const [name = '', heading = ''] = guide.split('#');
  const page = readFileSync(new URL(`../../docs/extensions/${GUIDES[name]}.md`, import.meta.url), 'utf8');
  const text = page.slice(page.indexOf(`# ${heading}`));
  return new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\``, 'ms').exec(text)?.[1] ?? '';
}

/** Starts the program of a guide, as somebody does in a terminal of their own. */
function start(guide: string, ...args: readonly string[]): Running {
  writeFileSync(builtFile(`${guide}.js`), codeIn(guide, 'js'));
  return spawnModule(`${guide}.js`, args, dir);
}

const LINK = 'For one friend: ';
const linkOf = async (one: Running): Promise<string> =>
  (await one.line((line) => line.startsWith(LINK))).slice(LINK.length);
const reads = (one: Running, text: string): Promise<string> => one.line((line) => line === text);

/** Ends programs as Ctrl-D does. */
async function end(...all: readonly Running[]): Promise<void> {
  for (const one of all) {
    one.hangUp();
    expect([await one.ended, one.errors]).toEqual([{ code: 0, signal: null }, '']);
  }
}

test('two friends talk, and go on after both started again without a link', async () => {
  const ann = start('groups', 'Ann');
  const bob = start('groups', 'Bob', await linkOf(ann));
  ann.write('Are you there?');
  await reads(bob, 'Ann: Are you there?');
  bob.write('Yes');
  await reads(ann, 'Bob: Yes');
  await end(ann, bob);

  const [annAgain, bobAgain] = [start('groups', 'Ann'), start('groups', 'Bob')];
  annAgain.write('And now?');
  await reads(bobAgain, 'Ann: Are you there?');
  await reads(bobAgain, 'Ann: And now?');
  await end(annAgain, bobAgain);
});

test('two friends share a list, and the one who was away gets the changes', async () => {
  const ann = start('documents', 'Ann-2');
  const bob = start('documents', 'Bob-2', await linkOf(ann));
  await linkOf(bob);
  ann.write('milk');
  await reads(bob, 'To buy: milk');
  await end(ann);
  bob.write('eggs');
  await reads(bob, 'To buy: milk, eggs');
  bob.write('milk');
  await reads(bob, 'To buy: eggs');
  const annAgain = start('documents', 'Ann-2');
  await reads(annAgain, 'To buy: eggs');
  await end(annAgain, bob);
});

test('a founder names an admin, and hands the group over', async () => {
  const program = start('groups#Roles');
  expect(await program.line()).toBe('Ann: admin, Bob: owner');
  expect([await program.ended, program.errors]).toEqual([{ code: 0, signal: null }, '']);
});

/** Gives a program a React `root` that renders into the element `page`. */
const REACT_PAGE = `import { Window } from 'happy-dom';
    import { act, createElement } from 'react';
    import { createRoot } from 'react-dom/client';
    Object.assign(globalThis, { window: new Window(), IS_REACT_ACT_ENVIRONMENT: true });
    const page = window.document.body.appendChild(window.document.createElement('div'));
    const root = createRoot(page);`;

test('a friend sends a photo, and a page shows it', async () => {
  const photo = join(mkdtempSync(join(dir, 'photos-')), 'view.jpg');
  writeFileSync(photo, 'not really a photo');
  const ann = start('file-sharing', 'Ann-3');
  const bob = start('file-sharing', 'Bob-3', await linkOf(ann), photo);
  await reads(ann, 'Bob-3 sent view.jpg: the view');
  expect(readFileSync(join(dir, 'received', 'view.jpg'), 'utf8')).toBe('not really a photo');
  await Promise.all([ann.kill(), bob.kill()]);

  const { code } = transformSync(codeIn('file-sharing', 'jsx'), { loader: 'jsx', jsx: 'automatic' });
  writeFileSync(builtFile('photo.js'), code);
  writeFileSync(
    builtFile('show-photo.js'),
    `import { createNode } from 'hearsay';
    ${REACT_PAGE}
    import { Photo } from './photo.js';

    const trip = await (await createNode({ dir: './photo', name: 'Ann', listen: false })).group('trip');
    const photo = await trip.attach(Buffer.from('a photo'), { name: 'view.jpg', type: 'image/jpeg' });
    await act(() => root.render(createElement(Photo, { trip, photo })));
    while (page.querySelector('img') === null) await act(() => new Promise(setImmediate));
    const { alt, src } = page.querySelector('img');
    console.log(alt, await (await fetch(src)).text());
    process.exit();`,
  );
  const page = spawnModule('show-photo.js', [], dir);
  expect(await page.line()).toBe('view.jpg a photo');
});

test('the React components show the chat and the list', async () => {
  for (const guide of ['groups', 'documents'])
    writeFileSync(
      builtFile(`${guide}-react.js`),
      transformSync(codeIn(guide, 'jsx'), { loader: 'jsx', jsx: 'automatic' }).code,
    );
  writeFileSync(
    builtFile('show.js'),
    `import { createNode } from 'hearsay';
    import { openDoc } from 'hearsay/yjs';
    ${REACT_PAGE}
    import { Chat } from './groups-react.js';
    import { List } from './documents-react.js';

    const chat = await (await createNode({ dir: './react', name: 'Ann', listen: false })).group('chat');
    const list = openDoc(chat).getArray('shopping');
    await act(() => root.render(createElement('div', null, createElement(Chat, { chat }), createElement(List, { list }))));
    const textsOf = (type) => [...page.querySelectorAll(type)].map(({ textContent }) => textContent);

    page.addEventListener('reset', () => console.log('reset'));
    const submit = (index, name, value) => {
      const form = page.querySelectorAll('form')[index];
      form.elements[name].value = value;
      form.requestSubmit();
    };
    await act(async () => {
      submit(0, 'line', 'hello');
      list.push(['milk', 'eggs']);
      await new Promise((resolve) => chat.history$.subscribe(({ length }) => length === 1 && resolve()));
    });
    console.log(textsOf('p').join(' | '), textsOf('button').join(' | '));
    await act(() => page.querySelector('button').click());
    await act(() => submit(1, 'product', 'bread'));
    console.log(textsOf('button').join(' | '));
    process.exit();`,
  );
  const page = spawnModule('show.js', [], dir);
  for (const line of ['reset', 'Here: Ann | Ann: hello milk | eggs', 'reset', 'eggs | bread'])
    expect(await page.line()).toBe(line);
});
