/**
 * SHA-256 and AES-256-GCM for file transfers in a browser, by WebCrypto, which is 20 times faster than JavaScript.
 * Pages on plain HTTP do not have it. node-ciphers.ts has the same exports.
 */
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';

const subtle = (): SubtleCrypto | undefined => (globalThis.crypto as Partial<Crypto>).subtle;

export async function hash(pieces: readonly Uint8Array[]): Promise<Uint8Array> {
  const bytes = concat(pieces) as Uint8Array<ArrayBuffer>;
  const digest = await subtle()?.digest('SHA-256', bytes);
  return digest === undefined ? primitives().sha256(bytes) : new Uint8Array(digest);
}

export function hasAes(): boolean {
  return subtle() !== undefined;
}

export async function sealAes(key: Uint8Array, iv: Uint8Array, bytes: Uint8Array): Promise<readonly Uint8Array[]> {
  const sealed = await subtle()!.encrypt(...(await aes(key, iv)), bytes as Uint8Array<ArrayBuffer>);
  return [new Uint8Array(sealed)];
}

export async function openAes(
  key: Uint8Array,
  iv: Uint8Array,
  pieces: readonly Uint8Array[],
): Promise<readonly Uint8Array[] | undefined> {
  const [cipher, imported] = await aes(key, iv);
  return subtle()!
    .decrypt(cipher, imported, concat(pieces) as Uint8Array<ArrayBuffer>)
    .then(
      (bytes) => [new Uint8Array(bytes)],
      () => undefined,
    );
}

async function aes(key: Uint8Array, iv: Uint8Array): Promise<[AesGcmParams, CryptoKey]> {
  const raw = key as Uint8Array<ArrayBuffer>;
  return [
    { name: 'AES-GCM', iv: iv as Uint8Array<ArrayBuffer> },
    await subtle()!.importKey('raw', raw, 'AES-GCM', false, ['encrypt', 'decrypt']),
  ];
}
