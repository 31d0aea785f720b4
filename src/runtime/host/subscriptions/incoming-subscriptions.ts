/** Incoming subscriptions to this node's agents, from peers, other local agents and the app. */
import type { PeerId } from '../../../base/ids.ts';
import { FactBacklog } from './fact-backlog.ts';
import type { OutgoingFact } from './outgoing-fact.ts';

/** Why a fact was not sent. */
export type Unsent = 'slow-reader' | 'too-large';

/**
 * Why a subscription ended. `left`: the subscriber left. `cut`: its link closed. `kicked`: the agent ended or refused
 * it. `slow-reader`: too many facts waited for it.
 */
export type Ending = 'left' | 'cut' | 'kicked' | 'slow-reader';

/** Where a subscriber's facts go. */
export interface FactSink {
  /**
   * Sends a fact to the subscriber.
   * @returns `undefined` on success, otherwise the reason why the fact was not sent
   */
  fact(fact: OutgoingFact): Unsent | undefined;
  /**
   * Sends a frame of rumors, which is valid only until the call returns. Only peers receive rumors.
   * @returns `false` if the link is now full
   */
  rumors?(frame: Uint8Array): boolean;
  kicked(reason: string): void;
}

/** One subscription: `asked` until the agent's answer is committed, then `open` until it ends. */
export class Subscriber {
  readonly peer: PeerId;
  readonly path: string;
  readonly sink: FactSink;
  readonly #backlog: FactBacklog;
  #state: 'asked' | 'open' | 'ended' = 'asked';
  /** Facts that wait for room on the link, in order. */
  #waiting: OutgoingFact[] = [];
  #endings: ((how: Ending) => void)[] = [];
  #ending: Ending = 'left';
  #afterBacklog: (() => void)[] = [];
  /**
   * A token for the run of the agent that accepted the subscription. If the agent has restarted since, the token
   * differs, and its `onLeave` is not called.
   */
  acceptedBy: object | undefined;
  /** When a peer's watch arrived, in ms since 1970. A refused one may be served again much later. */
  askedMs = 0;
  /** Receives the subscriber's frames of Acks and Wants. */
  receipts: (frame: Uint8Array) => void = () => undefined;
  /** Called when the link has room again. */
  onDrained: () => void = () => undefined;

  /**
   * @param backlog the byte budget for facts that wait while the link is full. It is needed only if `sink`, which sends
   *   the facts, can refuse one because the link is full
   */
  constructor(peer: PeerId, path: string, sink: FactSink, backlog: FactBacklog = new FactBacklog(0)) {
    this.peer = peer;
    this.path = path;
    this.sink = sink;
    this.#backlog = backlog;
  }

  get ended(): boolean {
    return this.#state === 'ended';
  }

  /** The number of facts that wait for room on the link. */
  get unsent(): number {
    return this.#waiting.length;
  }

  get isRemote(): boolean {
    return this.sink.rumors !== undefined;
  }

  /** Sends a fact, or queues it while the link is full. Facts are dropped unless the subscription is open. */
  give(fact: OutgoingFact): void {
    if (
      this.#state !== 'open' ||
      (this.#waiting.length === 0 && this.sink.fact(fact) !== 'slow-reader') ||
      fact.payload === undefined
    )
      return;
    if (this.#backlog.add(fact)) this.#waiting.push(fact);
    else this.tooSlow();
  }

  /** Ends the subscription, because too much data waits for the subscriber. */
  tooSlow(): void {
    this.#end('slow-reader', 'slow-reader');
  }

  /** Sends the queued facts, now that the link has room again. */
  drained(): void {
    let sent = 0;
    while (sent < this.#waiting.length && this.sink.fact(this.#waiting[sent]!) !== 'slow-reader') sent += 1;
    for (const fact of this.#waiting.splice(0, sent)) this.#backlog.remove(fact);
    if (this.#waiting.length === 0) this.#backlogGone();
    this.onDrained();
  }

  /** Calls back once no fact waits for the link, or the subscription has ended. */
  afterBacklog(done: () => void): void {
    if (this.#waiting.length === 0) done();
    else this.#afterBacklog.push(done);
  }

  #backlogGone(): void {
    for (const done of this.#afterBacklog.splice(0)) done();
  }

  /** Opens the subscription once the agent has accepted it. Does nothing if it ended meanwhile. */
  open(): void {
    if (this.#state === 'asked') this.#state = 'open';
  }

  /** Ends the subscription. With a reason, the subscriber receives a kick. Idempotent. */
  end(kickReason?: string): void {
    this.#end(kickReason === undefined ? 'left' : 'kicked', kickReason);
  }

  /** Ends the subscription, because its link has closed. */
  cut(): void {
    this.#end('cut');
  }

  /** Refuses a subscription that was already accepted: the subscriber receives a kick, and the agent its `onLeave`. */
  refuseLate(reason: string): void {
    this.#end('left', reason);
  }

  /** Ends a subscription that the agent refused, so `onLeave` is not called. */
  refuse(): void {
    this.#end('kicked');
  }

  #end(how: Ending, kickReason?: string): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    for (const fact of this.#waiting.splice(0)) this.#backlog.remove(fact);
    this.#backlogGone();
    this.#ending = how;
    if (kickReason !== undefined) this.sink.kicked(kickReason);
    for (const ending of this.#endings.splice(0)) ending(how);
  }

  /** Calls back when the subscription ends, or at once if it has already ended. */
  onEnd(ending: (how: Ending) => void): void {
    if (this.#state === 'ended') ending(this.#ending);
    else this.#endings.push(ending);
  }
}

/** The subscribers of one agent, by path. */
export class Subscriptions {
  readonly #byPath = new Map<string, Set<Subscriber>>();

  add(subscriber: Subscriber): void {
    if (subscriber.ended) return;
    const { path } = subscriber;
    const set = this.#byPath.get(path) ?? new Set();
    this.#byPath.set(path, set.add(subscriber));
    subscriber.onEnd(() => {
      set.delete(subscriber);
      if (set.size === 0 && this.#byPath.get(path) === set) this.#byPath.delete(path);
    });
  }

  /** The subscribers for whom facts wait, since their link is full. */
  get behind(): readonly Subscriber[] {
    return [...this.#byPath.values()].flatMap((set) => [...set].filter(({ unsent }) => unsent > 0));
  }

  get remote(): readonly Subscriber[] {
    return [...this.#byPath.values()].flatMap((set) => [...set].filter(({ isRemote }) => isRemote));
  }

  /** Whether a peer subscribes to one of these paths, or has asked to. */
  hasRemote(paths: readonly string[]): boolean {
    for (const path of paths) for (const { isRemote } of this.#byPath.get(path) ?? []) if (isRemote) return true;
    return false;
  }

  /** Sends a fact to the subscribers of these paths. */
  give(paths: readonly string[], fact: OutgoingFact): void {
    for (const path of paths) for (const subscriber of this.#byPath.get(path) ?? []) subscriber.give(fact);
  }

  /** Ends the subscriptions of one peer, or of all, to these paths. */
  kick(paths: readonly string[], peer: PeerId | undefined, reason: string): void {
    for (const path of paths) {
      for (const subscriber of [...(this.#byPath.get(path) ?? [])]) {
        if (peer === undefined || subscriber.peer === peer) subscriber.end(reason);
      }
    }
  }

  kickAll(reason: string): void {
    this.kick([...this.#byPath.keys()], undefined, reason);
  }
}
