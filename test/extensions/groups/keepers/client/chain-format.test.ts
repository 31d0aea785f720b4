import { describe, expect, test } from '@jest/globals';
import {
  readChain,
  readItem,
  writeItem,
  type ChainItem,
} from '../../../../../src/extensions/groups/keepers/client/chain-format.ts';

const A = 'a'.repeat(32);
const B = 'b'.repeat(32);
const C = 'c'.repeat(32);
const item = (content: number, before?: string, isWhole: boolean = false): ChainItem => ({
  before,
  isWhole,
  content: new Uint8Array([content]),
});
const contents = (items: readonly ChainItem[]): number[] => items.map(({ content }) => content[0]!);

describe('chains', () => {
  test.each([item(7), item(7, A), item(7, undefined, true), { ...item(0, B, true), content: new Uint8Array() }])(
    'an item is the same after writing and reading: %j',
    (given) => expect(readItem(writeItem(given))).toEqual(given),
  );

  test('an item of a later version, or one that was cut off, is none', () => {
    const bytes = writeItem(item(7, A));
    expect(readItem(Uint8Array.from(bytes, (byte, i) => (i === 0 ? 2 : byte)))).toBeUndefined();
    expect(readItem(bytes.subarray(0, 16))).toBeUndefined();
  });

  test('the reader orders the items by their hashes', () => {
    const { items, ends, missing } = readChain(
      new Map([
        [C, item(3, B)],
        [A, item(1)],
        [B, item(2, A)],
      ]),
    );
    expect([contents(items), ends, missing]).toEqual([[1, 2, 3], [C], []]);
  });

  test('the reader needs nothing before the newest whole item', () => {
    const { items, missing } = readChain(
      new Map([
        [B, item(2, A, true)],
        [C, item(3, B)],
      ]),
    );
    expect([contents(items), missing]).toEqual([[2, 3], []]);
  });

  test('the reader names the item that a difference builds on, and that is not there', () => {
    const { items, missing } = readChain(new Map([[C, item(3, B)]]));
    expect([contents(items), missing]).toEqual([[3], [B]]);
  });

  test('two chains side by side give all their items, each once', () => {
    const { items, ends } = readChain(
      new Map([
        [A, item(1)],
        [B, item(2, A)],
        [C, item(3, A)],
      ]),
    );
    expect([contents(items), ends]).toEqual([
      [1, 2, 3],
      [B, C],
    ]);
  });

  test('items that name each other in a circle do not hold up the reader', () => {
    const { items } = readChain(
      new Map([
        [A, item(1, B)],
        [B, item(2, A)],
        [C, item(3, A)],
      ]),
    );
    expect(contents(items)).toEqual([2, 1, 3]);
  });
});
