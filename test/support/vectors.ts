/** Runs the published test vectors of Noise from `../shared/vectors`, a folder beside the repository. */
import { existsSync, readFileSync } from 'node:fs';
import { test } from '@jest/globals';

const FOLDER = new URL('../../../shared/vectors/', import.meta.url);

/** Adds one test over all vectors of a file. Without the folder, Jest reports the test as skipped. */
export function testVectors<T>(file: string, title: string, run: (content: T) => void): void {
  const url = new URL(file, FOLDER);
  if (existsSync(FOLDER)) test(title, () => run(JSON.parse(readFileSync(url, 'utf8')) as T));
  else test.skip(`needs ../shared/vectors/${file}: ${title}`, () => undefined);
}

export function fromHex(hex: string): Uint8Array {
  return new Uint8Array(Buffer.from(hex, 'hex'));
}

export function toHex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
