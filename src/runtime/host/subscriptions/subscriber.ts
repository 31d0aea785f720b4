/**
 * The subscribers of our agents: peers, other agents on this node, and the app.
 */
import type { PeerId } from '../../../base/ids.ts';
import { FactBacklog } from './backlog.ts';
import type { OutgoingFact } from './outgoing-fact.ts';

/** Why a fact was not sent. */
export type Unsent = 'slow-reader' | 'too-large';

/**
 * `left`: by the subscriber. `cut`: with its link. `kicked`: by our agent, which may also have refused it.
 * `slow-reader`: too many facts waited for it.
 */
export type Ending = 'left' | 'cut' | 'kicked' | 'slow-reader';

/** Where a subscriber's facts go. */
export interface FactSink {
  /** @returns `undefined` if it sent the fact */
  fact(fact: OutgoingFact): Unsent | undefined;
  /**
   * Sends a frame of rumors, which is valid until the call returns. Only peers get rumors.
   * @returns `false` if the link is full now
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
  /** The agent's run that accepted it, and gets its `onLeave`. */
  acceptedBy: object | undefined;
  /** Gets the subscriber's answers to rumors. */
  receipts: (frame: Uint8Array) => void = () => undefined;
  /** Called when the link has room again. */
  onDrained: () => void = () => undefined;

  /** @param backlog needed if the sink can answer `slow-reader` */
  constructor(peer: PeerId, path: string, sink: FactSink, backlog: FactBacklog = new FactBacklog(0)) {
    this.peer = peer;
    this.path = path;
    this.sink = sink;
    this.#backlog = backlog;
  }

  get ended(): boolean {
    return this.#state === 'ended';
  }

  /** Sends a fact. Facts from before the answer to the watch are not for it. */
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

  /** Ends it, because too much waits for it. */
  tooSlow(): void {
    this.#end('slow-reader', 'slow-reader');
  }

  /** The link has room again. */
  drained(): void {
    let sent = 0;
    while (sent < this.#waiting.length && this.sink.fact(this.#waiting[sent]!) !== 'slow-reader') sent += 1;
    for (const fact of this.#waiting.splice(0, sent)) this.#backlog.remove(fact);
    this.onDrained();
  }

  /** The agent accepted it. Does nothing if it ended meanwhile. */
  open(): void {
    if (this.#state === 'asked') this.#state = 'open';
  }

  /** Ends it. With a reason, the other side gets a kick. Later calls do nothing. */
  end(kickReason?: string): void {
    this.#end(kickReason === undefined ? 'left' : 'kicked', kickReason);
  }

  /** Its link has ended. */
  cut(): void {
    this.#end('cut');
  }

  /** The agent refuses it after it had accepted it: the other side gets a kick, and the agent its `onLeave`. */
  refuseLate(reason: string): void {
    this.#end('left', reason);
  }

  /** The agent refused it, so `onLeave` is not called. */
  refuse(): void {
    this.#end('kicked');
  }

  #end(how: Ending, kickReason?: string): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    for (const fact of this.#waiting.splice(0)) this.#backlog.remove(fact);
    this.#ending = how;
    if (kickReason !== undefined) this.sink.kicked(kickReason);
    for (const ending of this.#endings.splice(0)) ending(how);
  }

  /** Calls back when it ends, or at once if it has ended. */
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
