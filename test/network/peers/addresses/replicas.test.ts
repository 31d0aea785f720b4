import { describe, expect, test } from '@jest/globals';
import { Subject } from 'rxjs';
import type { NodeEvent } from '../../../../src/network/peers/node-events.ts';
import { LOOKUP_PAUSE_MS, MAX_DIALLED_REPLICAS, Replicas } from '../../../../src/network/peers/addresses/replicas.ts';
import { parseAddress } from '../../../../src/transport/address/address.ts';
import { NameDialer } from '../../../../src/transport/names/name-dialer.ts';
import { NameResolver } from '../../../../src/transport/names/name-resolver.ts';
import type { Transport } from '../../../../src/transport/transport.ts';
import { People } from '../../../node/status/lists.ts';
import { ManualClock } from '../../../support/clock.ts';
import { settle } from '../../../transport/links/link-nodes.ts';

const APP = 'ws://app.example:7700';

describe('the choice of replicas', () => {
  async function following(first: readonly string[]) {
    const clock = new ManualClock();
    const dns: { answer: readonly string[] | undefined; lookups: number } = { answer: first, lookups: 0 };
    const replicasOf = async (): Promise<readonly string[]> => {
      dns.lookups += 1;
      return dns.answer ?? Promise.reject(new Error('silent'));
    };
    const held = new Set<string>();
    const stream = new Subject<NodeEvent>();
    const options = { clock, config: { bootstrap: [] }, events: { stream } };
    const replicas = new Replicas(options, [{ replicasOf } as unknown as Transport], {
      contact: ([address = '']) => {
        held.add(address);
        return () => held.delete(address);
      },
    });
    const dialled = (address: string, type: 'bootstrapped' | 'dial-failed'): void =>
      stream.next({ type, address } as NodeEvent);
    const release = replicas.follow(APP);
    await settle(1);
    const answer = async (next: readonly string[] | undefined): Promise<void> => {
      dns.answer = next;
      clock.advance(LOOKUP_PAUSE_MS.max);
      await settle(1);
    };
    return { clock, dns, replicas, release, answer, dialled, held: () => [...held].sort().join('') };
  }

  test('goes past those that do not answer, and returns to them', async () => {
    const { dialled, held } = await following([...'abcdef']);
    expect(held()).toBe('abc');
    for (const address of 'ad') dialled(address, 'dial-failed');
    expect(held()).toBe('abcde');
    dialled('a', 'bootstrapped');
    expect(held()).toBe('abc');
  });

  test('ends at a bound', async () => {
    const all = Array.from({ length: 100 }, (_, at) => String.fromCodePoint(0x100 + at));
    const { dialled, held } = await following(all);
    for (const address of all) dialled(address, 'dial-failed');
    expect(held()).toHaveLength(MAX_DIALLED_REPLICAS);
  });

  test('follows the name, and outlasts a failed lookup', async () => {
    const { answer, held } = await following([]);
    await answer([...'bcd']);
    await answer(undefined);
    expect(held()).toBe('bcd');
    await answer([...'ad']);
    expect(held()).toBe('ad');
  });

  test('is shared by all who name the address, and ends with the last', async () => {
    const { replicas, release, held, dns, clock } = await following([...'ab']);
    const releaseSecond = replicas.follow(APP);
    release();
    release();
    expect([held(), dns.lookups]).toEqual(['ab', 1]);
    releaseSecond();
    expect([held(), clock.timers]).toEqual(['', 0]);
  });

  test('ends at the close', async () => {
    const { replicas, dns, clock } = await following([...'ab']);
    replicas.close();
    replicas.follow(APP);
    expect([dns.lookups, clock.timers]).toEqual([1, 0]);
  });
});

describe.each(['createNode', 'join'])('replicas that name their service in %s', (place) => {
  const ipOf = (number: number): string => `10.0.0.${10 + number}`;

  /** @param order the answers of the name for one node, which stays the same */
  async function start(people: People, number: number, order: readonly number[]) {
    const sockets = people.network.memory.transport(ipOf(number));
    const names = new NameDialer(new NameResolver(async () => order.map(ipOf), people.clock), () => []);
    const transport: Transport = {
      schemes: ['ws'],
      listen: async (address, ...others) =>
        names.track({ ...(await sockets.listen(address.replace('ws', 'memory'), ...others)), address }),
      dial: (address, signal, admits) => {
        const at = parseAddress(address);
        return names.dial({ at, signal, admits }, (ip, either) => sockets.dial(`memory://${ip}:${at.port}`, either));
      },
      replicasOf: (...given) => names.replicasOf(...given),
    };
    const options = { transports: [transport], listen: `ws://${ipOf(number)}:7700` };
    const bootstrap = (here: string): string[] => (place === here ? [APP] : []);
    const starting = people.node(`n${number}`, undefined, { ...options, bootstrap: bootstrap('createNode') });
    const node = await people.until(starting);
    const topic = await people.until(node.join({ name: 'news', bootstrap: bootstrap('join') }));
    const heard: unknown[] = [];
    topic.messages$.subscribe((bytes) => heard.push(bytes));
    return { node, topic, heard };
  }

  test('form one overlay, although the name leads each only to a partner, and the first eight never start', async () => {
    const people = new People();
    const all = [];
    for (const number of [13, 12, 9, 8, 10, 11]) {
      const order = new Set([number, number ^ 1, ...Array(14).keys()]);
      all.push(await start(people, number, [...order]));
      await people.pass(300);
    }
    await people.pass(20_000);
    await people.until(all[0]!.topic.gossip(Uint8Array.of(1)));
    await people.pass(2_000);
    expect(all.map(({ heard }) => heard.length)).toEqual([0, 1, 1, 1, 1, 1]);
  });

  test('a client keeps the order of the answers, and one bootstrap node', async () => {
    const people = new People();
    const replicas = [await start(people, 0, [0, 1]), await start(people, 1, [0, 1])];
    const { node } = await start(people, 5, [1, 0]);
    const hosts = new Set<string>();
    node.events$.subscribe((event) => event.type === 'bootstrapped' && hosts.add(event.address));
    await people.pass(20_000);
    expect([[...hosts].filter((address) => address !== APP), node.peers[0]]).toEqual([[], replicas[1]?.node.id]);
  });
});
