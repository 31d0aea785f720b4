/** Remote procedure calls to a child process, so that each measured system has its own CPU time. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import { fileURLToPath } from 'node:url';

/** @import { ChildProcess } from 'node:child_process' */

/** @template {{ [Verb in keyof Api]: (value: any) => unknown }} Api the object that the child passes to `serve` */
export class Child {
  /** @type {ChildProcess} */
  #child;
  #last = 0;
  /** @type {Map<number, { resolve: (result: never) => void, reject: (error: Error) => void }>} */
  #asked = new Map();

  /**
   * @param {URL} program
   * @param {string} [profile] a directory for a CPU profile
   */
  constructor(program, profile) {
    const execArgv = ['--expose-gc', ...(profile === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profile}`])];
    this.#child = fork(fileURLToPath(program), { execArgv, serialization: 'advanced' });
    this.#child.on(
      'message',
      (/** @type {{ id: number, result?: unknown, error?: string }} */ { id, result, error }) => {
        const asked = this.#asked.get(id);
        this.#asked.delete(id);
        if (error === undefined) asked?.resolve(/** @type {never} */ (result));
        else asked?.reject(new Error(error));
      },
    );
    this.#child.on('exit', (code, signal) => {
      for (const { reject } of this.#asked.values())
        reject(new Error(`A measured process ended early: ${code ?? signal}.`));
    });
  }

  /**
   * @template {keyof Api} Verb
   * @param {Verb} verb
   * @param {Parameters<Api[Verb]>[0]} [value]
   * @returns {Promise<Awaited<ReturnType<Api[Verb]>>>}
   */
  ask(verb, value) {
    this.#last += 1;
    const id = this.#last;
    return new Promise((resolve, reject) => {
      this.#asked.set(id, { resolve, reject });
      this.#child.send({ id, verb, value });
    });
  }

  async end() {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, 'exit');
    this.#child.disconnect();
    await ended;
  }
}

/**
 * Answers the parent's requests with the methods of `api`. Requests can overlap.
 * @param {{ stop(): Promise<void> }} api
 */
export function serve(api) {
  process.on('message', (/** @type {{ id: number, verb: string, value: unknown }} */ { id, verb, value }) => {
    const done = (/** @type {object} */ answer) => void process.send?.({ id, ...answer });
    new Promise((resolve) => resolve(Reflect.get(api, verb).call(api, value))).then(
      (result) => done({ result }),
      (error) => done({ error: String(error?.stack ?? error) }),
    );
  });
  // The parent has ended, or needs this process no more. A clean end lets Node write the CPU profile.
  process.on('disconnect', () => void api.stop().finally(() => process.exit()));
}
