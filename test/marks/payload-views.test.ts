import { expect, test } from '@jest/globals';
import { dataIn, encodePayload, viewsIn } from '../../src/marks/payload-cbor-codec.ts';

test('viewsIn reads a payload at an offset as dataIn does, and only its byte strings share the buffer', () => {
  const value = [Uint8Array.of(1, 2), 'é', new Uint8Array(40).fill(7), 'text'];
  const bytes = Uint8Array.of(9, ...encodePayload(value)).subarray(1);
  const [views, copies] = [viewsIn(bytes), dataIn(bytes)];
  expect([views, viewsIn(bytes.subarray(0, 20))]).toEqual([value, undefined]);
  bytes.fill(0);
  expect([views, copies]).toEqual([[new Uint8Array(2), 'é', new Uint8Array(40), 'text'], value]);
});
