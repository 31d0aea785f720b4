/** `redeem` resolves if, and only if, the two end as friends. Whole nodes. */
import { expect, test } from '@jest/globals';
import type { HearsayNode, Transport } from '../../src/gossip.ts';
import { befriend, next, TestNetwork } from '../support/core-nodes.ts';

async function pair(): Promise<[HearsayNode, HearsayNode]> {
  const network = new TestNetwork();
  return [await network.node('ann'), await network.node('bob')];
}

const outcomeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'resolved',
    ({ code }: { code: string }) => code,
  );

test.each(['before', 'after'])('a revoked invite, redeemed just %s a good one, does not undo it', async (when) => {
  const [ann, bob] = await pair();
  const [stale, fresh] = [await ann.pals.invite(), await ann.pals.invite()];
  await ann.pals.uninvite(stale);
  const links = when === 'before' ? [stale, fresh] : [fresh, stale];
  const outcomes = await Promise.all(links.map((link) => outcomeOf(bob.pals.redeem(link))));
  expect(outcomes).toEqual(links.map((link) => (link === fresh ? 'resolved' : 'HEARSAY_BAD_INVITE')));
  expect([ann.pals.mutuals(), bob.pals.mutuals()]).toEqual([[bob.id], [ann.id]]);
});

test('it rejects if the user drops the inviter before it has ended', async () => {
  const [ann, bob] = await pair();
  const dropped = next(bob.pals.changes$, ({ type }) => type === 'near').then(() => bob.pals.part(ann.id));
  expect(await outcomeOf(bob.pals.redeem(await ann.pals.invite()))).toBe('HEARSAY_REFUSED');
  await dropped;
  expect(bob.pals.mutuals()).toEqual([]);
});

test('a link that breaks at any message after the handshake does not fail it', async () => {
  const outcomes: string[] = [];
  for (let cutAt = 1, isCut = true; isCut; cutAt += 1) {
    const network = new TestNetwork();
    const inner = network.memory.transport('bob');
    let sent: number | undefined;
    isCut = false;
    const dial: Transport['dial'] = async (...given) => {
      const connection = await inner.dial(...given);
      const send = connection.send.bind(connection);
      connection.send = (message) => {
        if (sent === undefined || (sent += 1) !== cutAt) return send(message);
        isCut = true;
        connection.terminate();
      };
      return connection;
    };
    const ann = await network.node('ann');
    const bob = await network.node('bob', { listen: false, transports: [{ ...inner, dial }] });
    bob.events$.subscribe(({ type }) => type === 'link-up' && (sent ??= 0));
    const outcome = await outcomeOf(bob.pals.redeem(await ann.pals.invite()));
    outcomes.push(`${outcome}, ${bob.pals.mutuals().length} friend`);
    sent = undefined;
  }
  expect(outcomes.length).toBeGreaterThan(2);
  expect(new Set(outcomes)).toEqual(new Set(['resolved, 1 friend']));
});

test('a blocked peer redeems no invite, and does not use it up', async () => {
  const [ann, bob] = await pair();
  await befriend(ann, bob);
  await Promise.all([ann.pals.part(bob.id), ann.pals.block(bob.id), bob.pals.part(ann.id)]);
  const link = await ann.pals.invite();
  expect(await outcomeOf(bob.pals.redeem(link))).toBe('HEARSAY_BAD_INVITE');
  expect([ann.pals.targets(), bob.pals.targets(), ann.pals.placesLeft(link)]).toEqual([[], [], 1]);
  await ann.pals.unblock(bob.id);
  expect(await bob.pals.redeem(link)).toBe(ann.id);
});
