import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { primitives } from '../../../src/base/crypto/index.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { issueCertificate } from '../../../src/transport/channel/static-key-certificate.ts';
import {
  FrameCipher,
  REKEY_AFTER,
  SecureChannel,
  type ChannelOptions,
} from '../../../src/transport/channel/channel.ts';
import { handshakeError, type ChannelFault } from '../../../src/transport/channel/failure-reasons.ts';
import { MAX_CHANNEL_MESSAGE_BYTES } from '../../../src/transport/channel/frames.ts';
import {
  AnsweringSide,
  DiallingSide,
  type HandshakeStep,
  type Party,
} from '../../../src/transport/channel/handshake.ts';
import { encodeHello, readHello, readRefusal } from '../../../src/transport/channel/version-negotiation.ts';
import { CipherState } from '../../../src/transport/channel/noise.ts';
import { createIdentity, type Identity } from '../../../src/transport/identity.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import type { Connection } from '../../../src/transport/transport.ts';

const NOW_MS = Date.UTC(2026, 10, 20);
const DAY_MS = 24 * 60 * 60 * 1000;
const annsIdentity = createIdentity();
const bobsIdentity = createIdentity();

interface Plan {
  readonly identity?: Identity;
  readonly networkId?: string;
  readonly key?: Uint8Array;
  readonly nowMs?: number;
  readonly expected?: PeerId;
  readonly isRelayed?: boolean;
  readonly safeMessageBytes?: number;
  readonly rekeyAfter?: { readonly frames: number; readonly bytes: number };
  /** Runs in `onReady`. */
  readonly greet?: (channel: SecureChannel) => void;
  /** Replaces each message on its way out. */
  readonly tamper?: (message: Uint8Array, index: number) => Uint8Array;
}

function party({ identity = annsIdentity, networkId = 'test', key, nowMs = NOW_MS }: Plan): Party {
  const staticSecret = primitives().randomBytes(32);
  const certificate = issueCertificate(identity, primitives().x25519PublicKey(staticSecret), nowMs);
  return { self: identity.id, network: { id: networkId, key }, staticSecret, certificate };
}

/** One end of a channel, and a record of its events, in order. */
class End {
  readonly events: string[] = [];
  readonly messages: Uint8Array[] = [];
  readonly wire: Uint8Array[] = [];
  fault: ChannelFault | undefined;
  onMessage: (message: Uint8Array) => void = () => undefined;
  readonly channel: SecureChannel;

  constructor(connection: Connection, plan: Plan, dialled: boolean) {
    const options: ChannelOptions = {
      connection: tapped(connection, this.wire, plan),
      party: party(plan),
      dialled,
      expected: plan.expected,
      now: () => plan.nowMs ?? NOW_MS,
      listener: {
        onReady: (peer) => {
          this.events.push(`ready ${name(peer)}`);
          plan.greet?.(this.channel);
        },
        onMessage: (message) => {
          this.messages.push(message);
          this.events.push(`message of ${message.length}`);
          this.onMessage(message);
        },
        onBulkPiece: ([label], piece, leftBytes) =>
          this.events.push(`bulk ${label}: ${piece.length} bytes of ${piece[0]}, ${leftBytes} left`),
        onTwin: () => undefined,
        onResume: (number) => this.events.push(`resume ${number}`),
        onGoaway: (reason) => this.events.push(`goaway ${reason}`),
        onClose: (fault) => {
          this.fault = fault;
          this.events.push(`close ${fault.reason}`);
        },
      },
      ...(plan.rekeyAfter && { rekeyAfter: plan.rekeyAfter }),
      ...(plan.isRelayed && { isRelayed: true }),
    };
    this.channel = new SecureChannel(options);
  }
}

function name(peer: PeerId): string {
  return peer === annsIdentity.id ? 'ann' : peer === bobsIdentity.id ? 'bob' : 'somebody';
}

function tapped(connection: Connection, wire: Uint8Array[], { tamper, isRelayed, safeMessageBytes }: Plan): Connection {
  return {
    safeMessageBytes,
    remoteHost: connection.remoteHost,
    get bufferedBytes() {
      // A friend takes everything at once.
      return isRelayed === true ? 0 : connection.bufferedBytes;
    },
    listen: (listener) => connection.listen(listener),
    send: (message) => {
      const sent = tamper?.(message, wire.length) ?? message;
      wire.push(sent.slice());
      connection.send(sent);
    },
    close: () => connection.close(),
    terminate: () => connection.terminate(),
  };
}

async function pipe(): Promise<[Connection, Connection]> {
  const network = new MemoryNetwork();
  const accepted: Connection[] = [];
  await network.transport('bob').listen('memory://bob', (connection) => accepted.push(connection));
  const near = await network.transport('ann').dial('memory://bob', new AbortController().signal);
  const [far] = accepted;
  if (far === undefined) throw new Error('no connection');
  return [near, far];
}

/** Waits until no message is on its way in memory. */
async function settle(): Promise<void> {
  for (let i = 0; i < 20; i += 1) await new Promise((resolve) => setImmediate(resolve));
}

/** Ann dials Bob. */
async function pair(ann: Plan = {}, bob: Plan = {}): Promise<[End, End]> {
  const [near, far] = await pipe();
  const ends: [End, End] = [new End(near, ann, true), new End(far, { identity: bobsIdentity, ...bob }, false)];
  await settle();
  return ends;
}

/** A peer that dials Bob and seals frames of its own. */
async function byHand(): Promise<{ readonly bob: End; send(frame: Uint8Array): void; raw(message: Uint8Array): void }> {
  const [near, far] = await pipe();
  const bob = new End(far, { identity: bobsIdentity }, false);
  const dialler = new DiallingSide(party({}), undefined);
  let sending: FrameCipher | undefined;
  near.send(dialler.hello());
  near.listen({
    onMessage: (message) => {
      if (sending !== undefined) return;
      const step = dialler.receive(message, NOW_MS);
      if (step.type !== 'done') return;
      near.send(step.message ?? bytes());
      sending = new FrameCipher(step.send, REKEY_AFTER);
    },
    onClose: () => undefined,
  });
  await settle();
  return { bob, send: (frame) => near.send(sending!.seal(frame)), raw: (message) => near.send(message) };
}

type Done = HandshakeStep & { readonly type: 'done' };

const answeringSide = (): AnsweringSide => new AnsweringSide(party({ identity: bobsIdentity }));

/** @returns the answer to the hello, and what the dialler and the answerer know in the end */
function shakeHands(dialler: DiallingSide, answerer: AnsweringSide): [Uint8Array, [Done, Done]] {
  const reply = answerer.receive(dialler.hello(), NOW_MS);
  const answer = reply.type === 'reply' ? reply.message : bytes();
  const done = dialler.receive(answer, NOW_MS);
  const last = done.type === 'done' ? done.message : undefined;
  return [answer, [done as Done, answerer.receive(last ?? bytes(), NOW_MS) as Done]];
}

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
const key = (fill: number): Uint8Array => new Uint8Array(32).fill(fill);

describe('handshake', () => {
  test('after the handshake both sides know the other peer', async () => {
    const [ann, bob] = await pair({ expected: bobsIdentity.id });
    expect([ann.events, bob.events]).toEqual([['ready bob'], ['ready ann']]);
    expect([ann.channel.peer, bob.channel.peer]).toEqual([bobsIdentity.id, annsIdentity.id]);
    expect([ann.channel.version, bob.channel.version]).toEqual([3, 3]);
    expect(bob.channel.remoteHost).toBe('ann');
  });

  test('two peers with the same network key succeed', async () => {
    const [ann, bob] = await pair({ key: key(7) }, { key: key(7) });
    expect([ann.events, bob.events]).toEqual([['ready bob'], ['ready ann']]);
  });

  test('a handshake takes four messages of less than 1 KiB, without an identity in the clear', async () => {
    const [ann, bob] = await pair();
    expect([ann.wire.length, bob.wire.length]).toEqual([2, 2]);
    const all = [...ann.wire, ...bob.wire].map((message) => Buffer.from(message));
    for (const message of all) {
      expect(message.length).toBeLessThan(1024);
      for (const { publicKey } of [annsIdentity, bobsIdentity])
        expect(message.includes(Buffer.from(publicKey))).toBe(false);
    }
  });

  test.each([
    { versions: [1, 2], dialler: 2, answerer: 2 },
    { versions: [2, 3], dialler: 3, answerer: 3 },
    { versions: [2, 3, 7], dialler: 7, answerer: 3 },
  ])(
    'if the dialler offers the versions $versions, the responder knows its newest, and answers with $answerer',
    ({ versions, dialler, answerer }) => {
      const sides = [new DiallingSide(party({}), undefined, bytes(...versions)), answeringSide()] as const;
      const [heard, done] = shakeHands(...sides);
      expect(heard).toHaveLength(241);
      expect(done.map(({ version }) => version)).toEqual([answerer, dialler]);
    },
  );

  test('what later versions add to the certificates does no harm', () => {
    const later = (identity: Identity): Party => {
      const { certificate, ...rest } = party({ identity });
      return { ...rest, certificate: bytes(...certificate, 7, 1, 2, 3) };
    };
    const sides = [new DiallingSide(later(annsIdentity), undefined), new AnsweringSide(later(bobsIdentity))] as const;
    expect(shakeHands(...sides)[1]).toMatchObject([
      { peer: bobsIdentity.id, version: 7 },
      { peer: annsIdentity.id, version: 3 },
    ]);
  });

  const differing: { name: string; ann: Plan; bob: Plan; ends: [string, string] }[] = [
    {
      name: 'another network',
      ann: {},
      bob: { networkId: 'other' },
      ends: ['close wrong-network', 'close wrong-network'],
    },
    { name: 'only bob has a password', ann: {}, bob: { key: key(7) }, ends: ['close wrong-key', 'close wrong-key'] },
    { name: 'only ann has a password', ann: { key: key(7) }, bob: {}, ends: ['close wrong-key', 'close wrong-key'] },
    {
      name: 'another password',
      ann: { key: key(7) },
      bob: { key: key(8) },
      ends: ['close wrong-key', 'close wrong-key'],
    },
    {
      name: 'another network with another password',
      ann: { networkId: 'other', key: key(7) },
      bob: { key: key(8) },
      ends: ['close wrong-network', 'close wrong-network'],
    },
    { name: 'ourselves', ann: {}, bob: { identity: annsIdentity }, ends: ['close self', 'close lost'] },
    {
      name: 'another peer than expected',
      ann: { expected: createIdentity().id },
      bob: {},
      ends: ['close wrong-peer', 'close lost'],
    },
    {
      name: 'a clock that is nine days slow',
      ann: { nowMs: NOW_MS - 9 * DAY_MS },
      bob: {},
      ends: ['close clock-skew', 'close lost'],
    },
    {
      name: 'a clock that is nine days fast',
      ann: { nowMs: NOW_MS + 9 * DAY_MS },
      bob: {},
      ends: ['close clock-skew', 'close lost'],
    },
    {
      name: 'a clock that is three days fast, which the answering side notices',
      ann: { nowMs: NOW_MS + 3 * DAY_MS },
      bob: {},
      ends: ['close clock-skew', 'close clock-skew'],
    },
  ];
  test.each(differing)('a handshake fails: $name', async ({ ann, bob, ends }) => {
    const [a, b] = await pair(ann, bob);
    expect([a.events, b.events]).toEqual([[ends[0]], [ends[1]]]);
  });

  test('a peer that we did not expect gets nothing but the hello', async () => {
    const [ann] = await pair({ expected: createIdentity().id });
    expect(ann.wire).toHaveLength(1);
  });

  test('a clock-skew error shows both clocks, whichever side noticed', async () => {
    const [past] = await pair({ nowMs: NOW_MS - 9 * DAY_MS });
    expect(past.fault?.clocks).toEqual({ oursMs: NOW_MS - 9 * DAY_MS, theirsMs: NOW_MS });
    const [ahead, bob] = await pair({ nowMs: NOW_MS + 3 * DAY_MS });
    expect(ahead.fault?.clocks).toEqual({ oursMs: NOW_MS + 3 * DAY_MS, theirsMs: NOW_MS });
    expect(bob.fault?.reason).toBe('clock-skew');
    const error = handshakeError(past.fault ?? { reason: '' }, 'memory://bob');
    expect(error.code).toBe('HEARSAY_CLOCK_SKEW');
    expect(error.message).toContain('2026-11-11T00:00:00.000Z');
    expect(error.message).toContain('2026-11-20T00:00:00.000Z');
  });

  test('a clock skew too large for a date is shown as a number', () => {
    const { message } = handshakeError(
      { reason: 'clock-skew', clocks: { oursMs: NOW_MS, theirsMs: 2 ** 64 } },
      'memory://bob',
    );
    expect(message).toContain(`${2 ** 64} ms since 1970`);
  });

  test('the dialler gets HEARSAY_REFUSED or HEARSAY_HANDSHAKE_FAILED, with the reason as value', () => {
    expect(handshakeError({ reason: 'refused', detail: 'full' }, 'memory://bob')).toMatchObject({
      code: 'HEARSAY_REFUSED',
      value: 'full',
    });
    for (const reason of ['wrong-network', 'wrong-version', 'wrong-key', 'not-hearsay', 'lost']) {
      expect(handshakeError({ reason }, 'memory://bob')).toMatchObject({
        code: 'HEARSAY_HANDSHAKE_FAILED',
        value: reason,
      });
    }
  });

  test('a dialler that is turned away learns why, and is never ready', async () => {
    const [ann, bob] = await pair({}, { greet: (channel) => channel.close('full') });
    expect(ann.events).toEqual(['close refused']);
    expect(ann.fault).toEqual({ reason: 'refused', detail: 'full' });
    expect(bob.events).toEqual(['ready ann', 'close full']);
  });
});

describe('bad handshakes', () => {
  const hello = encodeHello({ id: 'test', key: undefined }, new Uint8Array(32).fill(9));
  const openings: { name: string; message: Uint8Array; fault?: string; answer?: Uint8Array }[] = [
    { name: 'nothing', message: bytes() },
    { name: 'HTTP', message: new TextEncoder().encode('GET / HTTP/1.1\r\nHost: example\r\n\r\n'.repeat(3)) },
    { name: 'no versions', message: bytes(0, ...hello.subarray(3)) },
    { name: 'unsorted versions', message: bytes(2, 2, 1, ...hello.subarray(3)) },
    { name: 'too many versions', message: bytes(9, 1, 2, 3, 4, 5, 6, 7, 8, 9, ...hello.subarray(3)) },
    { name: 'a hello that is cut off', message: hello.subarray(0, 49) },
    { name: 'a message of more than 1 KiB', message: new Uint8Array(1025).fill(1) },
    { name: 'a message of 64 KiB', message: new Uint8Array(65_535).fill(1) },
    { name: 'a weak key', message: encodeHello({ id: 'test', key: undefined }, new Uint8Array(32)) },
    {
      name: 'versions that we do not speak',
      message: bytes(2, 4, 5, ...hello.subarray(3)),
      fault: 'wrong-version',
      answer: bytes(1),
    },
    { name: 'only version 1', message: bytes(1, 1, ...hello.subarray(3)), fault: 'wrong-version', answer: bytes(1) },
    {
      name: 'a check of another network',
      message: encodeHello({ id: 'other', key: undefined }, new Uint8Array(32).fill(9)),
      fault: 'wrong-network',
      answer: bytes(2),
    },
    {
      name: 'a hello that was changed on the way',
      message: hello.map((byte, i) => (i === 20 ? byte ^ 1 : byte)),
      fault: 'wrong-network',
      answer: bytes(2),
    },
  ];
  test.each(openings)('a bad first message is refused: $name', async ({ message, fault = 'not-hearsay', answer }) => {
    const [near, far] = await pipe();
    const heard: Uint8Array[] = [];
    near.listen({ onMessage: (one) => heard.push(one), onClose: () => undefined });
    const bob = new End(far, { identity: bobsIdentity }, false);
    near.send(message);
    await settle();
    expect(bob.events).toEqual([`close ${fault}`]);
    expect(heard).toEqual(answer === undefined ? [] : [answer]);
  });

  test('a handshake fails if the offered versions were changed on the way', () => {
    const side = new AnsweringSide(party({ identity: bobsIdentity }));
    const dialler = new DiallingSide(party({}), undefined);
    const sent = dialler.hello();
    const read = readHello({ id: 'test', key: undefined }, sent);
    const noise = read.ok ? read.noise : bytes();
    // As an attacker in between would: [2, 3] becomes [2], with a valid check.
    const checked = bytes(1, 2, ...noise);
    const { hmacSha256, sha256 } = primitives();
    const tag = hmacSha256(
      sha256(bytes(...new TextEncoder().encode('hearsay/1 hello'), 0, ...new TextEncoder().encode('test'))),
      checked,
    ).subarray(0, 16);
    const reply = side.receive(bytes(...checked, ...tag), NOW_MS);
    expect(reply.type).toBe('reply');
    expect(dialler.receive(reply.type === 'reply' ? reply.message : bytes(), NOW_MS)).toEqual({
      type: 'failed',
      fault: { reason: 'not-hearsay' },
      refusal: undefined,
    });
  });

  test('a refusal for a reason that we do not know comes from a later version', async () => {
    const [ann] = await pair({}, { tamper: () => bytes(5, 1, 2) });
    expect(ann.events).toEqual(['close wrong-version']);
  });

  test.each([
    { name: 'garbage', tamper: (message: Uint8Array) => message.map((byte) => byte ^ 0x55) },
    { name: 'more than 1 KiB', tamper: () => new Uint8Array(1025) },
    { name: 'nothing', tamper: () => bytes() },
  ])('a bad answer is refused: $name', async ({ tamper }) => {
    const [ann] = await pair({}, { tamper });
    expect(ann.events).toEqual(['close not-hearsay']);
  });

  test.each([
    {
      name: 'garbage',
      tamper: (message: Uint8Array, i: number) => (i === 1 ? message.map((byte) => byte ^ 0x55) : message),
    },
    { name: 'more than 1 KiB', tamper: (message: Uint8Array, i: number) => (i === 1 ? new Uint8Array(1025) : message) },
  ])('a bad third message is refused: $name', async ({ tamper }) => {
    const [ann, bob] = await pair({ tamper });
    expect([ann.events, bob.events]).toEqual([['close lost'], ['close not-hearsay']]);
  });

  test('a certificate for another static key is refused', async () => {
    const [near, far] = await pipe();
    const bob = new End(far, { identity: bobsIdentity }, false);
    const stolen = { ...party({}), certificate: party({}).certificate };
    const dialler = new DiallingSide(stolen, undefined);
    near.send(dialler.hello());
    near.listen({
      onMessage: (message) => {
        const step = dialler.receive(message, NOW_MS);
        if (step.type === 'done' && step.message !== undefined) near.send(step.message);
      },
      onClose: () => undefined,
    });
    await settle();
    expect(bob.events).toEqual(['close bad-certificate']);
  });

  test('no bytes make either side of a handshake throw', async () => {
    const answering = party({ identity: bobsIdentity });
    const opening = fc.oneof(
      fc.uint8Array({ maxLength: 1100 }),
      fc
        .uint8Array({ minLength: 32, maxLength: 300 })
        .map((noise) => encodeHello({ id: 'test', key: undefined }, noise)),
    );
    await fc.assert(
      fc.property(opening, fc.uint8Array({ maxLength: 400 }), (first, second) => {
        const side = new AnsweringSide(answering);
        if (side.receive(first, NOW_MS).type === 'reply') side.receive(second, NOW_MS);
        const dialler = new DiallingSide(answering, undefined);
        dialler.hello();
        dialler.receive(second, NOW_MS);
        readRefusal(second, NOW_MS);
      }),
      { numRuns: 200 },
    );
  });
});

describe('messages', () => {
  test('a hundred small messages of one turn share one frame', async () => {
    const [ann, bob] = await pair();
    const before = ann.wire.length;
    for (let i = 0; i < 100; i += 1) ann.channel.send(bytes(i, i));
    expect(ann.wire.length).toBe(before);
    await settle();
    expect(ann.wire.length - before).toBe(1);
    expect(bob.messages).toEqual(Array.from({ length: 100 }, (_, i) => bytes(i, i)));
  });

  test('messages sent in onReady share the first frame, and arrive after the dialler is ready', async () => {
    const [ann, bob] = await pair({}, { greet: (channel) => channel.send(bytes(1, 2, 3)) });
    expect(ann.events).toEqual(['ready bob', 'message of 3']);
    expect(bob.wire).toHaveLength(2);
  });

  test('the longest message arrives whole', async () => {
    const [ann, bob] = await pair();
    const sent = primitives().randomBytes(MAX_CHANNEL_MESSAGE_BYTES);
    ann.channel.send(bytes(1));
    ann.channel.send(sent);
    ann.channel.send(bytes(2));
    await settle();
    expect(bob.messages.map(({ length }) => length)).toEqual([1, MAX_CHANNEL_MESSAGE_BYTES, 1]);
    expect(Buffer.from(sent).equals(bob.messages[1] ?? bytes())).toBe(true);
  });

  test('no message on the wire is longer than what its way lets through', async () => {
    const safeMessageBytes = 16 * 1024;
    const [ann, bob] = await pair({ safeMessageBytes });
    ann.channel.send(new Uint8Array(MAX_CHANNEL_MESSAGE_BYTES));
    await settle();
    expect(Math.max(...ann.wire.map(({ length }) => length))).toBe(safeMessageBytes);
    expect(bob.messages.map(({ length }) => length)).toEqual([MAX_CHANNEL_MESSAGE_BYTES]);
  });

  test('a bulk transfer travels beside the frames as it is, and messages go on behind it', async () => {
    const [ann, bob] = await pair({ safeMessageBytes: 16 * 1024 });
    ann.channel.send(bytes(1));
    ann.channel.sendBulk(bytes(7), [new Uint8Array(20_000).fill(2), bytes(3)]);
    ann.channel.send(bytes(4, 4));
    await settle();
    expect(bob.events).toEqual([
      'ready ann',
      'message of 1',
      'bulk 7: 16384 bytes of 2, 3617 left',
      'bulk 7: 3616 bytes of 2, 1 left',
      'bulk 7: 1 bytes of 3, 0 left',
      'message of 2',
    ]);
    expect(ann.wire.filter(([first]) => first === 2).length).toBeGreaterThanOrEqual(2);
  });

  test('a message that is longer than the rest of its bulk transfer ends the channel', async () => {
    const { bob, send, raw } = await byHand();
    send(bytes(26, 4, 0, 0, 0, 2, 9));
    raw(bytes(1, 2, 3));
    await settle();
    expect(bob.events).toEqual(['ready ann', 'close bad-length']);
  });

  test('waiting messages count as buffered, and full frames leave before the turn ends', async () => {
    const [ann] = await pair();
    ann.channel.send(new Uint8Array(1000));
    expect(ann.channel.bufferedBytes).toBeGreaterThanOrEqual(1000);
    const before = ann.wire.length;
    ann.channel.send(new Uint8Array(MAX_CHANNEL_MESSAGE_BYTES));
    expect(ann.wire.length).toBeGreaterThan(before);
  });

  test('over a friend who carries, messages count as buffered until the peer has read them', async () => {
    const [near, far] = await pipe();
    const ann = new End(near, { isRelayed: true }, true);
    const bob = new End(far, { identity: bobsIdentity }, false);
    await settle();
    far.pause?.();
    ann.channel.send(new Uint8Array(10_000));
    await settle();
    expect(ann.channel.bufferedBytes).toBeGreaterThan(10_000);
    far.resume?.();
    await settle();
    expect(bob.messages.length).toBe(1);
    expect(ann.channel.bufferedBytes).toBeLessThan(512);
  });

  test('a ping waits for the answer to the last one', async () => {
    const [ann, bob] = await pair();
    const before = bob.channel.frames;
    for (let i = 0; i < 50; i += 1) ann.channel.ping();
    await settle();
    ann.channel.ping();
    await settle();
    expect(bob.channel.frames).toBe(before + 2);
  });

  test('fifty pings of one turn get one answer', async () => {
    const { bob, send } = await byHand();
    const before = bob.wire.length;
    send(Uint8Array.from({ length: 100 }, (_, i) => (i % 2 === 0 ? 6 : 0)));
    await settle();
    expect(bob.wire.slice(before).map(({ length }) => length)).toEqual([2 + 16]);
  });

  test.each([
    {
      name: 'a changed bit',
      tamper: (message: Uint8Array, i: number) =>
        i === 3 ? message.map((byte, at) => (at === 5 ? byte ^ 1 : byte)) : message,
    },
    {
      name: 'a message that is too short for a seal',
      tamper: (message: Uint8Array, i: number) => (i === 3 ? bytes(1) : message),
    },
  ])('$name ends the channel, without a delivery', async ({ tamper }) => {
    const [ann, bob] = await pair({ tamper });
    ann.channel.send(bytes(1));
    await settle();
    ann.channel.send(bytes(2));
    await settle();
    expect(bob.events).toEqual(['ready ann', 'message of 1', 'close bad-seal']);
    expect(ann.events).toEqual(['ready bob', 'close lost']);
  });

  test('a replayed frame ends the channel', async () => {
    let first = bytes();
    const tamper = (message: Uint8Array, i: number): Uint8Array => {
      if (i === 2) first = message.slice();
      return i === 3 ? first : message;
    };
    const [ann, bob] = await pair({ tamper });
    for (const value of [1, 2]) {
      ann.channel.send(bytes(value));
      await settle();
    }
    expect(bob.events).toEqual(['ready ann', 'message of 1', 'close bad-seal']);
  });

  test('a malformed frame ends the channel, even if its seal is valid', async () => {
    const { bob, send } = await byHand();
    send(bytes(2));
    await settle();
    expect(bob.events).toEqual(['ready ann', 'close bad-control']);
  });

  test('a listener that terminates gets no further message of the same frame', async () => {
    const [ann, bob] = await pair();
    bob.onMessage = () => bob.channel.terminate('enough');
    for (let i = 0; i < 5; i += 1) ann.channel.send(bytes(i));
    await settle();
    expect(bob.events).toEqual(['ready ann', 'message of 1', 'close enough']);
  });
});

describe('rekey', () => {
  test('keys change after 2^16 frames or 1 GiB', () => {
    expect(REKEY_AFTER).toEqual({ frames: 65_536, bytes: 1_073_741_824 });
  });

  test.each([
    { name: 'frames', rekeyAfter: { frames: 3, bytes: 2 ** 30 } },
    { name: 'bytes', rekeyAfter: { frames: 2 ** 16, bytes: 100 } },
  ])('messages arrive both ways across changes of keys: $name', async ({ rekeyAfter }) => {
    const [ann, bob] = await pair({ rekeyAfter }, { rekeyAfter });
    for (let i = 0; i < 20; i += 1) {
      ann.channel.send(bytes(i));
      bob.channel.send(new Uint8Array(30).fill(i));
      await settle();
    }
    expect(bob.messages).toEqual(Array.from({ length: 20 }, (_, i) => bytes(i)));
    expect(ann.messages).toEqual(Array.from({ length: 20 }, (_, i) => new Uint8Array(30).fill(i)));
  });

  test.each([
    { name: 'after the given number of frames', rekeyAfter: { frames: 2, bytes: 1000 }, sizes: [1, 1, 1] },
    { name: 'after the given number of sealed bytes', rekeyAfter: { frames: 100, bytes: 64 }, sizes: [16, 16, 16] },
  ])('a key changes $name, and not before', ({ rekeyAfter, sizes }) => {
    const direction = new FrameCipher(new CipherState(key(3)), rekeyAfter);
    const plain = new CipherState(key(3));
    expect(sizes.map((size) => plain.open(direction.seal(new Uint8Array(size))) !== undefined)).toEqual([
      true,
      true,
      false,
    ]);
  });
});

describe('the end', () => {
  test('close sends earlier messages, then goaway, then nothing', async () => {
    const [ann, bob] = await pair();
    ann.channel.send(bytes(1, 2));
    ann.channel.close('closing');
    ann.channel.send(bytes(3));
    await settle();
    expect(bob.events).toEqual(['ready ann', 'message of 2', 'goaway closing', 'close closed']);
    expect(ann.events).toEqual(['ready bob', 'close closing']);
  });

  test('after goaway we keep reading, but send nothing', async () => {
    const [ann, bob] = await pair();
    ann.channel.send(bytes(1));
    ann.channel.goaway('duplicate');
    ann.channel.goaway('duplicate');
    ann.channel.send(bytes(2));
    ann.channel.ping();
    await settle();
    bob.channel.send(bytes(3, 4));
    bob.channel.ping();
    await settle();
    expect(bob.events).toEqual(['ready ann', 'message of 1', 'goaway duplicate']);
    expect(ann.events).toEqual(['ready bob', 'message of 2']);
  });

  test('messages that arrive after close are dropped', async () => {
    const [ann, bob] = await pair();
    bob.channel.send(bytes(9));
    ann.channel.close('closing');
    await settle();
    expect(ann.events).toEqual(['ready bob', 'close closing']);
  });

  test('terminate drops unsent messages', async () => {
    const [ann, bob] = await pair();
    ann.channel.send(bytes(1));
    ann.channel.terminate('stalled');
    await settle();
    expect(bob.events).toEqual(['ready ann', 'close lost']);
    expect(ann.events).toEqual(['ready bob', 'close stalled']);
  });

  test('close during the handshake sends no goaway', async () => {
    const [near, far] = await pipe();
    const ann = new End(near, {}, true);
    ann.channel.close('closing');
    const bob = new End(far, { identity: bobsIdentity }, false);
    await settle();
    expect(bob.wire).toEqual([]);
    expect(ann.events).toEqual(['close closing']);
  });
});
