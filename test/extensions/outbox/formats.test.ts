/** Vectors and negative tests of docs/protocol/outboxes.md. Each refused input stands beside an accepted one. */
import { createDecipheriv, createHash, hkdfSync, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { Point } from '@noble/ed25519';
import type { PeerId } from '../../../src/base/ids.ts';
import { bodyIdOf, digestOf } from '../../../src/extensions/keepers/outbox-wire.ts';
import { bodyIn, lacksParts, MARKER, partsOf } from '../../../src/extensions/outbox/format/body.ts';
import { envelopeBytes, open, seal, type Sealing } from '../../../src/extensions/outbox/format/envelope.ts';
import {
  chainNameOf,
  contextOf,
  OutboxKeys,
  proofOf,
  storeIdOf,
} from '../../../src/extensions/outbox/format/outbox-keys.ts';
import { identityFromSeed } from '../../../src/transport/identity.ts';
import { fromHex, toHex } from '../../support/vectors.ts';

const filled = (byte: number, length = 32): Uint8Array => new Uint8Array(length).fill(byte);
const flipped = (bytes: Uint8Array, at: number): Uint8Array => bytes.map((byte, i) => byte ^ Number(i === at));
const places = ({ length }: Uint8Array): number[] => Array.from({ length }, (_, at) => at);
const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

function device(byte: number, network = 'net') {
  return { id: identityFromSeed(filled(byte)).id, keys: new OutboxKeys(filled(byte), network) };
}

const [ann, bob, cat, dan] = [device(1), device(2), device(3), device(4)];
const context = contextOf('rumors', 'chat');
const slotFor = ({ id }: { id: PeerId }, count = 7) => ({ key: ann.keys.pairWith(id)!.write, count });
const fromAnn = ({ keys }: { keys: OutboxKeys }): Uint8Array => keys.pairWith(ann.id)!.read;
const sealing: Sealing = { slots: [slotFor(bob)], context, serial: 1_800_000_000_000, content: Uint8Array.of(0x80) };

function vectorEnvelope(): Uint8Array {
  let runs = 0;
  return seal(sealing, (length) => filled((runs += 1), length));
}

/** The specification again, on Node's own cryptography. */
const spec = {
  T: (label: string, ...fields: (string | Uint8Array)[]): Buffer =>
    Buffer.concat(
      [`hearsay/1 ${label}`, ...fields].flatMap((field) => {
        const [bytes, length] = [Buffer.from(field), Buffer.alloc(4)];
        length.writeUInt32BE(bytes.length);
        return [length, bytes];
      }),
    ),
  K: (key: Uint8Array, label: string, ...fields: (string | Uint8Array)[]): Buffer =>
    Buffer.from(hkdfSync('sha256', key, '', spec.T(label, ...fields), 32)),
  tag: (pair: Uint8Array, covered: Uint8Array): Buffer =>
    spec.K(pair, 'outbox tag', sha256(spec.T('outbox digest', context, covered))).subarray(0, 16),
  open(pair: Uint8Array, bytes: Uint8Array) {
    const envelope = Buffer.from(bytes);
    const [salt, n] = [envelope.subarray(1, 17), envelope.readUInt16BE(17)];
    const covered = envelope.subarray(0, -16 * n);
    const at = (envelope.indexOf(spec.tag(pair, covered), covered.length) - covered.length) / 16;
    const mask = spec.K(pair, 'outbox wrap', salt);
    const slot = Buffer.from(envelope.subarray(19 + 20 * at, 39 + 20 * at).map((byte, i) => byte ^ mask[i]!));
    const key = spec.K(slot.subarray(0, 16), 'outbox body', salt);
    const cipher = createDecipheriv('chacha20-poly1305', key, Buffer.alloc(12), { authTagLength: 16 });
    cipher.setAuthTag(covered.subarray(-16));
    const plain = Buffer.concat([cipher.update(covered.subarray(19 + 20 * n, -16)), cipher.final()]);
    return { serial: Number(plain.readBigUInt64BE()), count: slot.readUInt32BE(16), content: toHex(plain.subarray(8)) };
  },
};

test('the specification has the vectors that the code computes', () => {
  const { secret } = ann.keys;
  const key = filled(3, 16);
  const vectors = {
    pair: toHex(slotFor(bob).key),
    secret: toHex(secret),
    proof: toHex(proofOf(secret)),
    'outbox id': storeIdOf(ann.id, secret),
    chain: chainNameOf(secret, context),
    'state of that chain at item 5': digestOf({ [chainNameOf(secret, context)]: 5 }),
    'SHA-256 of the envelope': toHex(sha256(vectorEnvelope())),
    'store id of the body': bodyIdOf(key),
    'part of the body': toHex(partsOf(key, Buffer.from('hello'))[0]!),
  };
  const lines = Object.entries(vectors).map(([name, value]) => `${name.padEnd(29)} = ${value}`);
  const page = readFileSync(new URL('../../../docs/protocol/outboxes.md', import.meta.url), 'utf8');
  expect(/## Vectors[^]*```text\n([^]*)\n```/.exec(page)![1]).toBe(lines.join('\n'));
});

describe('an envelope', () => {
  const both = seal({ ...sealing, slots: [slotFor(bob), slotFor(cat, 9)] }, randomBytes);

  test('opens by the specification alone', () => {
    expect(spec.open(fromAnn(bob), vectorEnvelope())).toEqual({ serial: sealing.serial, count: 7, content: '80' });
    expect(toHex(ann.keys.secret)).toBe(toHex(spec.K(filled(1), 'outbox secret', 'net')));
  });

  test('gives each reader its own count, and an outsider nothing', () => {
    expect([bob, cat, dan].map((one) => open(fromAnn(one), context, both)?.count)).toEqual([7, 9, undefined]);
  });

  test('has the same size for 1 and for 16 readers', () => {
    const sizeFor = (readers: number): number =>
      seal({ ...sealing, slots: Array.from({ length: readers }, () => slotFor(bob)) }, randomBytes).length;
    expect([1, 16, 17].map(sizeFor)).toEqual([620, 620, 1_196]);
    expect(envelopeBytes(17, 1)).toBe(1_196);
  });

  test('opens with no changed byte, except in the tags of others', () => {
    const opening = places(both).filter((at) => open(fromAnn(bob), context, flipped(both, at)) !== undefined);
    expect(opening).toHaveLength(15 * 16);
    expect(Math.min(...opening)).toBeGreaterThanOrEqual(both.length - 16 * 16);
  });

  test('does not open when it is cut short or extended', () => {
    const cuts = [...places(both).map((at) => both.subarray(0, at)), Buffer.concat([both, filled(0, 16)])];
    expect(cuts.filter((bytes) => open(fromAnn(bob), context, bytes))).toEqual([]);
  });

  test('does not open under an unknown version, even with a true tag', () => {
    const counts = [1, 2].map((version) => {
      const envelope = Buffer.from(both);
      const covered = envelope.subarray(0, -256);
      const tagAt = envelope.indexOf(spec.tag(fromAnn(bob), covered));
      envelope[0] = version;
      envelope.set(spec.tag(fromAnn(bob), covered), tagAt);
      return open(fromAnn(bob), context, envelope)?.count;
    });
    expect(counts).toEqual([7, undefined]);
  });

  test('does not open when its tags have moved', () => {
    const moved = Buffer.concat([both.subarray(0, -256), both.subarray(-240), both.subarray(-256, -240)]);
    expect(open(fromAnn(bob), context, moved)).toBeUndefined();
  });

  test('cannot be changed by one reader for another', () => {
    const draws = () => {
      let runs = 0;
      return (length: number) => filled((runs += 1), length);
    };
    const slots = [slotFor(bob), slotFor(cat)];
    const genuine = seal({ ...sealing, slots }, draws());
    // Cat knows the key and the salt, and so can compute this body and its own tag, but not Bob's.
    const covered = seal({ ...sealing, slots, content: Uint8Array.of(0x81) }, draws()).subarray(0, -256);
    const tags = Buffer.from(genuine.subarray(-256));
    tags.set(spec.tag(fromAnn(cat), covered), tags.indexOf(spec.tag(fromAnn(cat), genuine.subarray(0, -256))));
    const forged = Buffer.concat([covered, tags]);
    expect([cat, bob].map((one) => open(fromAnn(one), context, forged)?.content[0])).toEqual([0x81, undefined]);
  });

  test('does not count in the other direction, in another chain, or in another network', () => {
    expect(open(ann.keys.pairWith(bob.id)!.read, context, both)).toBeUndefined();
    for (const other of [contextOf('pokes', 'chat'), contextOf('rumors', 'other'), 'introduction'])
      expect(open(fromAnn(bob), other, both)).toBeUndefined();
    expect(open(fromAnn(device(2, 'other')), context, both)).toBeUndefined();
  });
});

describe('pair keys', () => {
  const ORDER_8 = '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05';

  test.each([
    ['the own id', ann.id],
    ['the neutral point', `01${'00'.repeat(31)}`],
    ['a point of order 8', ORDER_8],
    ['an id that is not canonical', `f0${'ff'.repeat(30)}7f`],
    ['an id that is not on the curve', `02${'00'.repeat(31)}`],
  ])('do not exist for %s', (_, id) => {
    expect(ann.keys.pairWith(id as PeerId)).toBeUndefined();
  });

  test('differ for ids that give the same shared secret', () => {
    const bytes = fromHex(bob.id);
    const twins = [Point.fromBytes(bytes).negate(), Point.fromBytes(bytes).add(Point.fromHex(ORDER_8))];
    const keys = [bob.id, ...twins.map((twin) => twin.toHex())].map((id) => ann.keys.pairWith(id as PeerId)?.write);
    expect(new Set(keys.map((key) => key && toHex(key))).size).toBe(3);
  });
});

describe('a body', () => {
  const [key, body] = [filled(3, 16), filled(5, 70_000)];
  const parts = partsOf(key, body);

  test('says in each part whether more follow', () => {
    expect([1, 2, 3].map((count) => lacksParts(parts.slice(0, count)))).toEqual([true, true, false]);
    expect(toHex(bodyIn(key, parts) as Uint8Array)).toBe(toHex(body));
  });

  test('is absent under another key, without a part, or with parts in another order', () => {
    const attempts = [bodyIn(filled(4, 16), parts), bodyIn(key, parts.slice(1)), bodyIn(key, parts.toReversed())];
    expect([...attempts, bodyIn(key, [])]).toEqual(['absent', 'absent', 'absent', 'absent']);
  });

  test('is gone once the marker has replaced it', () => {
    expect(bodyIn(key, [MARKER])).toBe('gone');
  });
});
