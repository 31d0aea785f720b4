import { expect, test } from '@jest/globals';
import { ACK, RumorFrameReader } from '../../../src/runtime/exchange/rumor-frame-format.ts';

test.each([1, 2, 7])('a record that ends after %i bytes of its head is a malformed frame', (length) => {
  const reader = new RumorFrameReader();
  reader.open(new Uint8Array(length).fill(ACK, 0, 1));
  expect(() => reader.next()).toThrow('malformed frame');
});
