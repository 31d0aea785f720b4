import { expect, test } from '@jest/globals';
import type { Transport } from '../../../../src/transport/transport.ts';
import { newRemains, TestNetwork } from '../../../support/core-nodes.ts';

test('invite redials a relay that is back after an outage, although the back-off has not ended', async () => {
  const [network, relay] = [new TestNetwork(), { ...newRemains('relay'), listen: 'memory://relay' }];
  const limits = { redialFirstMs: 600_000 };
  const bob = await network.node('bob');
  const memory = network.memory.transport('ann');
  let dialled!: () => void;
  const failed = new Promise<void>((resolve) => (dialled = resolve));
  const transport: Transport = { ...memory, dial: (...aim) => memory.dial(...aim).finally(dialled) };
  const ann = await network.node('ann', { listen: false, bootstrap: [relay.listen], limits, transports: [transport] });
  await failed;
  await network.node('relay', { relay: 'anybody' }, relay);
  await expect(bob.pals.redeem(await ann.pals.invite())).resolves.toBeDefined();
});

test('a guest whose relay is down blames it, although the invite also has a direct address', async () => {
  const network = new TestNetwork();
  const relay = await network.node('relay', { relay: 'anybody' });
  const bootstrap = relay.addresses;
  const ann = await network.node('ann', { announce: 'memory://192.168.0.7', listen: false, bootstrap });
  const link = await ann.pals.invite();
  expect(ann.addresses).toHaveLength(2);
  await Promise.all([ann.close(), relay.close()]);
  const bob = await network.node('bob', { bootstrap });
  await expect(bob.pals.redeem(link)).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE', field: 'relay' });
});
