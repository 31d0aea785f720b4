/** A browser's WebCrypto must agree with Node on every signature, or tabs and nodes would diverge. */
import { afterAll, expect, test } from '@jest/globals';
import * as ed25519 from '@noble/ed25519';
import type { SignaturePreverifier } from '../../src/base/crypto/signature-preverifier.ts';
import { makePrimitives as noblePrimitives } from '../../src/base/crypto/noble.ts';
import { makePrimitives as nodePrimitives } from '../../src/base/crypto/node.ts';
import { littleEndian } from '../../src/base/crypto/weak-keys.ts';
import { encode, forge, SMALL_ORDER } from '../base/crypto/edge-cases.ts';
import { findChromium, openBrowser } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

// In the page.
declare const preverifier: SignaturePreverifier;

type Signed = [publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array];

const { BASE } = ed25519.Point;
const { n: ORDER, p: P } = ed25519.Point.CURVE();
const chromium = await findChromium();
const closers: (() => unknown)[] = [];
afterAll(() => Promise.all(closers.map((close) => close())));

/** Keys and R of mixed order, of small order and without a canonical encoding, each also with an unreduced S. */
function edgeCases(): Signed[] {
  const points = (scalar: bigint): (readonly [Uint8Array, bigint])[] => [
    ...SMALL_ORDER.map((torsion) => [BASE.multiply(scalar).add(torsion).toBytes(), scalar] as const),
    ...[...SMALL_ORDER.map((torsion) => torsion.toBytes()), encode(P + 1n)].map((point) => [point, 0n] as const),
  ];
  return points(7n).flatMap(([key], index) =>
    points(11n).flatMap(([r, nonce]): Signed[] => {
      const message = Uint8Array.of(index);
      const signature = forge(r, nonce, key, message);
      const s = littleEndian(signature.subarray(32));
      return [signature, Uint8Array.of(...r, ...encode(s + ORDER))].map((one) => [key, message, one]);
    }),
  );
}

(chromium === undefined ? test.skip : test)('WebCrypto accepts exactly the edge cases that Node accepts', async () => {
  const script = `import { SignaturePreverifier } from './src/base/crypto/signature-preverifier.ts';
    globalThis.preverifier = new SignaturePreverifier();`;
  const [browser, server] = [await openBrowser(chromium!), await serve({ '/page.js': await bundle(script) })];
  closers.push(
    () => browser.close(),
    () => server.close(),
  );
  const cases = edgeCases();
  const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
  const inTab = await tab.run(
    async (all) => {
      const verdicts: boolean[] = [];
      for (const one of all) {
        const signed = one.map((bytes) => Uint8Array.from(bytes)) as Signed;
        await preverifier.verify(...signed);
        verdicts.push(preverifier.take(...signed));
      }
      return verdicts;
    },
    cases.map((signed) => signed.map((bytes) => [...bytes])),
  );
  for (const crypto of [nodePrimitives(), noblePrimitives()])
    expect(inTab).toEqual(cases.map((signed) => crypto.ed25519Verify(...signed)));
  expect(inTab).toContain(true);
});
