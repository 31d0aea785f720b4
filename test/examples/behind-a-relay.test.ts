import { expect, test } from '@jest/globals';
import '../integrations/libp2p/timers.ts';
import { main } from '../../examples/behind-a-relay/main.ts';

test('behind-a-relay: a friend joins somebody who cannot be dialled, through a libp2p relay', async () => {
  const printed: string[] = [];
  await main((line) => printed.push(line));
  expect(printed).toEqual(['ann is behind a relay: true', 'bob hears: I have the tickets']);
});
