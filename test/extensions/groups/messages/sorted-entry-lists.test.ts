import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { lowerBound } from '../../../../src/extensions/groups/messages/sorted-entry-lists.ts';

test('placeOf finds the first entry from a number on, with and without gaps', async () => {
  const wanted = fc.oneof(fc.integer({ min: -5, max: 70 }), fc.constantFrom(Infinity, -Infinity, 7.5));
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(1, 1, 1, 2, 9), { maxLength: 20 }), wanted, (steps, number) => {
      let last = 0;
      const entries = steps.map((step) => ({ number: (last += step) }));
      expect(lowerBound(entries, number)).toBe(entries.filter((entry) => entry.number < number).length);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});
