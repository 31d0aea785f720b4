import { expect, test } from '@jest/globals';
import { firstOrFurther, hasFurtherRows } from '../../support/nightly.ts';
import { run } from './expect-to-hold.ts';
import { FIRST_FORM_SEED, formOf, type Form } from './forms.ts';

const SEEDS = [0, 3, 7, 9, 10, 13, 17, 19].map((n) => FIRST_FORM_SEED + 100_020 + n);

const FORMS = [...new Set(SEEDS.map(formOf))];
const seedsOf = (form: Form | undefined): number[] => SEEDS.filter((seed) => formOf(seed) === form);

test.each(FORMS.flatMap((form) => firstOrFurther(seedsOf(form)).map((seed) => [form, seed] as const)))(
  'with %s, every promise holds in history %i',
  async (_, seed) => {
    const { violation, counts } = await run({ seed });
    expect(violation).toBeUndefined();
    expect(Object.keys(counts)).toContain('app.saved');
  },
);

if (hasFurtherRows())
  test('the histories with a store draw each member of its history', async () => {
    const drawn = new Set<string>();
    for (const seed of seedsOf('state')) for (const name of Object.keys((await run({ seed })).counts)) drawn.add(name);
    const members = ['undo', 'redo', 'canUndo', 'canRedo', 'history', 'stateBefore', 'revert'];
    expect(members.filter((name) => !drawn.has(`app.${name}`))).toEqual([]);
  });
