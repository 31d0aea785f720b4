/** Implements the callbacks of one agent's exchange on the store, the links and the agent's runner. I/O adapter. */
import type { ReadRumor, Report } from '../../../base/agent.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Exchange, ExchangeIo } from '../../exchange/exchange.ts';
import type { Peer } from '../../exchange/peer-cursor-and-windows.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { Store } from '../../../store/store.ts';
import type { AgentRunner } from '../agent/runner.ts';
import type { Subscriber } from '../subscriptions/incoming-subscriptions.ts';
import type { RemoteWatch } from '../../broadcast/remote-agent-interfaces.ts';
import type { CrashLoopGuard } from './crash-loop-guard.ts';

export interface AgentRumorsPort {
  readonly clock: Clock;
  readonly store: Store;
  readonly limits: NodeLimits;
  readonly runner: AgentRunner;
  readonly replay: CrashLoopGuard;
  /** Whether rumors are stored. If not, nothing about them reaches the disk. */
  readonly keepsRumors: boolean;
  /** Forwarded rumors of this many bytes or more are offered before they are sent. */
  readonly offerFromBytes: number;
  /** Requests a turn for the agent. */
  scheduleTurn(): void;
  /** Whether rumors are retained for the peer while it is offline, which holds for a pal that the user added. */
  isTarget(peer: PeerId): boolean;
  /** Reports that `count` rumors were evicted from the topic's log before the pal `peer` received them. */
  lost(peer: PeerId, count: number): void;
  /** The peer has offered too many rumors that have not arrived yet, and must be disconnected. */
  tooManyOffers(peer: PeerId): void;
  /** Reports that most of the peer's recent traffic is spam, so that the overlay drops the peer. */
  useless(peer: PeerId): void;
  /** Reports neighbours that forward almost nothing, longest-known first, so that the overlay can replace one. */
  silent(peers: readonly PeerId[]): void;
  /**
   * Whether the app subscribes to reports of its rumors, such as `published$`. If not, the recipients of a published
   * rumor need not be listed, which would cost a pass over all peers.
   */
  isFollowed(): boolean;
  report(report: Report): void;
}

export class ExchangeIoAdapter implements ExchangeIo<ReadRumor> {
  exchange!: Exchange<ReadRumor>;
  /** The peers' subscriptions to this node. `watches` has this node's subscriptions to peers. */
  readonly subscribers: Map<Peer, Subscriber> = new Map();
  readonly watches: Map<Peer, RemoteWatch> = new Map();
  /**
   * Rumors up to this number arrived before this process began. One of them may have crashed the previous process, so
   * they are delivered through crash-loop-guard.ts, which skips a rumor that does so repeatedly.
   */
  replayUntil = 0;
  /**
   * True if the last delivered rumor was a method call on a logged object whose log of calls is full. That rumor and
   * all subsequent ones wait for the next start, in the journal or at their senders.
   */
  isStuck = false;
  readonly #port: AgentRumorsPort;
  #lagged = 0;
  /**
   * `#isDone`: the agent has handled the last delivered rumor. `#isLate`: `deliver` returned before that happened, so
   * the exchange is waiting to be told when the agent finishes.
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
    // A rumor from before a restart is counted on disk, in advance, as having crashed the process. Clear that count:
    // this rumor stays undelivered only because it is a call on a logged object whose log of calls has reached its size
    // limit.
    this.#port.replay.end();
    const reason = 'calls of others wait until a start with a higher limits.maxSavedBytes';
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
   * Reports how many rumors were evicted from the topic's log since the last report before the agent, being too slow,
   * had received them.
   */
  reportLag(): void {
    if (this.#lagged > 0)
      this.#port.report({
        type: 'event',
        event: { name: 'lagged', count: this.#lagged, reason: 'the agent is too far behind' },
      });
    this.#lagged = 0;
  }

  tooManyOffers(from: Peer): void {
    this.#port.tooManyOffers(from.id as PeerId);
  }
}
