/**
 * Bundles the simulator, and runs histories in processes of their own. The bundle has the sources as they are, with
 * the files of `machine/` in the place of the platform, just as a bundle for browsers has those of browsers.
 */
import { execFileSync, fork, type ChildProcess } from 'node:child_process';
import { accessSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { CHECKS, INVARIANTS } from './invariants.ts';
import { hasEarlierRelease } from './groups/removal-seeds.ts';
import type { Job, Result } from './groups/worker.ts';

/** Replaces a piece of code in a file, whose path begins with `src/`. */
export interface Change {
  readonly file: string;
  readonly code: string;
  readonly changed: string;
  /** It applies to the earlier release's file, and not to today's. */
  readonly isOfRelease?: boolean;
}

const MACHINE: Readonly<Record<string, string>> = {
  '#control': 'database',
  '#database': 'database',
  '#file-store': 'file-store',
  '#platform': 'platform',
  '#primitives': 'primitives',
  '#requests': 'database',
};
const UNUSED = ['ws', 'level', 'multicast-dns', 'node-datachannel', 'node-datachannel/*', '@multiformats/multiaddr'];
/** In these files, a MiB has 16 KiB. So a keeper is full after a dozen small photos, and a history has parts. */
const KEEPER_LIMITS = [
  'src/extensions/keepers/server/keeper-agent.ts',
  'src/extensions/groups/attachments/keeper-files.ts',
  'src/extensions/groups/keepers/client/chain-upload.ts',
];

/** The imitations of `machine/primitives.ts` have one kind of public key for signatures and for key agreement. */
const IMITATED_KEYS: readonly Change[] = [
  { file: 'src/extensions/outbox/format/outbox-keys.ts', code: 'sha512(seed).slice(0, 32)', changed: 'seed' },
  { file: 'src/extensions/outbox/format/outbox-keys.ts', code: 'montgomeryOf(other)', changed: 'other' },
];

/** The commit of release 0.12. */
export const EARLIER_RELEASE = 'b9b302a74';
/** Both releases share the modules by which the simulator recognises errors, looks behind handles and preloads. */
const SHARED = /base[\\/](errors|util[\\/]public-api-facade|util[\\/]lazy-import)\.ts$/;

/** A history takes a second, and a shrink a minute. */
const PATIENCE_MS = 15 * 60_000;
/** A process is replaced after this many jobs, so that a long run does not depend on what earlier histories retain. */
const JOBS_PER_PROCESS = 2_500;

/** @param folder holds the sources of the earlier release */
function simulated(root: string, changes: readonly Change[], folder: string): Plugin {
  // Throws for a file that has moved, whose change would otherwise be skipped in silence.
  const pathOf = ({ file, isOfRelease }: Change): string => join(isOfRelease ? folder : root, file);
  for (const path of [...KEEPER_LIMITS.map((file) => join(root, file)), ...changes.map(pathOf)]) accessSync(path);
  const machine = (name: string) => ({ path: join(root, 'test/search/machine', `${name}.ts`) });
  return {
    name: 'simulated',
    setup(bundle) {
      bundle.onResolve({ filter: /^#/ }, ({ path }) => (path in MACHINE ? machine(MACHINE[path]!) : undefined));
      bundle.onLoad({ filter: /[\\/]src[\\/].*\.ts$/ }, ({ path }) => {
        const file = relative(root, path).replaceAll('\\', '/');
        let contents = readFileSync(path, 'utf8');
        for (const { code, changed } of changes.filter((change) => pathOf(change) === path)) {
          if (!contents.includes(code))
            throw new Error(`${file} has no \`${code}\`. Give the mutant the line that keeps this promise now.`);
          contents = contents.replace(code, () => changed);
        }
        return {
          contents: KEEPER_LIMITS.some((one) => file.endsWith(one))
            ? contents.replaceAll('* 2 ** 20', '* 2 ** 14')
            : contents,
          loader: 'ts',
        };
      });
    },
  };
}

/** Where 0.12 has the files that have moved since. */
const PATHS_IN_RELEASE: Readonly<Record<string, string>> = {
  'src/full/node.ts': 'src/node/node.ts',
  'src/full/with-gossip.ts': 'src/wrapper/with-gossip.ts',
};

/** Unpacks the sources of a commit into `folder`, and lets `earlier-release.ts` import them. */
function withRelease(root: string, commit: string, folder: string): Plugin {
  execFileSync('git', ['archive', '-o', join(folder, 'release.tar'), commit, 'src'], { cwd: root });
  execFileSync('tar', ['-xf', 'release.tar'], { cwd: folder });
  return {
    name: 'release',
    setup(bundle) {
      bundle.onResolve({ filter: /^\./ }, ({ path, importer, resolveDir }) => {
        const file = resolve(resolveDir, path);
        if (importer.endsWith('earlier-release.ts')) {
          const today = relative(root, file).replaceAll('\\', '/');
          return { path: join(folder, PATHS_IN_RELEASE[today] ?? today) };
        }
        return file.startsWith(folder) && SHARED.test(file) ? { path: join(root, relative(folder, file)) } : undefined;
      });
    },
  };
}

/** What a process runs. The paths are relative to this folder. */
export interface Program {
  readonly entry: string;
  /** After this time, a job counts as hung. */
  readonly patienceMs: number;
  /** Files whose exports all sources can use without an import. */
  readonly injected?: readonly string[];
}

export class Pool<In extends { readonly seed: number } = Job, Out extends object = Result> {
  readonly #folder: string;
  /** Whether it cannot run the histories of groups that have an earlier release. */
  readonly #lacksRelease: boolean;
  readonly #patienceMs: number;
  readonly #idle: ChildProcess[] = [];
  readonly #jobs = new WeakMap<ChildProcess, number>();

  /**
   * @param root of the repository
   * @param changes make a mutant
   * @param release the commit for the histories with an earlier release, which need git's history
   */
  static async open<In extends { readonly seed: number } = Job, Out extends object = Result>(
    root: string,
    changes: readonly Change[] = INVARIANTS,
    release?: string,
    program?: Program,
  ): Promise<Pool<In, Out>> {
    const pathOf = (file: string): string => join(root, 'test/search', file);
    mkdirSync(join(root, 'build'), { recursive: true });
    const pool = new Pool<In, Out>(
      mkdtempSync(join(root, 'build', 'histories-')),
      !release && !program,
      program?.patienceMs ?? PATIENCE_MS,
    );
    const earlier = release === undefined ? [] : [withRelease(root, release, pool.#folder)];
    await build({
      entryPoints: [pathOf(program?.entry ?? 'groups/worker.ts')],
      inject: [CHECKS, ...(program?.injected ?? [])].map(pathOf),
      outfile: join(pool.#folder, 'worker.js'),
      tsconfig: join(root, 'tsconfig.json'),
      bundle: true,
      external: UNUSED,
      platform: 'node',
      target: 'node26',
      format: 'esm',
      banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
      logLevel: 'silent',
      plugins: [
        simulated(root, process.env['REAL_CRYPTO'] === '1' ? changes : [...IMITATED_KEYS, ...changes], pool.#folder),
        ...earlier,
      ],
    }).catch((error: unknown) => {
      pool.close();
      throw error;
    });
    return pool;
  }

  private constructor(folder: string, lacksRelease: boolean, patienceMs: number) {
    this.#patienceMs = patienceMs;
    this.#folder = folder;
    this.#lacksRelease = lacksRelease;
  }

  /** Runs a job in a process that has none, or in a new one. */
  run(job: In): Promise<Out> {
    if (hasEarlierRelease(job.seed) && this.#lacksRelease)
      return Promise.reject(new Error(`Seed ${job.seed} needs a pool with an earlier release.`));
    const execArgv = [
      '--max-semi-space-size=256',
      '--initial-old-space-size=1024',
      '--single-threaded-gc',
      // No node outlives its history. V8 would drop the shapes of their objects, and the code for those shapes.
      '--retain-maps-for-n-gc=1000',
      '--no-flush-bytecode',
      ...(process.env['HISTORIES_FLAGS']?.split(' ') ?? []),
    ];
    const child = this.#idle.pop() ?? fork(join(this.#folder, 'worker.js'), { execArgv });
    return new Promise((done, reject) => {
      const timer = setTimeout(() => child.kill('SIGKILL'), this.#patienceMs);
      const died = (): void => {
        clearTimeout(timer);
        reject(new Error(`The process for seed ${job.seed} died, or hung. Does a node loop without waiting?`));
      };
      child.once('exit', died).once('message', (answer: Out | { error: string }) => {
        clearTimeout(timer);
        child.off('exit', died);
        this.#jobs.set(child, (this.#jobs.get(child) ?? 0) + 1);
        if (this.#jobs.get(child)! < JOBS_PER_PROCESS) this.#idle.push(child);
        else child.disconnect();
        if ('error' in answer) reject(new Error(`The simulator failed with seed ${job.seed}: ${answer.error}`));
        else done(answer);
      });
      child.send(job);
    });
  }

  /** Call it once no job runs. */
  close(): void {
    for (const child of this.#idle.splice(0)) child.disconnect();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
