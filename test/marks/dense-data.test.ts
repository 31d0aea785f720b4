import { expect, test } from '@jest/globals';
import { beforeDecoding, DenseData, denseDataOf, withDenseData } from '../../src/marks/dense-data.ts';
import { dataIn, dataWithin, decodedHeapBytes, encodePayload } from '../../src/marks/payload-cbor-codec.ts';

const MIB = 2 ** 20;
const listOf = (length: number, item: unknown): unknown[] => Array.from({ length }, () => item);

function denseOf(data: unknown): DenseData | undefined {
  const [bytes, heapBefore] = [encodePayload(data), decodedHeapBytes()];
  dataIn(bytes);
  return denseDataOf(bytes, heapBefore, (same) => () => dataIn(same));
}

/** Its value is the number of its decodings so far. */
function counting(heapBytes: number): DenseData<number> {
  let count = 0;
  return new DenseData(heapBytes, () => (count += 1));
}

test.each([
  { name: 'a long text', data: 'x'.repeat(60_000) },
  { name: 'a photo', data: { name: 'lake', bytes: new Uint8Array(60_000) } },
  { name: 'a small object', data: { text: 'hi', at: 7, tags: ['a', 'b'], to: { person: 'bob' } } },
  { name: 'a list of sentences', data: listOf(500, 'x'.repeat(40)) },
])('$name is not dense', ({ data }) => {
  expect(denseOf(data)).toBeUndefined();
});

test.each([
  { name: 'empty byte strings', item: new Uint8Array(0) },
  { name: 'empty lists', item: [] },
  { name: 'empty maps', item: {} },
  { name: 'small numbers', item: 0 },
])('a hundred $name are dense, and decode on demand', ({ item }) => {
  expect(denseOf(listOf(100, item))?.value).toEqual(listOf(100, item));
});

test('the cache drops the value that was read longest ago', () => {
  const [a, b, c] = [counting(30 * MIB), counting(30 * MIB), counting(30 * MIB)];
  expect([a, b, a, c, a, b].map(({ value }) => value)).toEqual([1, 1, 1, 1, 1, 2]);
});

test('a value that exceeds the cache stays until another is read', () => {
  const [huge, small] = [counting(100 * MIB), counting(1)];
  expect([huge, huge, small, huge].map(({ value }) => value)).toEqual([1, 1, 1, 2]);
});

test('the cache gives way before a decoding that may need its room', () => {
  const cached = counting(MIB);
  const values = [0, 1_000, MIB].map((length) => (beforeDecoding(new Uint8Array(length)), cached.value));
  expect(values).toEqual([1, 1, 2]);
});

test('a field with dense data keeps its place among the keys, and can be assigned', () => {
  const message = withDenseData({ mark: 'a', data: 0, reason: 'b' }, counting(1));
  expect(JSON.stringify({ ...message })).toBe('{"mark":"a","data":1,"reason":"b"}');
  message.data = 7;
  expect(message).toEqual({ mark: 'a', data: 7, reason: 'b' });
});

test('a bounded decoding refuses a long list by its head, and a short one by its items', () => {
  const within = (data: unknown): unknown => dataWithin(encodePayload(data), 10_000);
  const heapBefore = decodedHeapBytes();
  expect([within(listOf(60_000, [])), decodedHeapBytes()]).toEqual([undefined, heapBefore]);
  expect([within(listOf(100, [])), within(listOf(100, 0))]).toEqual([undefined, listOf(100, 0)]);
});
