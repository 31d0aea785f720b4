/** ChaCha20-Poly1305 (RFC 8439) in plain JavaScript, for runtimes without a native one. */
import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import { assert } from '../errors.ts';
import type { Primitives } from './primitives.ts';

export const nobleAead: Pick<Primitives, 'seal' | 'open'> = {
  seal: (key, nonce, plaintext, associated) => chacha20poly1305(key, nonce, associated).encrypt(plaintext),
  open(key, nonce, sealed, associated) {
    assert(key.length === 32, 'a cipher key has 32 bytes'); // A bad key must not pass for a bad tag in the `catch`.
    const cipher = chacha20poly1305(key, nonce, associated);
    try {
      return cipher.decrypt(sealed);
    } catch {
      return undefined;
    }
  },
};
