import { runInNewContext } from 'node:vm';
import { expect, test } from '@jest/globals';
import { isBytes } from '../../../src/base/util/is-bytes.ts';
import { decodePayload, encodePayload } from '../../../src/marks/payload-cbor-codec.ts';

test('bytes of another realm, such as a frame or jsdom, are bytes, and other arrays are not', () => {
  const foreign = runInNewContext(
    '[new Uint8Array([1, 2]), new Uint16Array(2), new ArrayBuffer(2), [1, 2]]',
  ) as unknown[];
  expect(foreign.map(isBytes)).toEqual([true, false, false, false]);
  expect(decodePayload(encodePayload(foreign[0]))).toMatchObject({ ok: true, value: Buffer.of(1, 2) });
});
