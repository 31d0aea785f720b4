import { expect, test } from '@jest/globals';
import { chooseAudience } from '../../src/marks/audience.ts';

const ID = 'ab'.repeat(32);

test.each([
  [[{ person: ID }], 'an array', 'it returned an array'],
  [{ person: ID }, 'person', '`person` stands outside `to`'],
  [{ too: [] }, 'an unknown field', 'the result has another field'],
  [{ hops: 16 }, 'hops', '`hops` is not such a number'],
  [{ to: ID }, 'to', '`to` is a string, and no array'],
  [{ to: Array.from({ length: 65 }, () => ({ person: ID })) }, 'to', '`to` has 65 entries'],
  [{ to: [ID] }, 'to[0]', '`to[0]` is a string'],
  [{ to: [{ person: ID.toUpperCase() }] }, 'to[0].person', '`to[0].person` is no id of 64 lower-case hex digits'],
  [{ to: [{ person: ID }, { label: '' }] }, 'to[1].label', '`to[1].label` is no text of 1 to 64 bytes'],
  [{ to: [{ person: ID, label: 'family' }] }, 'to[0]', '`to[0]` has other fields'],
])('the error for a bad audience (%#) names its offending part', (result, value, clause) => {
  expect(() => chooseAudience('answer', () => result, undefined)).toThrow(
    expect.objectContaining({
      code: 'HEARSAY_BAD_DATA',
      field: 'audience',
      value,
      message: expect.stringContaining(`, but ${clause}.`),
    }),
  );
});
