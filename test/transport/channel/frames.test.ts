import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  CHUNK_BYTES,
  ChannelFrameReader,
  ChannelFrameWriter,
  MAX_CHANNEL_MESSAGE_BYTES,
  MAX_FRAME_BYTES,
  MAX_REASON_LENGTH,
  type Control,
  type FrameRead,
  type Inbound,
} from '../../../src/transport/channel/frames.ts';

type Sent = Uint8Array | Control;

function pack(sent: readonly Sent[], maxFrameBytes?: number): Uint8Array[] {
  const frames: Uint8Array[] = [];
  const writer = new ChannelFrameWriter((frame) => frames.push(frame.slice()), maxFrameBytes);
  for (const one of sent) {
    if (one instanceof Uint8Array) writer.addMessage(one);
    else writer.addControl(one);
  }
  writer.end();
  return frames;
}

function readAll(frames: readonly Uint8Array[]): Inbound[] {
  const reader = new ChannelFrameReader();
  return frames.flatMap((frame) => {
    const read = reader.read(frame);
    if (!read.ok) throw new Error(read.reason);
    return read.inbound;
  });
}

/** A message whose bytes depend on their position. */
function message(length: number, seed = 0): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i += 1) bytes[i] = i * 31 + (i >> 8) + seed;
  return bytes;
}

function record(kind: number, length: number, body: Uint8Array = message(length)): number[] {
  const header: number[] = [];
  let value = length * 4 + kind;
  for (; value > 0x7f; value = Math.floor(value / 128)) header.push((value % 128) | 0x80);
  return [...header, value, ...body];
}

const long = (kind: number, times: number): Uint8Array[] =>
  Array.from({ length: times }, () => Uint8Array.from([...record(kind, CHUNK_BYTES)]));

describe('writing', () => {
  test('a frame has exactly the documented bytes', () => {
    const frames = pack([
      Uint8Array.of(7, 8),
      { type: 'ping' },
      { type: 'goaway', reason: 'ok' },
      message(100),
      { type: 'pong' },
    ]);
    expect(frames).toEqual([Uint8Array.from([8, 7, 8, 6, 0, 14, 2, 0x6f, 0x6b, 0x90, 0x03, ...message(100), 6, 1])]);
  });

  test('a writer without messages emits no frame', () => {
    expect(pack([])).toEqual([]);
  });

  test('a message in two parts gives the same frames as in one', async () => {
    await fc.assert(
      fc.property(fc.nat(40_000), fc.nat(40_000), (first, second) => {
        const frames: Uint8Array[] = [];
        const writer = new ChannelFrameWriter((frame) => frames.push(Uint8Array.from(frame)));
        writer.addMessage(message(first), message(second));
        writer.end();
        const whole = Uint8Array.from([...message(first), ...message(second)]);
        expect(Buffer.concat(frames).equals(Buffer.concat(pack([whole])))).toBe(true);
      }),
      { numRuns: 20 },
    );
  });

  test('a message of 32 KiB is one record, and a byte more is cut into chunks', () => {
    expect(pack([message(CHUNK_BYTES)])).toEqual([Uint8Array.from(record(0, CHUNK_BYTES))]);
    const cut = message(CHUNK_BYTES + 1);
    expect(pack([cut])).toEqual([
      Uint8Array.from([
        ...record(1, CHUNK_BYTES, cut.subarray(0, CHUNK_BYTES)),
        ...record(0, 1, cut.subarray(CHUNK_BYTES)),
      ]),
    ]);
  });

  test('chunks fill frames, so the longest message takes as few as possible', () => {
    const frames = pack([message(MAX_CHANNEL_MESSAGE_BYTES)]);
    expect(frames).toHaveLength(Math.ceil(MAX_CHANNEL_MESSAGE_BYTES / MAX_FRAME_BYTES));
    expect(Math.max(...frames.map((frame) => frame.length))).toBeLessThanOrEqual(MAX_FRAME_BYTES);
  });

  test('a writer uses its buffer again after a small frame, and the next frame has only its own bytes', () => {
    const [frames, buffers] = [[] as Uint8Array[], new Set<ArrayBufferLike>()];
    const writer = new ChannelFrameWriter((frame) => {
      frames.push(frame.slice());
      buffers.add(frame.buffer);
    });
    const sent = [message(300), message(20, 1), message(299, 2)];
    for (const one of sent) {
      writer.addMessage(one);
      writer.end();
    }
    expect([readAll(frames), buffers.size]).toEqual([sent, 1]);
  });

  test('a writer copies each message at once, and is empty after `end`', () => {
    const frames: Uint8Array[] = [];
    const writer = new ChannelFrameWriter((frame) => frames.push(frame.slice()));
    const sent = message(20);
    writer.addMessage(sent);
    sent.fill(0);
    expect(writer.bytes).toBe(21);
    writer.end();
    writer.end();
    expect(writer.bytes).toBe(0);
    expect(readAll(frames)).toEqual([message(20)]);
  });

  test('a goaway reason is shortened and made printable', () => {
    const [control] = readAll(pack([{ type: 'goaway', reason: `\u001b[2J\u2028${'x'.repeat(100)}` }]));
    expect(control).toEqual({ type: 'goaway', reason: `?[2J?${'x'.repeat(MAX_REASON_LENGTH - 5)}` });
  });
});

describe('reading', () => {
  const faults: { name: string; frames: readonly Uint8Array[]; result: FrameRead }[] = [
    { name: 'an empty frame', frames: [Uint8Array.of()], result: { ok: true, inbound: [] } },
    { name: 'an empty message', frames: [Uint8Array.of(0)], result: { ok: true, inbound: [Uint8Array.of()] } },
    {
      name: 'a record longer than the frame',
      frames: [Uint8Array.of(8, 1)],
      result: { ok: false, reason: 'bad-length' },
    },
    { name: 'an unfinished header', frames: [Uint8Array.of(0x80)], result: { ok: false, reason: 'bad-length' } },
    {
      name: 'a header of four bytes',
      frames: [Uint8Array.of(0x80, 0x80, 0x80, 1)],
      result: { ok: false, reason: 'bad-length' },
    },
    {
      name: 'a header not in its shortest form',
      frames: [Uint8Array.of(0x84, 0, 1)],
      result: { ok: false, reason: 'bad-length' },
    },
    { name: 'an empty control', frames: [Uint8Array.of(2)], result: { ok: false, reason: 'bad-control' } },
    {
      name: 'a resume without its whole number',
      frames: [Uint8Array.of(10, 3, 1)],
      result: { ok: false, reason: 'bad-control' },
    },
    {
      name: 'a bulk transfer without its whole length',
      frames: [Uint8Array.of(18, 4, 0, 0, 1)],
      result: { ok: false, reason: 'bad-control' },
    },
    {
      name: 'a reason that is too long',
      frames: [Uint8Array.from(record(2, 66, new Uint8Array(66).fill(0x78).fill(2, 0, 1)))],
      result: { ok: false, reason: 'bad-control' },
    },
    {
      name: 'a reason with an escape',
      frames: [Uint8Array.of(10, 2, 27)],
      result: { ok: false, reason: 'bad-control' },
    },
    { name: 'an empty chunk', frames: [Uint8Array.of(1)], result: { ok: false, reason: 'empty-chunk' } },
    {
      name: 'a valid record before a bad one',
      frames: [Uint8Array.of(4, 1, 2)],
      result: { ok: false, reason: 'bad-control' },
    },
    {
      name: 'chunks that exceed the longest message',
      frames: long(1, 65),
      result: { ok: false, reason: 'message-too-long' },
    },
    {
      name: 'a last chunk that exceeds the longest message',
      frames: [...long(1, 64), Uint8Array.from(record(0, 4097))],
      result: { ok: false, reason: 'message-too-long' },
    },
  ];
  test.each(faults)('reading $name', ({ frames, result }) => {
    const reader = new ChannelFrameReader();
    expect(frames.map((frame) => reader.read(frame)).at(-1)).toEqual(result);
  });

  test.each([
    { name: 'a record of kind 3', frame: Uint8Array.of(11, 1, 2), read: [] },
    { name: 'an unknown control', frame: Uint8Array.of(10, 9, 1), read: [] },
    { name: 'what follows a ping', frame: Uint8Array.of(10, 0, 1), read: [{ type: 'ping' }] },
    {
      name: 'what follows the number of a resume',
      frame: Uint8Array.of(34, 3, 0, 0, 0, 0, 1, 2, 9),
      read: [{ type: 'resume', number: 258 }],
    },
  ])('a reader skips $name, even between the chunks of a message', ({ frame, read }) => {
    const frames = [Uint8Array.of(5, 1), frame, Uint8Array.of(4, 2)];
    expect(readAll(frames)).toEqual([...read, Uint8Array.of(1, 2)]);
  });

  test('the longest message arrives whole over many frames, with a control between its chunks', () => {
    const sent = message(MAX_CHANNEL_MESSAGE_BYTES);
    const frames = pack([sent]);
    frames.splice(3, 0, Uint8Array.of(6, 0));
    const [ping, whole] = readAll(frames);
    expect(ping).toEqual({ type: 'ping' });
    expect(whole instanceof Uint8Array && Buffer.from(sent).equals(whole)).toBe(true);
  });

  test('an unfinished message keeps its chunks in memory, but not their frames', () => {
    const reader = new ChannelFrameReader();
    // A chunk of one byte, then a ping.
    const frames = Array.from({ length: 400 }, (_, i) => Uint8Array.of(5, i & 0xff, 6, 0));
    for (const frame of frames) {
      reader.read(frame);
      frame.fill(0xff);
    }
    const read = reader.read(Uint8Array.of(0));
    const bytes = read.ok && read.inbound[0] instanceof Uint8Array ? read.inbound[0] : Uint8Array.of();
    expect(bytes).toEqual(Uint8Array.from({ length: 400 }, (_, i) => i & 0xff));
    expect(bytes.buffer.byteLength).toBeLessThanOrEqual(2 * 400);
  });

  test('a message is a view of its frame, not a copy', () => {
    const [frame] = pack([message(1000)]);
    const [inbound] = readAll(frame === undefined ? [] : [frame]);
    expect(inbound instanceof Uint8Array && inbound.buffer).toBe(frame?.buffer);
  });
});

describe('properties', () => {
  const reason = fc.string({
    maxLength: MAX_REASON_LENGTH,
    unit: fc.integer({ min: 0x20, max: 0x7e }).map((code) => String.fromCharCode(code)),
  });
  const control = fc.oneof(
    fc.constant<Control>({ type: 'ping' }),
    fc.constant<Control>({ type: 'pong' }),
    fc.maxSafeNat().map((number): Control => ({ type: 'resume', number: number % 2 ** 48 })),
    reason.map((text): Control => ({ type: 'goaway', reason: text })),
    fc
      .record({ length: fc.nat(), label: fc.uint8Array({ minLength: 1, maxLength: 9 }) })
      .map((bulk): Control => ({ type: 'bulk', ...bulk })),
  );
  const length = fc.oneof(
    fc.nat(300),
    fc.integer({ min: CHUNK_BYTES - 3, max: CHUNK_BYTES + 3 }),
    fc.nat(MAX_FRAME_BYTES + 100),
    fc.nat(200_000),
  );
  const sent = fc.array(
    fc.oneof(
      { weight: 3, arbitrary: fc.tuple(length, fc.nat(255)).map(([n, seed]) => message(n, seed)) },
      { weight: 1, arbitrary: control },
    ),
    { maxLength: 12 },
  );

  test('a reader gets exactly the messages and controls that were sent, in order', async () => {
    await fc.assert(
      fc.property(sent, fc.constantFrom(MAX_FRAME_BYTES, 16 * 1024), (all, maxFrameBytes) => {
        const frames = pack(all, maxFrameBytes);
        const read = readAll(frames);
        const same = (one: Sent, other: Inbound | undefined): boolean =>
          one instanceof Uint8Array
            ? other instanceof Uint8Array && Buffer.from(one).equals(other)
            : JSON.stringify(one) === JSON.stringify(other);
        return (
          read.length === all.length &&
          all.every((one, i) => same(one, read[i])) &&
          frames.every(({ length: bytes }) => bytes <= maxFrameBytes)
        );
      }),
      { numRuns: 60 },
    );
  });

  test('only the last frame has room for another message of 32 KiB', async () => {
    await fc.assert(
      fc.property(sent, (all) => {
        const sizes = pack(all).map(({ length: bytes }) => bytes);
        return sizes.slice(0, -1).every((size) => size > MAX_FRAME_BYTES - CHUNK_BYTES - 3);
      }),
      { numRuns: 60 },
    );
  });

  test('no bytes make a frame reader throw', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 200 }), { maxLength: 5 }), (frames) => {
        const reader = new ChannelFrameReader();
        for (const frame of frames) reader.read(frame);
      }),
      { numRuns: 2000 },
    );
  });
});
