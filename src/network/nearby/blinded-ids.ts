/**
 * Salted hashes for LAN discovery: blinded peer ids that only pals recognise, topic tags that only members recognise,
 * and the commitments and comparison code with which two people pair.
 */
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PairingHashes } from './pairing.ts';

const SALT_DIGITS = 16;
const CODE_DIGITS = 6;

export interface BlindedId {
  /** The announced value: 16 hex digits of salt, then 16 of a hash. */
  readonly shown: string;
  /** The access key of the LAN listener, 32 hex digits. Only peers that know the id can compute it. */
  readonly key: string;
}

/** Blinds a peer id. @param salt 16 hex digits. More are ignored, so an announced value can serve as its own salt */
export function blindedIdOf(peer: PeerId, salt: string): BlindedId {
  const own = salt.slice(0, SALT_DIGITS);
  const hash = hashOf('hearsay/1 nearby', own, peer);
  return { shown: own + hash.slice(0, 16), key: hash.slice(16, 48) };
}

export interface TopicTag {
  /** The hash that stands for the topic in an mDNS announcement: 8 hex digits. */
  readonly tag: string;
  /** The access key of the LAN listener, 32 hex digits. Only members of the topic can compute it. */
  readonly key: string;
}

/**
 * The tag by which members of a topic recognise each other.
 * @param topic the topic's name on the wire, which only members know
 * @param id the announcement's id. It changes every 15 minutes, and the tag with it
 * @param host the announcement's source address, so that another host cannot replay the tag to see who dials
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
