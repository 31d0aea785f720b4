/**
 * A stand-in for the encryption and hashing that keeper clients use. It does no cryptography, but its output is about
 * as long as real ciphertext. Sans-I/O.
 */
import type { ChainKeys, KeeperStoreKeys } from '../../../extensions/groups/keepers/client/remote-store-state.ts';
import type { PeerId } from '../../../base/ids.ts';
import { TraceHash } from '../trace-hash.ts';
import type { KeeperCodec } from './keeper-network.ts';

/** The overhead of real encryption: a nonce and a tag. */
const SEAL_BYTES = 28;

export const PLAIN: KeeperCodec = {
  storeAt: storeKeysOf,
  hashOf: (item) => hashOf(item) + hashOf(item),
  encode: (value) => bytesOf(value),
  decode: dataIn,
};

/** Encodes plain data deterministically. @param least the minimum length, reached by padding with zeros */
export function bytesOf(value: unknown, least: number = 0): Uint8Array {
  const text = JSON.stringify(sorted(value));
  const bytes = new Uint8Array(Math.max(least, text.length));
  for (let i = 0; i < text.length; i += 1) bytes[i] = text.charCodeAt(i);
  return bytes;
}

export function dataIn(bytes: Uint8Array): unknown {
  let text = '';
  for (const byte of bytes) if (byte !== 0) text += String.fromCharCode(byte);
  return JSON.parse(text);
}

function sorted(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

function storeKeysOf(keeper: PeerId): KeeperStoreKeys {
  return { id: keeper.slice(-32), key: new Uint8Array(0), chain: chainOf };
}

function chainOf(name: string): ChainKeys {
  return {
    id: hashOf(bytesOf(name)),
    key: new Uint8Array(0),
    mark: hashOf,
    seal: (content) => {
      const sealed = new Uint8Array(SEAL_BYTES + content.length);
      sealed.set(content, SEAL_BYTES);
      return sealed;
    },
    open: (bytes) => bytes.subarray(SEAL_BYTES),
  };
}

function hashOf(bytes: Uint8Array): string {
  const hash = new TraceHash();
  for (const byte of bytes) hash.add(byte);
  return hash.toString();
}
