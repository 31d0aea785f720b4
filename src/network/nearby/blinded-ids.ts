/**
 * Salted hashes for LAN discovery: blinded peer ids that only pals recognise, topic tags that only members recognise,
 * and the commitments and comparison code with which two people pair.
 */
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PairingHashes } from './numeric-comparison-pairing.ts';

const SALT_DIGITS = 16;
const CODE_DIGITS = 6;

export interface BlindedId {
  /**
   * The text that stands for the peer id in an mDNS announcement: 16 random hex digits, then 16 hex digits of a hash of
   * those and the peer id.
   */
  readonly shown: string;
  /**
   * The secret that a pal puts into the address when it dials the announcing node on the LAN, 32 hex digits. Only peers
   * that know the unblinded peer id can compute it.
   */
  readonly key: string;
}

/**
 * Blinds a peer id with a salted hash, so that only those who know the id recognise it in an mDNS announcement.
 * @param salt 16 random hex digits, which are hashed with the id so that the result differs each time. More are
 *   ignored, so a received blinded id, which begins with its salt, can be passed whole
 */
export function blindedIdOf(peer: PeerId, salt: string): BlindedId {
  const own = salt.slice(0, SALT_DIGITS);
  const hash = hashOf('hearsay/1 nearby', own, peer);
  return { shown: own + hash.slice(0, 16), key: hash.slice(16, 48) };
}

export interface TopicTag {
  /** The hash that stands for the topic in an mDNS announcement: 8 hex digits. */
  readonly tag: string;
  /**
   * The secret that a member puts into the address when it dials the announcing node on the LAN, 32 hex digits. Only
   * members of the topic can compute it.
   */
  readonly key: string;
}

/**
 * Computes the short hash (tag) that stands for a topic in a node's mDNS announcement. Members of the topic on the same
 * LAN compute the same hash, and so recognise the node as a member.
 * @param topic the topic's name on the wire, which only members know
 * @param id the random id of the announcement. It changes every 15 minutes, and the tag changes with it
 * @param host the IP address from which the announcement is sent. It is part of the hash, so that another machine
 *   cannot replay the tag and identify members by seeing who dials it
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
