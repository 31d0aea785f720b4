/**
 * Starts child processes, for tests of kills, locks, real peers and examples.
 *
 * A fixture is a module such as test/store/fixtures/hold.ts. It can import anything from src/, and talks to its test
 * through parent.ts. Everything is transpiled once in a run, since Node would strip the types anew in each
 * process. After the tests of a file, running processes are killed.
 *
 * `NODE_OPTIONS=--enable-source-maps npm test -- …` shows the lines of the sources in their errors. It costs each
 * process a tenth of its start.
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, posix, relative, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll } from '@jest/globals';
import { build } from 'esbuild';
import { once } from './once.ts';

export interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A running module, which reads and writes lines. */
export interface Running {
  readonly process: ChildProcess;
  /** Resolves when the process has ended and all its output has been read. */
  readonly ended: Promise<Ending>;
  /** All lines so far. */
  readonly output: readonly string[];
  /** The last 4,000 characters of its standard error. */
  readonly errors: string;
  /**
   * Skips lines until one fits. Only one call at a time.
   * Rejects with the standard error if the process ends first.
   */
  line(fits?: (line: string) => boolean): Promise<string>;
  /** Writes a line to its standard input. */
  write(line: string): void;
  /** Ends its standard input. */
  hangUp(): void;
  /** Kills the process, by default with SIGKILL. Its output can still be read. */
  kill(signal?: NodeJS.Signals): Promise<Ending>;
}

/** A running fixture, whose lines are JSON. */
export interface Fixture extends Running {
  /** The next line. Rejects as {@link Running.line} does. */
  next(): Promise<unknown>;
  /** Sends it a line. */
  tell(value: unknown): void;
}

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..', '..');
const STDERR_CHARACTERS = 4_000;

/** Bundled, as is all that imports the package by its name. */
const STARTED_OFTEN = [
  './test/chaos/runs/child.js',
  './test/chaos/runs/editor.js',
  './test/chaos/runs/friend.js',
  './test/chaos/runs/proxy-node.js',
  './test/chaos/runs/visitor.js',
  './test/node/fixtures/gossiper.js',
];

const running = new Set<Running>();
/** What all test files share, and this one's copy once a test asks for a file. */
let shared = '';
let own: string | undefined;

beforeAll(async () => {
  shared = await once('modules', transpileInto);
});

afterAll(async () => {
  await Promise.all([...running].map((one) => one.kill()));
  if (own !== undefined) rmSync(own, { recursive: true, force: true });
});

/**
 * Starts a fixture.
 * @param name its path below test/ without the extension: `store/fixtures/hold`
 */
export function spawnFixture(name: string, args: readonly string[] = []): Fixture {
  const started = spawnModule(`test/${name}.js`, args);
  return Object.assign(started, {
    next: async () => JSON.parse(await started.line()) as unknown,
    tell: (value: unknown) => started.write(JSON.stringify(value)),
  });
}

/** The path of a built module in a copy for this test file, which may replace it. Later processes run that copy. */
export function builtFile(path: string): string {
  if (own === undefined) {
    own = mkdtempSync(join(tmpdir(), 'hearsay-fixtures-'));
    cpSync(shared, own, { recursive: true, verbatimSymlinks: true });
  }
  return join(own, path);
}

/**
 * Starts any module.
 * @param path its path after a build, such as `scripts/example.js`, or an absolute one
 * @param cwd the folder it works in
 * @param env more environment variables
 */
export function spawnModule(
  path: string,
  args: readonly string[] = [],
  cwd?: string,
  env?: NodeJS.ProcessEnv,
): Running {
  const child = spawn(process.execPath, [resolve(own ?? shared, path), ...args], {
    stdio: 'pipe',
    cwd,
    env: env && { ...process.env, ...env },
  });
  const output: string[] = [];
  let read = 0;
  let wake: () => void = () => undefined;
  let errors = '';
  let ending: Ending | undefined;
  createInterface({ input: child.stdout }).on('line', (line) => {
    output.push(line);
    wake();
  });
  child.stderr.on('data', (chunk: Buffer) => (errors = (errors + chunk.toString()).slice(-STDERR_CHARACTERS)));
  // A line may be sent just after a kill.
  child.stdin.on('error', () => undefined);
  const ended = new Promise<Ending>((resolve) => {
    child.on('close', (code, signal) => {
      ending = { code, signal };
      running.delete(started);
      resolve(ending);
      wake();
    });
  });
  const started: Running = {
    process: child,
    ended,
    output,
    get errors() {
      return errors;
    },
    async line(fits = () => true) {
      for (;;) {
        while (read < output.length) {
          const line = output[read] ?? '';
          read += 1;
          if (fits(line)) return line;
        }
        if (ending !== undefined) throw new Error(`${path} ended with ${ending.signal ?? ending.code}. ${errors}`);
        await new Promise<void>((resolve) => (wake = resolve));
      }
    },
    write: (line) => void child.stdin.write(`${line}\n`),
    hangUp: () => void child.stdin.end(),
    kill(signal = 'SIGKILL') {
      child.kill(signal);
      return ended;
    },
  };
  running.add(started);
  return started;
}

/** Lays out all folders as a build does. The package can import itself by its name, as the examples do. */
async function transpileInto(out: string): Promise<void> {
  const text = readFileSync(join(ROOT, 'package.json'), 'utf8').replaceAll('./dist/', './src/');
  const manifest = JSON.parse(text) as { readonly exports: Record<string, unknown> };
  for (const path of STARTED_OFTEN) manifest.exports[path] = { node: `./src/bundled/${basename(path)}`, default: path };
  writeFileSync(join(out, 'package.json'), JSON.stringify(manifest));
  for (const folder of ['scripts', 'test/chaos/runs'])
    cpSync(join(ROOT, folder), join(out, folder), { recursive: true });
  const entryPoints = [
    ...modulesIn('src', /\.ts$/),
    ...modulesIn('examples', /\.ts$/),
    ...modulesIn('test/chaos/runs', /\.ts$/),
    ...modulesIn('test', /(^|[\\/])(fixtures|support)[\\/].*\.ts$/),
  ];
  const { outputFiles } = await build({
    absWorkingDir: ROOT,
    entryPoints,
    outbase: ROOT,
    outdir: out,
    target: 'node26',
    sourcemap: 'inline',
    write: false,
  });
  for (const { path, text } of outputFiles) {
    const target = join(out, relative(out, path).replace(/^examples/, join('build', 'examples')));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, text.replace(/((?:from|import) ?\(?"\.[^"]*)\.ts"/g, '$1.js"'));
  }
  // From a bundle, a process starts in half the time.
  await promisify(execFile)(process.execPath, [join(ROOT, 'scripts/build/bundle.js'), `${out}/`]);
  symlinkSync(join(ROOT, 'node_modules'), join(out, 'node_modules'), 'junction');
  for (const path of STARTED_OFTEN)
    writeFileSync(join(out, path), `import '${posix.relative(dirname(path), `src/bundled/${basename(path)}`)}';`);
}

function modulesIn(folder: string, pattern: RegExp): string[] {
  const names = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => pattern.test(name)).map((name) => join(folder, name));
}
