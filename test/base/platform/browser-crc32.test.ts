import { crc32 } from 'node:zlib';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as browser from '../../../src/base/platform/browser-crc32.ts';

test('the CRC-32 of a browser is that of zlib, for each length and after any earlier data', async () => {
  const agrees = fc.property(fc.uint8Array({ minLength: 1, maxLength: 70, size: 'max' }), fc.nat(), (bytes, start) =>
    expect(browser.crc32(bytes, start)).toBe(crc32(bytes, start)),
  );
  await fc.assert(agrees, { seed: 1 });
});
