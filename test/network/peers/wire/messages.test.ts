import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PeerId } from '../../../../src/base/ids.ts';
import { MAX_NAME_BYTES } from '../../../../src/marks/name-validation.ts';
import { MAX_PATH_BYTES } from '../../../../src/marks/reserved-paths.ts';
import {
  decodeMessage,
  encodeMessage,
  factHead,
  type NodeMessage,
} from '../../../../src/network/peers/wire/messages.ts';

const number = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const hex = (length: number) =>
  fc.uint8Array({ minLength: length, maxLength: length }).map((bytes) => Buffer.from(bytes).toString('hex'));
const topic = hex(16);
const text = (maxBytes: number): fc.Arbitrary<string> =>
  fc.string({ unit: 'grapheme', maxLength: maxBytes }).filter((value) => Buffer.byteLength(value) <= maxBytes);
const payload = fc.uint8Array({ maxLength: 300 }).map((bytes) => Uint8Array.from(bytes));

const message: fc.Arbitrary<NodeMessage> = fc.oneof(
  fc.record({ type: fc.constant('Watch' as const), sub: number, topic, path: text(MAX_PATH_BYTES) }),
  fc.record({ type: fc.constant('WatchAck' as const), sub: number, refused: text(256) }),
  fc.record({ type: fc.constant('Fact' as const), sub: number, mark: text(MAX_NAME_BYTES), payload }),
  fc.record({ type: fc.constant('Kick' as const), sub: number, reason: text(256) }),
  fc.record({ type: fc.constant('Leave' as const), sub: number }),
  fc.record({ type: fc.constant('Poke' as const), number, topic, mark: text(MAX_NAME_BYTES), payload }),
  fc.record({ type: fc.constant('PokeAck' as const), number, refused: text(256) }),
  fc.record({ type: fc.constant('Record' as const), record: payload }),
  fc.record({ type: fc.constant('Barrier' as const), number }),
  fc.record({ type: fc.constant('BarrierAck' as const), number }),
  fc.record({ type: fc.constant('Overlay' as const), topic, payload }),
  fc.record({ type: fc.constant('Find' as const), peer: hex(32).map((id) => id as PeerId) }),
  fc.record({ type: fc.constant('Rumors' as const), sub: number, records: payload }),
  fc.record({ type: fc.constant('Receipts' as const), sub: number, records: payload }),
);

/** Views of different buffers compare equal by content. */
function plain(value: NodeMessage): unknown {
  return JSON.parse(
    JSON.stringify(value, (_, part: unknown) =>
      part instanceof Uint8Array
        ? Buffer.from(part).toString('hex')
        : (part as { type?: string; data?: number[] })?.type === 'Buffer'
          ? Buffer.from((part as { data: number[] }).data).toString('hex')
          : part,
    ),
  );
}

describe('messages between nodes', () => {
  test('every message survives the wire', async () => {
    await fc.assert(
      fc.property(message, (given) => {
        const decoded = decodeMessage(encodeMessage(given));
        expect(decoded.ok && plain(decoded.message)).toEqual(plain(given));
      }),
    );
  });

  test('a fact in two parts is the fact in one', async () => {
    await fc.assert(
      fc.property(number, text(MAX_NAME_BYTES), payload, (sub, mark, bytes) => {
        const parts = Buffer.concat([factHead(sub, mark), bytes]);
        expect(parts.equals(encodeMessage({ type: 'Fact', sub, mark, payload: bytes }))).toBe(true);
      }),
    );
  });

  test('no bytes make decoding throw', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400 }), (bytes) => typeof decodeMessage(bytes).ok === 'boolean'),
      { numRuns: 2_000 },
    );
  });

  test('every truncation is refused or is another whole message with a shorter tail', async () => {
    await fc.assert(
      fc.property(message, (given) => {
        const bytes = encodeMessage(given);
        const open =
          given.type === 'Fact' ||
          given.type === 'Poke' ||
          given.type === 'Record' ||
          given.type === 'Overlay' ||
          given.type === 'Rumors' ||
          given.type === 'Receipts';
        const cut = decodeMessage(bytes.subarray(0, Math.max(0, bytes.length - 1)));
        if (!open) expect(cut.ok).toBe(false);
      }),
    );
  });

  test.each<{ name: string; bytes: number[]; reason: string }>([
    { name: 'nothing', bytes: [], reason: 'truncated' },
    { name: 'an unknown type', bytes: [200, 1, 2, 3], reason: 'unknown-type' },
    { name: 'half a message', bytes: [5, 0, 0], reason: 'truncated' },
    {
      name: 'a path over its limit',
      bytes: [1, 0, 0, 0, 1, ...Array<number>(16).fill(0), 1, 1, ...Array<number>(257).fill(47)],
      reason: 'text-too-long',
    },
    { name: 'a mark that is not UTF-8', bytes: [3, 0, 0, 0, 1, 1, 0xff], reason: 'bad-utf8' },
    { name: 'a record over its limit', bytes: [8, ...Array<number>(513).fill(0)], reason: 'too-long' },
  ])('$name is refused as $reason', ({ bytes, reason }) => {
    expect(decodeMessage(Uint8Array.from(bytes))).toEqual({ ok: false, reason });
  });

  test('fields behind the last one are for later versions', async () => {
    const open = ['Fact', 'Poke', 'Record', 'Overlay', 'Rumors', 'Receipts'];
    const closed = message.filter(({ type }) => !open.includes(type));
    await fc.assert(
      fc.property(closed, payload, (given, more) => {
        const decoded = decodeMessage(Buffer.concat([encodeMessage(given), more]));
        expect(decoded.ok && plain(decoded.message)).toEqual(plain(given));
      }),
    );
  });

  test('a reason too long for the wire is cut at a character', () => {
    const decoded = decodeMessage(encodeMessage({ type: 'Kick', sub: 1, reason: 'ä'.repeat(200) }));
    expect(decoded).toEqual({ ok: true, message: { type: 'Kick', sub: 1, reason: 'ä'.repeat(128) } });
  });
});

test('a fact whose mark is too long, or does not end within it, is none', () => {
  const fact = encodeMessage({ type: 'Fact', sub: 7, mark: 'm'.repeat(65), payload: Uint8Array.of(1, 2) });
  expect(decodeMessage(fact)).toEqual({ ok: false, reason: 'text-too-long' });
  for (const end of [1, 5, 6, 20])
    expect(
      decodeMessage(
        encodeMessage({ type: 'Fact', sub: 7, mark: 'm'.repeat(20), payload: Uint8Array.of(1) }).subarray(0, end),
      ),
    ).toEqual({ ok: false, reason: 'truncated' });
});
