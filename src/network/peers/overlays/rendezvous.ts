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
  /** Whether this node has an open topic for which it wants introductions. */
  isSeeking(): boolean;
  /** Peers with a link that may know others: bootstrap nodes and pals. */
  hosts(): readonly PeerId[];
  /** Whether our user added that peer. */
  isTarget(peer: PeerId): boolean;
  /** The signed address record of a peer, if it has one with an address that others can dial. */
  recordOf(peer: PeerId): Uint8Array | undefined;
  /** Sends a Strangers message with these records, or a Seek if `strangers` is `undefined`. */
  send(peer: PeerId, strangers: readonly Uint8Array[] | undefined): void;
  /** Probes an introduced peer in all open topics. */
  meet(stranger: OverlayContact): void;
}

/** The delay before a Seek. Several topics often open at once, and one Seek covers all (our choice). */
const SEEK_AFTER_MS = 1_000;
/** The most strangers that wait for a probe (our choice: eight nodes may introduce peers at once). */
const MAX_WAITING = 64;
/** The most nodes to remember as introducers (our choice: more than anybody configures). */
const MAX_INTRODUCERS = 256;

export class Rendezvous {
  readonly #port: RendezvousPort;
  readonly #introductions = new RendezvousIntroducer();
  /** Peers that this node has asked for introductions, with a Seek, on their current link. */
  readonly #asked = new Set<PeerId>();
  /** Whether the next Seek goes to all hosts, including those in `#asked`. */
  #isAnew = false;
  readonly #introducers = new Set<PeerId>();
  readonly #waiting: OverlayContact[] = [];
  readonly #timers = new Map<() => void, () => void>();

  constructor(port: RendezvousPort) {
    this.#port = port;
  }

  /** Whether the peer has answered a Seek. Such a node also remembers declined Joins, so none is repeated. */
  introduces(peer: PeerId): boolean {
    return this.#introducers.has(peer);
  }

  /** Schedules a new Seek to all hosts, because a topic opened or this node's addresses changed. */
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

  /** Handles a peer's Seek. */
  sought(peer: PeerId): void {
    const { isTarget, recordOf, send } = this.#port;
    this.#introductions.seeks(peer, recordOf(peer) !== undefined, isTarget(peer));
    send(peer, []);
    if (!this.#timers.has(this.#introduce)) this.#introduce();
  }

  /** Handles a Strangers message. @returns the reason, if some of its contacts are ignored */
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
    // `#asked` is cleared only now, because answers to the previous Seek may arrive until then.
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
