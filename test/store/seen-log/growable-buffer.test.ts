import { expect, test } from '@jest/globals';
import { CHECKSUM_BYTES } from '../../../src/store/database/checksum.ts';
import { GrowableBuffer } from '../../../src/store/seen-log/growable-buffer.ts';

test('taken bytes have room for a checksum, and are copied only if they fill less than half of their array', () => {
  const bytes = new GrowableBuffer();
  for (let n = 0; n < 1_000; n += 1) {
    const at = bytes.extend(10);
    bytes.bytes.fill(n, at, at + 10);
  }
  expect(bytes.length).toBe(10_000);
  expect(Array.from({ length: 1_000 }, (_, n) => bytes.bytes[10 * n + 9])).toEqual(
    Array.from({ length: 1_000 }, (_, n) => n % 256),
  );
  const { buffer } = bytes.bytes;
  const taken = bytes.take();
  expect([taken.length, taken[9_999], taken.buffer === buffer, bytes.length]).toEqual([
    10_000 + CHECKSUM_BYTES,
    999 % 256,
    true,
    0,
  ]);
  bytes.bytes.fill(0, bytes.extend(1));
  expect([bytes.length, taken[9_999]]).toEqual([1, 999 % 256]);
  const little = bytes.take();
  expect([little.length, little.buffer.byteLength]).toEqual([1 + CHECKSUM_BYTES, 1 + CHECKSUM_BYTES]);
  bytes.extend(1);
  bytes.take();
  expect(bytes.bytes.length).toBe(taken.length);
  const { length } = (bytes.extend(1_000_000), bytes.bytes);
  bytes.take();
  bytes.extend(1);
  expect([length, bytes.bytes.length]).toEqual([1_000_000 + CHECKSUM_BYTES, 384 * 1024]);
});
