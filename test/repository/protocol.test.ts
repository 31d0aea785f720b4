/** Checks that PROTOCOL.md and its pages describe all that goes over the wire. The tests read the sources as text. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from '@jest/globals';
import { ACK, RumorFrameWriter, recordOf } from '../../src/runtime/exchange/wire.ts';
import { encodePayload } from '../../src/marks/payload.ts';
import { decodeMessage, encodeMessage, UNKNOWN_TYPE } from '../../src/network/peers/wire/messages.ts';
import type { NodeMessage } from '../../src/network/peers/wire/messages.ts';
import { encodeRumor, rumorId } from '../../src/marks/rumor-format.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const pages = ['PROTOCOL.md', ...readdirSync(join(ROOT, 'docs/protocol')).map((page) => `docs/protocol/${page}`)];
const protocol = pages.map((page) => readFileSync(join(ROOT, page), 'utf8')).join('\n');
const sources = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' }).filter((name) =>
  name.endsWith('.ts'),
);

function source(file: string): string {
  return readFileSync(join(ROOT, 'src', file), 'utf8');
}

/** All sources of a room, joined. */
function room(name: string): string {
  return sources
    .filter((file) => file.startsWith(`${name}/`))
    .map(source)
    .join('\n');
}

/** All different matches of the pattern's first group. */
function words(text: string, pattern: RegExp): string[] {
  return [...new Set([...text.matchAll(pattern)].map(([, word = '']) => word))];
}

/** The members of a union of strings. */
function union(file: string, name: string): string[] {
  const [, body = ''] =
    new RegExp(`export type ${name} =([^;]*);`).exec(source(file).replace(/\/\*\*.*?\*\//gs, '')) ?? [];
  return words(body, /'([a-z-]+)'/g);
}

function isNamed(word: string): boolean {
  return protocol.includes(`\`${word}\``);
}

function hex(message: NodeMessage): string {
  return Buffer.from(encodeMessage(message)).toString('hex');
}

function unnamed(all: readonly string[]): string[] {
  return all.filter((word) => !isNamed(word));
}

describe('node messages', () => {
  const [, table = ''] = /const TYPES = \[([^\]]*)\]/.exec(source('network/peers/wire/messages.ts')) ?? [];
  const types = words(table, /'(\w+)'/g);

  test('every message type has a row with its byte', () => {
    expect(types.length).toBeGreaterThanOrEqual(10);
    types.forEach((type, i) => expect(protocol).toContain(`| \`${type}\` | ${i + 1} | `));
  });

  test('the row of every message names its fields, in order', () => {
    const section = protocol.split('\n## Node messages\n')[1]?.split('\n## ')[0] ?? '';
    const rows = [...section.matchAll(/^\| `(\w+)` \| \d+ \| ([^|]*) \|/gm)];
    const [, declared = ''] =
      /export type NodeMessage =(.*?);\n\n/s.exec(source('network/peers/wire/messages.ts')) ?? [];
    const fields = declared
      .split("readonly type: '")
      .slice(1)
      .map((each) => [each.split("'")[0], words(each, /readonly (\w+): /g)]);
    expect(fields).toHaveLength(types.length);
    expect(rows.map(([, type, cell = '']) => [type, words(cell, /`(\w+)`/g)])).toEqual(fields);
  });

  test('messages are encoded as PROTOCOL.md says', () => {
    const topic = 'ab'.repeat(32);
    expect(hex({ type: 'Watch', sub: 7, topic, path: '/a' })).toBe(`0100000007${topic}00022f61`);
    expect(hex({ type: 'Poke', number: 7, topic, mark: 'm', payload: Uint8Array.of(0xf6) })).toBe(
      `0600000007${topic}016df6`,
    );
    expect(hex({ type: 'Fact', sub: 7, mark: 'm', payload: Uint8Array.of(0xf6) })).toBe('0300000007016df6');
    expect(hex({ type: 'PokeAck', number: 7, refused: 'no' })).toBe('070000000700026e6f');
    expect(hex({ type: 'Kick', sub: 7, reason: 'x'.repeat(300) })).toBe(`04000000070100${'78'.repeat(256)}`);
  });

  test('the example of a rumor and its receipt is what nodes send', () => {
    const { bytes, payload } = encodeRumor('text', encodePayload('hi'));
    const writer = new RumorFrameWriter();
    writer.rumor(recordOf(Buffer.from(rumorId('notes', 'text', payload), 'hex'), bytes), 2);
    const rumors = hex({ type: 'Rumors', sub: 7, records: writer.take() });
    writer.count(ACK, 1);
    const [, example = ''] = /```\n(0d .*?)```/s.exec(protocol) ?? [];
    expect(example.replace(/ {2,}.*$/gm, '').replace(/\s/g, '')).toBe(
      rumors + hex({ type: 'Receipts', sub: 7, records: writer.take() }),
    );
  });

  test('every fault of a malformed message is listed', () => {
    const faults = words(source('network/peers/wire/messages.ts'), /(?:reason: |wrong \?\?= )'([a-z0-9-]+)'/g);
    expect(faults).toHaveLength(4);
    expect(unnamed([...faults, UNKNOWN_TYPE])).toEqual([]);
    expect(decodeMessage(Uint8Array.of(1))).toEqual({
      ok: false,
      reason: faults.find((fault) => fault === 'truncated'),
    });
  });

  test('every fault of records is listed', () => {
    const faults = words(room('runtime/exchange'), /new RangeError\('([^']+)'\)/g);
    expect(faults.length).toBeGreaterThan(5);
    expect(unnamed(faults)).toEqual([]);
  });

  test('every breach of the protocol is listed', () => {
    const breaches = words(room('network/peers'), /misbehaved\(peer, '([a-z-]+)'\)/g);
    expect(breaches.length).toBeGreaterThan(0);
    expect(unnamed(breaches)).toEqual([]);
  });
});

describe('reasons', () => {
  const unions = [
    ['of a payload', 'marks/payload-decode.ts', 'PayloadReason'],
    ['of a rumor', 'marks/rumor-format.ts', 'RumorFault'],
    ['of a frame', 'transport/channel/frames.ts', 'FrameFault'],
    ['of an address record', 'network/peers/addresses/address-record.ts', 'RecordReason'],
    ['of a gesture', 'pals/core/gestures.ts', 'GestureRefusal'],
    ['of an overlay message that changes nothing', 'network/hyparview/messages.ts', 'IgnoredReason'],
    ['of a redemption', 'pals/invite-table.ts', 'TokenRefusal'],
  ] as const;

  test.each(unions)('every reason %s is listed', (_what, file, name) => {
    const reasons = union(file, name);
    expect(reasons.length).toBeGreaterThan(2);
    expect(unnamed(reasons)).toEqual([]);
  });

  test('every reason that ends a handshake is listed', () => {
    const reasons = ['handshake.ts', 'hello.ts'].flatMap((file) =>
      words(source(`transport/channel/${file}`), /(?:reason: |failed\(|refused\()'([a-z-]+)'/g),
    );
    expect(reasons.length).toBeGreaterThan(7);
    expect(unnamed(reasons)).toEqual([]);
  });

  test('every reason for refusing a peer is listed', () => {
    const refusals = [
      ...words(
        room('network/peers') + room('runtime/host'),
        /(?:answer\(|answer\?\.\(|refused: |refuse\()'([a-z-]+)'/g,
      ),
      ...words(room('wrapper') + room('pals'), /(?:refuse\(|FORBIDDEN = )'([a-z-]+)'/g),
    ];
    expect(refusals.length).toBeGreaterThan(8);
    // Only our own process gets these.
    const local = ['bad-list', 'no-such-agent', 'no-such-path', 'too-many-blocked', 'too-many-lists', 'unreachable'];
    expect(unnamed(refusals).filter((reason) => !local.includes(reason))).toEqual([]);
  });
});

describe('names', () => {
  test('every domain tag of the wire is named', () => {
    // The test vectors cover the tags that the code puts together from a version and a use.
    const used = sources.flatMap((file) => words(source(file), /['"`](hearsay\/\d[a-z -]*)(?:\\0|['"`])/g));
    expect(used.length).toBeGreaterThan(10);
    const missing = unnamed(used).filter((tag) => !protocol.includes(`"${tag}"`));
    // Only a node itself makes these, for the certificates of its transports.
    expect(missing).toEqual(['hearsay/1 transport', 'hearsay/1 rtc']);
  });

  test('every built-in mark on the wire is listed', () => {
    const marks = [
      ...words(source('pals/messages.ts'), /export const (?:GESTURE|HELLO|REDEEM) = '([a-z-]+)'/g),
      'gossip-rumor',
      'gossip-config',
    ];
    expect(marks).toHaveLength(5);
    expect(unnamed(marks)).toEqual([]);
  });

  test('the WebSocket subprotocol is listed', () => {
    const [subprotocol = ''] = words(source('transport/ws/ws.ts'), /const SUBPROTOCOL = '([^']+)'/g);
    expect(isNamed(subprotocol)).toBe(true);
  });
});

describe('documents', () => {
  test.each([
    'ARCHITECTURE.md',
    'BENCHMARKS.md',
    'CONTRIBUTING.md',
    ...pages,
    'SECURITY.md',
    'README.md',
    'test/attacks.md',
    'test/rules.md',
    ...readdirSync(join(ROOT, 'docs'))
      .filter((name) => name.endsWith('.md'))
      .map((name) => `docs/${name}`),
  ])('every file that %s names exists', (name) => {
    const named = words(readFileSync(join(ROOT, name), 'utf8'), /`([\w./-]+\.ts)`/g);
    const existing = [
      ...sources.map((file) => `src/${file}`),
      ...readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' }).map((file) => `test/${file}`),
    ];
    expect(named.filter((file) => !existing.some((path) => path === file || path.endsWith(`/${file}`)))).toEqual([]);
  });

  test('ARCHITECTURE.md lists what differs between Node and browsers', () => {
    const { imports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { imports: object };
    const listed = words(readFileSync(join(ROOT, 'ARCHITECTURE.md'), 'utf8'), /^\| `(#[\w-]+)`/gm);
    expect(listed.sort()).toEqual(Object.keys(imports).sort());
  });
});
