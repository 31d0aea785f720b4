/** Tests the agent of `hearsay up` in a small host. */
import { expect, test } from '@jest/globals';
import { gossiper } from '../../src/tools/gossiper.ts';
import { RUMORS_PATH } from '../../src/marks/reserved-paths.ts';
import { BOB } from '../wrapper/core/names.ts';
import { TestHost } from '../wrapper/test-host.ts';

test('the same line twice is two messages, and each listener is counted', async () => {
  let listeners = 0;
  const host = new TestHost(gossiper({ hops: 3, hear: 'anybody', tell: 'anybody' }, () => (listeners += 1)));
  await host.init();
  const said: unknown[] = [];
  for (const text of ['two', 'two'])
    said.push(
      ...(await host.poke('say', text)).effects.flatMap((effect) => (effect.type === 'publish' ? [effect.id] : [])),
    );
  expect(new Set(said).size).toBe(2);
  await host.watch(RUMORS_PATH, BOB);
  expect(listeners).toBe(1);
});
