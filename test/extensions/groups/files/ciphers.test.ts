/** Encrypted chunks open however they were cut, whichever side runs in a browser. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { concat } from '../../../../src/base/util/concat.ts';
import * as node from '../../../../src/extensions/groups/files/node-ciphers.ts';

// Node does not know the types of WebCrypto by these names.
const file: string = '../../../../src/extensions/groups/files/web-ciphers.ts';
const [KEY, NONCE] = [new Uint8Array(32).fill(1), new Uint8Array(12)];

test('content comes back from any cuts between any two ciphers, and not with a wrong last byte', async () => {
  const ciphers = fc.constantFrom(node, (await import(file)) as typeof node);
  const given = [ciphers, ciphers, fc.uint8Array({ minLength: 1, maxLength: 40 }), fc.array(fc.nat(56))] as const;
  const property = fc.property(...given, async (sender, receiver, content, places) => {
    const sealed = concat(await sender.sealAes(KEY, NONCE, content));
    const cuts = [0, ...places.sort((a, b) => a - b), sealed.length];
    const pieces = cuts.slice(1).map((to, i) => sealed.subarray(cuts[i], to));
    expect([...concat((await receiver.openAes(KEY, NONCE, pieces)) ?? [])]).toEqual([...content]);
    sealed[sealed.length - 1]! ^= 1;
    expect(await receiver.openAes(KEY, NONCE, pieces)).toBeUndefined();
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});
