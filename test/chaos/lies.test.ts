/** A small run of `npm run chaos -- lies`. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { runLies } from './runs/lies.ts';

const SEED = process.env['SEED'] ?? '1';

test(`a keeper that lies costs members no message, brings them nothing invented, and they hear of it (SEED=${SEED})`, async () => {
  const verdict = await runLies({ count: 12, seed: SEED, makeLevel: () => new MemoryLevel() });
  expect(verdict).toMatchObject({ ok: true, faults: [], said: 26 });
});
