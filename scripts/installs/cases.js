// Ten lines of app for each way to install, build and test. `file` is the packed package, `git` the address of its
// repository, and `commit` the newest one there.
import { readFileSync } from 'node:fs';
import { transformSync } from 'esbuild';

function blocksIn(page, language) {
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8');
  return [...text.matchAll(/^```(\w+)\n(.*?)^```/gms)]
    .filter((block) => block[1] === language)
    .map((block) => block[2]);
}

const JEST_TEST = blocksIn('docs/guides/testing.md', 'js').at(-1);
const [JEST_CONFIG] = blocksIn('docs/guides/testing.md', 'json');
const JEST_COMMAND = blocksIn('docs/guides/testing.md', 'sh')[0].trim().split(' ');

/** The README's program gets its three parts above the last line. */
const [CHAT, TRUST, OPERATOR, RESTART] = blocksIn('README.md', 'ts');
const [STORE] = blocksIn('docs/extensions/stores/README.md', 'js');
const WHOLE_CHAT = CHAT.replace(/.*\n$/, (last) => TRUST + OPERATOR + RESTART + last);
const README = {
  'chat.mjs': transformSync(WHOLE_CHAT, { loader: 'ts' }).code,
  'store.mjs': STORE,
};

const TALK = `import { createNode } from 'hearsay';
export async function talk(dir) {
  const listen = 'ws://127.0.0.1:0';
  const [ann, bob] = [await createNode({ dir: dir + '/ann', listen, name: 'Ann' }), await createNode({ dir: dir + '/bob', listen, name: 'Bob' })];
  const [trip, heard] = [await ann.group('trip'), []];
  const same = await bob.accept(await trip.invite());
  same.messages$.subscribe(({ data }) => heard.push(data));
  await trip.send(new Uint8Array([7]));
  while (heard.length === 0) await new Promise((resolve) => setTimeout(resolve, 50));
  await Promise.all([ann.close(), bob.close()]);
  return heard[0].length === 1 ? 'hello' : 'something else';
}
`;
const MAIN = "import { talk } from './talk.mjs';\ntalk('nodes').then((said) => console.log(said));\n";
const NODE = { 'talk.mjs': TALK, 'main.mjs': MAIN };

/** In a tab, somebody writes to a group. `npm run platforms` lets tabs join others. */
const NOTE = `import { createNode } from 'hearsay';
export async function note() {
  const node = await createNode({ dir: 'notes', name: 'Ann' });
  const notes = await node.group('notes');
  await notes.send('hello');
  await fetch('/said', { method: 'POST', body: notes.history.at(-1).data });
}
`;
const html = (script) => `<!doctype html><script type="module" src="${script}"></script>`;
const page = (script) => ({
  'note.mjs': NOTE,
  'main.mjs': "import { note } from './note.mjs';\nnote();\n",
  'index.html': html(script),
});

/** The room of the manual, as it stands there. run.js opens it in two profiles, with the package's relay. */
const [ROOM_HTML] = blocksIn('docs/manual/4-pages.md', 'html');
const [ROOM_SCRIPT] = blocksIn('docs/manual/4-pages.md', 'ts');
const ROOM = { 'index.html': ROOM_HTML, 'main.ts': ROOM_SCRIPT };
const NO_AWAIT = 'Write [no top-level `await`](../manual/4-pages.md#rules-for-a-page).';

/** The guide's recipe, around a service whose edits show in what it receives. server-trial.js drives it. */
const inGuide = (file) => blocksIn('docs/guides/servers.md', 'js').find((block) => block.startsWith(`// ${file}`));
const SERVER = {
  'gossip.mjs': inGuide('gossip.mjs'),
  'service.mjs': `export const service = {
  save(text) {},
  onNews: (text) => void (globalThis.latest = 'first version: ' + text),
};
`,
  'app/news/route.js': `import { gossip } from '../../gossip.mjs';
import { service } from '../../service.mjs';
export async function POST(request) {
  const { node } = await gossip();
  const text = await request.text();
  if (text === 'invite') return new Response(await node.pals.invite());
  if (text !== '') service.save(text);
  return new Response(globalThis.latest ?? '');
}
`,
  'trial.mjs': readFileSync(new URL('server-trial.js', import.meta.url), 'utf8'),
};
const VITE_SERVER = `import { text } from 'node:stream/consumers';
const configureServer = (server) => void server.middlewares.use('/news', async (request, response) => {
  const { POST } = await server.ssrLoadModule('/app/news/route.js');
  response.end(await (await POST({ text: () => text(request) })).text());
});
export default { plugins: [{ name: 'news', configureServer }], server: { watch: { ignored: ['**/data/**'] } } };
`;

const TEST = `import { talk } from './talk.mjs';
test('two friends talk', async () => expect(await talk('nodes')).toBe('hello'), 60_000);
`;

/**
 * `how` is for the docs. `run` are commands. The last one prints `hello` or `passed`. With `page`, the browser says
 * it, from that folder. With `room`, one browser says it to another.
 */
export const cases = ({ file, git, commit }) => ({
  npm: {
    how: '`npm install ./hearsay-0.13.0.tgz`',
    files: { ...NODE, ...README },
    install: ['npm', 'install', file, 'zod', 'rxjs', 'zustand'],
    run: [
      ['node', 'chat.mjs'],
      ['node', 'store.mjs', 'Ann'],
      ['node', 'main.mjs'],
    ],
  },
  'npm, from git': {
    how: '`npm install git+ssh://…`. This builds the package first, and takes a minute.',
    files: NODE,
    install: ['npm', 'install', `${git}#${commit}`],
    run: [['node', 'main.mjs']],
  },
  pnpm: {
    how: '`pnpm add --allow-build=classic-level ./hearsay-0.13.0.tgz`. Without the option it installs, too, but ends with an error.',
    tool: 'pnpm',
    files: { ...NODE, ...README },
    install: ['pnpm', 'add', '--allow-build=classic-level', file, 'zod', 'rxjs', 'zustand'],
    run: [
      ['node', 'chat.mjs'],
      ['node', 'store.mjs', 'Ann'],
      ['node', 'main.mjs'],
    ],
  },
  'pnpm, from git': {
    how: '`pnpm add --allow-build=classic-level "--allow-build=hearsay@$URL#$COMMIT" "$URL"`. `$COMMIT` is the newest one there.',
    tool: 'pnpm',
    files: NODE,
    install: ['pnpm', 'add', '--allow-build=classic-level', `--allow-build=hearsay@${git}#${commit}`, git],
    run: [['node', 'main.mjs']],
  },
  'Yarn 1': {
    how: '`yarn add file:./hearsay-0.13.0.tgz`',
    tool: 'yarn',
    files: NODE,
    install: ['yarn', 'add', `file:${file}`],
    run: [['node', 'main.mjs']],
  },
  'Yarn 1, from git': {
    how: '`YARN_IGNORE_ENGINES=true yarn add "$URL"`, since some development tools want a newer Node',
    tool: 'yarn',
    files: NODE,
    install: ['env', 'YARN_IGNORE_ENGINES=true', 'yarn', 'add', git],
    run: [['node', 'main.mjs']],
  },
  'Yarn 4': {
    how: '`yarn add hearsay@file:./hearsay-0.13.0.tgz`, and start programs with `yarn node`',
    tool: '@yarnpkg/cli-dist',
    files: { ...NODE, 'yarn.lock': '' },
    install: ['yarn', 'add', `hearsay@file:${file}`],
    run: [['yarn', 'node', 'main.mjs']],
  },
  'Vite 7': { how: NO_AWAIT, packages: ['vite@7', 'zod'], files: ROOM, run: [['vite', 'build']], room: 'dist' },
  'Vite 8': { how: NO_AWAIT, packages: ['vite@8', 'zod'], files: ROOM, run: [['vite', 'build']], room: 'dist' },
  webpack: {
    how: 'Load the result with a plain `<script>`, not as a module.',
    packages: ['webpack', 'webpack-cli'],
    // That is how it finds its other files.
    files: { ...page(''), 'index.html': '<!doctype html><script src="/dist/main.js"></script>' },
    run: [['webpack', './main.mjs', '--mode=production']],
    page: '.',
  },
  esbuild: {
    how: '`--bundle --format=esm --splitting`',
    packages: ['esbuild', 'zod'],
    files: { 'dist/index.html': ROOM_HTML.replace('/main.ts', '/main.js'), 'main.ts': ROOM_SCRIPT },
    run: [['esbuild', 'main.ts', '--bundle', '--format=esm', '--splitting', '--outdir=dist']],
    room: 'dist',
  },
  'Next.js': {
    how: 'Use `tabNode` in a client component.',
    packages: ['next', 'react', 'react-dom'],
    files: {
      'note.mjs': NOTE,
      'next.config.js': "module.exports = { output: 'export' };\n",
      'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>;\n',
      'app/page.js': `'use client';
import { useEffect } from 'react';
import { note } from '../note.mjs';
export default function Page() {
  useEffect(() => void note(), []);
  return <p>Notes</p>;
}
`,
    },
    run: [['next', 'build']],
    page: 'out',
  },
  'Next.js, a route': {
    how: "`serverExternalPackages: ['hearsay']`, and [the recipe for reloads](servers.md#hot-reloads)",
    packages: ['next', 'react', 'react-dom', 'zod'],
    files: {
      ...SERVER,
      'instrumentation.js': inGuide('instrumentation.js'),
      'next.config.js': "module.exports = { serverExternalPackages: ['hearsay'] };\n",
    },
    run: [
      ['next', 'build'],
      ['node', 'trial.mjs', 'built', 'next/dist/bin/next', 'start', '--hostname', '127.0.0.1'],
      ['node', 'trial.mjs', 'edited', 'next/dist/bin/next', 'dev', '--hostname', '127.0.0.1'],
    ],
  },
  'Vite, a server': {
    how: 'Follow [the recipe for reloads](servers.md#hot-reloads).',
    packages: ['vite', 'zod'],
    files: { ...SERVER, 'vite.config.mjs': VITE_SERVER },
    run: [['node', 'trial.mjs', 'edited', 'vite/bin/vite.js', '--host', '127.0.0.1', '--strictPort']],
  },
  'esbuild for Node': {
    how: '`--packages=external`, because LevelDB has native code, and `ws` does not run in an ESM bundle',
    packages: ['esbuild'],
    files: NODE,
    run: [
      ['esbuild', 'main.mjs', '--bundle', '--platform=node', '--packages=external', '--outfile=out.cjs'],
      ['node', 'out.cjs'],
    ],
  },
  'TypeScript, CommonJS': {
    how: '`"module": "nodenext"`, with TypeScript 5.8 or newer',
    packages: ['typescript@5', '@types/node@20'],
    files: {
      'talk.ts': TALK.replaceAll('dir)', 'dir: string)').replace(', []]', ', [] as any[]]'),
      'main.ts': MAIN.replace('.mjs', '.js'),
    },
    run: [
      ['tsc', 'main.ts', '--module', 'nodenext', '--target', 'es2022', '--strict'],
      ['node', 'main.js'],
    ],
  },
  Vitest: {
    how: 'Nothing to set up.',
    packages: ['vitest'],
    files: { 'talk.mjs': TALK, 'talk.test.js': TEST },
    run: [['vitest', 'run', '--globals']],
  },
  'Vitest, jsdom': {
    how: 'Nothing to set up.',
    packages: ['vitest', 'jsdom'],
    files: { 'talk.mjs': TALK, 'talk.test.js': TEST },
    run: [['vitest', 'run', '--globals', '--environment=jsdom']],
  },
  Jest: {
    how: 'Follow [the recipe](testing.md#javascript).',
    packages: ['jest', 'zod'],
    files: { 'chat.test.mjs': JEST_TEST },
    run: [JEST_COMMAND],
  },
  'ts-jest': {
    how: 'Follow [the recipe](testing.md#typescript).',
    packages: ['jest', 'zod', 'ts-jest', 'typescript@5', '@types/jest', '@types/node'],
    files: { 'chat.test.ts': JEST_TEST, 'jest.config.json': JEST_CONFIG },
    run: [JEST_COMMAND],
  },
});
