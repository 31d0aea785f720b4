import { expect, test } from '@jest/globals';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import { checkJoin } from '../../../src/node/topics/options.ts';

const PEER = 'ab'.repeat(32);

test('bootstrap addresses and multiaddrs become URLs, with the peer id if there is one', async () => {
  const bootstrap = ['WS://Ann.Example:7700/', `/ip4/192.0.2.1/tcp/7700#${PEER}`, '/dnsaddr/ann.example'];
  expect(await checkJoin({ name: 'walls', bootstrap }, DEFAULT_NODE_LIMITS, ['ws'])).toMatchObject({
    bootstrap: ['ws://ann.example:7700', `ws://192.0.2.1:7700#${PEER}`, 'dnsaddr://ann.example'],
  });
});

test.each(['ann', '/ip4/192.0.2.1/udp/1/quic-v1'])(
  'joining with %s as a bootstrap address throws HEARSAY_BAD_ADDRESS',
  async (address) => {
    await expect(
      checkJoin({ name: 'walls', bootstrap: ['ws://192.0.2.1:7700', address] }, DEFAULT_NODE_LIMITS, ['ws']),
    ).rejects.toMatchObject({ code: 'HEARSAY_BAD_ADDRESS', value: address });
  },
);
