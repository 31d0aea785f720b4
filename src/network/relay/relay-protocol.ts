/**
 * Constants and derivations that relay server and client share: a reservation's secret and id, the tags that stand for
 * callers' IP address ranges, and keepalives.
 */
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Identity } from '../../transport/identity.ts';

export const SECRET_BYTES = 16;
/**
 * Length of the tag with which the relay announces a caller: a keyed hash of the caller's address range. The called
 * peer can apply per-range limits to it without learning the address.
 */
export const TAG_BYTES = 8;
/**
 * The interval of keepalives on the idle connections that peers hold open at a relay. Home NATs drop a silent
 * connection after 30 s or more.
 */
export const KEEPALIVE_MS = 20_000;
const RESERVATION_ID_DIGITS = 32;

const encoder = new TextEncoder();

/**
 * This node's reservation secret for one relay. It derives from the identity, so that the relay address survives a
 * restart. Each relay gets a different one, or a relay could intercept this node's callers at other relays.
 */
export function secretFor(relay: PeerId, identity: Identity): Uint8Array {
  return primitives()
    .sha256(identity.sign(encoder.encode(`hearsay/1 door\0${relay}`)))
    .subarray(0, SECRET_BYTES);
}

/**
 * Derives the public id of a relay reservation, which callers see in the callee's relay address. The id is a hash, as
 * 32 hex digits, of the secret with which the callee proves to the relay that the reservation is its own.
 */
export function reservationIdOf(secret: Uint8Array): string {
  return primitives().sha256HexOf(encoder.encode('hearsay/1 call'), secret).slice(0, RESERVATION_ID_DIGITS);
}
