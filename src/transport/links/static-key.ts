/** This node's Noise static key and its certificate, rotated every day. I/O adapter. */
import { primitives } from '../../base/crypto/index.ts';
import { issueCertificate } from '../channel/static-key-certificate.ts';
import type { Party } from '../channel/handshake.ts';
import type { NetworkKey } from '../channel/version-negotiation.ts';
import type { Identity } from '../identity.ts';

/** The static key is replaced daily. Its certificate lasts seven days, for peers whose clocks are ahead. */
const RENEW_AFTER_MS = 24 * 60 * 60 * 1000;

const KEY_BYTES = 32;

/**
 * A secret from which transports derive their keys. It derives from the identity, so that addresses with a certificate
 * fingerprint survive a restart.
 */
export function transportSecret(identity: Identity): Uint8Array {
  return primitives().sha256(identity.sign(new TextEncoder().encode('hearsay/1 transport')));
}

export class StaticKey {
  readonly #identity: Identity;
  readonly #network: NetworkKey;
  #party: Party;
  #issuedMs: number;

  constructor(identity: Identity, network: NetworkKey, nowMs: number) {
    this.#identity = identity;
    this.#network = network;
    this.#party = this.#issue(nowMs);
    this.#issuedMs = nowMs;
  }

  /** The key and certificate for a new handshake. They are renewed first if the clock is a day past or before them. */
  party(nowMs: number): Party {
    if (Math.abs(nowMs - this.#issuedMs) >= RENEW_AFTER_MS) {
      this.#party = this.#issue(nowMs);
      this.#issuedMs = nowMs;
    }
    return this.#party;
  }

  #issue(nowMs: number): Party {
    const { randomBytes, x25519PublicKey } = primitives();
    const staticSecret = randomBytes(KEY_BYTES);
    const certificate = issueCertificate(this.#identity, x25519PublicKey(staticSecret), nowMs);
    return { self: this.#identity.id, network: this.#network, staticSecret, certificate };
  }
}
