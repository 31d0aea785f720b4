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
import { around, sample } from '../../hyparview/dice.ts';
import type { PalsEvent } from '../../../pals/core/types.ts';
import type { Random } from '../../../base/random.ts';
import { CROWDED } from '../../../transport/link-core/events.ts';
import type { LinkNeed } from '../../../transport/link-core/events.ts';
import { STABLE_MS } from '../../../transport/link-core/rivals.ts';
import type { Aim, Known, Next, PeopleEffect, PeopleInput, PeopleOptions, Reason } from './known.ts';

/** The addresses of a peer may change as often as it likes, but we act on that no more often than this (our choice). */
const NUDGE_MS = 10_000;
/** How long an unused link stays: another topic may ask over it, and our watches end first (our choice). */
const LINGER_MS = 1_000;
/** Between two rounds of questions for missing pals, ± 50 % (our choice: as for the probes of a topic). */
const ROUND_MS = 60_000;
/** Pals that we ask one peer for at once (our choice). Chance gives each its turn. */
const MAX_SOUGHT = 16;
/** Our choice: one carrier may be away. */
const MAX_DOORS = 2;
/** The first wait after a door was lost, or did not open, and the longest. Who refused is asked again after that. */
const DOOR_MS = { first: 1_000, max: 30 * 60_000 };
/** After this many losses, an invite does not wait for the door any more. */
const MAX_HOPEFUL_LOSSES = 3;
const MAX_DIRECT_MS = 24 * 60 * 60_000;

export class People {
  readonly #options: PeopleOptions;
  readonly #random: Random;
  readonly #people = new Map<PeerId, Known>();
  /** Needed addresses. */
  readonly #places = new Map<string, Aim>();
  /** The oldest link first. */
  readonly #linked = new Set<Known>();
  /** Peers that let others call us, or are to. */
  readonly #carriers = new Set<Known>();
  /** Targets of searches under way, even if nothing needs them any more. */
  readonly #searches = new Set<string>();
  #effects: PeopleEffect[] = [];
  #nowMs = 0;
  /** When the shell's timer fires. */
  #timerMs = Infinity;
  /** Nothing is due before. What was called off may leave it too early. */
  #earliestMs = Infinity;
  /** How many pals and strangers we dial, when we last counted. */
  #crowds = { pals: 0, strangers: 0 };
  /** When we ask for missing pals again. */
  #roundMs = Infinity;
  /** The peer to which we look for a direct way. One at a time, since that sends packets to several addresses. */
  #meeting: PeerId | undefined;

  constructor(options: PeopleOptions, random: Random) {
    this.#options = options;
    this.#random = random;
  }

  get all(): Iterable<Readonly<Known>> {
    return this.#people.values();
  }

  get(peer: PeerId): Readonly<Known> | undefined {
    return this.#people.get(peer);
  }

  /** Whether our user added the peer, and it added our user. */
  isMutual(peer: PeerId): boolean {
    const known = this.#people.get(peer);
    return known !== undefined && known.isPal && known.hasAddedUs;
  }

  /** Peers with a link that are at needed addresses. */
  get named(): readonly PeerId[] {
    return [...this.#linked].flatMap(({ peer }) => (this.#isNamed(peer) ? peer : []));
  }

  /** Where others can dial us through carriers. */
  get doors(): readonly string[] {
    return [...this.#carriers].flatMap(({ door }) => door?.address ?? []);
  }

  /** Whether we are about to have a door: `undefined` if we asked nobody yet. */
  get isDoorOpening(): boolean | undefined {
    const failed = [...this.#linked].filter(({ next }) => next?.how === 'door');
    if ([...this.#carriers].some(({ door }) => door?.address === undefined)) return true;
    if (failed.length === 0) return undefined;
    return failed.some(({ next, link }) => next?.why === 'broken' && (link?.failures ?? 0) <= MAX_HOPEFUL_LOSSES);
  }

  /**
   * How much the link to a peer is needed. A request alone does not make it needed: a stranger can get an app to listen
   * to it.
   */
  needOf(peer: PeerId): LinkNeed {
    const known = this.#people.get(peer);
    if (known?.isPal === true || this.#isNamed(peer)) return 'needed';
    return (known !== undefined && known.reasons.size > 0) || this.#options.isUsed(peer) ? 'used' : 'idle';
  }

  /**
   * Advances the machine by one input. The shell must perform every returned effect, in order. `nowMs` never goes back.
   */
  step(input: PeopleInput, nowMs: number): readonly PeopleEffect[] {
    this.#effects = [];
    this.#nowMs = nowMs;
    this.#dispatch(input);
    if (this.#earliestMs < this.#timerMs) {
      this.#timerMs = this.#earliestMs;
      this.#emit({ type: 'SetTimer', delayMs: Math.max(0, this.#timerMs - nowMs) });
    }
    return this.#effects;
  }

  #dispatch(input: PeopleInput): void {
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
        return this.#onLinked(this.#know(input.peer), input.address, input.isCarried);
      case 'Greeted':
        return this.#ask(input.peer, this.#missing());
      case 'LinkLost':
        return this.#onLinkLost(this.#know(input.peer), input.reason, input.isBroken);
      case 'Searched':
        return this.#onSearched(input.target, input.peer, input.isForeign);
      case 'AddressesChanged':
        return this.#onAddressesChanged(this.#people.get(input.peer));
      case 'Moved':
        return this.#improve();
      case 'Woken':
        return this.#onWoken();
      case 'DoorOpened':
        return this.#onDoorOpened(this.#know(input.peer), input.address);
      case 'DoorClosed':
        return this.#onDoorClosed(this.#know(input.peer), input.address, input.why);
      case 'Met':
        return this.#onMet(input.peer);
      case 'TimerFired':
        return this.#onTimerFired();
      default:
        assertNever(input);
    }
  }

  // Whom we need.

  #onPalChanged({ type, peer }: PalsEvent): void {
    const known = this.#know(peer);
    const wasWanted = isWanted(known);
    if (type === 'near' || type === 'away') known.hasAddedUs = type === 'near';
    else known.isPal = type === 'meet';
    // It may think otherwise now of what it refused.
    if (known.next?.how !== 'dial') known.next = undefined;
    if (!wasWanted && known.isPal) this.#search(known);
    if (type === 'part') this.#letGo(known);
    if (known.link !== undefined) this.#ask(peer, this.#missing());
    else if (known.isPal) for (const other of this.#linked) this.#ask(other.peer, [peer]);
    this.#changed(known);
  }

  #onNeeded(target: string, peer: PeerId | undefined, why: Reason): void {
    const aim = isPeerId(target) ? this.#know(target) : (this.#places.get(target) ?? newAim(target, peer));
    if (aim.target !== aim.peer) this.#places.set(target, aim);
    const wasWanted = isWanted(aim);
    aim.reasons.add(why);
    if (wasWanted) return;
    this.#search(aim);
    // Two tabs in a group may know each other only through the friend who let both in.
    if (isPeerId(target) && !this.#isLinked(target)) for (const other of this.#linked) this.#ask(other.peer, [target]);
  }

  #onReleased(target: string, why: Reason): void {
    const aim = this.#places.get(target) ?? this.#people.get(target as PeerId);
    aim?.reasons.delete(why);
    if (aim !== undefined) this.#letGo(aim);
  }

  /** A reason for the link is gone. */
  #letGo(aim: Aim): void {
    if (isWanted(aim)) return;
    this.#places.delete(aim.target);
    aim.failures = 0;
    if (aim.next?.how === 'dial') aim.next = undefined;
    const known = aim.peer === undefined ? undefined : this.#people.get(aim.peer);
    if (known === undefined) return;
    this.#onUnused(known.peer);
    this.#changed(known);
  }

  #onUnused(peer: PeerId): void {
    const known = this.#people.get(peer);
    if (known?.link === undefined || known.next?.how === 'end' || this.needOf(peer) === 'needed') return;
    this.#plan(known, 'end', undefined, 0);
  }

  // Dials.

  #search(aim: Aim): void {
    if (aim.next?.how === 'dial') aim.next = undefined;
    if (this.#isLinked(aim.peer)) return this.#found(aim);
    if (this.#searches.has(aim.target) || aim.peer === this.#options.self) return;
    if (!this.#mayDial(aim)) return this.#backOff(aim, 'full');
    this.#searches.add(aim.target);
    this.#emit({ type: 'Search', target: aim.target });
  }

  /** Whether there is room for one more link. Strangers get half of the searches, and their links give way. */
  #mayDial(aim: Aim): boolean {
    const room = this.#options.limits.maxLinks / (isStranger(aim) ? 2 : 1) - this.#searches.size;
    if (this.#linked.size < room) return true;
    return [...this.#linked].filter(({ peer }) => this.needOf(peer) === 'needed').length < room;
  }

  #found({ target, peer }: Aim): void {
    if (peer === undefined || peer === target) return;
    this.#emit({ type: 'Found', address: target, peer });
    this.#improve();
  }

  #onSearched(target: string, peer: PeerId | undefined, isForeign: boolean): void {
    this.#searches.delete(target);
    const aim: Aim | undefined = this.#places.get(target) ?? this.#people.get(target as PeerId);
    if (aim === undefined || !isWanted(aim)) return;
    // A name may move, and the login page of a hotel that answers in place of a node goes away. But neither happens
    // soon. Where a node answered before, its proxy answers for the moment of a restart.
    if (isForeign && aim.peer === undefined) aim.failures = Infinity;
    aim.peer = peer ?? aim.peer;
    // The link may be gone already.
    if (this.#isLinked(aim.peer)) this.#found(aim);
    else this.#backOff(aim, 'no-answer');
  }

  #onAddressesChanged(known: Known | undefined): void {
    if (known === undefined || !isWanted(known) || this.#nowMs - known.nudgedMs < NUDGE_MS) return;
    known.nudgedMs = this.#nowMs;
    known.failures = 0;
    this.#search(known);
  }

  /** Dials whoever is missing: searches may have failed only because we were offline. */
  #onWoken(): void {
    for (const aim of this.#dialled()) {
      aim.failures = 0;
      if (aim.next?.how === 'dial') this.#search(aim);
    }
  }

  #backOff(aim: Aim, why: Next['why'], fromMs?: number): void {
    this.#plan(aim, 'dial', why, aim.failures, fromMs);
    aim.failures += 1;
    this.#askLater();
  }

  // The life of a link.

  #onLinked(known: Known, address: string | undefined, isCarried: boolean): void {
    const { door, peer } = known;
    if (known.link === undefined) known.sinceMs = this.#nowMs;
    known.link = Object.assign(known.link ?? {}, { address, isCarried, failures: 0 });
    known.next = undefined;
    this.#linked.add(known);
    // It may have restarted, and forgotten its promise.
    if (door !== undefined && door.at === address) this.#emit({ type: 'OpenDoor', peer });
    else if (address !== undefined) this.#leaveDoor(known);
    this.#improve();
  }

  #onLinkLost(known: Known, reason: string, isBroken: boolean): void {
    const restartMs = Math.max(this.#nowMs, (known.sinceMs ?? 0) + STABLE_MS);
    known.sinceMs = this.#nowMs;
    known.link = known.next = undefined;
    this.#linked.delete(known);
    if (known.door?.address === undefined) this.#leaveDoor(known);
    // A link that held restarts the backoff. So does one that broke early, but only from the time when it would have
    // held. Then a bad line is redialled within seconds, and pretending to have one gains a peer nothing: it could as
    // well keep the link. Letting us in and sending us away is not a success.
    const mayRestart = restartMs === this.#nowMs || isBroken;
    for (const aim of this.#dialled()) {
      if (aim.peer !== known.peer || this.#searches.has(aim.target)) continue;
      const restarts =
        mayRestart && restartMs + this.#capMs(aim, 'dial', 0) < this.#nowMs + this.#capMs(aim, 'dial', aim.failures);
      if (restarts) aim.failures = 0;
      // The node at this address is full, so we leave it alone for a while. Pals are redialled as usual.
      if (reason === CROWDED && aim !== known) aim.failures = Infinity;
      this.#backOff(aim, 'lost', restarts ? restartMs : this.#nowMs);
    }
    this.#changed(known);
  }

  // Where missing pals are. We ask only pals that added us, too, since others do not answer.

  #missing(): readonly PeerId[] {
    const all = [...this.#people.values()].flatMap(({ isPal, link, peer }) =>
      isPal && link === undefined ? peer : [],
    );
    return all.length <= MAX_SOUGHT ? all : sample(all, MAX_SOUGHT, this.#random);
  }

  #ask(at: PeerId, missing: readonly PeerId[]): void {
    if (this.isMutual(at) && this.#isLinked(at)) for (const sought of missing) this.#emit({ type: 'Find', at, sought });
  }

  #askLater(): void {
    if (this.#roundMs === Infinity) this.#roundMs = this.#nowMs + around(ROUND_MS, 50, this.#random);
    this.#wakeBy(this.#roundMs);
  }

  #askAll(): void {
    this.#roundMs = Infinity;
    const missing = this.#missing();
    for (const { peer } of this.#linked) this.#ask(peer, missing);
    if (missing.length > 0) this.#askLater();
  }

  // Better ways: doors while others cannot dial us, and direct connections in place of carried links.

  #improve(): void {
    const { canMeet, self, isUseful } = this.#options;
    for (const known of this.#linked) {
      const { link, next, peer } = known;
      if (link === undefined || next !== undefined) continue;
      if (link.isCarried) {
        // The smaller id begins.
        if (canMeet && self < peer && this.isMutual(peer) && this.#meeting !== peer)
          this.#plan(known, 'direct', undefined, link.failures);
      } else if (link.address !== undefined && known.door === undefined && this.#carriers.size < MAX_DOORS) {
        if (!this.#mayCarry(known) || !isUseful(link.address)) continue;
        known.door = { at: link.address, address: undefined };
        this.#carriers.add(known);
        this.#emit({ type: 'OpenDoor', peer });
      }
    }
  }

  #mayCarry({ peer }: Known): boolean {
    return this.isMutual(peer) || this.#isNamed(peer);
  }

  #onDoorOpened(known: Known, address: string): void {
    const { door } = known;
    // It took so long that we asked again meanwhile, or do not want it any more.
    if (door === undefined || door.address !== undefined || !address.startsWith(`${door.at}/`))
      this.#emit({ type: 'LeaveDoor', address });
    else {
      known.door = { at: door.at, address };
      this.#emit({ type: 'DoorsChanged' });
    }
    this.#changed(known);
  }

  /** We ask again soon, or much later if the peer refused. */
  #onDoorClosed(known: Known, address: string | undefined, why: 'refused' | 'broken'): void {
    const { door, link } = known;
    // If the link broke, we may have asked twice.
    if (door !== undefined && door.address === address) {
      known.door = undefined;
      this.#carriers.delete(known);
      if (address !== undefined) this.#emit({ type: 'DoorsChanged' });
      if (link?.address !== undefined && !link.isCarried) {
        this.#plan(known, 'door', why, why === 'refused' ? Infinity : link.failures);
        link.failures += 1;
      }
    }
    this.#changed(known);
  }

  #leaveDoor(known: Known): void {
    const address = known.door?.address;
    known.door = undefined;
    this.#carriers.delete(known);
    if (address === undefined) return;
    this.#emit({ type: 'LeaveDoor', address });
    this.#emit({ type: 'DoorsChanged' });
  }

  #meet(known: Known): void {
    if (this.#meeting !== undefined) return this.#plan(known, 'direct', undefined, 0);
    this.#meeting = known.peer;
    this.#emit({ type: 'Meet', peer: known.peer });
  }

  #onMet(peer: PeerId): void {
    const link = this.#people.get(peer)?.link;
    if (link !== undefined) link.failures += 1;
    this.#meeting = undefined;
    this.#improve();
  }

  // Time.

  #onTimerFired(): void {
    this.#timerMs = this.#earliestMs = Infinity;
    const dialled = this.#dialled();
    const strangers = dialled.filter(isStranger).length;
    this.#crowds = { pals: dialled.length - strangers, strangers };
    for (const aim of [...dialled, ...this.#linked]) this.#due(aim);
    if (this.#roundMs <= this.#nowMs) this.#askAll();
    else this.#wakeBy(this.#roundMs);
  }

  #due(aim: Aim | Known): void {
    const { next } = aim;
    if (next === undefined) return;
    if (next.atMs > this.#nowMs) return this.#wakeBy(next.atMs);
    aim.next = undefined;
    if (next.how === 'dial') this.#search(aim);
    else if (next.how === 'direct') this.#meet(aim as Known);
    // Something may have needed the link again meanwhile.
    else if (next.how === 'end' && this.needOf(aim.peer!) === 'idle') this.#emit({ type: 'End', peer: aim.peer! });
    else this.#improve();
  }

  /** The next step comes after a random time between two thirds of the cap and the cap. */
  #plan(aim: Aim, how: Next['how'], why: Next['why'], failures: number, fromMs: number = this.#nowMs): void {
    const capMs = this.#capMs(aim, how, failures);
    const leastMs = Math.floor((capMs * 2) / 3);
    const atMs = fromMs + leastMs + this.#random.below(capMs - leastMs + 1);
    aim.next = { how, atMs, ...(why !== undefined && { why }) };
    this.#wakeBy(atMs);
  }

  #capMs(aim: Aim, how: Next['how'], failures: number): number {
    const { redialFirstMs, redialMaxMs, directAfterMs, maxMissingPals } = this.#options.limits;
    const crowd = Math.max(1, this.#crowds[isStranger(aim) ? 'strangers' : 'pals'] / maxMissingPals);
    if (how === 'dial') return backoff(redialFirstMs, failures, redialMaxMs * crowd);
    if (how === 'end') return LINGER_MS;
    if (how === 'door') return backoff(DOOR_MS.first, failures, DOOR_MS.max);
    // Seven of ten pairs of homes find a direct way, and nearly all of these at the first try (arXiv 2510.27500). The
    // second try comes soon, for those that had bad luck, and later ones are rare.
    return Math.min(MAX_DIRECT_MS, directAfterMs * Math.max(1, 4 ** failures / 2));
  }

  #wakeBy(atMs: number): void {
    this.#earliestMs = Math.min(this.#earliestMs, atMs);
  }

  // The table.

  #know(peer: PeerId): Known {
    const known = this.#people.get(peer) ?? {
      ...newAim(peer, peer),
      peer,
      isPal: false,
      hasAddedUs: false,
      link: undefined,
      sinceMs: undefined,
      door: undefined,
      nudgedMs: -Infinity,
    };
    this.#people.set(peer, known);
    return known;
  }

  /** After a change that may end what we had with the peer. */
  #changed(known: Known): void {
    if (!this.#mayCarry(known)) this.#leaveDoor(known);
    this.#improve();
    const { peer, hasAddedUs, link, door } = known;
    if (!isWanted(known) && !hasAddedUs && link === undefined && door === undefined) this.#people.delete(peer);
  }

  /** Whether the peer is at an address that our user named. */
  #isNamed(peer: PeerId): boolean {
    return [...this.#places.values()].some((place) => place.peer === peer);
  }

  #isLinked(peer: PeerId | undefined): boolean {
    return peer !== undefined && this.#people.get(peer)?.link !== undefined;
  }

  /** Everything that we dial now, or later. */
  #dialled(): readonly Aim[] {
    const people = [...this.#people.values()].filter((known) => isWanted(known) && known.link === undefined);
    return [...people, ...this.#places.values()];
  }

  #emit(effect: PeopleEffect): void {
    this.#effects.push(effect);
  }
}

function newAim(target: string, peer: PeerId | undefined): Aim {
  return { target, peer, reasons: new Set(), failures: 0, next: undefined };
}

function isWanted(aim: Aim | Known): boolean {
  return aim.reasons.size > 0 || ('isPal' in aim && aim.isPal);
}

/** No pal, and not at an address that our user named. */
function isStranger(aim: Aim | Known): boolean {
  return 'isPal' in aim && !aim.isPal;
}
