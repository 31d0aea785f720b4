/** Which dials and inbound connections become links. Other aspects of links are in the files links-*. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, describe, expect, test } from '@jest/globals';
import { Handshake } from '../../../src/transport/channel/noise.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import type { Transport } from '../../../src/transport/transport.ts';
import {
  bytes,
  closeLinks,
  DAY_MS,
  errorOf,
  Node,
  NOW_MS,
  pair,
  settle,
  stranger,
  Time,
  type Plan,
} from './link-nodes.ts';

afterEach(closeLinks);

function collectGarbage(): void {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
}

describe('connect', () => {
  test('connect resolves with the id of the peer, and both sides have a link', async () => {
    const { ann, bob } = await pair();
    expect(await ann.links.connect('memory://bob')).toBe(bob.id);
    expect([ann.events, bob.events]).toEqual([['up memory://bob'], ['up from ann']]);
    expect([ann.links.peers(), bob.links.peers()]).toEqual([[bob.id], [ann.id]]);
    expect([ann.links.isUp(bob.id), ann.links.isUp(ann.id)]).toEqual([true, false]);
  });

  test('a link keeps no secrets of its handshake, from which its later keys follow', async () => {
    const done: WeakRef<Handshake>[] = [];
    const { split } = Handshake.prototype;
    Handshake.prototype.split = function (this: Handshake) {
      done.push(new WeakRef(this));
      return split.call(this);
    };
    const { ann, bob } = await pair();
    await ann.links.connect('memory://bob');
    await settle();
    Handshake.prototype.split = split;
    collectGarbage();
    expect([ann.links.peers(), bob.links.peers()]).toEqual([[bob.id], [ann.id]]);
    expect(done.map((handshake) => handshake.deref())).toEqual([undefined, undefined]);
  });

  test('messages arrive in order, both ways', async () => {
    const { ann, bob } = await pair();
    await ann.links.connect('memory://bob');
    for (let i = 0; i < 10; i += 1) {
      expect(ann.links.send(bob.id, bytes(i))).toBe(true);
      expect(bob.links.send(ann.id, bytes(i, i))).toBe(true);
    }
    await settle();
    expect(bob.messages).toEqual(Array.from({ length: 10 }, (_, i) => bytes(i)));
    expect(ann.messages).toEqual(Array.from({ length: 10 }, (_, i) => bytes(i, i)));
  });

  test('connect to a peer that already has a link resolves without a dial', async () => {
    const { ann, bob } = await pair();
    expect(await ann.links.connect(`memory://bob#${bob.id}`)).toBe(bob.id);
    expect(await ann.links.connect(`memory://nowhere#${bob.id}`)).toBe(bob.id);
    expect(ann.events).toEqual(['up memory://bob#' + bob.id]);
  });

  test('a second connect to the same peer replaces the connection, without a down', async () => {
    const { ann, bob } = await pair();
    await ann.links.connect('memory://bob');
    expect(await ann.links.connect('memory://bob')).toBe(bob.id);
    await settle();
    ann.links.send(bob.id, bytes(1));
    bob.links.send(ann.id, bytes(2));
    await settle();
    expect([ann.events, bob.events]).toEqual([['up memory://bob'], ['up from ann']]);
    expect([ann.messages, bob.messages]).toEqual([[bytes(2)], [bytes(1)]]);
  });

  const failures: {
    name: string;
    address?: string;
    ann?: Plan;
    bob?: Plan;
    code: string;
    value?: unknown;
    refused?: string;
  }[] = [
    {
      name: 'another network',
      bob: { networkId: 'other' },
      code: 'HEARSAY_HANDSHAKE_FAILED',
      value: 'wrong-network',
      refused: 'wrong-network',
    },
    {
      name: 'another password',
      ann: { networkKey: new Uint8Array(32).fill(1) },
      bob: { networkKey: new Uint8Array(32).fill(2) },
      code: 'HEARSAY_HANDSHAKE_FAILED',
      value: 'wrong-key',
      refused: 'wrong-key',
    },
    {
      name: 'another peer answers',
      address: `memory://bob#${'7'.repeat(64)}`,
      code: 'HEARSAY_HANDSHAKE_FAILED',
      value: 'wrong-peer',
      refused: 'lost',
    },
    {
      name: 'clocks that differ',
      ann: { now: () => NOW_MS - 9 * DAY_MS },
      code: 'HEARSAY_CLOCK_SKEW',
      refused: 'lost',
    },
    { name: 'nobody answers', address: 'memory://nowhere', code: 'HEARSAY_UNREACHABLE' },
    { name: 'a scheme that no transport serves', address: 'ws://127.0.0.1:1', code: 'HEARSAY_BAD_ADDRESS' },
  ];
  test.each(failures)(
    'connect fails: $name',
    async ({ address = 'memory://bob', ann: annsPlan, bob: bobsPlan, code, value, refused }) => {
      const { ann, bob } = await pair(annsPlan, bobsPlan);
      const error = await errorOf(ann.links.connect(address));
      expect(error.code).toBe(code);
      if (value !== undefined) expect(error.value).toBe(value);
      await settle();
      expect(ann.errors).toEqual([error]);
      expect([ann.events, bob.events]).toEqual([
        [`dial failed ${address}`],
        refused === undefined ? [] : [`refused ${refused} from ann`],
      ]);
    },
  );

  test('connect fails: an address that does not parse', async () => {
    const { ann } = await pair();
    expect((await errorOf(ann.links.connect('bob'))).code).toBe('HEARSAY_BAD_ADDRESS');
  });

  test('a node cannot connect to itself, with or without its id in the address', async () => {
    const { bob } = await pair();
    for (const address of [`memory://bob#${bob.id}`, 'memory://bob']) {
      expect(await errorOf(bob.links.connect(address))).toMatchObject({
        code: 'HEARSAY_HANDSHAKE_FAILED',
        value: 'self',
      });
    }
    await settle();
    expect(bob.links.peers()).toEqual([]);
  });

  test('connect fails if the other end is not hearsay, or never answers', async () => {
    const time = new Time();
    const { ann, network } = await pair();
    await network.transport('mallory').listen('memory://garbage', (connection) => connection.send(new Uint8Array(500)));
    await network.transport('mallory').listen('memory://silence', () => undefined);
    expect(await errorOf(ann.links.connect('memory://garbage'))).toMatchObject({ value: 'not-hearsay' });
    const slow = errorOf(ann.links.connect('memory://silence'));
    // The handshake's time begins once the socket is open.
    await settle();
    await time.pass(4990);
    expect(ann.events).toEqual(['dial failed memory://garbage']);
    await time.pass(10);
    expect(await slow).toMatchObject({ code: 'HEARSAY_HANDSHAKE_FAILED', value: 'timeout' });
  });

  test('connect gives up a dial that hangs', async () => {
    const time = new Time();
    const hanging: Transport = {
      schemes: ['memory'],
      listen: () => Promise.reject(new Error('not here')),
      dial: (_address, signal) =>
        new Promise((_resolve, reject) => signal.addEventListener('abort', () => reject(new Error('aborted')))),
    };
    const ann = new Node(hanging);
    const dial = errorOf(ann.links.connect('memory://bob'));
    await time.pass(5000);
    expect((await dial).code).toBe('HEARSAY_UNREACHABLE');
  });

  test('a node with maxLinks links dials nobody, and tells callers that it is full', async () => {
    const { ann, bob, network } = await pair({}, { limits: { maxLinks: 1 } });
    const cat = new Node(network.transport('cat'));
    await cat.links.listen('memory://cat');
    await ann.links.connect('memory://bob');
    expect((await errorOf(bob.links.connect('memory://cat'))).code).toBe('HEARSAY_OVERLOADED');
    expect(await errorOf(cat.links.connect('memory://bob'))).toMatchObject({ code: 'HEARSAY_REFUSED', value: 'full' });
    await settle();
    expect(bob.events).toEqual(['up from ann', 'dial failed memory://cat', 'refused full from cat']);
    expect(cat.events).toEqual(['dial failed memory://bob']);
  });
});

describe('inbound connections', () => {
  test('garbage is refused and reported, but not answered', async () => {
    const { bob, network } = await pair();
    const { connection, events } = await stranger(network);
    connection.send(new TextEncoder().encode('GET / HTTP/1.1'));
    await settle();
    expect([events, bob.events]).toEqual([['lost'], ['refused not-hearsay from mallory']]);
  });

  test('slow handshakes time out, are limited per host and in total, and do not keep friends out', async () => {
    const time = new Time();
    const { ann, bob, network } = await pair({}, { limits: { maxHalfOpen: 10 } });
    const slow = [];
    for (let i = 0; i < 9; i += 1) slow.push(await stranger(network, 'mallory'));
    await settle();
    expect(bob.events).toEqual(['refused half-open from mallory']);
    await ann.links.connect('memory://bob');
    for (let i = 0; i < 3; i += 1) slow.push(await stranger(network, `eve-${i}`));
    await settle();
    expect(bob.events).toEqual(['refused half-open from mallory', 'up from ann', 'refused half-open from mallory']);
    await time.pass(5000);
    for (const { events } of slow) expect(events).toContain('lost');
    expect(bob.events.filter((what) => what.startsWith('refused timeout'))).toHaveLength(10);
    expect(bob.links.peers()).toEqual([ann.id]);
  });
});

test('a network key that is not 32 bytes long is refused at once', () => {
  expect(() => new Node(new MemoryNetwork().transport(), { networkKey: new Uint8Array(31) })).toThrow(
    expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'networkKey', value: 31 }),
  );
});

describe('certificates', () => {
  test('certificates are renewed, so a node that has run for days can link with a new one', async () => {
    let nowMs = NOW_MS;
    const now = (): number => nowMs;
    const { ann, network } = await pair({ now }, { now });
    nowMs += 10 * DAY_MS;
    const cat = new Node(network.transport('cat'), { now });
    await cat.links.connect('memory://bob');
    await ann.links.connect('memory://bob');
  });
});
