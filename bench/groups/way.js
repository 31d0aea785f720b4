/**
 * Counts the files and functions of `src` that one message of a group runs through, from `send` until a friend's app
 * has it. Two nodes, each in a thread of its own, talk over a socket: npm run bench -- way [--list] [folder of another
 * version]
 */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { join, resolve } from 'node:path';
import process, { argv } from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { build } from 'esbuild';

/** The most that a message may run through, each way. */
const MOST = { files: 50, functions: 250 };
/** Messages that we count. */
const ROUNDS = 3;
/** Until nothing of the first message is left to do. */
const QUIET_MS = 3_000;

if (isMainThread) await main();
else await takePart(workerData);

async function main() {
  const [folder] = argv.slice(2).filter((word) => !word.startsWith('--'));
  const root = resolve(folder ?? fileURLToPath(new URL('../..', import.meta.url)));
  const scratch = mkdtempSync(join(root, 'node_modules', '.way-'));
  try {
    await measure(await bundle(root, scratch));
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** @param {string} file */
async function measure(file) {
  const [ann, bob] = [
    new Worker(new URL(import.meta.url), { workerData: file }),
    new Worker(new URL(import.meta.url), { workerData: file }),
  ];
  const ask = async (/** @type {Worker} */ worker, /** @type {unknown[]} */ ...asked) => {
    worker.postMessage(asked);
    return (await once(worker, 'message'))[0];
  };
  const both = (/** @type {string} */ what) => Promise.all([ask(ann, what), ask(bob, what)]);
  const say = async (/** @type {string} */ text) => {
    const heard = ask(bob, 'hear', text);
    await ask(ann, 'say', text);
    await heard;
  };
  await ask(bob, 'accept', await ask(ann, 'invite'));
  await say('first');
  await sleep(QUIET_MS);
  /** @type {string[][][]} */
  const rounds = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    await both('begin');
    await say(`hello ${round}`);
    rounds.push(await both('end'));
  }
  for (const [i, way] of ['out', 'in'].entries()) {
    // Whatever else the nodes do at some moment is no part of the way.
    const [first = [], ...others] = rounds.map((ran) => ran[i] ?? []);
    const functions = first.filter((each) => others.every((ran) => ran.includes(each)));
    const files = new Set(functions.map((each) => each.split(': ')[0]));
    console.log(`${way}: ${files.size} files, ${functions.length} functions`);
    if (argv.includes('--list')) console.log(`${[...functions].sort().join('\n')}\n`);
    if (files.size > MOST.files || functions.length > MOST.functions) process.exitCode = 1;
  }
  await Promise.all([ann.terminate(), bob.terminate()]);
}

/** One file, in which the name of each source stands ahead of it. */
async function bundle(/** @type {string} */ root, /** @type {string} */ scratch) {
  const outfile = join(scratch, 'index.mjs');
  const { imports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const source = (/** @type {string} */ built) => join(root, built.replace('./dist/', 'src/').replace(/js$/, 'ts'));
  await build({
    entryPoints: [join(root, 'src/index.ts')],
    outfile,
    absWorkingDir: root,
    alias: Object.fromEntries(Object.entries(imports).map(([name, { node }]) => [name, source(node)])),
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node26',
    format: 'esm',
    logLevel: 'error',
  });
  return outfile;
}

/** One node. */
async function takePart(/** @type {string} */ file) {
  const port = /** @type {import('node:worker_threads').MessagePort} */ (parentPort);
  const { createNode } = await import(pathToFileURL(file).href);
  const clock = pausable();
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
  const node = await createNode({
    dir: mkdtempSync(join(file, '..', 'node-')),
    listen: ['ws://127.0.0.1:0'],
    nearby: false,
    clock,
  });
  /** @type {any} */
  let group;
  /** @type {(text: unknown) => void} */
  let heard = () => {};
  /** @type {Readonly<Record<string, (word: any) => unknown>>} */
  const tasks = {
    invite: async () => {
      group = await node.group('way');
      return group.invite();
    },
    accept: async (link) => {
      group = await node.accept(link);
      group.messages$.subscribe((/** @type {{ data: unknown }} */ { data }) => heard(data));
    },
    say: (text) => group.send(text),
    hear: (text) => new Promise((resolve) => (heard = (each) => each === text && resolve(undefined))),
    begin: () => {
      clock.pause();
      return session.post('Profiler.takePreciseCoverage');
    },
    end: async () => {
      const { result } = await session.post('Profiler.takePreciseCoverage');
      return functionsIn(
        /** @type {any} */ (result.find(({ url }) => url.endsWith('/index.mjs'))).functions,
        readFileSync(file, 'utf8'),
      );
    },
  };
  port.on('message', async ([what, word]) => port.postMessage(await tasks[what]?.(word)));
}

/** A clock whose earlier timers can be held back, so that nothing runs but the message. */
function pausable() {
  let round = 0;
  return {
    now: () => Date.now(),
    after: (/** @type {number} */ delayMs, /** @type {() => void} */ run) => {
      const begun = round;
      const timer = setTimeout(() => begun === round && run(), delayMs);
      return () => clearTimeout(timer);
    },
    pause: () => void (round += 1),
  };
}

/**
 * @param {readonly import('node:inspector').Profiler.FunctionCoverage[]} functions
 * @param {string} text
 */
function functionsIn(functions, text) {
  const sources = [...text.matchAll(/^\/\/ (src\/.*)$/gm)].map(({ index, 1: name }) => ({ index, name }));
  return functions.flatMap(({ functionName, ranges }) => {
    const { count, startOffset } = /** @type {import('node:inspector').Profiler.CoverageRange} */ (ranges[0]);
    const source = sources.findLast(({ index }) => index <= startOffset);
    return count === 0 || source === undefined
      ? []
      : [`${source.name}: ${functionName || '(anonymous)'} @ ${startOffset}`];
  });
}
