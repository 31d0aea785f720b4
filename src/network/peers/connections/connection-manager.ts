/**
 * All that a node knows of others, and the only place that decides whom it dials, when, and how. Pure.
 *
 *   - Pals and other peers that we need are dialled until there is a link, and again when it is lost: almost at once,
 *     then less and less often, until a link holds for 5 s. After a link that broke sooner, without a goodbye, the
 *     redial comes no later than if it had held that long.
 *   - The more pals are missing, the less often we dial each. Strangers are counted apart, so that they do not keep us
 *     from our pals.
 *   - We ask the pals that we have in common where a missing pal is, or a peer that an app needs. Both sides ask when
 *     they connect to such a pal. So if both have moved, the one that connects later finds the other.
 *   - While others cannot dial us, two peers that we dialled let them call us.
 *   - A carried link moves to a direct connection, if there is a way.
 *   - The side that dialled ends a link, a second after its last use.
 */
import { assertNever } from '../../../base/errors.ts';
import { isPeerId } from '../../../base/ids.ts';
import type { PeerId } from '../../../base/ids.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { jittered, sample } from '../../hyparview/random-choice.ts';
import type { PalsEvent } from '../../../pals/core/types.ts';
import type { Random } from '../../../base/random.ts';
import { CROWDED } from '../../../transport/link-core/events.ts';
import type { LinkNeed } from '../../../transport/link-core/events.ts';
import { STABLE_MS } from '../../../transport/link-core/duplicate-connections.ts';
import type {
  DialTarget,
  PeerState,
  NextAction,
  ConnectionEffect,
  ConnectionInput,
  ConnectionManagerOptions,
  LinkReason,
} from './peer-state.ts';

/** The addresses of a peer may change as often as it likes, but we act on that no more often than this (our choice). */
const ADDRESS_REDIAL_MS = 10_000;
/** How long an unused link stays: another topic may ask over it, and our watches end first (our choice). */
const LINGER_MS = 1_000;
/** Between two rounds of questions for missing pals, ± 50 % (our choice: as for the probes of a topic). */
const FIND_INTERVAL_MS = 60_000;
/** Pals that we ask one peer for at once (our choice). Chance gives each its turn. */
const MAX_SOUGHT = 16;
/** Our choice: one carrier may be away. */
const MAX_RESERVATIONS = 2;
/** The first wait after a door was lost, or did not open, and the longest. Who refused is asked again after that. */
const RESERVATION_RETRY_MS = { first: 1_000, max: 30 * 60_000 };
/** After this many losses, an invite does not wait for the door any more. */
const MAX_AWAITED_LOSSES = 3;
const MAX_HOLE_PUNCH_DELAY_MS = 24 * 60 * 60_000;

export class ConnectionManager {
  readonly #options: ConnectionManagerOptions;
  readonly #random: Random;
  readonly #peers = new Map<PeerId, PeerState>();
  /** Needed addresses. */
  readonly #addressTargets = new Map<string, DialTarget>();
  /** The oldest link first. */
  readonly #linked = new Set<PeerState>();
  /** Peers that let others call us, or are to. */
  readonly #relays = new Set<PeerState>();
  /** Targets of searches under way, even if nothing needs them any more. */
  readonly #searches = new Set<string>();
  #effects: ConnectionEffect[] = [];
  #nowMs = 0;
  /** When the shell's timer fires. */
  #timerMs = Infinity;
  /** Nothing is due before. What was called off may leave it too early. */
  #earliestMs = Infinity;
  /** How many pals and strangers we dial, when we last counted. */
  #dialCounts = { pals: 0, strangers: 0 };
  /** When we ask for missing pals again. */
  #roundMs = Infinity;
  /** The peer to which we look for a direct way. One at a time, since that sends packets to several addresses. */
  #holePunching: PeerId | undefined;

  constructor(options: ConnectionManagerOptions, random: Random) {
    this.#options = options;
    this.#random = random;
  }

  get all(): Iterable<Readonly<PeerState>> {
    return this.#peers.values();
  }

  get(peer: PeerId): Readonly<PeerState> | undefined {
    return this.#peers.get(peer);
  }

  /** Whether our user added the peer, and it added our user. */
  isMutual(peer: PeerId): boolean {
    const known = this.#peers.get(peer);
    return known !== undefined && known.isPal && known.hasAddedUs;
  }

  /** Peers with a link that are at needed addresses. */
  get named(): readonly PeerId[] {
    return [...this.#linked].flatMap(({ peer }) => (this.#isNamed(peer) ? peer : []));
  }

  /** Where others can dial us through carriers. */
  get relayAddresses(): readonly string[] {
    return [...this.#relays].flatMap(({ reservation }) => reservation?.address ?? []);
  }

  /** Whether we are about to have a door: `undefined` if we asked nobody yet. */
  get isReservationPending(): boolean | undefined {
    const failed = [...this.#linked].filter(({ next }) => next?.how === 'door');
    if ([...this.#relays].some(({ reservation }) => reservation?.address === undefined)) return true;
    if (failed.length === 0) return undefined;
    return failed.some(({ next, link }) => next?.why === 'broken' && (link?.failures ?? 0) <= MAX_AWAITED_LOSSES);
  }

  /**
   * How much the link to a peer is needed. A request alone does not make it needed: a stranger can get an app to listen
   * to it.
   */
  needOf(peer: PeerId): LinkNeed {
    const known = this.#peers.get(peer);
    if (known?.isPal === true || this.#isNamed(peer)) return 'needed';
    return (known !== undefined && known.reasons.size > 0) || this.#options.isUsed(peer) ? 'used' : 'idle';
  }

  /**
   * Advances the machine by one input. The shell must perform every returned effect, in order. `nowMs` never goes back.
   */
  step(input: ConnectionInput, nowMs: number): readonly ConnectionEffect[] {
    this.#effects = [];
    this.#nowMs = nowMs;
    this.#dispatch(input);
    if (this.#earliestMs < this.#timerMs) {
      this.#timerMs = this.#earliestMs;
      this.#emit({ type: 'SetTimer', delayMs: Math.max(0, this.#timerMs - nowMs) });
    }
    return this.#effects;
  }

  #dispatch(input: ConnectionInput): void {
    switch (input.type) {
      case 'PalChanged':
        return this.#onPalChanged(input.change);
      case 'Needed':
        return this.#onNeeded(input.target, input.peer, input.why);
      case 'Released':
        return this.#onReleased(input.target, input.why);
      case 'Unused':
        return this.#onUnused(input.peer);
      case 'Linked':
        return this.#onLinked(this.#stateOf(input.peer), input.address, input.isCarried);
      case 'Greeted':
        return this.#ask(input.peer, this.#missing());
      case 'LinkLost':
        return this.#onLinkLost(this.#stateOf(input.peer), input.reason, input.isBroken);
      case 'Searched':
        return this.#onSearched(input.target, input.peer, input.isForeign);
      case 'AddressesChanged':
        return this.#onAddressesChanged(this.#peers.get(input.peer));
      case 'Moved':
        return this.#planRelaysAndHolePunches();
      case 'Woken':
        return this.#onWoken();
      case 'ReservationOpened':
        return this.#onReservationOpened(this.#stateOf(input.peer), input.address);
      case 'ReservationClosed':
        return this.#onReservationClosed(this.#stateOf(input.peer), input.address, input.why);
      case 'HolePunchEnded':
        return this.#onHolePunchEnded(input.peer);
      case 'TimerFired':
        return this.#onTimerFired();
      default:
        assertNever(input);
    }
  }

  // Whom we need.

  #onPalChanged({ type, peer }: PalsEvent): void {
    const known = this.#stateOf(peer);
    const wasWanted = isWanted(known);
    if (type === 'near' || type === 'away') known.hasAddedUs = type === 'near';
    else known.isPal = type === 'meet';
    // It may think otherwise now of what it refused.
    if (known.next?.how !== 'dial') known.next = undefined;
    if (!wasWanted && known.isPal) this.#search(known);
    if (type === 'part') this.#releaseIfUnwanted(known);
    if (known.link !== undefined) this.#ask(peer, this.#missing());
    else if (known.isPal) for (const other of this.#linked) this.#ask(other.peer, [peer]);
    this.#changed(known);
  }

  #onNeeded(target: string, peer: PeerId | undefined, why: LinkReason): void {
    const entry = isPeerId(target)
      ? this.#stateOf(target)
      : (this.#addressTargets.get(target) ?? newDialTarget(target, peer));
    if (entry.target !== entry.peer) this.#addressTargets.set(target, entry);
    const wasWanted = isWanted(entry);
    entry.reasons.add(why);
    if (wasWanted) return;
    this.#search(entry);
    // Two tabs in a group may know each other only through the friend who let both in.
    if (isPeerId(target) && !this.#isLinked(target)) for (const other of this.#linked) this.#ask(other.peer, [target]);
  }

  #onReleased(target: string, why: LinkReason): void {
    const entry = this.#addressTargets.get(target) ?? this.#peers.get(target as PeerId);
    entry?.reasons.delete(why);
    if (entry !== undefined) this.#releaseIfUnwanted(entry);
  }

  /** A reason for the link is gone. */
  #releaseIfUnwanted(entry: DialTarget): void {
    if (isWanted(entry)) return;
    this.#addressTargets.delete(entry.target);
    entry.failures = 0;
    if (entry.next?.how === 'dial') entry.next = undefined;
    const known = entry.peer === undefined ? undefined : this.#peers.get(entry.peer);
    if (known === undefined) return;
    this.#onUnused(known.peer);
    this.#changed(known);
  }

  #onUnused(peer: PeerId): void {
    const known = this.#peers.get(peer);
    if (known?.link === undefined || known.next?.how === 'end' || this.needOf(peer) === 'needed') return;
    this.#plan(known, 'end', undefined, 0);
  }

  // Dials.

  #search(entry: DialTarget): void {
    if (entry.next?.how === 'dial') entry.next = undefined;
    if (this.#isLinked(entry.peer)) return this.#found(entry);
    if (this.#searches.has(entry.target) || entry.peer === this.#options.self) return;
    if (!this.#mayDial(entry)) return this.#backOff(entry, 'full');
    this.#searches.add(entry.target);
    this.#emit({ type: 'Search', target: entry.target });
  }

  /** Whether there is room for one more link. Strangers get half of the searches, and their links give way. */
  #mayDial(entry: DialTarget): boolean {
    const room = this.#options.limits.maxLinks / (isStranger(entry) ? 2 : 1) - this.#searches.size;
    if (this.#linked.size < room) return true;
    return [...this.#linked].filter(({ peer }) => this.needOf(peer) === 'needed').length < room;
  }

  #found({ target, peer }: DialTarget): void {
    if (peer === undefined || peer === target) return;
    this.#emit({ type: 'Found', address: target, peer });
    this.#planRelaysAndHolePunches();
  }

  #onSearched(target: string, peer: PeerId | undefined, isForeign: boolean): void {
    this.#searches.delete(target);
    const entry: DialTarget | undefined = this.#addressTargets.get(target) ?? this.#peers.get(target as PeerId);
    if (entry === undefined || !isWanted(entry)) return;
    // A name may move, and the login page of a hotel that answers in place of a node goes away. But neither happens
    // soon. Where a node answered before, its proxy answers for the moment of a restart.
    if (isForeign && entry.peer === undefined) entry.failures = Infinity;
    entry.peer = peer ?? entry.peer;
    // The link may be gone already.
    if (this.#isLinked(entry.peer)) this.#found(entry);
    else this.#backOff(entry, 'no-answer');
  }

  #onAddressesChanged(known: PeerState | undefined): void {
    if (known === undefined || !isWanted(known) || this.#nowMs - known.nudgedMs < ADDRESS_REDIAL_MS) return;
    known.nudgedMs = this.#nowMs;
    known.failures = 0;
    this.#search(known);
  }

  /** Dials whoever is missing: searches may have failed only because we were offline. */
  #onWoken(): void {
    for (const entry of this.#dialled()) {
      entry.failures = 0;
      if (entry.next?.how === 'dial') this.#search(entry);
    }
  }

  #backOff(entry: DialTarget, why: NextAction['why'], fromMs?: number): void {
    this.#plan(entry, 'dial', why, entry.failures, fromMs);
    entry.failures += 1;
    this.#askLater();
  }

  // The life of a link.

  #onLinked(known: PeerState, address: string | undefined, isCarried: boolean): void {
    const { reservation, peer } = known;
    if (known.link === undefined) known.sinceMs = this.#nowMs;
    known.link = Object.assign(known.link ?? {}, { address, isCarried, failures: 0 });
    known.next = undefined;
    this.#linked.add(known);
    // It may have restarted, and forgotten its promise.
    if (reservation !== undefined && reservation.at === address) this.#emit({ type: 'Reserve', peer });
    else if (address !== undefined) this.#dropReservation(known);
    this.#planRelaysAndHolePunches();
  }

  #onLinkLost(known: PeerState, reason: string, isBroken: boolean): void {
    const restartMs = Math.max(this.#nowMs, (known.sinceMs ?? 0) + STABLE_MS);
    known.sinceMs = this.#nowMs;
    known.link = known.next = undefined;
    this.#linked.delete(known);
    if (known.reservation?.address === undefined) this.#dropReservation(known);
    // A link that held restarts the backoff. So does one that broke early, but only from the time when it would have
    // held. Then a bad line is redialled within seconds, and pretending to have one gains a peer nothing: it could as
    // well keep the link. Letting us in and sending us away is not a success.
    const mayRestart = restartMs === this.#nowMs || isBroken;
    for (const entry of this.#dialled()) {
      if (entry.peer !== known.peer || this.#searches.has(entry.target)) continue;
      const restarts =
        mayRestart &&
        restartMs + this.#capMs(entry, 'dial', 0) < this.#nowMs + this.#capMs(entry, 'dial', entry.failures);
      if (restarts) entry.failures = 0;
      // The node at this address is full, so we leave it alone for a while. Pals are redialled as usual.
      if (reason === CROWDED && entry !== known) entry.failures = Infinity;
      this.#backOff(entry, 'lost', restarts ? restartMs : this.#nowMs);
    }
    this.#changed(known);
  }

  // Where missing pals are. We ask only pals that added us, too, since others do not answer.

  #missing(): readonly PeerId[] {
    const all = [...this.#peers.values()].flatMap(({ isPal, link, peer }) => (isPal && link === undefined ? peer : []));
    return all.length <= MAX_SOUGHT ? all : sample(all, MAX_SOUGHT, this.#random);
  }

  #ask(at: PeerId, missing: readonly PeerId[]): void {
    if (this.isMutual(at) && this.#isLinked(at)) for (const sought of missing) this.#emit({ type: 'Find', at, sought });
  }

  #askLater(): void {
    if (this.#roundMs === Infinity) this.#roundMs = this.#nowMs + jittered(FIND_INTERVAL_MS, 50, this.#random);
    this.#wakeBy(this.#roundMs);
  }

  #askAll(): void {
    this.#roundMs = Infinity;
    const missing = this.#missing();
    for (const { peer } of this.#linked) this.#ask(peer, missing);
    if (missing.length > 0) this.#askLater();
  }

  // Better ways: doors while others cannot dial us, and direct connections in place of carried links.

  #planRelaysAndHolePunches(): void {
    const { canMeet, self, isUseful } = this.#options;
    for (const known of this.#linked) {
      const { link, next, peer } = known;
      if (link === undefined || next !== undefined) continue;
      if (link.isCarried) {
        // The smaller id begins.
        if (canMeet && self < peer && this.isMutual(peer) && this.#holePunching !== peer)
          this.#plan(known, 'direct', undefined, link.failures);
      } else if (
        link.address !== undefined &&
        known.reservation === undefined &&
        this.#relays.size < MAX_RESERVATIONS
      ) {
        if (!this.#mayRelay(known) || !isUseful(link.address)) continue;
        known.reservation = { at: link.address, address: undefined };
        this.#relays.add(known);
        this.#emit({ type: 'Reserve', peer });
      }
    }
  }

  #mayRelay({ peer }: PeerState): boolean {
    return this.isMutual(peer) || this.#isNamed(peer);
  }

  #onReservationOpened(known: PeerState, address: string): void {
    const { reservation } = known;
    // It took so long that we asked again meanwhile, or do not want it any more.
    if (reservation === undefined || reservation.address !== undefined || !address.startsWith(`${reservation.at}/`))
      this.#emit({ type: 'DropReservation', address });
    else {
      known.reservation = { at: reservation.at, address };
      this.#emit({ type: 'RelayAddressesChanged' });
    }
    this.#changed(known);
  }

  /** We ask again soon, or much later if the peer refused. */
  #onReservationClosed(known: PeerState, address: string | undefined, why: 'refused' | 'broken'): void {
    const { reservation, link } = known;
    // If the link broke, we may have asked twice.
    if (reservation !== undefined && reservation.address === address) {
      known.reservation = undefined;
      this.#relays.delete(known);
      if (address !== undefined) this.#emit({ type: 'RelayAddressesChanged' });
      if (link?.address !== undefined && !link.isCarried) {
        this.#plan(known, 'door', why, why === 'refused' ? Infinity : link.failures);
        link.failures += 1;
      }
    }
    this.#changed(known);
  }

  #dropReservation(known: PeerState): void {
    const address = known.reservation?.address;
    known.reservation = undefined;
    this.#relays.delete(known);
    if (address === undefined) return;
    this.#emit({ type: 'DropReservation', address });
    this.#emit({ type: 'RelayAddressesChanged' });
  }

  #holePunch(known: PeerState): void {
    if (this.#holePunching !== undefined) return this.#plan(known, 'direct', undefined, 0);
    this.#holePunching = known.peer;
    this.#emit({ type: 'HolePunch', peer: known.peer });
  }

  #onHolePunchEnded(peer: PeerId): void {
    const link = this.#peers.get(peer)?.link;
    if (link !== undefined) link.failures += 1;
    this.#holePunching = undefined;
    this.#planRelaysAndHolePunches();
  }

  // Time.

  #onTimerFired(): void {
    this.#timerMs = this.#earliestMs = Infinity;
    const dialled = this.#dialled();
    const strangers = dialled.filter(isStranger).length;
    this.#dialCounts = { pals: dialled.length - strangers, strangers };
    for (const entry of [...dialled, ...this.#linked]) this.#due(entry);
    if (this.#roundMs <= this.#nowMs) this.#askAll();
    else this.#wakeBy(this.#roundMs);
  }

  #due(entry: DialTarget | PeerState): void {
    const { next } = entry;
    if (next === undefined) return;
    if (next.atMs > this.#nowMs) return this.#wakeBy(next.atMs);
    entry.next = undefined;
    if (next.how === 'dial') this.#search(entry);
    else if (next.how === 'direct') this.#holePunch(entry as PeerState);
    // Something may have needed the link again meanwhile.
    else if (next.how === 'end' && this.needOf(entry.peer!) === 'idle') this.#emit({ type: 'End', peer: entry.peer! });
    else this.#planRelaysAndHolePunches();
  }

  /** The next step comes after a random time between two thirds of the cap and the cap. */
  #plan(
    entry: DialTarget,
    how: NextAction['how'],
    why: NextAction['why'],
    failures: number,
    fromMs: number = this.#nowMs,
  ): void {
    const capMs = this.#capMs(entry, how, failures);
    const leastMs = Math.floor((capMs * 2) / 3);
    const atMs = fromMs + leastMs + this.#random.below(capMs - leastMs + 1);
    entry.next = { how, atMs, ...(why !== undefined && { why }) };
    this.#wakeBy(atMs);
  }

  #capMs(entry: DialTarget, how: NextAction['how'], failures: number): number {
    const { redialFirstMs, redialMaxMs, directAfterMs, maxMissingPals } = this.#options.limits;
    const crowd = Math.max(1, this.#dialCounts[isStranger(entry) ? 'strangers' : 'pals'] / maxMissingPals);
    if (how === 'dial') return backoff(redialFirstMs, failures, redialMaxMs * crowd);
    if (how === 'end') return LINGER_MS;
    if (how === 'door') return backoff(RESERVATION_RETRY_MS.first, failures, RESERVATION_RETRY_MS.max);
    // Seven of ten pairs of homes find a direct way, and nearly all of these at the first try (arXiv 2510.27500). The
    // second try comes soon, for those that had bad luck, and later ones are rare.
    return Math.min(MAX_HOLE_PUNCH_DELAY_MS, directAfterMs * Math.max(1, 4 ** failures / 2));
  }

  #wakeBy(atMs: number): void {
    this.#earliestMs = Math.min(this.#earliestMs, atMs);
  }

  // The table.

  #stateOf(peer: PeerId): PeerState {
    const known = this.#peers.get(peer) ?? {
      ...newDialTarget(peer, peer),
      peer,
      isPal: false,
      hasAddedUs: false,
      link: undefined,
      sinceMs: undefined,
      reservation: undefined,
      nudgedMs: -Infinity,
    };
    this.#peers.set(peer, known);
    return known;
  }

  /** After a change that may end what we had with the peer. */
  #changed(known: PeerState): void {
    if (!this.#mayRelay(known)) this.#dropReservation(known);
    this.#planRelaysAndHolePunches();
    const { peer, hasAddedUs, link, reservation } = known;
    if (!isWanted(known) && !hasAddedUs && link === undefined && reservation === undefined) this.#peers.delete(peer);
  }

  /** Whether the peer is at an address that our user named. */
  #isNamed(peer: PeerId): boolean {
    return [...this.#addressTargets.values()].some((addressTarget) => addressTarget.peer === peer);
  }

  #isLinked(peer: PeerId | undefined): boolean {
    return peer !== undefined && this.#peers.get(peer)?.link !== undefined;
  }

  /** Everything that we dial now, or later. */
  #dialled(): readonly DialTarget[] {
    const peers = [...this.#peers.values()].filter((known) => isWanted(known) && known.link === undefined);
    return [...peers, ...this.#addressTargets.values()];
  }

  #emit(effect: ConnectionEffect): void {
    this.#effects.push(effect);
  }
}

function newDialTarget(target: string, peer: PeerId | undefined): DialTarget {
  return { target, peer, reasons: new Set(), failures: 0, next: undefined };
}

function isWanted(entry: DialTarget | PeerState): boolean {
  return entry.reasons.size > 0 || ('isPal' in entry && entry.isPal);
}

/** No pal, and not at an address that our user named. */
function isStranger(entry: DialTarget | PeerState): boolean {
  return 'isPal' in entry && !entry.isPal;
}
