/** WebCrypto may save time on pair keys and items, and must never change a result. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { primitives } from '../../../src/base/crypto/index.ts';
import { makePrimitives } from '../../../src/base/crypto/noble.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { OutboxKeys } from '../../../src/extensions/outbox/format/outbox-keys.ts';
import {
  isTrueVersion,
  parseVersion,
  headProofOf,
  bodyProofOf,
} from '../../../src/extensions/items/format/item-format.ts';
import { toHex } from '../../support/vectors.ts';
import { candidateOf, scope, seedOf } from '../items/lone-core.ts';

const native = { ed25519Preverify: undefined, x25519Ahead: undefined, ...primitives() };
const asInBrowser = () => Object.assign(primitives(), makePrimitives());
afterEach(() => {
  jest.restoreAllMocks();
  Object.assign(primitives(), native);
});

test.each(['has', 'lacks'])(
  'a browser that %s X25519 derives the same pair keys, and refuses the same ids',
  async (state) => {
    const drawn = Array.from({ length: 24 }, (_, at) => toHex(seedOf(`${at}`)));
    const weak = ['00'.repeat(32), '01'.padEnd(64, '0'), `ee${'ff'.repeat(30)}7f`];
    const ids = [...drawn, ...weak, toHex(native.ed25519PublicKey(seedOf('own')))] as PeerId[];
    const expected = ids.map((id) => new OutboxKeys(seedOf('own'), 'net').pairWith(id));
    const slow = jest.spyOn(asInBrowser(), 'x25519');
    if (state === 'lacks') jest.spyOn(crypto.subtle, 'importKey').mockRejectedValue(new Error('not supported'));
    const keys = new OutboxKeys(seedOf('own'), 'net');
    await keys.prepare(ids);
    const hex = (pair: (typeof expected)[number]) => pair && toHex(pair.read) + toHex(pair.write);
    expect(ids.map((id) => hex(keys.pairWith(id)))).toEqual(expected.map(hex));
    expect(slow.mock.calls.length > 0).toBe(state === 'lacks');
  },
);

test('a verified version vouches for no changed one', async () => {
  const { version, rumor, mark, by } = candidateOf('tent', 1);
  asInBrowser();
  const verdicts = [];
  for (let at = -1; at < rumor.bytes.length; at += 8) {
    const changed = parseVersion(rumor.bytes.map((byte, index) => (index === at ? byte ^ 1 : byte)));
    for (const one of [version, changed ?? version])
      for (const proof of [headProofOf(scope, one.head), bodyProofOf(scope, { mark, by }, one)])
        await primitives().ed25519Preverify!(...proof);
    verdicts.push(changed !== undefined && isTrueVersion(scope, { mark, by }, changed));
  }
  expect(verdicts.lastIndexOf(true)).toBe(0);
});
