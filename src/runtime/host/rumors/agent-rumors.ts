/**
 * The rumors of one agent: binds its exchange to the store, to the links and to the agent's events. Shell.
 *
 * A rumor's way through a node: {@link AgentRumors.receive} reads a frame. In the same turn {@link AgentRumors.write}
 * puts what is new on disk, and {@link AgentRumors.serve} passes it on, then hands it to the agent.
 */
import type { Effect, PublishEffect, ReadRumor, Report, Seen } from '../../../base/agent.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import { Exchange } from '../../exchange/exchange.ts';
import type { Peer } from '../../exchange/peer.ts';
import { metricsOf, waitingFor } from '../../exchange/rumor-route.ts';
import type { RumorRoute } from '../../exchange/rumor-route.ts';
import type { PeerExplanation, Trace } from '../../../base/delivery-explanation.ts';
import { HALF_ID_BYTES, readHex, writeHex } from '../../../base/ids.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import { giveBack } from '../../../base/util/buffer-pool.ts';
import type { PeerMetrics } from '../../../base/metrics.ts';
import { randomHashKey } from '../../../store/seen/hash-key.ts';
import type { SavedAgent } from '../../../store/store.ts';
import { overloaded } from '../agent/errors.ts';
import type { Subscriber } from '../subscriptions/subscriber.ts';
import type { RemoteWatch } from '../../broadcast/remote-agents.ts';
import { ExchangePort } from './exchange-port.ts';
import type { AgentRumorsPort } from './exchange-port.ts';
import { DisconnectedSubscribers } from './disconnected-subscribers.ts';
import { AckBarrier } from './ack-barrier.ts';
import { readLog } from './read-log.ts';

type PublishedReport = Extract<Report, { type: 'published' }>;

/** The most rumors in a log (our choice). */
const MAX_RUMORS = 16_384;
/** With backpressure, the rumors that may wait for the agent. The rest of the log holds the windows of seven peers. */
const MAX_UNHANDED: number = MAX_RUMORS / 8;
/** The most bytes of them in RAM (our choice). Older ones are read from disk. */
const MAX_BYTES: number = 8 * 1024 * 1024;
/** A disk that took nothing is asked again after this while (our choice). */
const RETRY_MS = 1_000;
/**
 * When the journal drops its oldest part, one agent may keep this share of `limits.maxPayloadWindowBytes` of it for its
 * pals (our choice).
 */
const RETAINED_SHARE = 1 / 16;
/**
 * An agent that starts or stops writes a checkpoint if this many rumors came since the last one (our choice: a start
 * replays fewer in a few ms, and a checkpoint takes up to 832 KiB of the journal).
 */
const CHECKPOINT_AT_REST = 512;
/** The same while it runs, which bounds the replay after a crash (our choice: 26 bytes for each rumor). */
const CHECKPOINT_EVERY: number = 2 * MAX_RUMORS;
/** A checkpoint of more than this share of `limits.maxPayloadWindowBytes` would push rumors out (our choice). */
const CHECKPOINT_SHARE = 1 / 32;

/**
 * Copies rumors from the part of the journal before `position`: `copying` until none of `numbers` is left, `writing`
 * from the write that has them all.
 */
interface CopyForward {
  readonly position: number;
  readonly numbers: number[];
  state: 'copying' | 'writing' | 'done';
}

export class AgentRumors {
  readonly #port: AgentRumorsPort;
  readonly #exchange: Exchange<ReadRumor>;
  readonly #exchangePort: ExchangePort;
  /** Reports that wait until we know whom the rumor was sent to. */
  #published: PublishedReport[] = [];
  /** Waits until the agent is done with rumors up to a number. */
  #barriers: { readonly number: number; readonly done: () => void }[] = [];
  readonly #flushes = new Set<AckBarrier>();
  readonly #disconnected = new DisconnectedSubscribers();
  /** Where each subscription begins in the log. */
  readonly #greetedTo = new WeakMap<Subscriber, number>();
  #savedHanded = 0;
  #isWriting = false;
  #hasFailed = false;
  #isReady = false;
  readonly #alarm: Alarm;
  /** Rumors that still have to be copied from the part of the journal that is about to be deleted. */
  #copyForward: CopyForward | undefined;

  constructor(port: AgentRumorsPort) {
    this.#port = port;
    this.#alarm = new Alarm(port.clock, () => port.scheduleTurn());
    this.#exchangePort = new ExchangePort(port);
    this.#exchange = new Exchange(
      {
        maxRumors: MAX_RUMORS,
        maxBytes: MAX_BYTES,
        offerFromBytes: port.offerFromBytes,
        maxAnswerBytes: port.limits.maxQueuedBytes,
        // An object that missed a call would differ from all others.
        ...(port.runner.agent.wrapped !== undefined && { maxUnhanded: MAX_UNHANDED }),
      },
      randomHashKey(),
      this.#exchangePort,
    );
    this.#exchangePort.exchange = this.#exchange;
  }

  /** Reads the agent's log. Before anything else. */
  async load(name: string, state: SavedAgent | undefined): Promise<void> {
    if (!this.#port.keepsRumors) return;
    await readLog(this.#port.store, name, this.#exchange);
    this.#savedHanded = state?.handed ?? 0;
    this.#exchange.restored(this.#savedHanded);
    this.#exchangePort.replayUntil = this.#exchange.last;
  }

  /** The agent is up: it can be handed rumors. */
  started(): void {
    this.#isReady = true;
    this.#checkpoint(CHECKPOINT_AT_REST);
    this.#port.scheduleTurn();
  }

  /** The agent failed, and has nothing to do with rumors until it is up again. */
  restarted(): void {
    this.#isReady = false;
  }

  reloaded(state: SavedAgent | undefined): void {
    this.#exchangePort.isStuck = false;
    if (!this.#port.keepsRumors) return this.#exchange.rewind(this.#exchange.handed);
    this.#savedHanded = state?.handed ?? 0;
    this.#exchange.rewind(this.#savedHanded);
  }

  /** The disk has lost how far the agent is. */
  emptied(): void {
    this.#savedHanded = -1;
    this.#port.scheduleTurn();
  }

  stop(): void {
    this.#isReady = false;
    // A write that fails now would be repeated for ever, and the process would not end.
    this.#alarm.stop();
    if (this.#checkpoint(CHECKPOINT_AT_REST)) this.write();
    for (const { done } of this.#barriers.splice(0)) done();
    for (const { done } of this.#flushes) done();
  }

  /**
   * Calls `done` once all connected subscribers have acknowledged the rumors that are here now.
   * @param nudge sends a barrier to the peer, which then acknowledges at once
   * @returns ends the wait, and says how many rumors each subscriber has not acknowledged, also one whose link has
   *   just broken
   */
  flush(nudge: (peer: PeerId) => void, done: () => void): () => ReadonlyMap<PeerId, number> {
    const flush = new AckBarrier(this.#exchange, nudge, done);
    if (flush.advance()) done();
    else this.#flushes.add(flush);
    return () =>
      new Map([
        ...this.#disconnected.recent(this.#port.clock.now()),
        ...(this.#flushes.delete(flush) ? flush.left : []),
      ]);
  }

  /** Calls back once the agent is done with every rumor that is here now. Their acknowledgements leave at once. */
  barrier(done: () => void): void {
    if (this.#exchange.expediteAcks()) this.#port.scheduleTurn();
    const number = this.#exchange.last;
    if (number <= this.#exchange.handed || !this.#isReady || this.#exchangePort.isStuck) done();
    else this.#barriers.push({ number, done });
  }

  // For the agent.

  /** @throws HearsayError `HEARSAY_OVERLOADED` when too much waits for the disk; then none is published */
  publish(rumors: readonly PublishEffect[]): void {
    const nowMs = this.#port.clock.now();
    const published: PublishEffect[] = [];
    try {
      for (const rumor of rumors) {
        const { id, body, hops, had, from, isHidden } = rumor;
        const peer = from === undefined ? undefined : this.#exchange.known(from);
        const by = peer ?? (had && from === undefined ? 'us' : 'somebody');
        if (this.#exchange.publish(halfOf(id), body, hops + 1, by, isHidden, nowMs)) published.push(rumor);
        // The log has its own copy.
        giveBack(body.buffer);
      }
    } catch (error) {
      this.withdraw(published);
      throw error instanceof RangeError
        ? overloaded('publish', 'Too many rumors wait for the disk. Publish again later.', rumors.length)
        : error;
    }
  }

  withdraw(rumors: readonly PublishEffect[]): void {
    for (const { id } of rumors) this.#exchange.withdraw(halfOf(id));
  }

  /** A first answer. */
  answer(subscriber: Subscriber, { id, body, hops }: Extract<Effect, { type: 'answer' }>): void {
    const to = this.#exchange.known(subscriber.peer);
    if (to !== undefined && !this.#exchange.firstAnswer(to, halfOf(id), body, hops)) subscriber.tooSlow();
    this.#port.scheduleTurn();
  }

  relay({ maxHops, isSilent, isDiscreet, isPublic }: Extract<Effect, { type: 'relay' }>): void {
    Object.assign(this.#exchange, {
      maxRelayHops: maxHops,
      isSilent,
      isDiscreet,
      isPublic: isPublic && this.#port.keepsRumors,
    });
    this.#port.scheduleTurn();
  }

  /** Tells the app of a publication, once we know whom it was sent to. */
  published(report: PublishedReport): void {
    if (report.rumor.passed) return this.#port.report(report);
    this.#published.push(report);
    this.#port.scheduleTurn();
  }

  seen(id: RumorId): Seen | undefined {
    const seen = this.#port.store.seen(id);
    const reach = this.#exchange.reachOf(halfOf(id));
    if (reach < 0) return seen;
    return {
      hops: Math.max(reach, seen?.hops ?? 0),
      delivered: seen?.delivered === true,
      relayed: reach > 0 || seen?.relayed === true,
    };
  }

  tellers(id: RumorId): readonly PeerId[] {
    const peers = this.routeOf(id)?.peers ?? [];
    return peers.filter(({ state }) => state === 'had').map(({ peer }) => peer);
  }

  // For people.

  /** The way of a rumor; `undefined`: it is not among the newest. @param id at least its first 32 digits */
  routeOf(id: string): RumorRoute | undefined {
    return this.#exchange.routeOf(halfOf(id));
  }

  /** The peers that get a rumor which waits for a proxy. */
  waitingFor(): readonly PeerExplanation[] {
    return waitingFor(this.#exchange.peers);
  }

  /** Calls back for each step of each rumor. `undefined`: no more. */
  trace(show: ((step: Trace) => void) | undefined): void {
    this.#exchange.trace =
      show &&
      ((type, id, { id: of }, hops, isCopy) => {
        const step = { idStart: readHex(id, 0, HALF_ID_BYTES), peer: of as PeerId };
        if (type === 'came') show({ type, ...step, hops, isCopy });
        else if (type === 'went') show({ type, ...step, hops });
        else show({ type, ...step });
      });
  }

  get metrics(): readonly PeerMetrics[] {
    return metricsOf(this.#exchange.peers);
  }

  // For peers.

  /** Our user added a peer, or dropped it. */
  setPal(peer: PeerId, isPal: boolean): void {
    if (this.#port.keepsRumors) this.#exchange.setPal(peer, isPal);
  }

  /**
   * The agent is about to greet a subscriber. The subscription begins here, since the log grows until that event is on
   * disk. A pal also gets the rumors that still wait for the agent. For a stranger, those may be private.
   */
  admit(subscriber: Subscriber): void {
    const exchange = this.#exchange;
    this.#greetedTo.set(subscriber, this.#port.isTarget(subscriber.peer) ? exchange.knownToApp : exchange.last);
  }

  /** A peer listens to us. */
  startSending(subscriber: Subscriber): void {
    const peer = this.#peer(subscriber.peer);
    // Its last subscription counts.
    const before = this.#exchangePort.subscribers.get(peer);
    this.#exchangePort.subscribers.set(peer, subscriber);
    before?.end('replaced');
    this.#disconnected.returned(subscriber.peer);
    this.#exchange.startSending(peer, this.#port.clock.now(), this.#greetedTo.get(subscriber));
    subscriber.receipts = (frame) => {
      this.#exchange.receiveReply(peer, frame);
      this.#port.scheduleTurn();
    };
    subscriber.onDrained = () => {
      this.#exchange.drained(peer);
      this.#port.scheduleTurn();
    };
    subscriber.onEnd((how) => {
      if (this.#exchangePort.subscribers.get(peer) !== subscriber) return;
      this.#exchangePort.subscribers.delete(peer);
      if (how === 'kicked' && this.#isReady) this.#exchange.endDurableSubscription(peer);
      const lacking = how === 'cut' ? this.#exchange.unacknowledged(this.#exchange.last).get(peer) : undefined;
      if (lacking !== undefined) this.#disconnected.add(subscriber.peer, lacking, this.#port.clock.now());
      this.#exchange.stopSending(peer, this.#port.clock.now());
      this.#port.scheduleTurn();
    });
    this.#port.scheduleTurn();
  }

  /** We listen to a peer. */
  startReceiving(id: PeerId, watch: RemoteWatch): void {
    const peer = this.#peer(id);
    this.#exchangePort.watches.set(peer, watch);
    this.#exchange.startReceiving(peer, this.#port.clock.now());
  }

  stopReceiving(id: PeerId, watch: RemoteWatch): void {
    const peer = this.#exchange.known(id);
    if (peer === undefined || this.#exchangePort.watches.get(peer) !== watch) return;
    this.#exchangePort.watches.delete(peer);
    this.#exchange.stopReceiving(peer, this.#port.clock.now());
    this.#port.scheduleTurn();
  }

  /** A frame of rumors. @throws RangeError when no honest peer sends it, or there is no room for it */
  receive(id: PeerId, frame: Uint8Array): void {
    const peer = this.#exchange.known(id);
    if (peer === undefined) return;
    this.#port.scheduleTurn();
    this.#exchange.receive(peer, frame, this.#port.clock.now());
    if (this.#exchange.isUseless(peer)) this.#port.useless(id);
    const silent = this.#exchange.silentPeers();
    if (silent.length > 0) this.#port.silent(silent.map((each) => each.id as PeerId));
  }

  #peer(id: PeerId): Peer {
    return this.#exchange.peer(id, this.#port.isTarget(id));
  }

  // Turns.

  /** Gives the store what is new in the log, and how far the agent is with it. */
  write(): void {
    const { handed } = this.#exchange;
    const rumors = this.#exchange.record();
    if (!this.#port.keepsRumors) return this.#passThrough(rumors.length > 0);
    const isHandedOn = handed !== this.#savedHanded && this.#isReady;
    if (rumors.length === 0 && !isHandedOn) return;
    const { name } = this.#port.runner;
    if (rumors.length > 0) {
      // After a failure the same parts are written again, and nothing newer.
      if (this.#copyForward?.state === 'copying' && this.#copyForward.numbers.length === 0 && !this.#hasFailed)
        this.#copyForward.state = 'writing';
      this.#isWriting = true;
      this.#hasFailed = false;
    }
    if (isHandedOn) this.#savedHanded = handed;
    this.#port.store.append(
      { agent: name, ...(isHandedOn && { handed }), ...(rumors.length > 0 && { rumors }) },
      (error, rumorsAt) => {
        if (rumors.length > 0) this.#wrote(error, rumorsAt);
      },
    );
  }

  /** Rumors leave once the events that published them are on disk. */
  #passThrough(isNew: boolean): void {
    if (!isNew) return;
    this.#isWriting = true;
    void this.#port.store.flush().then(() => this.#wrote(undefined, 0));
  }

  #wrote(error: Error | undefined, rumorsAt: number | undefined): void {
    this.#isWriting = false;
    if (error === undefined && rumorsAt !== undefined) {
      this.#exchange.wrote(rumorsAt);
      this.#checkpoint(CHECKPOINT_EVERY);
      // Browsers take a while to write, and more may have come meanwhile.
      if (this.#exchange.hasUnwritten) this.#port.scheduleTurn();
      if (this.#copyForward?.state === 'writing') {
        this.#copyForward.state = 'done';
        this.#port.scheduleTurn();
      }
      // At once, so that an agent whose event is in the same write knows where its rumor went.
      this.serve();
    } else {
      this.#exchange.failed();
      this.#hasFailed = true;
      if (this.#copyForward?.state === 'writing') this.#copyForward.state = 'copying';
      this.#alarm.set(this.#port.clock.now() + RETRY_MS);
    }
  }

  /** @returns whether a checkpoint waits for the next {@link write} */
  #checkpoint(leastRumors: number): boolean {
    const { keepsRumors, limits } = this.#port;
    return keepsRumors && this.#exchange.checkpoint(leastRumors, limits.maxPayloadWindowBytes * CHECKPOINT_SHARE);
  }

  /** Writes to peers, then hands rumors to the agent. */
  serve(): void {
    if (!this.#isReady) return;
    const { clock } = this.#port;
    const nowMs = clock.now();
    this.#alarm.set(nowMs + this.#exchange.serve(nowMs));
    if (!this.#isWriting && this.#published.length > 0) {
      const isFollowed = this.#port.isFollowed();
      for (const report of this.#published.splice(0)) this.#port.report(isFollowed ? this.#complete(report) : report);
    }
    this.#exchangePort.reportLag();
    const { handed } = this.#exchange;
    if (handed !== this.#savedHanded && this.#port.keepsRumors) this.#port.scheduleTurn();
    const upTo = this.#exchangePort.isStuck ? Infinity : handed;
    const over = this.#barriers.filter(({ number }) => number <= upTo);
    this.#barriers = this.#barriers.filter(({ number }) => number > upTo);
    for (const { done } of over) done();
    for (const flush of this.#flushes) if (flush.advance() && this.#flushes.delete(flush)) flush.done();
  }

  #complete({ type, rumor }: PublishedReport): Report {
    const sent: PeerId[] = [];
    const refused = [...rumor.refused];
    // With `pass` on, it leaves a little later.
    const peers = this.routeOf(rumor.id)?.peers ?? (rumor.known ? [] : this.waitingFor());
    for (const { peer, state } of peers) {
      if (state === 'sent' || state === 'has') sent.push(peer);
      else if (state === 'waiting') refused.push({ peer, reason: 'owed' });
    }
    return { type, rumor: { ...rumor, sent, refused } };
  }

  /**
   * Copies the rumors that pals or the agent still need from the part of the journal before `position`.
   * @returns whether they are on disk, so that the part can go
   */
  saveBefore(position: number): boolean {
    if (!this.#port.keepsRumors) return true;
    if (this.#copyForward?.position !== position) {
      this.#exchange.newFile();
      this.#copyForward = {
        position,
        numbers: [...this.#exchange.neededBefore(position, this.#port.limits.maxPayloadWindowBytes * RETAINED_SHARE)],
        state: 'copying',
      };
      this.#port.scheduleTurn();
    }
    const { numbers, state } = this.#copyForward;
    while (numbers.length > 0 && this.#exchange.rewrite(numbers[0]!)) numbers.shift();
    return state === 'done' || (numbers.length === 0 && !this.#isWriting && !this.#exchange.hasUnwritten);
  }
}

const half = new Uint8Array(HALF_ID_BYTES);

/** The half of an id that frames and logs have, until the next call. */
function halfOf(id: string): Uint8Array {
  writeHex(id, half, 0, HALF_ID_BYTES);
  return half;
}
