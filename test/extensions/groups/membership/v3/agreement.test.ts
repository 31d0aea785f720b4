/** The product's membership rules against reference.ts, on random histories. scripts/agreement.js runs more seeds. */
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../../../src/base/random.ts';
import { sources, stringsPassed } from '../../../../support/sources.ts';
import { disagreements, explain, type Tally } from './agreement.ts';
import { historyOf } from './histories.ts';
import { outcomeOf } from './outcome.ts';
import { QUOTAS } from './reference.ts';

/** The names that the reference gives to the rules of the page. */
function ruleNames(): string[] {
  const files = ['reference.ts', 'reference-statements.ts'].map(
    (file) => `test/extensions/groups/membership/v3/${file}`,
  );
  const named = stringsPassed(sources(...files), ['rule', '#rule']);
  return [...named, ...Object.keys(QUOTAS).map((row) => `quota: ${row}`)].sort();
}

test('both implementations agree on seeds 0 to 399, in which every rule decides something', () => {
  const tally: Tally = new Map();
  expect(disagreements(0, 399, tally).slice(0, 1).map(explain).join()).toBe('');
  expect([...tally.keys()].sort()).toEqual(ruleNames());
});

test("the product's result depends neither on the order of the statements nor on duplicates", () => {
  for (let seed = 400; seed < 550; seed += 1) {
    const { creator, signed, reign } = historyOf(seed);
    const random = seededRandom(seed);
    const shuffled: Uint8Array[] = [];
    for (const bytes of signed)
      for (let copies = 1 + random.below(2); copies > 0; copies -= 1)
        shuffled.splice(random.below(shuffled.length + 1), 0, bytes.slice());
    expect({ seed, ...outcomeOf(creator, shuffled, reign) }).toEqual({ seed, ...outcomeOf(creator, signed, reign) });
  }
});
