/** The hashes by which people nearby recognise each other. */
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PairingHashes } from './pairing.ts';

const SALT_DIGITS = 16;
const CODE_DIGITS = 6;

export interface BlindedId {
  /** What we announce: 16 hex digits of salt, 16 of a hash. */
  readonly shown: string;
  /** 32 hex digits, which let a peer in at our gate. */
  readonly key: string;
}

/** @param salt 16 hex digits. More are ignored, so a disguise can stand for its salt. */
export function blindedIdOf(peer: PeerId, salt: string): BlindedId {
  const own = salt.slice(0, SALT_DIGITS);
  const hash = hashOf('hearsay/1 nearby', own, peer);
  return { shown: own + hash.slice(0, 16), key: hash.slice(16, 48) };
}

export interface TopicTag {
  /** What we announce: 8 hex digits. */
  readonly tag: string;
  /** 32 hex digits, which let a member in at our gate. */
  readonly key: string;
}

/**
 * How members of a topic recognise each other.
 * @param topic its name on the wire, which only they know
 * @param id that of the announcement. It changes after 15 minutes, and the tag with it
 * @param host where it comes from, so that nobody else can repeat it and find out who calls
 */
export function topicTag(topic: string, id: string, host: string): TopicTag {
  const hash = hashOf('hearsay/1 nearby member', id, host, topic);
  return { tag: hash.slice(0, 8), key: hash.slice(8, 40) };
}

export const pairingHashes: PairingHashes = {
  commitment: (of, nonce) => hashOf('hearsay/1 greeting', of, nonce),
  code: (...two) => {
    const [one, other] = two.map((each) => each.join(' ')).sort();
    const number = parseInt(hashOf('hearsay/1 greeting code', one!, other!).slice(0, 12), 16) % 10 ** CODE_DIGITS;
    return String(number).padStart(CODE_DIGITS, '0');
  },
};

function hashOf(...words: readonly string[]): string {
  return primitives().sha256Hex(new TextEncoder().encode(words.join(' ')));
}
