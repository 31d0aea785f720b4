/**
 * HyParView (Leitão, Pereira, Rodrigues, DSN 2007): one node's membership in one topic. Pure.
 * The active view holds a few neighbours, linked both ways. The passive view holds more members, as replacements.
 * The messages are handled in `protocol/`. Where we go beyond the paper, the code links to test/rules.md#overlay.
 *
 * The shell must:
 * - call `step` with one input at a time, and perform every effect, in order;
 * - answer each `SetTimer` with a `TimerFired`;
 * - check the address records in a message before the core sees it (see {@link Contact});
 * - report `LinkLost` when a neighbour's link closes or falls silent, and `ConnectFailed` when a `Connect` fails.
 */
import { assertNever } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Random } from '../../base/random.ts';
import type { OverlayConfig } from './config.ts';
import { around } from './dice.ts';
import type { Contact, OverlayEffect, OverlayInput, OverlayMessage, OverlayTimer } from './messages.ts';
import { Joining } from './protocol/joining.ts';
import { Linking } from './protocol/linking.ts';
import { Seeking } from './protocol/seeking.ts';
import { Shuffling } from './protocol/shuffling.ts';
import { Step } from './step.ts';
import { Membership } from './views/membership.ts';

const SHUFFLE_JITTER_PERCENT = 10;
/** The pause between two Shuffles grows this many times while they bring nothing (our choice: to 8 minutes). */
const CALM = 8;

export class HyParView {
  readonly #config: OverlayConfig;
  readonly #random: Random;
  readonly #step = new Step();
  readonly #members: Membership;
  readonly #seeking: Seeking;
  readonly #linking: Linking;
  readonly #joining: Joining;
  readonly #shuffling: Shuffling;
  #state: 'new' | 'running' | 'left' = 'new';

  constructor(self: PeerId, config: OverlayConfig, random: Random) {
    this.#config = config;
    this.#random = random;
    this.#members = new Membership(self, config, random, this.#step);
    this.#seeking = new Seeking(config, random, this.#step, this.#members);
    this.#linking = new Linking(config, this.#step, this.#members, this.#seeking);
    this.#joining = new Joining(config, this.#step, this.#members, this.#seeking, this.#linking);
    this.#shuffling = new Shuffling(config, random, this.#step, this.#members);
  }

  /** Neighbours, without the leaves. Oldest first. */
  get activeView(): readonly PeerId[] {
    return this.#members.active.members.map(({ contact }) => contact.peer);
  }

  /** Oldest first. */
  get leaves(): readonly PeerId[] {
    return this.#members.active.leaves.map(({ contact }) => contact.peer);
  }

  /** In no order. */
  get passiveView(): readonly Contact[] {
    return this.#members.passive.contacts;
  }

  isNeighbor(peer: PeerId): boolean {
    return this.#members.isNeighbor(peer);
  }

  /**
   * Advances the machine by one input. The shell must perform every returned effect, in order. `nowMs` never goes back.
   */
  step(input: OverlayInput, nowMs: number): readonly OverlayEffect[] {
    this.#step.begin(nowMs);
    if (this.#state === 'running') this.#dispatch(input);
    else if (this.#state === 'new' && input.type === 'Started') this.#onStarted(input);
    return this.#step.effects;
  }

  #dispatch(input: OverlayInput): void {
    switch (input.type) {
      case 'Started':
        return undefined;
      case 'RecordChanged':
        this.#members.me = { peer: this.#members.self, record: input.record };
        if (input.isDialable === true) this.#members.role = 'member';
        return undefined;
      case 'JoinRequested':
        return this.#seeking.join(input.contacts);
      case 'ProbeRequested':
        return this.#onProbeRequested(input.contact);
      case 'Dismissed':
        return this.#onDismissed(input.peer);
      case 'SilenceNoticed':
        return this.#onSilenceNoticed(input.peers);
      case 'MessageReceived':
        return this.#onMessage(input.from, input.message);
      case 'TimerFired':
        return this.#onTimerFired(input.timer);
      case 'LinkLost':
        return this.#onLinkLost(input.peer);
      case 'ConnectFailed':
        return this.#onConnectFailed(input.peer);
      case 'LeaveRequested':
        return this.#onLeaveRequested();
      default:
        return assertNever(input);
    }
  }

  #onMessage(from: PeerId, message: OverlayMessage): void {
    if (from === this.#members.self) return this.#step.ignore(from, message.type, 'from-ourselves');
    switch (message.type) {
      case 'Join':
        return this.#joining.onJoin(from, message);
      case 'JoinReply':
        return this.#joining.onJoinReply(from, message);
      case 'ForwardJoin':
        return this.#joining.onForwardJoin(from, message);
      case 'Neighbor':
        return this.#linking.onNeighbor(from, message);
      case 'NeighborReply':
        return this.#linking.onNeighborReply(from, message);
      case 'Disconnect':
        return this.#linking.onDisconnect(from, message);
      case 'Shuffle':
        return this.#shuffling.onShuffle(from, message);
      case 'ShuffleReply':
        if (this.#shuffling.onShuffleReply(from, message)) this.#seeking.fill();
        return undefined;
      default:
        return assertNever(message);
    }
  }

  #onStarted({ role, record }: Extract<OverlayInput, { type: 'Started' }>): void {
    this.#state = 'running';
    this.#members.role = role;
    this.#members.me = { peer: this.#members.self, record };
    // At a random moment, or nodes that start together would shuffle together.
    this.#setShuffleTimer(1 + this.#random.below(this.#config.shuffleIntervalMs));
    this.#seeking.setRepair();
  }

  #onProbeRequested(contact: Contact): void {
    if (this.#seeking.mayAsk(contact)) this.#seeking.ask(contact, 'probe', 'probe');
  }

  #onTimerFired(timer: OverlayTimer): void {
    switch (timer) {
      case 'shuffle':
        return this.#onShuffleTimer();
      case 'requests':
        return this.#seeking.onRequestsTimer();
      case 'repair':
        return this.#seeking.onRepairTimer();
      default:
        return assertNever(timer);
    }
  }

  #onShuffleTimer(): void {
    // Everybody in a small topic soon knows all others.
    const calm = this.#members.takeNews() ? 1 : CALM;
    this.#setShuffleTimer(around(calm * this.#config.shuffleIntervalMs, SHUFFLE_JITTER_PERCENT, this.#random));
    this.#seeking.forgive();
    this.#shuffling.start();
    this.#seeking.fill();
  }

  #onDismissed(peer: PeerId): void {
    const link = this.#members.active.get(peer);
    if (link === undefined) return;
    this.#members.dismiss(link);
    this.#seeking.fill();
  }

  /** A topic with free places needs nobody's. Nor does a leaf take one: it has nothing to pass on. */
  #onSilenceNoticed(peers: readonly PeerId[]): void {
    const { isFull, members } = this.#members.active;
    const silent = isFull ? members.find(({ contact }) => peers.includes(contact.peer)) : undefined;
    if (silent !== undefined) this.#onDismissed(silent.contact.peer);
  }

  #onLinkLost(peer: PeerId): void {
    const link = this.#members.active.get(peer);
    if (link !== undefined) this.#members.down(link, 'lost');
    const request = this.#seeking.requests.take(peer);
    // The peer is probably alive: it may have closed an idle link just as we asked.
    if (request !== undefined) this.#seeking.failed(request, true);
    else if (link !== undefined) this.#seeking.fill();
  }

  #onConnectFailed(peer: PeerId): void {
    const request = this.#seeking.requests.take(peer);
    if (request !== undefined) this.#seeking.failed(request, false);
  }

  #onLeaveRequested(): void {
    const { active, passive } = this.#members;
    for (const link of [...active.members, ...active.leaves]) this.#members.part(link, 'leaving', null);
    this.#state = 'left';
    passive.clear();
    this.#seeking.clear();
    this.#shuffling.clear();
  }

  #setShuffleTimer(delayMs: number): void {
    this.#step.perform({ type: 'SetTimer', timer: 'shuffle', delayMs });
  }
}
