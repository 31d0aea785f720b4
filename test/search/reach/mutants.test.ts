import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { mutantChanges, MUTANTS } from './mutants.ts';
import { draw } from './plan.ts';
import { openReach, type ReachPool } from './reach-pool.ts';
import { WRITTEN } from './written-plans.ts';

const OF_REACH = ['left-out', 'split', 'friends-apart', 'invite', 'private-dial', 'starved', 'order'];
const KINDS = [...OF_REACH, 'list', 'private-address', 'silent-loss', 'unreached'];

let pool: ReachPool;
beforeAll(async () => {
  pool = await openReach(fileURLToPath(new URL('../../../', import.meta.url)), mutantChanges());
});
afterAll(() => pool.close());

// `npm run search -- --reach --seeds 1-200 --mutant <name>` finds another seed. reach.test.ts shows that these hold.
test.each(Object.entries(MUTANTS).map(([name, mutant]) => ({ name, ...mutant })))(
  'the search of reach notices if $fault',
  async ({ name, plan }) => {
    const { outcome } = await pool.run({ ...(typeof plan === 'number' ? draw(plan) : WRITTEN[plan]), mutant: name });
    expect(KINDS).toContain(outcome?.violation?.kind);
  },
);
