import { expect } from '@jest/globals';
import { dialAll, hangUp, times } from './attacks/attack.ts';
import { decode } from './client/payload.ts';
import { startAttacked } from './in-process.ts';
import { testWithAliases } from '../support/loopback-aliases.ts';

testWithAliases('of eight peers that redeem one invite at once, one becomes a friend', async () => {
  const node = await startAttacked('victim', {});
  const link = new URL(await node.invite());
  const { token } = decode(Buffer.from(link.searchParams.get('i') ?? '', 'base64url').subarray(64)) as {
    readonly token: Buffer;
  };
  const peers = await dialAll(await node.address(), 8, '127.0.0.2');
  const answers = await Promise.all(peers.map((peer) => peer.ask('pals', 'pals-redeem', { token })));
  expect(answers.sort()).toEqual(['', ...times(7, () => 'invite-used')]);
  await hangUp(peers);
});
