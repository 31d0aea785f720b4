/**
 * Runs one topic's overlay: drives the HyParView core with timers and dials, and maintains and probes the topic's
 * address book. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import { assertNever } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { DEFAULT_OVERLAY_CONFIG, MAX_CONTACTS, overlayConfig } from '../../hyparview/config.ts';
import type { OverlayChoice } from '../../hyparview/config.ts';
import {
  pickJoins,
  pickProbe,
  probeDelayMs,
  RARE_PROBE_ODDS,
  shouldProbeStranger,
} from '../../hyparview/contacts/probe-selection.ts';
import type { ContactBook } from '../../hyparview/contacts/contact-book.ts';
import { sample } from '../../hyparview/random-choice.ts';
import { HyParView } from '../../hyparview/hyparview.ts';
import { PARTING_NONCE } from '../../hyparview/messages.ts';
import type {
  OverlayContact,
  DownReason,
  OverlayEffect,
  OverlayEvent,
  OverlayInput,
  OverlayMessage,
  OverlayRole,
} from '../../hyparview/messages.ts';
import type { Random } from '../../../base/random.ts';

export type OverlayChange =
  | { readonly type: 'up'; readonly peer: PeerId }
  | { readonly type: 'down'; readonly peer: PeerId; readonly reason: DownReason };

export interface TopicOverlayPort {
  readonly self: PeerId;
  readonly clock: Pick<Clock, 'after'>;
  readonly random: Random;
  /** The topic's address book: known members beyond HyParView's active and passive views. */
  readonly book: ContactBook;
  /**
   * Whether the topic's name is a secret that only admitted members are given, as in a group. It is `false` for an open
   * topic, which anybody may join.
   */
  readonly isPrivate?: boolean;
  /** Monotonic time in ms. */
  now(): number;
  /** Sends a message. @returns `false` if there is no link to the peer */
  send(peer: PeerId, message: OverlayMessage): boolean;
  /** Resolves when there is a link to the peer. Rejects if it cannot be reached. */
  dial(contact: OverlayContact): Promise<void>;
  /** This overlay no longer needs the link to the peer. */
  released(peer: PeerId): void;
  /**
   * The bootstrap nodes and pals to which this node has a link now. They may be in the topic, so they are candidates
   * for this node's HyParView Join.
   */
  hosts(): readonly PeerId[];
  /**
   * Whether the peer is known to remember a HyParView Join that it declined because it had not opened the topic. If
   * such a peer opens the topic while the link is still up, it asks this node to become its neighbour, so this node
   * need not repeat the Join.
   */
  remembers(peer: PeerId): boolean;
  /** The peer as an overlay contact, with its newest address record. */
  contactOf(peer: PeerId): OverlayContact;
  /** Whether we know an address of that peer. */
  isDialable(peer: PeerId): boolean;
  /** Stores the address records of topic members that this node has heard of from other peers in HyParView messages. */
  learned(contacts: readonly OverlayContact[]): void;
  /** Called when this node's list of the topic's known members has changed, so that the list is saved to disk. */
  bookChanged(): void;
  changed(change: OverlayChange): void;
  /** Reports a message that the HyParView core ignored. */
  ignored(peer: PeerId, reason: string): void;
}

export class TopicOverlay {
  readonly #port: TopicOverlayPort;
  readonly #core: HyParView;
  /** Peers whose links this overlay needs: neighbours, and peers with a pending request. HyParView bounds both. */
  readonly #used = new Set<PeerId>();
  readonly #timers = new Set<() => void>();
  /**
   * For each peer that is being dialled, the Join or Neighbor request to send once the dial succeeds. Each of these
   * peers is also in `#used`, the set of peers whose links this overlay needs.
   */
  readonly #dials = new Map<PeerId, OverlayMessage>();
  /**
   * The latest peers that declined a Join or Neighbor request because they do not know the topic. Normally this node
   * sends a peer a Join if it has no neighbours, and a Neighbor request otherwise. For these non-members it keeps to
   * the Neighbor request, so that they cannot tell whether it has neighbours. If they could, one of them could
   * introduce some peer X, see that this node then stops sending Joins, and conclude that X is a member of the topic.
   */
  readonly #outside = new Set<PeerId>();
  /**
   * The latest members that were lost or unreachable, and have sent nothing since. They are asked first when this node
   * tries to heal a partition.
   */
  readonly #lost = new Set<PeerId>();
  readonly #inputs: OverlayInput[] = [];
  /**
   * The peers that became this node's neighbours for the first time while HyParView handled the current input. Once
   * that input is handled, each is sent the address records of some members that are not this node's neighbours, so
   * that it can find them without this node. Used only for topics whose name is secret, such as a group's.
   */
  readonly #newcomers: PeerId[] = [];
  #stepping = false;

  constructor(port: TopicOverlayPort, choice?: OverlayChoice) {
    this.#port = port;
    this.#core = new HyParView(port.self, overlayConfig(choice), port.random.fork('core'));
  }

  get isAlone(): boolean {
    return this.#core.activeView.length === 0;
  }

  /**
   * Whether this overlay needs the link to `peer`, because the peer is a neighbour in it, or a Join or Neighbor request
   * to the peer is pending.
   */
  uses(peer: PeerId): boolean {
    return this.#used.has(peer);
  }

  /** Starts the overlay and joins it. @param record this node's address record */
  start(role: OverlayRole, record: Uint8Array): void {
    this.#step({ type: 'Started', role, record });
    this.#join();
    this.#probeLater();
  }

  received(from: PeerId, message: OverlayMessage): void {
    this.#lost.delete(from);
    this.#step({ type: 'MessageReceived', from, message });
  }

  /** Records that the peer declined a Join or Neighbor request because it does not know the topic. */
  declined(from: PeerId): void {
    this.#outside.add(from);
    keepNewest(this.#outside, DEFAULT_OVERLAY_CONFIG.passiveViewSize);
  }

  /**
   * Drops a neighbour from the overlay, so that another peer can take its place. It is called if most of the
   * neighbour's recent rumors failed the app's schema, or were duplicates of rumors that the same neighbour had already
   * sent.
   */
  dismiss(peer: PeerId): void {
    this.#step({ type: 'Dismissed', peer });
  }

  /**
   * Replaces the oldest of `peers`, which are neighbours that forward no rumors. Does nothing unless the active view is
   * full.
   */
  replaceOne(peers: readonly PeerId[]): void {
    this.#step({ type: 'SilenceNoticed', peers });
  }

  /**
   * Passes this node's new address record to HyParView.
   * @param isDialable whether others can dial this node now, in which case it stops being a leaf and becomes a full
   *   member
   */
  recordChanged(record: Uint8Array, isDialable: boolean = false): void {
    this.#step({ type: 'RecordChanged', record, isDialable });
  }

  /**
   * Asks a linked peer to become a neighbour. The peer is a bootstrap node, or a peer that asked for the topic before
   * it was open here. The peer may know members that this node does not, as after a partition.
   */
  hostUp(peer: PeerId): void {
    const contact = this.#port.contactOf(peer);
    const joins = this.#core.activeView.length === 0 && !this.#outside.has(peer);
    this.#step(joins ? { type: 'JoinRequested', contacts: [contact] } : { type: 'ProbeRequested', contact });
  }

  /**
   * Handles a new link. If the peer earlier declined to become a neighbour because it did not know the topic, it is
   * asked again, since it may have opened the topic meanwhile.
   */
  linkUp(peer: PeerId): void {
    if (this.#outside.has(peer)) this.hostUp(peer);
  }

  /**
   * Sends a HyParView Neighbor request to a peer that another node has introduced, and that may be a member of this
   * topic. If this node already has enough neighbours in the topic, it sends the request only occasionally, in case the
   * overlay is partitioned.
   */
  meet(contact: OverlayContact): void {
    if (shouldProbeStranger(this.#core.activeView.length, this.#port.random))
      this.#step({ type: 'ProbeRequested', contact });
  }

  linkDown(peer: PeerId): void {
    // When HyParView learns of the lost link, it cancels its pending Join or Neighbor request to the peer, so a dial in
    // progress must not send that request later.
    this.#forget(peer);
    this.#step({ type: 'LinkLost', peer });
  }

  /** Disconnects from all neighbours, and stops all timers. */
  leave(): void {
    this.#step({ type: 'LeaveRequested' });
    for (const cancel of this.#timers) cancel();
    for (const peer of [...this.#used]) this.#release(peer);
  }

  /** Feeds an input to the HyParView core. Inputs that its effects cause are queued, so that it is never re-entered. */
  #step(input: OverlayInput): void {
    this.#inputs.push(input);
    if (this.#stepping) return;
    this.#stepping = true;
    try {
      for (let head = this.#inputs.shift(); head !== undefined; head = this.#inputs.shift()) {
        for (const effect of this.#core.step(head, this.#port.now())) this.#perform(effect);
        for (const peer of this.#newcomers.splice(0)) this.#nameAbsent(peer);
      }
    } finally {
      this.#stepping = false;
    }
  }

  #perform(effect: OverlayEffect): void {
    switch (effect.type) {
      case 'Send':
        this.#port.send(effect.to, effect.message);
        return undefined;
      case 'Connect':
        return this.#connect(effect.to, effect.message);
      case 'Close':
        return this.#release(effect.peer);
      case 'SetTimer':
        return this.#after(effect.delayMs, () => this.#step({ type: 'TimerFired', timer: effect.timer }));
      case 'Emit':
        return this.#onEvent(effect.event);
      default:
        return assertNever(effect);
    }
  }

  #connect(contact: OverlayContact, message: OverlayMessage): void {
    const { peer } = contact;
    this.#used.add(peer);
    if (this.#port.send(peer, message)) return;
    // HyParView may time out and send the peer a newer Join or Neighbor request before this dial ends. The result of
    // this dial must then not be applied to that newer request.
    const ended = (act: () => void): void => {
      if (this.#dials.get(peer) !== message) return this.#port.released(peer);
      this.#dials.delete(peer);
      act();
    };
    this.#dials.set(peer, message);
    this.#port.dial(contact).then(
      () => ended(() => this.#port.send(peer, message) || this.#connectFailed(peer)),
      () => ended(() => this.#connectFailed(peer)),
    );
  }

  #connectFailed(peer: PeerId): void {
    this.#lose(peer);
    this.#used.delete(peer);
    this.#step({ type: 'ConnectFailed', peer });
  }

  #release(peer: PeerId): void {
    this.#forget(peer);
    this.#port.released(peer);
  }

  #forget(peer: PeerId): void {
    this.#used.delete(peer);
    this.#dials.delete(peer);
  }

  #onEvent(event: OverlayEvent): void {
    switch (event.type) {
      case 'NeighborUp':
        this.#used.add(event.peer);
        this.#outside.delete(event.peer);
        if (this.#port.book.worked({ peer: event.peer, record: undefined }, this.#port.random)) {
          this.#port.bookChanged();
          if (this.#port.isPrivate === true) this.#newcomers.push(event.peer);
        }
        return this.#port.changed({ type: 'up', peer: event.peer });
      case 'NeighborDown':
        if (event.reason === 'lost') this.#lose(event.peer);
        return this.#port.changed({ ...event, type: 'down' });
      case 'Isolated':
        return this.#join();
      case 'Learned':
        return this.#learn(event.contacts);
      case 'Ignored':
        return this.#port.ignored(event.peer, event.reason);
      default:
        return assertNever(event);
    }
  }

  /**
   * Sends a new neighbour the contacts of known members that are not this node's neighbours. HyParView's views hold no
   * offline members, so a newcomer that knew only this node could never find those members once this node is gone.
   */
  #nameAbsent(newcomer: PeerId): void {
    const { self, random } = this.#port;
    const absent = this.#known().filter(({ peer, record }) => record !== undefined && !this.#core.isNeighbor(peer));
    if (absent.length === 0) return;
    const contacts = sample(absent, MAX_CONTACTS, random);
    this.#port.send(newcomer, { type: 'ShuffleReply', origin: self, nonce: PARTING_NONCE, contacts });
  }

  #learn(contacts: readonly OverlayContact[]): void {
    this.#port.learned(contacts);
    const fresh = contacts.filter(({ peer }) => this.#port.book.heardOf({ peer, record: undefined }));
    if (fresh.length > 0) this.#port.bookChanged();
  }

  /**
   * Gives HyParView a list of peers through which to join the overlay. Linked bootstrap nodes and pals fill at most
   * half of the list's maximum length, and the rest are members from the topic's address book.
   */
  #join(): void {
    const { random } = this.#port;
    const open = this.#port.hosts().filter((peer) => !this.#outside.has(peer) || !this.#port.remembers(peer));
    const hosts = sample(open, MAX_CONTACTS / 2, random).map((peer) => this.#port.contactOf(peer));
    const contacts = [...hosts, ...pickJoins(this.#known(), random)].slice(0, MAX_CONTACTS);
    if (contacts.length > 0) this.#step({ type: 'JoinRequested', contacts });
  }

  #probeLater(): void {
    this.#after(probeDelayMs(this.#port.random), () => {
      const contact = pickProbe(this.#toProbe(), (peer) => this.#core.isNeighbor(peer), this.#port.random);
      if (contact !== undefined) this.#step({ type: 'ProbeRequested', contact });
      this.#probeLater();
    });
  }

  #lose(peer: PeerId): void {
    this.#lost.add(peer);
    keepNewest(this.#lost, DEFAULT_OVERLAY_CONFIG.passiveViewSize);
  }

  #toProbe(): OverlayContact[] {
    const isAny = this.#port.random.below(RARE_PROBE_ODDS) === 0;
    if (this.#lost.size === 0 && !isAny) return [];
    const known = this.#known();
    const lost = known.filter(({ peer }) => this.#lost.has(peer));
    return lost.length === 0 && isAny ? known : lost;
  }

  /**
   * Returns the known members of the topic for which this node has an address. Members without an address are removed
   * from the topic's list of known members, unless they are neighbours: a neighbour's address record may have expired
   * while this machine was suspended, and a renewed one may be about to arrive.
   */
  #known(): OverlayContact[] {
    const { book, isDialable, contactOf } = this.#port;
    book.retain((peer) => isDialable(peer) || this.#core.isNeighbor(peer));
    return book.entries.flatMap(({ peer }) => (isDialable(peer) ? contactOf(peer) : []));
  }

  #after(delayMs: number, run: () => void): void {
    const cancel = this.#port.clock.after(delayMs, () => {
      this.#timers.delete(cancel);
      run();
    });
    this.#timers.add(cancel);
  }
}
