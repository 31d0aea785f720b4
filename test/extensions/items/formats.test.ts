/** The vectors and the negative tests of docs/protocol/items.md. Each refused input stands beside an accepted one. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { signAs } from '../../../src/base/agent-ed25519-signatures.ts';
import type { Bowl } from '../../../src/base/agent.ts';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import { NO_HOST } from '../../../src/base/wrapper-host.ts';
import { defineMarks, rulesOf } from '../../../src/marks/define-marks.ts';
import { encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { parseRumor, type WireRumor } from '../../../src/marks/rumor-format.ts';
import { identityFromSeed } from '../../../src/transport/identity.ts';
import {
  encodeVersion,
  FINAL,
  isTrueHead,
  isTrueVersion,
  parseHead,
  parseVersion,
  signHead,
  signVersion,
  type Origin,
  type Scope,
} from '../../../src/extensions/items/format/item-format.ts';
import { TOMBSTONE_RUMOR } from '../../../src/extensions/items/format/item-names.ts';
import {
  authorKeys,
  openReply,
  parseReply,
  replierKeys,
  sealReply,
  type ConversationKeys,
} from '../../../src/extensions/items/format/reply-format.ts';
import { ItemCodec } from '../../../src/extensions/items/item-codec.ts';
import { toHex } from '../../support/vectors.ts';

const DAY_MS = 86_400_000;
const NOW = 1_800_000_000_000;
const UNTIL = NOW + 30 * DAY_MS;
const filled = (byte: number, length = 32): Uint8Array => new Uint8Array(length).fill(byte);
const flipped = (bytes: Uint8Array, at: number): Uint8Array => bytes.map((byte, i) => byte ^ Number(i === at));
const places = ({ length }: Uint8Array): number[] => Array.from({ length }, (_, at) => at);

const scope: Scope = ['net', 'lend'];
const OTHER_SCOPES: Scope[] = [
  ['net', 'other'],
  ['other', 'lend'],
  ['netl', 'end'],
];
const [seed, ann, bob] = [filled(1), identityFromSeed(filled(2)), identityFromSeed(filled(3))];
const origin: Origin = { mark: 'offer', by: ann.id };
const head = signHead(scope, seed, NOW, UNTIL);
const content = { expires: UNTIL, isLabelled: false, payload: encodePayload({ id: 'a' }) };
const version = signVersion(scope, seed, origin, head, content);

const atReplier = replierKeys(scope, head.address, version.replyKey, filled(4))!;
const atAuthor = authorKeys(scope, head.address, seed, atReplier.conversation)!;
const words = { mark: 'answer', payload: encodePayload('hi'), sentAt: NOW };
const header = { to: head.address, expires: UNTIL, nonce: filled(5, 16) };
const asBob = { our: bob.id, sign: (bytes: Uint8Array) => signAs(bob, 'lend', bytes) };
const reply = sealReply(atReplier, header, words);
const answer = sealReply(atAuthor, { ...header, to: reply.id }, words);

function isVersion(bytes: Uint8Array, under = origin, where = scope): boolean {
  const parsed = parseVersion(bytes);
  return parsed !== undefined && isTrueVersion(where, under, parsed);
}

function open(keys: ConversationKeys | undefined, bytes: Uint8Array): unknown {
  const parsed = parseReply(bytes);
  return keys && parsed && openReply(keys, parsed);
}

test('the vectors of the specification are what nodes make', () => {
  const page = readFileSync(new URL('../../../docs/protocol/items.md', import.meta.url), 'utf8');
  const block = /## Vectors[^]*?```text\n([^]*?)```/.exec(page)?.[1] ?? '';
  const rows = [...block.replaceAll(/\n +/g, '').matchAll(/^([a-z ]+?) +([0-9a-f]+)$/gm)];
  expect(Object.fromEntries(rows.map(([, name, hex]) => [name, hex]))).toEqual({
    head: toHex(head.bytes),
    withdrawal: toHex(signHead(scope, seed, FINAL, UNTIL).bytes),
    version: toHex(encodeVersion(version)),
    reply: toHex(reply.bytes),
    'reply id': reply.id,
    answer: toHex(answer.bytes),
    'signed reply': toHex(sealReply(atReplier, header, words, asBob).bytes),
  });
});

describe('a version is refused', () => {
  const bytes = encodeVersion(version);

  test('with any byte changed, or cut short', () => {
    expect(isVersion(bytes)).toBe(true);
    expect(places(bytes).filter((at) => isVersion(flipped(bytes, at)) || isVersion(bytes.subarray(0, at)))).toEqual([]);
  });

  test('under another author, no author or another mark, and in another app or network', () => {
    const origins = [{ ...origin, by: bob.id }, { mark: 'offer' }, { ...origin, mark: 'wish' }];
    expect(origins.filter((other) => isVersion(bytes, other))).toEqual([]);
    expect(OTHER_SCOPES.filter((other) => isVersion(bytes, origin, other) || isTrueHead(other, head))).toEqual([]);
  });

  test("with another version's head, the final number, or a life beyond its head's", () => {
    const heads = [signHead(scope, seed, FINAL, UNTIL), signHead(scope, seed, NOW, UNTIL - 1)];
    const moved = { ...version, head: signHead(scope, seed, NOW + 1, UNTIL) };
    const all = [moved, ...heads.map((one) => signVersion(scope, seed, origin, one, content))];
    expect(all.filter((one) => isVersion(encodeVersion(one)))).toEqual([]);
  });

  test('if a forwarder signs its rumor, or it outlasts 400 days', () => {
    const codecOf = (signer: typeof ann, ttlMs: number): ItemCodec => {
      const rules = rulesOf(defineMarks({ offer: { schema: Object, signed: true, key: 'id', ttlMs } }))!;
      const sign = (message: Uint8Array): Uint8Array => signAs(signer, 'lend', message);
      const bowl = {
        host: { ...NO_HOST, network: 'net' },
        agent: 'lend',
        our: signer.id,
        sign,
        limits: DEFAULT_NODE_LIMITS,
      };
      return new ItemCodec(rules, bowl as unknown as Bowl);
    };
    const read = (signer: typeof ann, ttlMs: number, nowMs = NOW): unknown =>
      codecOf(bob, ttlMs).parse(
        parseRumor(codecOf(signer, ttlMs).encode('offer', bytes).bytes, 1e6) as WireRumor,
        nowMs,
      );
    expect(read(ann, 28 * DAY_MS)).toMatchObject({ type: 'version', candidate: { by: ann.id, key: 'a' } });
    expect([read(bob, 30 * DAY_MS), read(ann, 30 * DAY_MS, NOW - 372 * DAY_MS)]).toEqual([
      'bad-signature',
      'outlasts-ttl',
    ]);
  });
});

test('a rumor of items with a bad outer encoding or an unknown mark is refused for that reason', () => {
  const rules = rulesOf(defineMarks({ offer: { schema: Object, key: 'id', ttlMs: DAY_MS } }))!;
  const codec = new ItemCodec(rules, {
    host: { ...NO_HOST, network: 'net' },
    agent: 'lend',
    limits: DEFAULT_NODE_LIMITS,
  } as unknown as Bowl);
  const rumor = parseRumor(codec.encode(TOMBSTONE_RUMOR, head.bytes).bytes, 1e6) as WireRumor;
  const changes = [{}, { payload: rumor.payload.subarray(0, -1) }, { mark: 'wish' }];
  expect(changes.map((change) => codec.parse({ ...rumor, ...change }, NOW))).toMatchObject([
    { type: 'head' },
    'claims-too-much',
    'unknown-mark',
  ]);
});

test('a head is refused with any byte changed', () => {
  const isHead = (bytes: Uint8Array): boolean => parseHead(bytes) !== undefined && isTrueHead(scope, parseHead(bytes)!);
  expect(isHead(head.bytes)).toBe(true);
  expect(places(head.bytes).filter((at) => isHead(flipped(head.bytes, at)))).toEqual([]);
});

describe('a reply does not open', () => {
  test('with any byte changed, which also changes its id', () => {
    expect(open(atAuthor, reply.bytes)).toEqual(words);
    const changed = places(reply.bytes).map((at) => flipped(reply.bytes, at));
    expect(changed.filter((one) => open(atAuthor, one) !== undefined || parseReply(one)?.id === reply.id)).toEqual([]);
  });

  test("if a forwarder answers in the author's place, or reflects it", () => {
    expect(open(atReplier, answer.bytes)).toEqual(words);
    const forwarder = authorKeys(scope, head.address, filled(9), atReplier.conversation)!;
    expect(open(atReplier, sealReply(forwarder, { ...header, to: reply.id }, words).bytes)).toBeUndefined();
    expect([open(atReplier, reply.bytes), open(atAuthor, answer.bytes)]).toEqual([undefined, undefined]);
  });

  test('in another app, network or item', () => {
    const sides = OTHER_SCOPES.map((other) => authorKeys(other, head.address, seed, atReplier.conversation));
    sides.push(authorKeys(scope, bob.id, seed, atReplier.conversation));
    expect(sides.flatMap((side) => open(side, reply.bytes) ?? [])).toEqual([]);
  });

  test('under a key of small order', () => {
    expect(authorKeys(scope, head.address, seed, '0'.repeat(64))).toBeUndefined();
    expect(replierKeys(scope, head.address, filled(0), filled(4))).toBeUndefined();
  });

  test("with a signature in another's name, or from another message", () => {
    let signature: Uint8Array = filled(0);
    const recording = { our: bob.id, sign: (bytes: Uint8Array) => (signature = asBob.sign(bytes)) };
    expect(open(atAuthor, sealReply(atReplier, header, words, recording).bytes)).toEqual({ ...words, by: bob.id });
    const moved = sealReply(atReplier, { ...header, nonce: filled(6, 16) }, words, {
      our: bob.id,
      sign: () => signature,
    });
    const renamed = sealReply(atReplier, header, words, { ...asBob, our: ann.id });
    expect([open(atAuthor, moved.bytes), open(atAuthor, renamed.bytes)]).toEqual([undefined, undefined]);
  });
});
