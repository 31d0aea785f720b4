/** The wire format between a relay and its callee: the reservation secret, the call, tags and greetings. */
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Identity } from '../../transport/identity.ts';

export const SECRET_BYTES = 16;
/** Length of the tag by which the callee tells callers apart. It does not show where they are. */
export const TAG_BYTES = 8;
/** How often callees who wait hear from us. Home routers forget a silent connection after 30 s or more. */
export const KEEPALIVE_MS = 20_000;
const RESERVATION_ID_DIGITS = 32;

const encoder = new TextEncoder();

/**
 * Our secret for one carrier. It follows from our identity, so that our address there stays the same after a restart.
 * Each carrier gets another one, because one that knew all of them could wait in our place elsewhere.
 */
export function secretFor(relay: PeerId, identity: Identity): Uint8Array {
  return primitives()
    .sha256(identity.sign(encoder.encode(`hearsay/1 door\0${relay}`)))
    .subarray(0, SECRET_BYTES);
}

/** @returns 32 hex digits */
export function reservationIdOf(secret: Uint8Array): string {
  return primitives().sha256HexOf(encoder.encode('hearsay/1 call'), secret).slice(0, RESERVATION_ID_DIGITS);
}
