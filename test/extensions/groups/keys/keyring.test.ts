import { describe, expect, test } from '@jest/globals';
import {
  authorOf,
  bodyOf,
  hasValidSignature,
  Keyring,
  shortHash,
  signed,
} from '../../../../src/extensions/groups/keys/keyring.ts';
import { signaturePrefix, signAs } from '../../../../src/base/agent-ed25519-signatures.ts';
import { verifyAgent } from '../../../../src/base/agent-signature-verifier.ts';
import { topicOf } from '../../../../src/extensions/groups/keys/group-credentials.ts';
import { createIdentity } from '../../../../src/transport/identity.ts';

const ann = createIdentity();
const secret = (byte: number): Uint8Array => new Uint8Array(32).fill(byte);
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

describe('signatures', () => {
  const message = signed(ann.id, (bytes) => signAs(ann, 'group/1', bytes), [1, 'hi']);

  test('a message proves its author, in its own group only', () => {
    expect([authorOf(message), bodyOf(message)]).toEqual([ann.id, [1, 'hi']]);
    expect([
      hasValidSignature([signaturePrefix('group/1')], message),
      hasValidSignature([signaturePrefix('group/2')], message),
    ]).toEqual([true, false]);
  });

  test('a message with another author, another body or no signature is a forgery', () => {
    for (const at of [0, 40, message.length - 1]) {
      const forged = message.slice();
      forged[at]! ^= 1;
      expect(hasValidSignature([signaturePrefix('group/1')], forged)).toBe(false);
    }
    expect(hasValidSignature([signaturePrefix('group/1')], message.subarray(0, 90))).toBe(false);
  });

  test('an agent cannot sign for another one whose name begins with its own', () => {
    const signature = signAs(ann, 'notes', text('/2 hi'));
    expect([
      verifyAgent(ann.id, 'notes', text('/2 hi'), signature),
      verifyAgent(ann.id, 'notes/2', text(' hi'), signature),
    ]).toEqual([true, false]);
  });
});

test('a group has another topic if somebody claims another creator', () => {
  const [one, two] = [
    topicOf({ creator: ann.id, secret: secret(1) }),
    topicOf({ creator: createIdentity().id, secret: secret(1) }),
  ];
  expect(one).toMatch(/^group\/[0-9a-f]{48}$/);
  expect(two).not.toBe(one);
});

describe('keys', () => {
  const hash = shortHash(secret(2));

  test('members read what is sealed, for its use only, and nobody else does', () => {
    const [ring, stranger] = [new Keyring(secret(1), 2), new Keyring(secret(9), 2)];
    const sealed = ring.seal('said', text('a present for Eve'))!;
    expect(new Keyring(secret(1), 2).open('said', sealed)).toEqual(expect.objectContaining({ length: 17 }));
    expect([
      ring.open('now', sealed),
      ring.open('sync', sealed),
      stranger.open('said', sealed),
      ring.open('said', sealed.subarray(0, 10)),
    ]).toEqual([undefined, undefined, undefined, undefined]);
  });

  test('after a removal, only members with its secret can read, and a member without it does not use the old key', () => {
    const [member, late, removed] = [new Keyring(secret(1), 2), new Keyring(secret(1), 2), new Keyring(secret(1), 2)];
    expect([member.add(secret(2)), member.add(secret(2)), member.add(new Uint8Array(5))]).toEqual([true, false, false]);
    for (const ring of [member, late]) ring.use([hash]);
    const sealed = member.seal('said', text('she is gone'))!;
    expect([removed.open('said', sealed), late.open('said', sealed), late.seal('said', text('?'))]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    late.add(secret(2));
    late.use([hash]);
    expect(late.open('said', sealed)).toBeDefined();
    expect(member.open('said', removed.seal('said', text('old key'))!)).toBeDefined();
  });
});
