/**
 * Version negotiation and refusals: the two messages that are sent in the clear, before the secure channel exists.
 * Everything else is Noise.
 *
 *   hello   = number of versions ‖ versions, ascending ‖ first Noise message ‖ check (16 bytes)
 *   refusal = 1 (wrong version) | 2 (wrong network) | 3 (wrong password)
 *           | 4 ‖ our clock, ms since 1970, 8 bytes big-endian (clock skew)
 *
 * The check is an HMAC of the bytes before it, under a key derived from the network id. With the check, a node
 * recognises other networks without a Diffie-Hellman. It proves nothing; that is left to Noise. It covers whether there
 * is a password, but not the password itself, or an eavesdropper could try passwords on it. A refusal is shorter than
 * any encrypted message (16 bytes). The dialler believes one only until the first encrypted frame arrives.
 */
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';
import type { ChannelFault } from './failure-reasons.ts';
import { TAG_BYTES } from './noise-state.ts';

/** The link protocol versions that this node speaks, ascending. Version 2 is for peers on 0.12. */
export const VERSIONS: Uint8Array = Uint8Array.of(2, 3);

/** The newest link protocol version that this node speaks. */
export const VERSION: number = Math.max(...VERSIONS);

/** Identifies a network. Only nodes of the same network talk to each other. */
export interface NetworkKey {
  readonly id: string;
  /** The Noise pre-shared key: 32 bytes, stretched from the password. `undefined` in an open network. */
  readonly key: Uint8Array | undefined;
  /** Further keys that a responder accepts: those of the password's other Unicode normal forms. */
  readonly otherKeys?: readonly Uint8Array[] | undefined;
}

/** An acceptable hello, or the fault to count and the refusal to answer with. */
export type HelloRead =
  | { readonly ok: true; readonly offered: Uint8Array; readonly noise: Uint8Array }
  | { readonly ok: false; readonly fault: ChannelFault; readonly refusal: Uint8Array | undefined };

const PROLOGUE_TAG = new TextEncoder().encode('hearsay/1');
const CHECK_TAG = new TextEncoder().encode('hearsay/1 hello');
const CHECK_BYTES = 16;
const NOISE_BYTES = 32;
/** The most link protocol versions that a dialler may offer in its hello, the first message of a connection. */
const MAX_VERSIONS = 8;

const WRONG_VERSION = 1;
const WRONG_NETWORK = 2;
const WRONG_KEY = 3;
const CLOCK_SKEW = 4;
const CLOCK_BYTES = 8;

/** The Noise prologue, on which both sides must agree: the protocol, the offered versions, and the network. */
export function prologue(network: NetworkKey, offered: Uint8Array): Uint8Array {
  return concat([PROLOGUE_TAG, Uint8Array.of(offered.length), offered, new TextEncoder().encode(network.id)]);
}

/** The first message of a connection, with the first Noise message in it. */
export function encodeHello(network: NetworkKey, noise: Uint8Array, versions: Uint8Array = VERSIONS): Uint8Array {
  const checked = concat([Uint8Array.of(versions.length), versions, noise]);
  return concat([checked, check(network.id, network.key !== undefined, checked)]);
}

/** Parses a hello and checks its version and network. Never throws. A message that is no hello gets no refusal. */
export function readHello(network: NetworkKey, message: Uint8Array): HelloRead {
  const count = message[0] ?? 0;
  const offered = message.slice(1, 1 + count);
  const form = count >= 1 && count <= MAX_VERSIONS && message.length >= 1 + count + NOISE_BYTES + CHECK_BYTES;
  if (!form || !offered.every((version, i) => version > (offered[i - 1] ?? 0))) return refused('not-hearsay');
  if (!offered.some((version) => VERSIONS.includes(version))) return refused('wrong-version', WRONG_VERSION);
  const checked = message.subarray(0, -CHECK_BYTES);
  const given = message.subarray(-CHECK_BYTES);
  const hasKey = network.key !== undefined;
  const { isSame } = primitives();
  if (isSame(given, check(network.id, hasKey, checked)))
    return { ok: true, offered, noise: checked.subarray(1 + count) };
  if (isSame(given, check(network.id, !hasKey, checked))) return refused('wrong-key', WRONG_KEY);
  return refused('wrong-network', WRONG_NETWORK);
}

/** The refusal of a third handshake message that was encrypted with another network password. */
export const WRONG_KEY_REFUSAL: Uint8Array = Uint8Array.of(WRONG_KEY);

/** The refusal of a certificate that is not valid by this node's clock. */
export function clockSkewRefusal(nowMs: number): Uint8Array {
  const refusal = new Uint8Array(1 + CLOCK_BYTES);
  refusal[0] = CLOCK_SKEW;
  new DataView(refusal.buffer).setBigUint64(1, BigInt(nowMs));
  return refusal;
}

/** @returns why the peer refused us, or `undefined` if the message is not a refusal */
export function readRefusal(message: Uint8Array, nowMs: number): ChannelFault | undefined {
  if (message.length === 1 && message[0] === WRONG_VERSION) return { reason: 'wrong-version' };
  if (message.length === 1 && message[0] === WRONG_NETWORK) return { reason: 'wrong-network' };
  if (message.length === 1 && message[0] === WRONG_KEY) return { reason: 'wrong-key' };
  const [code = 0] = message;
  // An unknown refusal code comes from a newer version of the protocol.
  if (code > CLOCK_SKEW && message.length < TAG_BYTES) return { reason: 'wrong-version' };
  if (message.length !== 1 + CLOCK_BYTES || code !== CLOCK_SKEW) return undefined;
  const theirsMs = Number(new DataView(message.buffer, message.byteOffset).getBigUint64(1));
  return { reason: 'clock-skew', clocks: { oursMs: nowMs, theirsMs } };
}

function check(networkId: string, hasKey: boolean, checked: Uint8Array): Uint8Array {
  const { hmacSha256, sha256 } = primitives();
  const key = sha256(concat([CHECK_TAG, Uint8Array.of(hasKey ? 1 : 0), new TextEncoder().encode(networkId)]));
  return hmacSha256(key, checked).subarray(0, CHECK_BYTES);
}

function refused(reason: string, code?: number): HelloRead {
  return { ok: false, fault: { reason }, refusal: code === undefined ? undefined : Uint8Array.of(code) };
}
