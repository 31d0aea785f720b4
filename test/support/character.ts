import * as fc from 'fast-check';

/**
 * Any character of Unicode. For its own `unit: 'binary'`, fast-check makes a table of all of them first, which takes
 * most of a second.
 */
export const character: fc.Arbitrary<string> = fc
  .nat(0x10f7ff)
  .map((n) => String.fromCodePoint(n < 0xd800 ? n : n + 0x800));
