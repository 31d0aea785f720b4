/**
 * The waits for queued events and acknowledgements when a node closes or leaves a topic. Each lasts
 * `limits.closeTimeoutMs` at most. Unless the user has set that, a wait for the apps goes on while their queues shrink.
 */
import { filter, firstValueFrom } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import { HAND_OVER, STEMS_WIRE, stemsOf } from '../../base/stems.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { Subscriber } from '../../runtime/host/subscriptions/incoming-subscriptions.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import { GossipView } from '../../wrapper/gossip-view.ts';
import type { RunningApp } from '../handles/running-app.ts';

/** How many rumors each connected peer has not acknowledged. */
type Unacknowledged = ReadonlyMap<PeerId, number>;
type Network = Pick<NetworkLayer, 'dialsEnded' | 'peers' | 'router'>;
type Wait = (done: () => void) => void;

export class ShutdownDrain {
  readonly #host: Host;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #nudge: (peer: PeerId) => void;
  #overtimeMs = 0;
  /** The ends of the waits in progress. */
  readonly #waits = new Set<() => void>();
  #isExpired = false;

  /**
   * @param timeoutMs the bound on each wait
   * @param nudge asks a peer to acknowledge at once what it has received
   */
  constructor(host: Host, clock: Clock, timeoutMs: number, nudge: (peer: PeerId) => void) {
    this.#host = host;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#nudge = nudge;
  }

  /** Ends all waits, also later ones. */
  expire(): void {
    this.#isExpired = true;
    for (const end of this.#waits) end();
  }

  /** @param begin starts a wait, and returns the function that cancels its timer */
  #wait(begin: (end: () => void) => () => void, wait: Wait): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#waits.delete(end);
        resolve();
      };
      const cancel = begin(end);
      this.#waits.add(end);
      wait(end);
      if (this.#isExpired) end();
    });
  }

  /** Waits until `wait` calls back, or the timeout and `extraMs` have passed. */
  atMost(wait: Wait, extraMs = 0): Promise<void> {
    return this.#wait((end) => this.#clock.after(this.#timeoutMs + extraMs, end), wait);
  }

  /** Lets the calls of {@link whileShrinking} outlast the timeout by this much in all. */
  grantOvertime(ms: number): void {
    this.#overtimeMs = ms;
  }

  /**
   * Like {@link atMost}, but waits again each time that the agents have worked on their queues, which are not empty.
   * The length would not show that, since a message that enters an operator comes back as its output.
   */
  whileShrinking(wait: Wait, extraMs = 0): Promise<void> {
    return this.#wait((end) => {
      let before = this.#host.requests('taken');
      const check = (): void => {
        const taken = this.#host.requests('taken');
        const delayMs = Math.min(this.#timeoutMs, this.#overtimeMs);
        if (this.#host.requests('queued') === 0 || taken === before || delayMs === 0) return end();
        before = taken;
        this.#overtimeMs -= delayMs;
        cancel = this.#clock.after(delayMs, check);
      };
      let cancel = this.#clock.after(this.#timeoutMs + extraMs, check);
      return () => cancel();
    }, wait);
  }

  /**
   * Lets a short program reach the friends whom it has just begun to dial: waits for those dials, and then for the
   * friends' subscriptions. `undefined` if there is nothing to wait for.
   */
  awaitReaders(apps: ReadonlyMap<string, RunningApp>, network: Network): Promise<void> | undefined {
    const waits = [...apps.values()].flatMap(({ name, status }) => {
      const rumors = status === undefined ? undefined : this.#host.rumors(name);
      const isUnconfirmed =
        (status?.unconfirmed ?? 0) > 0 || this.#host.agent(name)?.runner.hasQueuedPublication === true;
      if (rumors === undefined || (!isUnconfirmed && rumors.exchange.fates.newest === 0)) return [];
      return this.#subscriptionsOf(rumors.absentReaders, isUnconfirmed, network) ?? [];
    });
    return waits.length === 0 ? undefined : this.atMost((done) => void Promise.all(waits).then(done));
  }

  /** @param withRedials a friend who has failed to answer is worth a wait only if nobody has the messages */
  #subscriptionsOf(pals: readonly PeerId[], withRedials: boolean, network: Network): Promise<unknown> | undefined {
    const linked = (): readonly PeerId[] => network.peers.filter((peer) => pals.includes(peer));
    const answered = (peer: PeerId): Promise<void> =>
      new Promise((done) => this.#host.barrier(() => network.router.barrier(peer, () => done())));
    const dials = network.dialsEnded(pals, withRedials);
    if (dials === undefined && linked().length === 0) return undefined;
    // A link may bring the address of a further friend.
    return Promise.resolve(dials)
      .then(() => Promise.all(linked().map(answered)))
      .then(() => network.dialsEnded(pals, withRedials)?.then(() => Promise.all(linked().map(answered))));
  }

  /**
   * Lets the apps handle the messages that have arrived, and leaves later ones in their logs for the next start. It
   * precedes the refusal of calls, since a handler may answer a message, or pass it to another app.
   * @returns `undefined` if no message waits
   */
  finishDeliveries(apps: ReadonlyMap<string, RunningApp>): Promise<void> | undefined {
    const all = [...apps.keys()].flatMap((name) => this.#host.rumors(name) ?? []);
    for (const rumors of all) rumors.gapWaits.end();
    // A message that is not stored would not come again.
    const suspend = (): void => all.forEach((rumors) => rumors.log && rumors.suspendDeliveries());
    for (const app of apps.values()) if (app.awaitsDeliveries) this.#host.rumors(app.name)?.suspendDeliveries();
    if (!all.some(({ isTaking, exchange }) => isTaking && !exchange.isHanded(exchange.last))) return void suspend();
    return this.atMost((done) => this.#host.barrier(() => (suspend(), this.#host.barrier(done)))).then(suspend);
  }

  /** Ends the apps' operators, and waits for their last outputs. `undefined` if there is nothing to wait for. */
  flushOperators(apps: readonly RunningApp[], handlerTimeoutMs: number): Promise<void> | undefined {
    const flushes = apps.flatMap((app) => app.flushOperators() ?? []);
    const extraMs = apps.some((app) => app.awaitsDeliveries) ? handlerTimeoutMs : 0;
    if (flushes.length > 0) return this.whileShrinking((done) => void Promise.all(flushes).then(done), extraMs);
    return undefined;
  }

  /**
   * Makes all apps but the groups refuse calls.
   * @param wasDelivering a handler may have outlasted {@link finishDeliveries}, and may still make a call
   */
  refuseCalls(apps: ReadonlyMap<string, RunningApp>, wasDelivering: boolean): void {
    const refuse = (): void => apps.forEach((app) => app.isGroup || app.refusePokes());
    if (wasDelivering) this.#host.barrier(refuse);
    else refuse();
  }

  /** Passes the rumors that the apps hold to their proxies, and waits for the answers. */
  #handOver(apps: ReadonlyMap<string, RunningApp>): Promise<void> | undefined {
    const host = this.#host;
    const passing = [...apps.values()].filter(({ name }) => {
      const exchange = host.rumors(name)?.exchange;
      return exchange !== undefined && (exchange.isDiscreet || new GossipView(host.agent(name)?.runner).isHolding);
    });
    if (passing.length === 0) return undefined;
    const handOver = async ({ name, changed$ }: RunningApp): Promise<void> => {
      const isAnswered = (): boolean => stemsOf(host.agent(name)?.runner)?.awaitsProxy() !== true;
      await new Promise<void>((done) => host.deliver(name, STEMS_WIRE, HAND_OVER, null, done));
      if (!isAnswered()) await firstValueFrom(changed$.pipe(filter(isAnswered)), { defaultValue: undefined });
    };
    return this.whileShrinking((done) => void Promise.all(passing.map(handOver)).then(done));
  }

  /** Waits for the acknowledgements of private lines. Their apps report those that are left. */
  #awaitLines(apps: ReadonlyMap<string, RunningApp>): Promise<void> | undefined {
    const isDone = ({ name }: RunningApp): boolean => !new GossipView(this.#host.agent(name)?.runner).room?.unconfirmed;
    const doneOf = (app: RunningApp): Promise<void> =>
      firstValueFrom(app.changed$.pipe(filter(() => isDone(app))), { defaultValue: undefined });
    const waits = [...apps.values()].filter((app) => !isDone(app)).map(doneOf);
    return waits.length === 0 ? undefined : this.atMost((done) => void Promise.all(waits).then(done));
  }

  /** Flushes all apps. Each reports its unacknowledged rumors and its unsent facts as `undelivered`. */
  async drain(apps: ReadonlyMap<string, RunningApp>): Promise<void> {
    const report = (name: string, peer: PeerId, count: number, what: string): void => {
      const reason = `${what} within limits.closeTimeoutMs`;
      apps.get(name)?.report({ type: 'event', event: { name: 'undelivered', peer, count, reason } });
    };
    const handing = this.#handOver(apps);
    if (handing !== undefined) await handing;
    for (const [name, left] of await this.flushAll([...apps.keys()]))
      for (const [peer, count] of left) report(name, peer, count, 'not acknowledged');
    const lines = this.#awaitLines(apps);
    if (lines !== undefined) await lines;
    const behind = (name: string): readonly Subscriber[] => this.#host.agent(name)?.subscriptions.behind ?? [];
    const sent = [...apps.keys()].flatMap(behind).map((one) => new Promise<void>((done) => one.afterBacklog(done)));
    if (sent.length > 0) await this.atMost((done) => void Promise.all(sent).then(done));
    for (const name of apps.keys())
      for (const { peer, unsent } of behind(name)) report(name, peer, unsent, 'facts not sent');
    await this.#saveConfirmations(apps);
  }

  /** Waits until the relays have what is due, and the apps have saved that. */
  async flushOutbox(outbox: { flush(done: () => void): void }, apps: ReadonlyMap<string, RunningApp>): Promise<void> {
    await this.atMost((done) => outbox.flush(() => this.#host.barrier(() => this.#host.barrier(done))));
    await this.#saveConfirmations(apps);
  }

  /** Completes the apps' Observables, once they have told of the deliveries that wait for the disk. */
  async endStreams(apps: readonly RunningApp[]): Promise<void> {
    const deliveries = apps.flatMap((app) => app.endDeliveries() ?? []);
    // A timeout would only lose them, since the store's close waits for the same write.
    if (deliveries.length > 0) await Promise.all(deliveries);
    for (const app of apps) app.endStreams();
  }

  async #saveConfirmations(apps: ReadonlyMap<string, RunningApp>): Promise<void> {
    const statuses = [...apps.values()].flatMap(({ friendsStatus }) => friendsStatus ?? []);
    await Promise.all(statuses.map((status) => this.atMost((done) => status.afterSaving(done))));
  }

  /** Waits for the queued events of one agent, then for connected peers to acknowledge its rumors. */
  async flush(name: string): Promise<Unacknowledged> {
    const left = await this.#flush([name], (done) => this.#host.after(name, done));
    return left.get(name) ?? new Map();
  }

  /**
   * Waits for the queued events of several agents, including those that they cause in each other, and then for
   * connected peers to acknowledge their rumors. Returns the rumors that remain unacknowledged, by the agent's name.
   */
  flushAll(names: readonly string[]): Promise<ReadonlyMap<string, Unacknowledged>> {
    return this.#flush(names, (done) => this.#host.barrier(() => this.#host.barrier(done)));
  }

  async #flush(names: readonly string[], settle: Wait): Promise<ReadonlyMap<string, Unacknowledged>> {
    let ends: (readonly [name: string, end: () => Unacknowledged])[] | undefined;
    const begin = (done: () => void): NonNullable<typeof ends> => {
      const gossiping = names.filter((name) => this.#host.rumors(name) !== undefined);
      let open = gossiping.length;
      if (open === 0) done();
      const oneDone = (): void => {
        open -= 1;
        if (open === 0) done();
      };
      return gossiping.map((name) => [name, this.#host.rumors(name)!.flush(this.#nudge, oneDone)]);
    };
    await this.whileShrinking((done) => settle(() => (ends ??= begin(done))));
    ends ??= begin(() => undefined);
    return new Map(ends.map(([name, end]) => [name, end()]));
  }
}
