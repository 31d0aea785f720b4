/**
 * Constants and derivations that relay server and client share: a reservation's secret and id, the tags that stand for
 * callers' IP address ranges, and keepalives.
 */
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Identity } from '../../transport/identity.ts';

export const SECRET_BYTES = 16;
/** Length of the tag by which a callee tells callers' address ranges apart. The tag does not reveal the address. */
export const TAG_BYTES = 8;
/** The interval of keepalives on standby connections. Home NATs drop a silent connection after 30 s or more. */
export const KEEPALIVE_MS = 20_000;
const RESERVATION_ID_DIGITS = 32;

const encoder = new TextEncoder();

/**
 * The reservation secret for one relay. It derives from the identity, so that the address survives a restart, and
 * differs for each relay, or one could intercept callers at the others.
 */
export function secretFor(relay: PeerId, identity: Identity): Uint8Array {
  return primitives()
    .sha256(identity.sign(encoder.encode(`hearsay/1 door\0${relay}`)))
    .subarray(0, SECRET_BYTES);
}

/** The public reservation id in a relay address: a hash of the secret, as 32 hex digits. */
export function reservationIdOf(secret: Uint8Array): string {
  return primitives().sha256HexOf(encoder.encode('hearsay/1 call'), secret).slice(0, RESERVATION_ID_DIGITS);
}
