import os from 'node:os';
import { expect, jest, test } from '@jest/globals';
import { HearsayError, type ErrorCode } from '../../../../src/base/errors.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { connectPeer } from '../../../../src/network/peers/links/happy-eyeballs-dialer.ts';

test.each<{ what: string; codes: readonly ErrorCode[]; says: ErrorCode }>([
  {
    what: 'some addresses cannot be dialled here, and nobody answers at the others',
    codes: ['HEARSAY_NOT_SUPPORTED', 'HEARSAY_UNREACHABLE'],
    says: 'HEARSAY_UNREACHABLE',
  },
  {
    what: 'no address can be dialled here',
    codes: ['HEARSAY_NOT_SUPPORTED', 'HEARSAY_NOT_SUPPORTED'],
    says: 'HEARSAY_NOT_SUPPORTED',
  },
  {
    what: 'the peer refuses at one address',
    codes: ['HEARSAY_NOT_SUPPORTED', 'HEARSAY_UNREACHABLE', 'HEARSAY_REFUSED'],
    says: 'HEARSAY_REFUSED',
  },
  { what: 'the peer has no address', codes: [], says: 'HEARSAY_UNREACHABLE' },
])('a peer is dialled in vain with $says if $what', async ({ codes, says }) => {
  const left = [...codes];
  const links = {
    isUp: () => false,
    connect: () => Promise.reject(new HearsayError(left.shift()!, { field: 'address', message: 'No.' })),
  };
  const addresses = codes.map((_, i) => `ws://127.0.0.1:${7700 + i}`);
  await expect(connectPeer(links, 'a'.repeat(64) as PeerId, addresses)).rejects.toMatchObject({ code: says });
});

test('however many peers are dialled at once, the system lists its networks once', async () => {
  const asked = jest.spyOn(os, 'networkInterfaces');
  const clock = jest.spyOn(performance, 'now').mockReturnValue(1e9);
  const links = { isUp: () => true, connect: () => Promise.resolve('a'.repeat(64) as PeerId) };
  const dial = (): Promise<void> => connectPeer(links, 'a'.repeat(64) as PeerId, ['ws://127.0.0.1:7700']);
  await Promise.all([dial(), dial(), dial()]);
  expect(asked).toHaveBeenCalledTimes(1);
  clock.mockReturnValue(1e9 + 6_000);
  await dial();
  expect(asked).toHaveBeenCalledTimes(2);
  clock.mockReturnValue(0);
  await dial();
  expect(asked).toHaveBeenCalledTimes(3);
  jest.restoreAllMocks();
});
