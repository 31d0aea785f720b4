/** A bootstrap node's relay address counts from the grant, while the first standby connection is still opening. */
import { expect, test } from '@jest/globals';
import { withGossip, type HearsayNode, type Transport } from '../../../src/gossip.ts';
import { ManualClock } from '../../support/clock.ts';
import { next, TestNetwork } from '../../support/core-nodes.ts';
import { inTime } from '../../support/in-time.ts';

const room = () => withGossip({}, { events: { line: String }, hear: 'anybody', tell: 'anybody' });

async function stage() {
  const [network, clock] = [new TestNetwork(), new ManualClock(Date.now())];
  const relay = await network.node('relay', { clock, relay: 'anybody', discover: false });
  /** @param beforeStandby each dial of a standby connection waits for it */
  const page = (name: string, beforeStandby?: () => Promise<unknown>): Promise<HearsayNode> => {
    const inner = network.memory.transport(name);
    const dial: Transport['dial'] = async (address, signal) => {
      if (address.endsWith('/wait')) await beforeStandby?.();
      return inner.dial(address, signal);
    };
    return network.node(name, { clock, listen: false, bootstrap: relay.addresses, transports: [{ ...inner, dial }] });
  };
  const pass = (ms: number): Promise<void> => inTime(clock, new Promise((resolve) => clock.after(ms, resolve)));
  return { clock, page, pass };
}

test("a newcomer gets a room's first line before its standby connection has opened, and an invite waits for that", async () => {
  const { clock, page, pass } = await stage();
  const ann = await (await page('ann')).run('room', room());
  await ann.publish('line', 'hello');
  await pass(2_000);
  const standby = Promise.withResolvers<void>();
  const bob = await page('bob', () => standby.promise);
  const heard = next((await bob.run('room', room())).received$);
  const startMs = clock.now();
  expect((await inTime(clock, heard)).data).toBe('hello');
  expect(clock.now() - startMs).toBeLessThan(3_000);

  const invites: string[] = [];
  const invited = bob.pals.invite().then((link) => invites.push(link));
  await pass(2_000);
  expect(invites).toEqual([]);
  standby.resolve();
  await invited;
});

test('behind a proxy that drops standby connections, a node announces the dead address once, and gives no invite', async () => {
  const { clock, page, pass } = await stage();
  const bob = await page('bob', () => Promise.reject(new Error('404')));
  const announced: number[] = [];
  bob.events$.subscribe((event) => event.type === 'addresses' && announced.push(event.addresses.length));
  await expect(inTime(clock, bob.pals.invite())).rejects.toMatchObject({ code: 'HEARSAY_NO_ADDRESS' });
  await pass(20_000);
  expect(announced).toEqual([1, 0]);
});
