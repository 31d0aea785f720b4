import { expect, test } from '@jest/globals';
import { main } from '../../examples/wrap-existing-agent/main.ts';

test('wrap-existing-agent: a handler object shares its lines, a class its tips, and an agent keeps its notes and shares new ones', async () => {
  const printed: string[] = [];
  await main((line) => printed.push(line));
  expect(printed).toEqual([
    "ann's room: ann: /mute bob, ann: hello",
    "cat's room: ann: hello",
    "ann's tips: Stalker, Alien",
    "bob's tips: Stalker, Alien",
    'after a restart: Stalker, Alien',
    'without gossip, ann has: milk (ann)',
    'with gossip, ann still has: milk (ann)',
    'ann has: milk (ann), eggs (ann), bread (bob)',
    'bob has: milk (ann), eggs (ann), bread (bob)',
  ]);
});
