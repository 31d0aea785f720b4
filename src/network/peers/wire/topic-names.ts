/**
 * Names topics in messages. A name is made of the topic, its sender and its receiver. So only a node that knows the
 * topic can make or recognise it: a peer learns nothing of topics that it does not know, and cannot use our names
 * itself.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { ID_BYTES, readHex, writeHex } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/keep-newest.ts';
import { TOPIC_NAME_BYTES } from './messages.ts';

/** Names that we remember of one peer. Our choice: more than anybody runs topics. Past it we make them again. */
const MAX_KNOWN = 4_096;
/**
 * Peers whose names we remember, the newest. Our choice: far more than have a link. The others are those that we only
 * tried to reach.
 */
export const MAX_PEERS = 4_096;

/** The names between us and one peer. */
interface Names {
  /** By topic. */
  readonly ours: Map<string, string>;
  readonly theirs: Map<string, string>;
  /** The topics of `theirs`. */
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

  /** Our name for a topic in messages to that peer. */
  of(peer: PeerId, topic: string): string {
    const { ours } = this.#between(peer);
    const known = ours.get(topic);
    if (known !== undefined) return known;
    if (ours.size >= MAX_KNOWN) ours.clear();
    const name = nameOf(topic, this.#self, peer);
    ours.set(topic, name);
    return name;
  }

  /** The peer's name for a topic in messages to us. */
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

  /** @returns the topic that the peer means; `undefined` if it does not run here */
  read(peer: PeerId, name: string): string | undefined {
    const { theirs, topics } = this.#between(peer);
    const known = topics.get(name);
    if (known !== undefined) return known;
    // Peers ask most for what we just opened.
    return [...this.#running()].reverse().find((topic) => !theirs.has(topic) && this.by(peer, topic) === name);
  }

  /** @returns the topic for which we used this name: a peer that does not know the topic can only send it back */
  returned(peer: PeerId, name: string): string | undefined {
    for (const [topic, ours] of this.#between(peer).ours) if (ours === name) return topic;
    return undefined;
  }

  /** The link to the peer is gone. */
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
