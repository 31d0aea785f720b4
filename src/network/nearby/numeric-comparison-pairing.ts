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

/**
 * How often the user may start to pair with somebody on the LAN without then confirming that the two six-digit codes
 * match. Each attempt gives a man in the middle one chance in a million.
 */
const MAX_TRIES = 3;
/**
 * The most peers to remember that have asked to pair with this node (to become pals by comparing a code), and that its
 * user has not chosen in turn.
 */
const MAX_CALLERS = 32;

export type PairingInput =
  /**
   * The user chose to pair with this peer. `nonce`: this node's random input to the six-digit code that both users will
   * compare; 32 hex digits, new each time.
   */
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
  /**
   * Refuse the poke that is being handled: the user has started to pair too often without confirming a code, or the
   * peer broke the protocol.
   */
  | { readonly type: 'Refuse'; readonly reason: 'too-many-tries' | 'unexpected' };

export interface PairingHashes {
  commitment(of: PeerId, nonce: string): string;
  /**
   * Derives the six-digit code that two users compare, from each side's peer id and nonce. The order of the arguments
   * does not matter, so both sides get the same code.
   */
  code(one: readonly [PeerId, string], other: readonly [PeerId, string]): string;
}

interface PairingAttempt {
  /**
   * This node's random input to the six-digit code that both users compare. It exists once the user has picked the peer
   * from the people found on the LAN.
   */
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
  /**
   * Peers for which the user was shown a six-digit pairing code, and has not yet confirmed that the peer's user sees
   * the same code. The number of pairing attempts is limited, because each gives a man in the middle a chance to match
   * the code. Once the user confirms the code of a peer in this set, that attempt no longer counts towards the limit.
   */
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
    // In a pairing attempt, each side first sends a commitment (a hash of its random nonce), and reveals the nonce only
    // after it has the other side's commitment. If the peer's commitment has already arrived, use it for this attempt.
    // But if this node has already revealed a nonce in response, that commitment belongs to an earlier attempt, and the
    // peer must send a new one.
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
      // The peer has started a new attempt to pair, that is, to become pals by comparing a code that derives from a
      // random nonce of each side. For now, only store its commitment, the hash of its nonce. This node draws its own
      // nonce and answers only when its user chooses to pair with that peer, even if the user already chose so for an
      // earlier attempt.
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
