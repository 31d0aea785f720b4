import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import type { NearbyPort } from '../../../src/network/nearby/nearby-types.ts';
import { PalPairingSession } from '../../../src/network/nearby/pal-pairing-session.ts';

test('a greeting that is still dialling when the search ends keeps no link', async () => {
  const BOB = 'b'.repeat(64) as PeerId;
  let released = 0;
  let connect: () => void = () => undefined;
  const greet: NearbyPort['greet'] = () =>
    new Promise((resolve) => (connect = () => resolve({ peer: BOB, release: () => void (released += 1) })));
  const search = new PalPairingSession({ id: 'a'.repeat(64) as PeerId, greet } as NearbyPort);
  const greeting = expect(
    search.person({ id: '1', name: 'Bob', host: '192.168.1.7', port: 7_700 }).greet(),
  ).rejects.toMatchObject({ code: 'HEARSAY_TIMEOUT' });
  await search.end();
  connect();
  await greeting;
  expect(released).toBe(1);
});
