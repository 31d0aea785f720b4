import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { filter, firstValueFrom } from 'rxjs';
import { createIdentity, createNode, save, type Agent } from '../../src/gossip.ts';

test('an agent that cannot go on after a failure of the disk is reported, and can be run again', async () => {
  const store = new MemoryLevel<unknown, unknown>();
  const node = await createNode({ store, identity: createIdentity(), listen: false });
  const counter = (onLoad: () => undefined): Agent => ({
    onLoad,
    onPoke: ({ data }) => save('n', data),
    onPeek: (_path, { saved }) => saved.get('n'),
  });
  const app = await node.run(
    'counter',
    counter(() => {
      throw new Error('a fault of the app');
    }),
  );
  await app.poke('set', 1);
  const stopped = firstValueFrom(node.events$.pipe(filter((event) => event.type === 'stopped')));
  const batch = store.batch.bind(store);
  Object.assign(store, {
    batch: () => {
      Object.assign(store, { batch });
      return Promise.reject(new Error('no space left on device'));
    },
  });
  await expect(app.poke('set', 2)).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  expect(await stopped).toMatchObject({ agent: 'counter', error: { code: 'HEARSAY_AGENT_FAILED' } });
  const again = await node.run(
    'counter',
    counter(() => undefined),
  );
  expect(again.peek('/')).toBe(1);
  await node.close();
});
