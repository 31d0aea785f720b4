import { expect, test } from '@jest/globals';
import { main } from '../../examples/thousand-friends/main.ts';
// Compiled now, and not within the time of the test.
import '../../src/tools/sim/apps/app-simulation.ts';

test('thousand-friends: those who are here get the message, and the others when they are back', async () => {
  const printed: string[] = [];
  await main((line) => printed.push(line), ['--people', '10']);
  expect(printed).toEqual([
    '10 people start the app. This takes a while.',
    expect.stringMatching(/^5 are away. Of the 4 others, 4 got the message, the last one after \d+ ms.$/),
    expect.stringMatching(/^Each of them sent \d+ bytes in that minute.$/),
    'Everyone is back, and 9 of 9 have it.',
  ]);
});
