import { expect, test } from '@jest/globals';
import { main } from '../../examples/card-game/main.ts';

test('card-game: each player sees the own hand between the public moves', async () => {
  const printed: string[] = [];
  await main((line) => printed.push(line));
  expect(printed).toEqual([
    'Ann sees: hearts are trumps, a hand of A♥ 7♣, Ann leads',
    'Bob sees: hearts are trumps, a hand of K♠ 9♦, Ann leads',
  ]);
});
