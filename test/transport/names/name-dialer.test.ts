import { describe, expect, test } from '@jest/globals';
import { parseAddress } from '../../../src/transport/address/address.ts';
import { NameDialer, type NameDial } from '../../../src/transport/names/name-dialer.ts';
import { Names, never } from './names.ts';

const APP = 'ws://app.example:7700';
const [ONE, OWN, THREE] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;

function computer(listen?: string) {
  const names = new Names();
  const dialer = new NameDialer(names.resolver, () => [OWN, 'fd00::2']);
  const listening = listen === undefined ? undefined : dialer.track({ address: listen, close: async () => undefined });
  /** The IP addresses that a dial tries, if each refuses. */
  const tried = async (answer: readonly string[], more: Partial<NameDial> = {}): Promise<readonly string[]> => {
    const ips: string[] = [];
    const refuse = (ip: string): Promise<never> => (ips.push(ip), Promise.reject(new Error('refused')));
    const ended = dialer.dial({ at: parseAddress(APP), signal: never, ...more }, refuse).catch(() => undefined);
    await names.answer(answer);
    await ended;
    return ips;
  };
  const replicas = async (answer: readonly string[], address = APP) => {
    const found = dialer.replicasOf(address, never);
    await names.answer(answer);
    return found;
  };
  return { names, listening, tried, replicas };
}

describe('a dial', () => {
  test('alternates between the families, and tries only the addresses that are admitted', async () => {
    const answer = ['fd00::1', 'fd00::3', ONE, OWN, THREE];
    expect(await computer().tried(answer, { admits: (ip) => ip !== OWN })).toEqual(['fd00::1', ONE, 'fd00::3', THREE]);
  });

  test('judges a remembered answer like a fresh one', async () => {
    const { names, tried } = computer();
    await tried([ONE, THREE]);
    names.ask('silent');
    const ips = tried([], { admits: (ip) => ip === THREE });
    names.clock.advance(1_000);
    expect(await ips).toEqual([THREE]);
  });

  test('reports the lookup as a step of its own', async () => {
    const steps: string[] = [];
    await computer().tried([ONE], { onStep: (step) => steps.push(step) });
    expect(steps).toEqual(['resolving', 'connecting']);
  });

  test.each([
    ['ws://0.0.0.0:7700', [THREE, ONE, OWN]],
    [`ws://${OWN}:7700`, [THREE, ONE, OWN]],
    ['ws://0.0.0.0:7701', [OWN, THREE, ONE]],
    [undefined, [OWN, THREE, ONE]],
  ])('with a listener at %s tries %j', async (listen, expected) => {
    expect(await computer(listen).tried([OWN, THREE, ONE])).toEqual(expected);
  });
});

describe('the replicas of a name', () => {
  test('are the other addresses of its own family and private network, in one order', async () => {
    const answer = ['fd00::2', 'fd00::1', THREE, '192.168.0.1', '203.0.113.1', OWN, ONE];
    expect(await computer('ws://[::]:7700').replicas(answer)).toEqual([`ws://${ONE}:7700`, `ws://${THREE}:7700`]);
  });

  test('are none while the name does not lead to this node', async () => {
    expect(await computer('ws://0.0.0.0:7700').replicas([ONE, THREE])).toEqual([]);
  });

  test.each([
    ['ws://0.0.0.0:7701', APP],
    ['ws://0.0.0.0:7700', `ws://${ONE}:7700`],
    ['ws://0.0.0.0:7700', `${APP}#${'a'.repeat(64)}`],
    ['wss://0.0.0.0:7700', 'wss://app.example:7700'],
  ])('are not looked up with a listener at %s, for %s', async (listen, address) => {
    const { names, replicas } = computer(listen);
    expect([await replicas([ONE, OWN], address), names.asked]).toEqual([undefined, []]);
  });

  test('are not looked up once the listener has closed', async () => {
    const { listening, replicas } = computer('ws://0.0.0.0:7700');
    await listening?.close();
    expect(await replicas([ONE, OWN])).toBeUndefined();
  });
});
