/** The devices and relays of one history of visits, and what has happened to them. */
import { HearsayError } from '../../../../../src/base/errors.ts';
import { mix32 } from '../../../../../src/base/random.ts';
import { LinkNetwork } from '../../../../../src/tools/sim/apps/simulated-links.ts';
import { TraceHash } from '../../../../../src/tools/sim/trace-hash.ts';
import { Killed } from '../device.ts';
import { machine } from '../machine/machine.ts';
import type { Violation } from '../model.ts';
import { SECOND } from '../world.ts';
import type { Computer } from './computer.ts';
import { LineChecker } from './line-checker.ts';
import { OfferChecker } from './offer-checker.ts';
import { PlantedException } from './planted-exception.ts';
import { PostChecker } from './post-checker.ts';
import type { Relay } from './relay.ts';
import { hasPosts, isDirect, isEveryday } from './seeds.ts';
import { TalkChecker } from './talk-checker.ts';
import { passingOf, type Passing } from './talk.ts';
import { TrustLog } from './trust-log.ts';
import type { Visitor } from './visitor.ts';

/** A device that stays this long has read all that waited, and has written all that it has. */
export const STAY_MS = 8 * SECOND;

export class Town {
  readonly seed: number;
  /** Devices have real links through honest relays, and a loss needs a cause that its writer knows. */
  readonly isEveryday: boolean;
  readonly hasPosts: boolean;
  readonly passing: Passing | undefined;
  readonly isDirect: boolean;
  readonly hops: number;
  readonly isSigned: boolean;
  readonly hasList: boolean;
  readonly wires: LinkNetwork;
  readonly computers: Computer[] = [];
  visitors: Visitor[] = [];
  readonly relays: Relay[] = [];
  readonly trust = new TrustLog();
  readonly lines: LineChecker = new LineChecker(this);
  readonly offers: OfferChecker = new OfferChecker(this);
  readonly posts: PostChecker = new PostChecker(this);
  readonly talk: TalkChecker = new TalkChecker(this);
  /** The texts that devices have added to the list. */
  readonly added = new Map<string, { readonly by: Visitor; readonly step: number }>();
  /** Pairs of people who must end as friends, since neither has dropped or blocked the other. */
  readonly friendships = new Set<string>();
  /** By link. */
  readonly inviters = new Map<string, Visitor>();
  readonly counts = new Map<string, number>();
  readonly trace = new TraceHash();
  logged: string[] | undefined;
  violation: Violation | undefined;
  step = 0;
  /** Something has happened after which a reader may report `missed`. */
  mayLose = false;
  /** A relay has lost its disk or returned to a backup, and has withheld or garbled something. */
  hasRelayForgotten = false;
  hasRelayDropped = false;
  readonly #ignored: ReadonlySet<string>;
  /** The steps at whose end each device had been connected to honest relays for a while. */
  readonly #synced = new Map<Visitor, number[]>();
  #relayFaultStep = -1;

  constructor(seed: number, ignored: readonly string[]) {
    this.seed = seed;
    this.isEveryday = isEveryday(seed);
    this.hasPosts = hasPosts(seed);
    this.passing = passingOf(seed);
    this.isDirect = isDirect(seed);
    this.hops = 2 + (mix32(seed) % 2);
    this.isSigned = this.hasTalk ? this.isDirect : mix32(seed + 1) % 2 === 0;
    this.hasList = !this.hasPosts && mix32(seed + 2) % 4 === 0;
    this.#ignored = new Set(ignored);
    machine.reset(seed, (error) => this.broke('no-crash', `an error that nobody catches: ${(error as Error).stack}`));
    machine.onSeal = () => undefined;
    this.wires = new LinkNetwork(machine.time, (a, b) => 20 * (1 + (mix32(seed + a + b) % 3)));
  }

  get hasTalk(): boolean {
    return this.isDirect || this.passing !== undefined;
  }

  get nowMs(): number {
    return machine.time.nowMs;
  }

  get online(): readonly Visitor[] {
    return this.visitors.filter(({ node }) => node !== undefined);
  }

  find(labelOrId: string): Visitor | undefined {
    return this.visitors.find(({ label, id }) => label === labelOrId || id === labelOrId);
  }

  relayAt(url: string): Relay | undefined {
    return this.relays.find(({ urls }) => urls.includes(url));
  }

  /** Whether two devices belong to one person, or to friends. */
  areClose(one: Visitor, other: Visitor): boolean {
    return one.person === other.person || this.friendships.has([one.person, other.person].sort().join(' '));
  }

  mutualsOf(device: Visitor): readonly Visitor[] {
    const mutuals = device.node!.pals.mutuals();
    const isMutual = (other: Visitor): boolean => mutuals.includes(other.id) || device.inherited.has(other);
    return this.visitors.filter((other) => other.person !== device.person && isMutual(other));
  }

  /** Lets time pass until a condition holds. @returns whether it does */
  async until(holds: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.nowMs + limitMs;
    while (!holds() && this.nowMs < endMs) await machine.time.pass(50);
    return holds();
  }

  count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  log(text: string): void {
    this.trace.add(this.nowMs + text.length);
    this.logged?.push(`      ${(this.nowMs / SECOND).toFixed(2)} ${text}`);
  }

  broke(checker: string, text: string): void {
    if (!this.#ignored.has(checker)) this.violation ??= { checker, text };
  }

  /** Watches a device whose app has just started. */
  follow(device: Visitor): void {
    const { app, label } = device;
    const node = device.node!;
    const look = (): void => void (device.node === node && device.app === app && this.look(device));
    look();
    if (this.hasPosts) this.posts.follow(device);
    node.pals.changes$.subscribe(look);
    node.events$.subscribe((event) => {
      this.logged?.push(`      ${(this.nowMs / SECOND).toFixed(2)} node of ${label}: ${this.#named(event)}`);
      if (event.type === 'outbox-trimmed') this.lines.trimmed(device, event.reason, event.count);
    });
    app.items$('offer').subscribe((offers) => (device.emitted.offers = offers));
    app.replies$.subscribe((replies) => (device.emitted.replies = replies));
    app.ended$.subscribe(({ key, reason }) => this.log(`${label}: "${key}" is ${reason}`));
    app.published$.subscribe(({ id, mark, data }) => mark === 'line' && this.lines.published(id, data.text));
    app.trace$.subscribe((trace) => {
      if (trace.type !== 'came') return;
      this.log(
        `${label} <- ${this.find(trace.peer)?.label} ${trace.idStart.slice(0, 4)} ${trace.hops} ${trace.isCopy}`,
      );
      look();
      this.lines.came(device, trace);
    });
    app.events$.subscribe((event) => {
      this.log(`${label}: ${this.#named(event)}`);
      // Beside direct replies, a small quota sheds the rumors that fill it, whose writer may have quit since.
      if (event.name === 'missed' && !(this.isDirect && this.mayLose))
        this.lines.missed(device, this.find(event.peer!)!);
    });
  }

  handled(device: Visitor, mark: string, text: string, times: number): void {
    this.log(`${device.label} handles "${text}"`);
    if (this.hasTalk) this.talk.handled(device, text, times);
    else (mark === 'line' ? this.lines : this.offers).handled(device, text, times);
  }

  look(device: Visitor): void {
    try {
      this.trust.look(device, this.visitors, this.step);
    } catch (error) {
      if (!(error instanceof HearsayError && error.code === 'HEARSAY_CLOSED')) throw error;
    }
  }

  /** @returns whether the work has ended well. Only a crash or a planted exception may keep it from that */
  async try(device: Computer, work: () => Promise<unknown>, refusals: readonly string[] = []): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if ((error as Error).cause instanceof PlantedException) return false;
      const isExpected = error instanceof Killed || (error instanceof HearsayError && refusals.includes(error.code));
      if (!isExpected) this.broke('clear-errors', `a call at ${device.label} failed: ${(error as Error).stack}`);
      return false;
    }
  }

  async pass(ms: number): Promise<void> {
    await machine.time.pass(ms);
    for (const device of this.online) {
      this.look(device);
      if (ms < STAY_MS) continue;
      if (this.isEveryday && device.mayClose) this.lines.expectCleared(device);
      if (device.isServed && this.relays.every(({ isFilled }) => !isFilled))
        this.#synced.set(device, [...(this.#synced.get(device) ?? []), this.step]);
    }
    if (!this.isDirect) this.posts.expectWithinAudience();
  }

  /** From now on, a relay may have other data than its writers gave it last. */
  relayFailed(): void {
    this.#relayFaultStep = this.step;
  }

  /** The last step before this one at whose end the device was synced, or -1. */
  lastSynced(device: Visitor, before: number): number {
    return this.#synced.get(device)?.findLast((step) => step < before) ?? -1;
  }

  hasSynced(device: Visitor, from: number, to: number): boolean {
    return this.#synced.get(device)?.some((step) => step >= from && step <= to) === true;
  }

  /** Whether the relays reflect what the device had at this step. */
  isStillSynced(device: Visitor, step: number): boolean {
    return this.hasSynced(device, Math.max(step, this.#relayFaultStep + 1), this.step - 1);
  }

  #named(event: object): string {
    return JSON.stringify(event).replaceAll(/[0-9a-f]{64}/g, (id) => this.find(id)?.label ?? id.slice(0, 4));
  }
}
