/** The steps of `.ci/run` divide the tests: none is lost between them, and `nightly` takes only what it may. */
import { afterEach, expect, test } from '@jest/globals';
import { firstOrFurther, hasFurtherRows } from '../support/nightly.ts';
import { ROOT } from '../support/sources.ts';

interface TestFile {
  readonly path: string;
}
type Choices<Name extends string> = Readonly<Record<Name, (file: TestFile) => boolean>>;

const load = (name: string): Promise<unknown> => import(new URL(`../support/${name}`, import.meta.url).href);
const { PHASES, testFilesIn } = (await load('tiers.js')) as {
  PHASES: Choices<'default' | 'simulations' | 'real-time'>;
  testFilesIn: (root: string) => readonly TestFile[];
};
const { PARTS } = (await load('core-tests.js')) as { PARTS: Choices<'core' | 'rest' | 'nightly'> };
const files = testFilesIn(ROOT);

const { PART } = process.env;
afterEach(() => {
  if (PART === undefined) delete process.env['PART'];
  else process.env['PART'] = PART;
});

test('each file is in exactly one run of the steps `core`, `default`, `simulations` and `real-time`', () => {
  const phases = [PHASES.default, PHASES.simulations, PHASES['real-time']];
  const runsOf = (file: TestFile): number =>
    [PARTS.core, PARTS.rest].flatMap((part) => phases.filter((phase) => part(file) && phase(file))).length;
  expect(files.filter((file) => runsOf(file) !== 1).map(({ path }) => path)).toEqual([]);
});

test('`nightly` takes no rows from the core, from `npm test` or from the frozen data', () => {
  const staysWhole = (file: TestFile): boolean =>
    PARTS.core(file) || PHASES.default(file) || file.path.startsWith('test/frozen/');
  const divided = files.filter(PARTS.nightly);
  expect(divided.length).toBeGreaterThan(10);
  expect(divided.filter(staysWhole).map(({ path }) => path)).toEqual([]);
});

test.each([
  ['rest', [1, 2], false],
  ['nightly', [3, 4, 5], true],
  ['', [1, 2, 3, 4, 5], true],
])('with PART=%s, a table that keeps two of five rows has %j', (part, rows, hasFurther) => {
  process.env['PART'] = part;
  expect([firstOrFurther([1, 2, 3, 4, 5], 2), hasFurtherRows()]).toEqual([rows, hasFurther]);
});
