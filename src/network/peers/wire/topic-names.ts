/**
 * Blinded topic names for messages. A name is an HMAC of sender and receiver, keyed with the topic, so only a node that
 * knows the topic can make or recognise it. A peer learns nothing about other topics, and cannot replay this node's
 * names as its own.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { ID_BYTES, readHex, writeHex, type PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { TOPIC_NAME_BYTES } from './messages.ts';

/** The most names cached for one peer (our choice: more than anybody runs topics). A full cache is cleared. */
const MAX_KNOWN = 4_096;
/** The most peers whose names are cached (our choice: far more than links, since attempted peers count, too). */
export const MAX_PEERS = 4_096;

/** The cached names between this node and one peer. */
interface Names {
  /** This node's name for each topic. `theirs` holds the peer's. */
  readonly ours: Map<string, string>;
  readonly theirs: Map<string, string>;
  /** The topic for each blinded name that the peer uses in its messages to this node. */
  readonly topics: Map<string, string>;
}

export class TopicNames {
  readonly #self: PeerId;
  readonly #running: () => Iterable<string>;
  readonly #names = new Map<PeerId, Names>();

  /** @param running the topics that run here */
  constructor(self: PeerId, running: () => Iterable<string>) {
    this.#self = self;
    this.#running = running;
  }

  /** The blinded name (keyed hash) that stands for a topic in this node's messages to the peer. */
  of(peer: PeerId, topic: string): string {
    const { ours } = this.#between(peer);
    const known = ours.get(topic);
    if (known !== undefined) return known;
    if (ours.size >= MAX_KNOWN) ours.clear();
    const name = nameOf(topic, this.#self, peer);
    ours.set(topic, name);
    return name;
  }

  /** The blinded name (keyed hash) that stands for a topic in the peer's messages to this node. */
  by(peer: PeerId, topic: string): string {
    const { theirs, topics } = this.#between(peer);
    const known = theirs.get(topic);
    if (known !== undefined) return known;
    if (theirs.size >= MAX_KNOWN) for (const map of [theirs, topics]) map.clear();
    const name = nameOf(topic, peer, this.#self);
    theirs.set(topic, name);
    topics.set(name, topic);
    return name;
  }

  /** Finds the topic for a blinded name (keyed hash) that the peer sent; `undefined` if that topic is not open here. */
  read(peer: PeerId, name: string): string | undefined {
    const { theirs, topics } = this.#between(peer);
    const known = topics.get(name);
    if (known !== undefined) return known;
    // Search the newest topics first, because peers ask most for a topic that just opened.
    return [...this.#running()].reverse().find((topic) => !theirs.has(topic) && this.by(peer, topic) === name);
  }

  /** Resolves one of this node's own names, which a peer that does not know the topic echoes in its refusal. */
  returned(peer: PeerId, name: string): string | undefined {
    for (const [topic, ours] of this.#between(peer).ours) if (ours === name) return topic;
    return undefined;
  }

  /** Drops the blinded topic names (keyed hashes) that are cached for a peer whose link is down. */
  forget(peer: PeerId): void {
    this.#names.delete(peer);
  }

  #between(peer: PeerId): Names {
    const known = this.#names.get(peer);
    if (known !== undefined) return known;
    const names: Names = { ours: new Map(), theirs: new Map(), topics: new Map() };
    this.#names.set(peer, names);
    keepNewest(this.#names, MAX_PEERS);
    return names;
  }
}

/** The first half of HMAC-SHA-256 of both ids, with the topic as its key. */
export function nameOf(topic: string, from: PeerId, to: PeerId): string {
  const [key, ids] = [new Uint8Array(ID_BYTES), new Uint8Array(2 * ID_BYTES)];
  writeHex(topic, key, 0);
  writeHex(from, ids, 0);
  writeHex(to, ids, ID_BYTES);
  return readHex(primitives().hmacSha256(key, ids), 0, TOPIC_NAME_BYTES);
}
