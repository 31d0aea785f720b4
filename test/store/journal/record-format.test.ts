/** The bytes of a journal record, which every version has to read. */
import { crc32 } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { encodeRecord } from '../../../src/store/journal/record-format.ts';

const SECRET = 0xfedc_ba98;

const bytesOf = (length: number, seed: number): Uint8Array => Uint8Array.from({ length }, (_, i) => seed + i * 7);

function entry(kind: number, name: Uint8Array, value: Uint8Array): Buffer {
  const head = Buffer.alloc(8);
  head.writeUInt8(kind, 0);
  head.writeUInt16BE(name.length, 2);
  head.writeUInt32BE(value.length, 4);
  return Buffer.concat([head, name, value]);
}

function recordOf(entries: readonly Buffer[]): Buffer {
  const record = Buffer.concat([Buffer.alloc(12), ...entries]);
  record.writeUInt32BE(record.length, 0);
  record.writeUInt32BE((record.length ^ SECRET) >>> 0, 4);
  record.writeUInt32BE(crc32(record.subarray(12)), 8);
  return record;
}

test.each([
  [0, 0, 1],
  [12, 300, 40],
  [1_024, 1_025, 1_024],
  [1_025, 1_025, 1_025],
  [70_000, 1, 70_000],
])('a record with values of %i, %i and %i bytes has the documented layout', (...lengths) => {
  const [value, first, second] = lengths.map(bytesOf) as [Uint8Array, Uint8Array, Uint8Array];
  const [key, ids] = [bytesOf(300, 3), bytesOf(36, 4)];
  const { pieces, length, rumorsAt } = encodeRecord(
    {
      operations: [
        { type: 'put', key, value },
        { type: 'del', key },
      ],
      ids,
      rumors: [
        { agent: 'chat', parts: [first, second] },
        { agent: 'tips', parts: [second] },
      ],
    },
    SECRET,
  );
  // A write can still be under way when another node of this process encodes its record.
  encodeRecord({ operations: [{ type: 'put', key: ids, value: key }], ids, rumors: [] }, 1);
  const last = entry(4, Buffer.from('tips', 'utf16le'), second);
  const expected = recordOf([
    entry(1, key, value),
    entry(2, key, new Uint8Array(0)),
    entry(3, new Uint8Array(0), ids),
    entry(4, Buffer.from('chat', 'utf16le'), Buffer.concat([first, second])),
    last,
  ]);
  expect(Buffer.concat(pieces).equals(expected)).toBe(true);
  expect([length, ...rumorsAt]).toEqual([
    expected.length,
    expected.length - last.length - first.length - second.length,
    expected.length - second.length,
  ]);
});

test('small values share one piece, and a large value is not copied', () => {
  const [key, ids, large] = [bytesOf(8, 1), bytesOf(36, 2), bytesOf(2_000, 3)];
  const piecesOf = (value: Uint8Array): readonly Uint8Array[] =>
    encodeRecord({ operations: [{ type: 'put', key, value }], ids, rumors: [] }, SECRET).pieces;
  expect(piecesOf(key)).toHaveLength(1);
  expect(piecesOf(large).map((piece) => piece === large)).toEqual([false, true, false]);
});
