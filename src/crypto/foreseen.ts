/**
 * Signatures that WebCrypto has checked ahead. Only its yes counts: it uses the equation without the cofactor, as we
 * do, but may refuse more. And a browser without Ed25519 refuses all.
 */
import { readHex } from '../ids.ts';
import { keepNewest } from '../keep-newest.ts';
import { isWeakEd25519Key } from './weak-keys.ts';

/** As many as a group has devices. */
const MAX_KEPT = 256;

export class Foreseen {
  readonly #keys = new Map<string, ReturnType<typeof crypto.subtle.importKey>>();
  /** Messages, by key and signature. */
  readonly #good = new Map<string, Uint8Array>();

  async check(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): Promise<void> {
    if (publicKey.length !== 32 || signature.length !== 64) return;
    const [name, signed, proof] = [readHex(publicKey, 0), new Uint8Array(message), new Uint8Array(signature)];
    try {
      if (!this.#keys.has(name)) {
        if (isWeakEd25519Key(publicKey)) return;
        this.#keys.set(name, crypto.subtle.importKey('raw', new Uint8Array(publicKey), 'Ed25519', false, ['verify']));
        keepNewest(this.#keys, MAX_KEPT);
      }
      if (!(await crypto.subtle.verify('Ed25519', await this.#keys.get(name)!, proof, signed))) return;
      this.#good.set(name + readHex(proof, 0, 64), signed);
      keepNewest(this.#good, MAX_KEPT);
    } catch {
      // The slow way decides.
    }
  }

  /** Whether exactly this was found good. It says so once. */
  take(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
    if (this.#good.size === 0 || publicKey.length !== 32 || signature.length !== 64) return false;
    const name = readHex(publicKey, 0) + readHex(signature, 0, 64);
    const signed = this.#good.get(name);
    this.#good.delete(name);
    return signed?.length === message.length && signed.every((byte, i) => byte === message[i]);
  }
}
