/** Runs the command in this process, and collects its output and exit code. */
import { Readable, Writable } from 'node:stream';
import { main } from '../../../src/tools/cli/main.ts';

export interface Ran {
  readonly code: number;
  readonly output: readonly string[];
  readonly errors: readonly string[];
}

/** Runs a command that ends by itself. */
export async function run(args: readonly string[], input: string | Buffer = ''): Promise<Ran> {
  const [output, errors] = [new Paper(), new Paper()];
  const code = await main(args, { input: Readable.from([input]), output, errors });
  return { code, output: output.lines, errors: errors.lines };
}

/** A stream that keeps its text. */
export class Paper extends Writable {
  #text = '';

  get lines(): string[] {
    return this.#text === '' ? [] : this.#text.replace(/\n$/, '').split('\n');
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#text += chunk.toString();
    done();
  }
}
