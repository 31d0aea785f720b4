/**
 * Pairing by a short authentication string: two people rule out a man in the middle by comparing six digits.
 *
 *   1. Each side sends a commitment to a random nonce.
 *   2. A side that has the other's commitment, and whose user has chosen to pair with the other, reveals its nonce.
 *   3. The digits derive from both ids and both nonces.
 *
 * An attacker must choose its nonces before it knows the nonces of the two people, so it succeeds once in a million
 * attempts. A user gets three attempts. Sans-I/O.
 */
import { assertNever } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';

/** Pairing attempts without a confirmed code. Each gives a man in the middle one chance in a million. */
const MAX_TRIES = 3;
/** The most peers to remember that sent a commitment, and that the user has not greeted. */
const MAX_CALLERS = 32;

export type PairingInput =
  /** The user chose this peer. `nonce`: 32 random hex digits, new each time. */
  | { readonly type: 'Greeted'; readonly peer: PeerId; readonly nonce: string }
  | { readonly type: 'CommitmentReceived'; readonly from: PeerId; readonly commitment: string }
  | { readonly type: 'NonceReceived'; readonly from: PeerId; readonly nonce: string }
  /** The user confirmed that this device and the peer's show the same six-digit code. */
  | { readonly type: 'Accepted'; readonly peer: PeerId };

export type PairingEffect =
  | { readonly type: 'SendCommitment'; readonly to: PeerId; readonly commitment: string }
  | { readonly type: 'SendNonce'; readonly to: PeerId; readonly nonce: string }
  /** Show this six-digit code to the user, who compares it with the one on the peer's screen. */
  | { readonly type: 'Compare'; readonly peer: PeerId; readonly code: string }
  /** The peer violated the protocol, so the attempt to pair with it has failed. */
  | { readonly type: 'Fail'; readonly peer: PeerId }
  /** Refuse the poke: too many unconfirmed attempts, or the peer broke the protocol. */
  | { readonly type: 'Refuse'; readonly reason: 'too-many-tries' | 'unexpected' };

export interface PairingHashes {
  commitment(of: PeerId, nonce: string): string;
  /** The six-digit code for two pairs of id and nonce. Symmetric, so both sides get the same. */
  code(one: readonly [PeerId, string], other: readonly [PeerId, string]): string;
}

interface PairingAttempt {
  /** This node's nonce, once the user has greeted the peer. */
  nonce: string | undefined;
  isNonceSent: boolean;
  /** The hash by which the peer has committed to its nonce, before either side reveals one. */
  commitment: string | undefined;
}

export class Pairing {
  readonly #self: PeerId;
  readonly #hashes: PairingHashes;
  /** The pairing attempts in progress, by peer, oldest first. */
  readonly #attempts = new Map<PeerId, PairingAttempt>();
  /** Peers whose code the user saw, and has not confirmed. Each counts towards {@link MAX_TRIES} until then. */
  readonly #compared = new Set<PeerId>();
  #tries = 0;

  constructor(self: PeerId, hashes: PairingHashes) {
    this.#self = self;
    this.#hashes = hashes;
  }

  step(input: PairingInput): readonly PairingEffect[] {
    switch (input.type) {
      case 'Greeted':
        return this.#onGreeted(input.peer, input.nonce);
      case 'CommitmentReceived':
        return this.#onCommitmentReceived(input.from, input.commitment);
      case 'NonceReceived':
        return this.#onNonceReceived(input.from, input.nonce);
      case 'Accepted':
        if (this.#compared.delete(input.peer)) this.#tries -= 1;
        return [];
      default:
        return assertNever(input);
    }
  }

  #onGreeted(peer: PeerId, nonce: string): readonly PairingEffect[] {
    if (this.#tries >= MAX_TRIES) return [{ type: 'Refuse', reason: 'too-many-tries' }];
    this.#tries += 1;
    const before = this.#attempts.get(peer);
    // A peer that has seen a nonce of this node must commit again.
    const attempt: PairingAttempt = {
      nonce,
      isNonceSent: false,
      commitment: before?.isNonceSent === true ? undefined : before?.commitment,
    };
    this.#attempts.set(peer, attempt);
    return [
      { type: 'SendCommitment', to: peer, commitment: this.#hashes.commitment(this.#self, nonce) },
      ...this.#reveal(peer, attempt),
    ];
  }

  #onCommitmentReceived(from: PeerId, commitment: string): readonly PairingEffect[] {
    const attempt = this.#attempts.get(from);
    if (attempt === undefined || attempt.isNonceSent) {
      // The peer starts a new attempt. The user has to greet it again, with a fresh nonce.
      this.#attempts.delete(from);
      this.#attempts.set(from, { nonce: undefined, isNonceSent: false, commitment });
      this.#trim();
      return attempt === undefined ? [] : [{ type: 'Fail', peer: from }];
    }
    attempt.commitment = commitment;
    return this.#reveal(from, attempt);
  }

  #onNonceReceived(from: PeerId, nonce: string): readonly PairingEffect[] {
    const attempt = this.#attempts.get(from);
    if (attempt?.nonce === undefined || attempt.commitment === undefined)
      return [{ type: 'Refuse', reason: 'unexpected' }];
    this.#attempts.delete(from);
    if (this.#hashes.commitment(from, nonce) !== attempt.commitment)
      return [
        { type: 'Fail', peer: from },
        { type: 'Refuse', reason: 'unexpected' },
      ];
    this.#compared.add(from);
    return [{ type: 'Compare', peer: from, code: this.#hashes.code([this.#self, attempt.nonce], [from, nonce]) }];
  }

  #reveal(peer: PeerId, attempt: PairingAttempt): readonly PairingEffect[] {
    if (attempt.nonce === undefined || attempt.commitment === undefined) return [];
    attempt.isNonceSent = true;
    return [{ type: 'SendNonce', to: peer, nonce: attempt.nonce }];
  }

  #trim(): void {
    const callers = [...this.#attempts].filter(([, { nonce }]) => nonce === undefined);
    for (const [peer] of callers.slice(0, -MAX_CALLERS)) this.#attempts.delete(peer);
  }
}
