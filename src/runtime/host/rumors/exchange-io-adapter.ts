/**
 * Connects one agent's exchange (the state machine that floods its rumors) to the rest of the node. It implements the
 * callbacks by which the exchange uses the store, sends frames to peers and delivers rumors to the agent. I/O adapter.
 */
import type { ReadRumor, Report } from '../../../base/agent.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Exchange, ExchangeIo } from '../../exchange/exchange.ts';
import type { Peer } from '../../exchange/peer.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { Store } from '../../../store/store.ts';
import type { AgentRunner } from '../agent/agent-runner.ts';
import type { Subscriber } from '../subscriptions/incoming-subscriptions.ts';
import type { RemoteWatch } from '../../broadcast/remote-agent-interfaces.ts';
import type { CrashLoopGuard } from './crash-loop-guard.ts';
import type { ObjectExchangeAdapter, ObjectExchangePort } from './object-exchange-adapter.ts';

export interface AgentRumorsPort extends ObjectExchangePort {
  readonly clock: Clock;
  readonly store: Store;
  readonly limits: NodeLimits;
  readonly runner: AgentRunner;
  readonly replay: CrashLoopGuard;
  /** Whether rumors are stored. If not, nothing about them reaches the disk. */
  readonly keepsRumors: boolean;
  /** Forwarded rumors of this many bytes or more are offered before they are sent. */
  readonly offerFromBytes: number;
  /**
   * Schedules the agent for the next turn of the event loop, in which it handles its queued events, writes its changes
   * to the journal and sends its rumors.
   */
  scheduleTurn(): void;
  /** Whether rumors are retained for the peer while it is offline, which holds for a pal that the user added. */
  isTarget(peer: PeerId): boolean;
  /** Reports that `count` rumors were evicted from the topic's log before the pal `peer` received them. */
  lost(peer: PeerId, count: number): void;
  /** Disconnects a peer that has broken the protocol. */
  misbehaved(peer: PeerId, reason: string): void;
  /**
   * Asks the topic's overlay to drop a peer that has lately sent mostly spam: rumors that fail validation, or that it
   * had already sent.
   */
  useless(peer: PeerId): void;
  /**
   * Reports neighbours that forward almost no rumors to this node, so that the HyParView overlay can replace one of
   * them with another peer. They are listed from the oldest neighbour to the newest.
   */
  silent(peers: readonly PeerId[]): void;
  /**
   * Whether the app subscribes to any of the streams that notify it of each rumor: `published$`, `received$` or
   * `relayed$`. If not, the recipients of a published rumor need not be listed, which would cost a pass over all peers.
   */
  isFollowed(): boolean;
  report(report: Report): void;
}

export class ExchangeIoAdapter implements ExchangeIo<ReadRumor> {
  exchange!: Exchange<ReadRumor>;
  object: ObjectExchangeAdapter | undefined;
  /** The peers' subscriptions to this node. `watches` has this node's subscriptions to peers. */
  readonly subscribers: Map<Peer, Subscriber> = new Map();
  readonly watches: Map<Peer, RemoteWatch> = new Map();
  /**
   * Rumors up to this number arrived before this process began. One of them may have crashed the previous process, so
   * they are delivered through crash-loop-guard.ts, which skips a rumor that does so repeatedly.
   */
  replayUntil = 0;
  /**
   * True if delivery of rumors to the agent has stopped. This happens when the agent is an object under `withGossip`
   * that logs its method calls, and a rumor carries a call that no longer fits within that log's size limit. That rumor
   * and all later ones stay in the journal or with their senders until the agent restarts.
   */
  isStuck = false;
  readonly #port: AgentRumorsPort;
  #lagged = 0;
  /**
   * Two flags that tell whether the agent handles a rumor synchronously. `#isDone` is set when the agent has finished
   * with the rumor that the method `deliver` last passed to it. `#isLate` is set when `deliver` returns. If the agent
   * finishes only after that, the exchange is waiting for it, and must be notified before it delivers the next rumor.
   */
  #isDone = false;
  #isLate = false;

  constructor(port: AgentRumorsPort) {
    this.#port = port;
  }

  remembers(bytes: Uint8Array, idAt: number): boolean {
    return this.#port.store.hasSeen(bytes, idAt);
  }

  read(
    bytes: Uint8Array,
    idAt: number,
    bodyAt: number,
    end: number,
    from: Peer | undefined,
    hops: number,
    isNew: boolean,
  ): ReadRumor | undefined {
    const peer = from?.id as PeerId | undefined;
    const rumor = this.#port.runner.read({ bytes, idAt, bodyAt, end, hops, from: peer, isNew });
    if (typeof rumor !== 'string') return rumor;
    this.#port.report({
      type: 'event',
      event: { name: 'bad-rumor', reason: rumor, ...(peer !== undefined && { peer }) },
    });
    return undefined;
  }

  send(to: Peer, frame: Uint8Array): boolean {
    return this.subscribers.get(to)?.sink.rumors?.(frame) ?? true;
  }

  reply(to: Peer, frame: Uint8Array): void {
    this.watches.get(to)?.receipts(frame);
  }

  deliver(rumor: ReadRumor, number: number, reach: number, from: Peer | undefined): boolean {
    const { runner } = this.#port;
    const peer = from?.id as PeerId | undefined;
    if (rumor.report !== undefined && number > this.replayUntil) this.#port.report(rumor.report);
    this.#isDone = this.#isLate = false;
    if (number > this.replayUntil) runner.deliverRumor(rumor, reach, peer, this.exchange.isDiscreet, this.#done);
    else void this.#replay(rumor, number, reach, peer);
    this.#isLate = true;
    return this.#isDone;
  }

  /**
   * Called when the agent has handled a rumor. All deliveries share this one function, because the exchange delivers
   * one rumor at a time.
   */
  readonly #done = (isStuck = false): void => {
    if (isStuck) return this.#stuck();
    this.#isDone = true;
    if (!this.#isLate) return;
    this.#isLate = false;
    this.exchange.handled();
    this.#port.scheduleTurn();
  };

  #stuck(): void {
    this.isStuck = true;
    // Before it delivers a rumor that is left over from before a restart, the node increments a crash counter on disk,
    // so that a rumor that keeps crashing the process is eventually skipped. Clear that counter, since this delivery
    // caused no crash. It failed only because the rumor is a method call on a replicated object whose call log is full.
    this.#port.replay.end();
    const reason = 'calls of others wait until a start with a higher limits.maxLogBytes or limits.maxSavedBytes';
    this.#port.report({ type: 'event', event: { name: 'incomplete', reason } });
    this.#port.scheduleTurn();
  }

  #replay(rumor: ReadRumor, number: number, reach: number, peer: PeerId | undefined): Promise<void> {
    const handOver = (over: () => void): void =>
      this.#port.runner.deliverRumor(rumor, reach, peer, this.exchange.isDiscreet, (isStuck) => {
        this.#done(isStuck);
        over();
      });
    return this.#port.replay.run(`rumor ${number}`, handOver, (count) => {
      this.object?.poisoned(rumor.id);
      this.#port.report({
        type: 'event',
        event: {
          name: 'poison',
          reason: 'set aside: the process died of it',
          count,
          detail: { id: rumor.id },
          ...(peer !== undefined && { peer }),
        },
      });
      this.#done();
    });
  }

  load(number: number, position: number, bytes: number): void {
    if (!this.#port.keepsRumors) return this.exchange.loaded(number, undefined);
    this.#port.store.readRumor(position, bytes, (record) => {
      this.exchange.loaded(number, record);
      this.#port.scheduleTurn();
    });
  }

  lost(to: Peer, count: number): void {
    this.#port.lost(to.id as PeerId, count);
    this.object?.lost(to.id as PeerId);
  }

  missed(from: Peer, count: number): void {
    this.#port.report({
      type: 'event',
      event: { name: 'missed', peer: from.id as PeerId, count, reason: 'they were gone when we came back' },
    });
  }

  lagged(): void {
    this.#lagged += 1;
  }

  /**
   * Emits a `lagged` event if the agent has missed rumors since the last call, with their number. An agent misses a
   * rumor if it is so slow that the rumor is evicted from the topic's log before the agent has received it.
   */
  reportLag(): void {
    if (this.#lagged === 0) return;
    this.object?.lost();
    this.#port.report({
      type: 'event',
      event: { name: 'lagged', count: this.#lagged, reason: 'the agent is too far behind' },
    });
    this.#lagged = 0;
  }

  tooManyOffers(from: Peer): void {
    this.#port.misbehaved(from.id as PeerId, 'too-many-offers');
  }
}
