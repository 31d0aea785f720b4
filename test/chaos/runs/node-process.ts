/** Starts a node as a process and sends it commands. The node's side is commands.ts. */
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Command, Output } from './commands.ts';

/** The end of its standard error, which is shown if it ends unexpectedly. */
const STDERR_CHARACTERS = 2_000;

export class NodeProcess<Verb extends string> {
  /** Resolves with the node's address, or '' if it has none. */
  readonly ready: Promise<string>;
  readonly #process: ChildProcess;
  readonly #ended: Promise<void>;
  readonly #asked = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>();
  #last = 0;
  #heard = 0;
  #onHeard: () => void = () => undefined;
  #stderr = '';
  /** Set once the process has ended. */
  #error: Error | undefined;

  /**
   * @param module a built file of this folder
   * @param command starts the process, for instance in a network namespace
   */
  constructor(module: string, args: readonly string[], command: readonly string[] = []) {
    const node = [process.execPath, '--enable-source-maps', fileURLToPath(new URL(module, import.meta.url)), ...args];
    const [program = '', ...rest] = [...command, ...node];
    const child = spawn(program, rest, { stdio: 'pipe' });
    this.#process = child;
    // A command may be sent just after a kill.
    child.stdin.on('error', () => undefined);
    child.stderr.on(
      'data',
      (chunk: Buffer) => (this.#stderr = (this.#stderr + chunk.toString()).slice(-STDERR_CHARACTERS)),
    );
    this.#ended = new Promise((resolve) => child.on('close', () => resolve()));
    this.ready = new Promise((resolve, reject) => {
      createInterface({ input: child.stdout }).on('line', (line) => {
        const output = JSON.parse(line) as Output;
        if ('ready' in output) resolve(output.address ?? '');
        else this.#take(output);
      });
      void this.#ended.then(() => {
        const error = new Error(`A node ended. ${this.#stderr}`);
        this.#error = error;
        reject(error);
        for (const asked of this.#asked.values()) asked.reject(error);
      });
    });
    this.ready.catch(() => undefined);
  }

  /** Resolves with the result of a command. Rejects if it fails, or if the process ends. */
  ask(verb: Verb, value?: string): Promise<unknown> {
    const command: Command<Verb> = { id: (this.#last += 1), verb, ...(value !== undefined && { value }) };
    return new Promise((resolve, reject) => {
      if (this.#error !== undefined) return reject(this.#error);
      this.#asked.set(command.id, { resolve, reject });
      this.#process.stdin?.write(`${JSON.stringify(command)}\n`);
    });
  }

  /** Resolves when its agent has received that many rumors. */
  hears(count: number): Promise<void> {
    return new Promise((resolve) => {
      this.#onHeard = () => (this.#heard >= count ? resolve() : undefined);
      this.#onHeard();
    });
  }

  /** Stops the process, as a computer that sleeps does, until `wake`. */
  sleep(): void {
    this.#process.kill('SIGSTOP');
  }

  wake(): void {
    this.#process.kill('SIGCONT');
  }

  kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    return this.#ended;
  }

  #take(output: Exclude<Output, { readonly ready: true }>): void {
    if ('heard' in output) {
      this.#heard = output.heard;
      return this.#onHeard();
    }
    const asked = this.#asked.get(output.id);
    this.#asked.delete(output.id);
    if (output.error === undefined) asked?.resolve(output.result);
    else asked?.reject(new Error(output.error));
  }
}
