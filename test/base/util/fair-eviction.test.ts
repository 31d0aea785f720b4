import { expect, test } from '@jest/globals';
import { ofLargestOwner } from '../../../src/base/util/fair-eviction.ts';

const ownerOf = (item: string): string => item[0]!;
const weightOf = (item: string): number => Number(item[1]);

test('the owner with the most items is the largest, unless items have weights', () => {
  expect(ofLargestOwner(['a9', 'b2', 'b1'], ownerOf)).toEqual(['b2', 'b1']);
  expect(ofLargestOwner(['a9', 'b2', 'b1'], ownerOf, weightOf)).toEqual(['a9']);
});

test('a tie goes to the owner that appears first, even at weight zero', () => {
  expect(ofLargestOwner(['a1', 'b1', 'b2', 'a2'], ownerOf)).toEqual(['a1', 'a2']);
  expect(ofLargestOwner(['b0', 'a0'], ownerOf, weightOf)).toEqual(['b0']);
});

test('an empty list has no largest owner', () => {
  expect(ofLargestOwner([], ownerOf)).toEqual([]);
});
