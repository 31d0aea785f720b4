/**
 * Rendezvous for open topics: finds members through bootstrap nodes and pals, which need not be in any of the topics. A
 * node that looks for members sends them a Seek, and they answer with Strangers messages that introduce other such
 * nodes. This node both asks and answers. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import {
  INTRODUCE_MS,
  RendezvousIntroducer,
  PROBE_STRANGER_MS,
} from '../../hyparview/contacts/rendezvous-introducer.ts';
import type { OverlayContact } from '../../hyparview/messages.ts';

export interface RendezvousPort {
  readonly clock: Clock;
  /**
   * Whether this node should ask bootstrap nodes and pals to introduce other peers to it. It should if the `discover`
   * option is on, and it has joined the overlay of at least one topic that is open to anybody, unlike the topic of a
   * group.
   */
  isSeeking(): boolean;
  /**
   * The peers that this node can ask to introduce it to other peers: the bootstrap nodes and pals to which it currently
   * has a link.
   */
  hosts(): readonly PeerId[];
  /** Whether our user added that peer. */
  isTarget(peer: PeerId): boolean;
  /** The signed address record of a peer, if it has one with an address that others can dial. */
  recordOf(peer: PeerId): Uint8Array | undefined;
  /**
   * Sends the peer a Strangers message that introduces these address records, or, for `undefined`, a Seek that asks for
   * introductions.
   */
  send(peer: PeerId, strangers: readonly Uint8Array[] | undefined): void;
  /**
   * Asks a peer, which another node has introduced through rendezvous, to become an overlay neighbour. It is asked for
   * each public topic that this node has joined, and never for the topic of a group.
   */
  meet(stranger: OverlayContact): void;
}

/**
 * The delay before this node asks for introductions with a Seek (our choice). Several topics often open at once, and
 * one Seek covers all.
 */
const SEEK_AFTER_MS = 1_000;
/**
 * The most introduced peers that wait to be asked to become neighbours in this node's topics (our choice). One
 * introduction names up to eight peers, so this has room for eight introductions at once.
 */
const MAX_WAITING = 64;
/**
 * The most peers to remember as having answered a request for introductions (our choice). That is far more than the
 * bootstrap nodes that a user configures.
 */
const MAX_INTRODUCERS = 256;

export class Rendezvous {
  readonly #port: RendezvousPort;
  readonly #introductions = new RendezvousIntroducer();
  /** Peers that this node has asked for introductions, with a Seek, on their current link. */
  readonly #asked = new Set<PeerId>();
  /**
   * Whether the next request for introductions (Seek) also goes to the bootstrap nodes and pals that were already
   * asked.
   */
  #isAnew = false;
  readonly #introducers = new Set<PeerId>();
  readonly #waiting: OverlayContact[] = [];
  readonly #timers = new Map<() => void, () => void>();

  constructor(port: RendezvousPort) {
    this.#port = port;
  }

  /**
   * Whether the peer has ever answered this node's request for introductions to other peers (a Seek). If so, this node
   * need not repeat a HyParView Join that the peer declined because it was not in the topic. A peer that supports Seek
   * also remembers such Joins while the link lasts, and asks this node to become its neighbour if it joins the topic
   * later.
   */
  introduces(peer: PeerId): boolean {
    return this.#introducers.has(peer);
  }

  /**
   * Schedules a new request for introductions (Seek) to all linked bootstrap nodes and pals, because a topic opened or
   * this node's addresses changed.
   */
  seekAnew(): void {
    this.#isAnew = true;
    this.#once(this.#seek, SEEK_AFTER_MS);
  }

  linkUp(): void {
    this.#once(this.#seek, SEEK_AFTER_MS);
  }

  linkDown(peer: PeerId): void {
    this.#asked.delete(peer);
    this.#introductions.left(peer);
  }

  /**
   * Handles a peer's request for introductions (Seek): adds it to the peers that this node introduces to each other,
   * and acknowledges with an empty list of introductions.
   */
  sought(peer: PeerId): void {
    const { isTarget, recordOf, send } = this.#port;
    this.#introductions.seeks(peer, recordOf(peer) !== undefined, isTarget(peer));
    send(peer, []);
    if (!this.#timers.has(this.#introduce)) this.#introduce();
  }

  /**
   * Handles the answer to a request for introductions (a Strangers message). The peers that it introduces are queued,
   * to be asked to become neighbours in this node's topics.
   * @returns the reason, if some of them are ignored
   */
  told(from: PeerId, strangers: readonly OverlayContact[]): 'unasked-strangers' | 'too-many-strangers' | undefined {
    if (!this.#asked.has(from)) return 'unasked-strangers';
    this.#introducers.add(from);
    keepNewest(this.#introducers, MAX_INTRODUCERS);
    const room = MAX_WAITING - this.#waiting.length;
    this.#waiting.push(...strangers.slice(0, room));
    if (this.#waiting.length > 0) this.#once(this.#probeNext, PROBE_STRANGER_MS);
    return strangers.length > room ? 'too-many-strangers' : undefined;
  }

  close(): void {
    for (const cancel of this.#timers.values()) cancel();
  }

  readonly #seek = (): void => {
    if (!this.#port.isSeeking()) return;
    // If all bootstrap nodes and pals are to be asked again to introduce other peers, clear the set of those that were
    // already asked, since a peer in that set gets no new request. Clear it only now, as the requests are sent, and not
    // when they are scheduled: an answer is accepted only from a peer in the set, so clearing it sooner would reject
    // late answers to the previous requests.
    if (this.#isAnew) this.#asked.clear();
    this.#isAnew = false;
    for (const host of this.#port.hosts()) {
      if (this.#asked.has(host)) continue;
      this.#asked.add(host);
      this.#port.send(host, undefined);
    }
  };

  readonly #introduce = (): void => {
    const introductions = this.#introductions.next();
    for (const { to, about } of introductions)
      this.#port.send(
        to,
        about.flatMap((peer) => this.#port.recordOf(peer) ?? []),
      );
    if (introductions.length > 0) this.#once(this.#introduce, INTRODUCE_MS);
  };

  readonly #probeNext = (): void => {
    const stranger = this.#waiting.shift();
    if (stranger !== undefined) this.#port.meet(stranger);
    if (this.#waiting.length > 0) this.#once(this.#probeNext, PROBE_STRANGER_MS);
  };

  /** Schedules an action, unless it is scheduled already. */
  #once(act: () => void, delayMs: number): void {
    if (this.#timers.has(act)) return;
    const cancel = this.#port.clock.after(delayMs, () => {
      this.#timers.delete(act);
      act();
    });
    this.#timers.set(act, cancel);
  }
}
