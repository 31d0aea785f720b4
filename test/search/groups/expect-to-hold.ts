/** Runs histories from a test. */
import { fileURLToPath } from 'node:url';
import { afterAll, expect } from '@jest/globals';
import type { Step } from './history.ts';
import { Pool } from '../pool.ts';
import type { Job, Result } from './worker.ts';

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

let pool: Promise<Pool> | undefined;
afterAll(async () => {
  (await pool)?.close();
  pool = undefined;
});

export async function run(job: Job): Promise<Result> {
  return (await (pool ??= Pool.open(ROOT))).run(job);
}

/** Takes the steps that `--shrink` prints. */
export async function expectToHold(seed: number, steps: readonly Step[]): Promise<void> {
  const result = await run({ seed, steps });
  expect(result.violation).toBeUndefined();
}
