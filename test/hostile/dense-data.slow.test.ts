/**
 * A node with a heap of 256 MB gets data within all limits that would take more than that decoded, at each place where
 * a peer's data can wait. It stays up, and its app gets them whole.
 */
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createIdentity, createNode } from '../../src/index.ts';
import { spawnModule, type Running } from '../support/child.ts';
import { message, reasonIn, rumor, text1, u32 } from './client/messages.ts';
import { encode } from './client/payload.ts';
import { Peer } from './client/peer.ts';
import type { Command, Start } from './fixtures/dense-reader.ts';

/** So many lists of so many empty byte strings take 2 MB encoded, and 380 MB decoded. */
const [COUNT, LENGTH] = [30, 65_000];
const WHOLE = Array.from({ length: COUNT }, () => LENGTH);
const EMPTY = new Uint8Array(0);
const TIMEOUT_MS = 120_000;

/** The first item tells the lists apart. */
const denseList = (number: number, length = LENGTH): unknown[] =>
  Array.from({ length }, (_, i) => (i === 0 ? number : EMPTY));
const PAYLOADS = WHOLE.map((_, number) => encode(denseList(number)));

let dir = '';
const running: Running[] = [];
beforeEach(async () => void (dir = await mkdtemp(join(tmpdir(), 'hearsay-dense-'))));
afterEach(async () => {
  await Promise.all(running.splice(0).map((one) => one.kill()));
  await rm(dir, { recursive: true });
});

interface Reader extends Start {
  /** Rejects if the process ends. */
  ask(command: Command): Promise<unknown>;
  kill(): Promise<unknown>;
}

async function startReader(scene: string): Promise<Reader> {
  const env = { NODE_OPTIONS: '--max-old-space-size=256' };
  const child = spawnModule('test/hostile/fixtures/dense-reader.js', [scene, dir], undefined, env);
  running.push(child);
  const next = async (): Promise<unknown> => JSON.parse(await child.line());
  const { address } = (await next()) as Start;
  return { address, ask: (command) => (child.write(JSON.stringify(command)), next()), kill: () => child.kill() };
}

/** @returns the peer, and the number of the reader's subscription to it */
async function friendOf(reader: Reader): Promise<readonly [Peer, number]> {
  const peer = await Peer.dial(reader.address);
  await reader.ask({ verb: 'meet', peer: peer.keys.id.toString('hex') });
  await peer.hey();
  return [peer, await peer.heardOn('chat')];
}

/** Sends rumors in frames of a megabyte, and resolves when the reader has read all. */
async function publish(peer: Peer, sub: number, mark: string, payloads: readonly Buffer[]): Promise<void> {
  const rumors = payloads.map((payload) => rumor('chat', mark, payload, 0));
  while (rumors.length > 0) await peer.send(message('Rumors', u32(sub), ...rumors.splice(0, 15)));
  await peer.settled();
}

test(
  "a stranger's pokes wait for a busy agent",
  async () => {
    const reader = await startReader('slow agent');
    const stranger = await Peer.dial(reader.address);
    for (const mark of ['list', 'gossip-config', 'gossip-rumor'])
      await stranger.send(...PAYLOADS.map((payload) => stranger.poke('chat', mark, payload)));
    await stranger.settled();
    expect(await reader.ask({ verb: 'read', count: COUNT })).toEqual(WHOLE);
  },
  TIMEOUT_MS,
);

test(
  "a friend's facts wait for a busy agent",
  async () => {
    const reader = await startReader('slow agent');
    const [bob] = await friendOf(reader);
    await reader.ask({ verb: 'follow', peer: bob.keys.id.toString('hex') });
    const sub = await bob.heardOn('lists');
    await bob.send(...PAYLOADS.map((payload) => message('Fact', u32(sub), text1('list'), payload)));
    await bob.settled();
    expect(await reader.ask({ verb: 'read', count: COUNT })).toEqual(WHOLE);
  },
  TIMEOUT_MS,
);

test(
  "a stranger's refused messages pass through the log of a topic",
  async () => {
    const reader = await startReader('topic');
    const stranger = await Peer.dial(reader.address);
    await stranger.hey();
    await publish(stranger, await stranger.heardOn('chat'), 'bytes', [...PAYLOADS, encode(Uint8Array.of(1, 2, 3))]);
    expect(await reader.ask({ verb: 'read', count: 1 })).toEqual([3]);
  },
  TIMEOUT_MS,
);

test.each([
  { data: 'that its schema refuses', mark: 'line' },
  { data: 'of an unknown mark', mark: 'later' },
  { data: 'that a loose schema accepts', mark: 'list' },
])(
  'messages $data wait in the log of a busy app',
  async ({ mark }) => {
    const reader = await startReader('slow agent');
    await publish(...(await friendOf(reader)), mark, PAYLOADS);
    expect(await reader.ask({ verb: 'read', count: COUNT })).toEqual(WHOLE);
  },
  TIMEOUT_MS,
);

test(
  'maps with a far index as their key wait in the log of a busy app',
  async () => {
    const reader = await startReader('slow agent');
    const maps = Array.from({ length: 10_000 }, () => ({ 999: 0 }));
    const payloads = WHOLE.map((_, number) => encode([number, ...maps]));
    await publish(...(await friendOf(reader)), 'list', payloads);
    expect(await reader.ask({ verb: 'read', count: COUNT })).toEqual(WHOLE.map(() => 10_001));
  },
  TIMEOUT_MS,
);

test(
  'messages of an unknown mark are held for `pass`',
  async () => {
    const reader = await startReader('pass');
    const [[bob]] = [await friendOf(reader), await friendOf(reader), await friendOf(reader)];
    const refusals: string[] = [];
    for (const payload of PAYLOADS) {
      const number = bob.number();
      const passed = Buffer.concat([
        Buffer.of(2, 0),
        text1('later'),
        Buffer.of(0x82),
        encode(randomBytes(16)),
        payload,
      ]);
      await bob.send(bob.poke('chat', 'gossip-rumor', encode(passed), number));
      refusals.push(reasonIn(await bob.next('PokeAck', (answer) => answer.number === number)));
    }
    expect(refusals).toEqual(WHOLE.map(() => ''));
    expect(await reader.ask({ verb: 'read', count: 0 })).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'refused messages wait for the first subscriber of `received$`',
  async () => {
    const reader = await startReader('backlog');
    const [bob, sub] = await friendOf(reader);
    for (const payload of PAYLOADS) await publish(bob, sub, 'line', [payload]);
    expect(await reader.ask({ verb: 'read', count: 20 })).toEqual(WHOLE.slice(0, 20));
  },
  TIMEOUT_MS,
);

/** Lists of nearly a megabyte, with the items that take the most heap for each byte. */
const largestLists = (): readonly unknown[][] => [
  denseList(0, 1_048_000),
  Array.from({ length: 524_000 }, () => Uint8Array.of(1)),
  Array.from({ length: 131_000 }, () => [[[[[[[[]]]]]]]]),
];

test.each([
  { scene: 'group', listsOf: () => WHOLE.map((_, number) => denseList(number)) },
  { scene: 'group with a loose schema', listsOf: () => WHOLE.map((_, number) => denseList(number)) },
  { scene: 'group with the largest messages', listsOf: largestLists },
])(
  'a member reads the whole history of a $scene, and again after its restart',
  async ({ scene, listsOf }) => {
    const lists = listsOf();
    const lengths = lists.map(({ length }) => length);
    const bob = await createNode({ identity: createIdentity(), store: new MemoryLevel(), listen: 'ws://127.0.0.1:0' });
    try {
      const trip = await bob.group('trip');
      const first = await startReader(scene);
      await first.ask({ verb: 'group', invite: await trip.invite() });
      for (const list of lists) await trip.send(list);
      expect(await first.ask({ verb: 'read', count: lengths.length })).toEqual(lengths);
      await first.kill();
      const second = await startReader(scene);
      await second.ask({ verb: 'group' });
      expect(await second.ask({ verb: 'read', count: lengths.length })).toEqual(lengths);
    } finally {
      await bob.close();
    }
  },
  TIMEOUT_MS,
);
