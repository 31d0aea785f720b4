import { expect, test } from '@jest/globals';
import { partitionPoint } from '../../../src/base/util/partition-point.ts';

test('partitionPoint finds every boundary in lists of every short length', () => {
  for (let length = 0; length < 10; length += 1) {
    const items = Array.from({ length }, (_, i) => i);
    const boundaries = [...items, length];
    expect(boundaries.map((least) => partitionPoint(items, (item) => item < least))).toEqual(boundaries);
  }
});

test('partitionPoint looks only within its range, and at few items', () => {
  const items = Array.from({ length: 4_096 }, (_, i) => i);
  const seen: number[] = [];
  const isBefore = (item: number): boolean => seen.push(item) > 0;
  expect(partitionPoint(items, isBefore, 1_000, 2_023)).toBe(2_023);
  expect([seen.length, seen.every((item) => item >= 1_000 && item < 2_023)]).toEqual([10, true]);
});
