/**
 * Finds members of our open topics through nodes that are in none of them, and introduces peers that look for such
 * members. Shell.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/keep-newest.ts';
import { INTRODUCE_MS, Introductions, PROBE_STRANGER_MS } from '../../hyparview/contacts/introductions.ts';
import type { OverlayContact } from '../../hyparview/messages.ts';

export interface RendezvousPort {
  readonly clock: Clock;
  /** Whether a topic is open here that wants strangers. */
  isSeeking(): boolean;
  /** Peers with a link that may know others: bootstrap nodes and pals. */
  hosts(): readonly PeerId[];
  /** Whether our user added that peer. */
  isTarget(peer: PeerId): boolean;
  /** The record of a peer, if others can dial it there. */
  recordOf(peer: PeerId): Uint8Array | undefined;
  /** `undefined`: asks for strangers. */
  send(peer: PeerId, strangers: readonly Uint8Array[] | undefined): void;
  /** Tries somebody in all open topics. */
  meet(stranger: OverlayContact): void;
}

/** Several topics often open at once, and one question is enough for all (our choice). */
const SEEK_AFTER_MS = 1_000;
/** Strangers that wait to be tried (our choice: eight nodes may introduce us at once). */
const MAX_WAITING = 64;
/** Nodes of which we know that they introduce peers (our choice: more than anybody names). */
const MAX_INTRODUCERS = 256;

export class Rendezvous {
  readonly #port: RendezvousPort;
  readonly #introductions = new Introductions();
  /** Hosts that know on this link what we look for. */
  readonly #asked = new Set<PeerId>();
  /** Whether the next question goes to all hosts. */
  #isAnew = false;
  readonly #introducers = new Set<PeerId>();
  readonly #waiting: OverlayContact[] = [];
  readonly #timers = new Map<() => void, () => void>();

  constructor(port: RendezvousPort) {
    this.#port = port;
  }

  /** Whether the peer introduces others. Such a node also remembers what it declined, so we need not ask again. */
  introduces(peer: PeerId): boolean {
    return this.#introducers.has(peer);
  }

  /** There is another topic, or others can dial us elsewhere: all hosts are to introduce us anew. */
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

  /** A peer asks for strangers. */
  sought(peer: PeerId): void {
    const { isTarget, recordOf, send } = this.#port;
    this.#introductions.seeks(peer, recordOf(peer) !== undefined, isTarget(peer));
    send(peer, []);
    if (!this.#timers.has(this.#introduce)) this.#introduce();
  }

  /** A peer names strangers. @returns why we ignore some */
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
    // Not before: their answers to the last question may still come.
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

  /** Does something soon, unless it is planned already. */
  #once(act: () => void, delayMs: number): void {
    if (this.#timers.has(act)) return;
    const cancel = this.#port.clock.after(delayMs, () => {
      this.#timers.delete(act);
      act();
    });
    this.#timers.set(act, cancel);
  }
}
