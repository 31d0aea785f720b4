/** Checks that the pages of docs/protocol describe all that goes over the wire. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import ts from 'typescript';
import { ACK, RumorFrameWriter, recordOf } from '../../src/runtime/exchange/rumor-frame-format.ts';
import { encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { decodeMessage, encodeMessage, UNKNOWN_TYPE, type NodeMessage } from '../../src/network/peers/wire/messages.ts';
import { encodeRumor, rumorId } from '../../src/marks/rumor-format.ts';
import { GESTURE, HELLO, REDEEM } from '../../src/pals/messages.ts';
import { SUBPROTOCOL } from '../../src/transport/ws/options.ts';
import { FORBIDDEN } from '../../src/wrapper/core/hear-tell-enforcement.ts';
import {
  declaration,
  find,
  membersOf,
  pathsIn,
  ROOT,
  sources,
  stringsAssigned,
  stringsIn,
  stringsPassed,
} from '../support/sources.ts';
import { readPages } from '../support/markdown.ts';

const pages = readdirSync(join(ROOT, 'docs/protocol')).map((page) => `docs/protocol/${page}`);
const protocol = pages.map((page) => readFileSync(join(ROOT, page), 'utf8')).join('\n');

/** All different matches of the pattern's first group. */
function words(text: string, pattern: RegExp): string[] {
  return [...new Set([...text.matchAll(pattern)].map(([, word = '']) => word))];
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
  const types = stringsIn(declaration('src/network/peers/wire/messages.ts', 'TYPES'));

  test('every message type has a row with its byte', () => {
    expect(types.length).toBeGreaterThanOrEqual(10);
    types.forEach((type, i) => expect(protocol).toContain(`| \`${type}\` | ${i + 1} | `));
  });

  test('the row of every message names its fields, in order', () => {
    const section = protocol.split('\n## Node messages\n')[1]?.split('\n## ')[0] ?? '';
    const rows = [...section.matchAll(/^\| `(\w+)` \| \d+ \| ([^|]*) \|/gm)];
    const fields = find([declaration('src/network/peers/wire', 'NodeMessage')], ts.isTypeLiteralNode).map((message) => [
      ...stringsAssigned([message], 'type'),
      membersOf(message).filter((name) => name !== 'type'),
    ]);
    expect(fields).toHaveLength(types.length);
    expect(rows.map(([, type, cell = '']) => [type, words(cell, /`(\w+)`/g)])).toEqual(fields);
  });

  test('messages are encoded as docs/protocol says', () => {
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
    const codec = sources('src/network/peers/wire/messages.ts');
    const faults = [...stringsAssigned(codec, 'reason'), ...stringsAssigned(codec, 'wrong')];
    expect(faults).toHaveLength(4);
    expect(unnamed([...faults, UNKNOWN_TYPE])).toEqual([]);
    expect(decodeMessage(Uint8Array.of(1))).toEqual({
      ok: false,
      reason: faults.find((fault) => fault === 'truncated'),
    });
  });

  test('every fault of records is listed', () => {
    const faults = stringsPassed(sources('src/runtime/exchange'), ['RangeError']);
    expect(faults.length).toBeGreaterThan(5);
    expect(unnamed(faults)).toEqual([]);
  });

  test('every breach of the protocol is listed', () => {
    const breaches = stringsPassed(sources('src/network/peers'), ['misbehaved', '#misbehaved'], 1);
    expect(breaches.length).toBeGreaterThan(0);
    expect(unnamed(breaches)).toEqual([]);
  });
});

describe('reasons', () => {
  const unions = [
    ['of a payload', 'src/marks', 'PayloadReason'],
    ['of a rumor', 'src/marks', 'RumorFault'],
    ['of a frame', 'src/transport/channel', 'FrameFault'],
    ['of an address record', 'src/network/peers/addresses', 'RecordReason'],
    ['of a gesture', 'src/pals/core', 'GestureRefusal'],
    ['of an overlay message that changes nothing', 'src/network/hyparview', 'IgnoredReason'],
    ['of a redemption', 'src/pals', 'TokenRefusal'],
  ] as const;

  test.each(unions)('every reason %s is listed', (_what, folder, name) => {
    const reasons = stringsIn(declaration(folder, name));
    expect(reasons.length).toBeGreaterThan(2);
    expect(unnamed(reasons)).toEqual([]);
  });

  test('every reason that ends a handshake is listed', () => {
    const handshake = sources('src/transport/channel/handshake.ts', 'src/transport/channel/version-negotiation.ts');
    const reasons = [...stringsAssigned(handshake, 'reason'), ...stringsPassed(handshake, ['failed', 'refused'])];
    expect(reasons.length).toBeGreaterThan(7);
    expect(unnamed(reasons)).toEqual([]);
  });

  test('every reason for refusing a peer is listed', () => {
    const code = sources(
      'src/network/peers',
      'src/runtime/host',
      'src/wrapper',
      'src/extensions/items',
      'src/extensions/replicas',
      'src/pals',
    );
    const refusals = [
      ...stringsPassed(code, ['answer', 'refuse', '#refuse']),
      ...stringsAssigned(code, 'refused'),
      FORBIDDEN,
    ].filter((reason) => /^[a-z-]+$/.test(reason));
    expect(refusals.length).toBeGreaterThan(8);
    // Only our own process gets these.
    const local = [
      'bad-list',
      'no-such-agent',
      'no-such-path',
      'not-here',
      'too-many-blocked',
      'too-many-lists',
      'unreachable',
    ];
    expect(unnamed(refusals).filter((reason) => !local.includes(reason))).toEqual([]);
  });
});

describe('names', () => {
  test('every domain tag of the wire is named', () => {
    // The test vectors cover the tags that the code puts together from a version and a use.
    const texts = [...find(sources('src'), ts.isStringLiteralLike), ...find(sources('src'), ts.isTemplateHead)];
    const used = texts.flatMap((node) => {
      const [tag = '', ...rest] = node.text.split('\0');
      return /^hearsay\/\d[a-z -]*$/.test(tag) && (rest.length > 0 || !ts.isTemplateHead(node)) ? tag : [];
    });
    expect(used.length).toBeGreaterThan(10);
    const missing = unnamed(used).filter((tag) => !protocol.includes(`"${tag}"`));
    // Only a node itself makes these: for the certificates and addresses of its transports, and for its own disk.
    expect(new Set(missing)).toEqual(
      new Set(['transport', 'rtc', 'mqtt call', 'last network', 'identity hash'].map((use) => `hearsay/1 ${use}`)),
    );
  });

  test('every built-in mark on the wire is listed', () => {
    expect(unnamed([GESTURE, HELLO, REDEEM, 'gossip-rumor', 'gossip-config'])).toEqual([]);
  });

  test('the WebSocket subprotocol is listed', () => {
    expect(isNamed(SUBPROTOCOL)).toBe(true);
  });
});

describe('documents', () => {
  // The changelog also names files of earlier releases.
  const documents = readPages()
    .map(({ path }) => path)
    .filter((path) => !/^(CHANGELOG|examples|llms)/.test(path));

  test.each(documents)('every file that %s names exists', (name) => {
    const named = words(readFileSync(join(ROOT, name), 'utf8'), /`([\w./-]+\.ts)`/g);
    const existing = ['src', 'test', 'scripts', 'examples/lend'].flatMap(pathsIn);
    expect(named.filter((file) => !existing.some((path) => path === file || path.endsWith(`/${file}`)))).toEqual([]);
  });

  test('src/README.md lists what differs between Node and browsers', () => {
    const { imports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { imports: object };
    const listed = words(readFileSync(join(ROOT, 'src/README.md'), 'utf8'), /^\| `(#[\w-]+)`/gm);
    expect(listed.sort()).toEqual(Object.keys(imports).sort());
  });
});
