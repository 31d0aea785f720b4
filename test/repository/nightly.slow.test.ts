/** The steps of `.ci/run` divide the tests: none is lost between them, and `nightly` takes only what it may. */
import { afterEach, expect, test } from '@jest/globals';
import { firstOrFurther, hasFurtherRows } from '../support/nightly.ts';
import { ROOT } from '../support/sources.ts';

interface TestFile {
  readonly path: string;
  readonly reached: readonly string[];
}
type Choices<Name extends string> = Readonly<Record<Name, (file: TestFile) => boolean>>;

const load = (name: string): Promise<unknown> => import(new URL(`../support/${name}`, import.meta.url).href);
const { PHASES, testFilesIn } = (await load('tiers.js')) as {
  PHASES: Choices<'default' | 'simulations' | 'real-time'>;
  testFilesIn: (root: string) => readonly TestFile[];
};
const { PARTS } = (await load('core-tests.js')) as { PARTS: Choices<'core' | 'rest' | 'nightly'> };
const files = testFilesIn(ROOT);

const { ROWS } = process.env;
afterEach(() => {
  if (ROWS === undefined) delete process.env['ROWS'];
  else process.env['ROWS'] = ROWS;
});

test('each file is in one phase and one part, and a divided file also in `nightly`', () => {
  const countOf = (choices: Choices<string>, file: TestFile): number =>
    Object.values(choices).filter((has) => has(file)).length;
  const partsOf = ({ reached }: TestFile): number => (reached.includes('test/support/nightly.ts') ? 2 : 1);
  const misplaced = files.filter((file) => countOf(PHASES, file) !== 1 || countOf(PARTS, file) !== partsOf(file));
  expect(misplaced.map(({ path }) => path)).toEqual([]);
});

test('of the core, `npm test`, the frozen data and the previous release, `nightly` takes only seeds of searches', () => {
  const isGuarded = (file: TestFile): boolean =>
    PARTS.core(file) || PHASES.default(file) || /^test\/(frozen|previous-release)\//.test(file.path);
  const taken = files.filter(PARTS.nightly).filter(isGuarded);
  expect(taken.map(({ path }) => path).sort()).toEqual([
    'test/search/delivery/core.test.ts',
    'test/search/reach/reach.test.ts',
  ]);
});

test.each([
  ['first', [1, 2], false],
  ['further', [3, 4, 5], true],
  ['', [1, 2, 3, 4, 5], true],
])('with ROWS=%s, a table that keeps two of five rows has %j', (choice, rows, hasFurther) => {
  process.env['ROWS'] = choice;
  expect([firstOrFurther([1, 2, 3, 4, 5], 2), hasFurtherRows()]).toEqual([rows, hasFurther]);
});
