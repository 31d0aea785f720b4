/**
 * The barriers in one agent's event queue. The agent handles no event behind a barrier before that opens, also across a
 * restart, so the queue has reached at most one that is closed. The first two kinds keep an app's calls and the changes
 * of trust in the program's order, and trust-order.ts has the other side.
 *
 *     kind      opens once
 *     change    the friend graph has applied the change
 *     drain     the earlier events are on disk, and their messages have left
 *     read      the earlier events are on disk, and the callback has settled
 */
import type { PeerId } from '../../../base/ids.ts';
import { isOwnCall, type AgentInput, type EventCallback } from './event.ts';
import type { EventQueue } from './event-queue.ts';

export interface QueueBarriersPort {
  readonly our: PeerId;
  readonly queue: Pick<EventQueue, 'lastOwnCall' | 'has'>;
  enqueue(event: AgentInput): void;
  /** The event whose handler runs, or ran last. */
  current(): AgentInput | undefined;
  scheduleTurn(): void;
  /** Calls back once the messages of this turn have left. */
  afterTurn(done: () => void): void;
}

interface Barrier {
  readonly kind: 'change' | 'drain' | 'read';
  isOpen: boolean;
}

interface ChangeBarrier extends Barrier {
  change: Promise<void>;
  /** The last call of the app that precedes the barrier. */
  readonly lastCall: AgentInput | undefined;
  /** The event that was current when the program asked for the change. */
  askedIn: AgentInput | undefined;
}

interface BarrierOptions {
  readonly answer?: EventCallback;
  /** Called as the queue reaches the barrier. */
  readonly act?: () => void;
  readonly overtakes?: boolean;
  readonly endsCall?: boolean;
}

export class QueueBarriers {
  readonly #port: QueueBarriersPort;
  /** The closed barrier that the queue has reached. */
  #reached: Barrier | undefined;
  /** That of the newest change, until it opens. */
  #newest: ChangeBarrier | undefined;
  /** The barriers of trust so far, and those of them that the queue has yet to get past. */
  #count = 0;
  #pending = 0;

  constructor(port: QueueBarriersPort) {
    this.#port = port;
  }

  /** The kind of the barrier at which the queue waits. */
  get reached(): Barrier['kind'] | undefined {
    return this.#reached?.kind;
  }

  get count(): number {
    return this.#count;
  }

  /** Whether a change of trust or of the config is on its way. */
  get isPending(): boolean {
    return this.#pending > 0 || (this.#reached !== undefined && this.#reached.kind !== 'read');
  }

  get isChanging(): boolean {
    return this.#newest !== undefined;
  }

  /** Whether a change is on its way, and the app has made no call since. A further change shares its barrier. */
  get isCovered(): boolean {
    const call = this.#port.queue.lastOwnCall;
    return this.#newest !== undefined && (call === undefined || call === this.#newest.lastCall);
  }

  /** Makes later events wait for `change`, which settles after all earlier changes, and never rejects. */
  awaitChange(change: Promise<void>): void {
    const shared = this.isCovered ? this.#newest : undefined;
    const lastCall = this.#port.queue.lastOwnCall;
    const barrier = shared ?? { kind: 'change', change, lastCall, askedIn: undefined, isOpen: false };
    barrier.change = change;
    barrier.askedIn = this.#port.current();
    this.#newest = barrier;
    if (shared === undefined) this.#enqueue(barrier);
    void change.then(() => barrier.change === change && this.#open(barrier));
  }

  /**
   * Makes later events wait until the earlier ones are on disk, and their messages have left.
   * @param endsCall the barrier follows a `configure`, and passes a waiting handler with it
   */
  drain(endsCall = false): void {
    const barrier: Barrier = { kind: 'drain', isOpen: false };
    this.#enqueue(barrier, { answer: () => this.#port.afterTurn(() => this.#open(barrier)), endsCall });
  }

  /** Calls back between the app's earlier calls and its later ones. @returns the barrier's event */
  inTurn(act: () => void): AgentInput {
    return this.#enqueue({ kind: 'change', isOpen: true }, { act });
  }

  /**
   * Makes later events wait while `read` runs, which begins once all earlier events are on disk.
   * @param overtakes does not wait for the deliveries to a target, which later own events would pass
   */
  async whileReading<T>(read: () => Promise<T>, overtakes = false): Promise<T> {
    const barrier: Barrier = { kind: 'read', isOpen: false };
    try {
      await new Promise((answer) => this.#enqueue(barrier, { answer, overtakes }));
      return await read();
    } finally {
      this.#open(barrier);
    }
  }

  /**
   * Serves `CallOrder.earlierCalls`. A handler's messages are made when it returns, and so are later than the
   * change. The exception is an event that was due before an earlier call, which must not wait.
   */
  get changeBeforeEffects(): Promise<void> | undefined {
    if (this.#newest === undefined) return undefined;
    const { change, lastCall, askedIn } = this.#newest;
    const event = this.#port.current();
    if (event === undefined || event === askedIn) return change;
    return isOwnCall(event, this.#port.our) || (lastCall && this.#port.queue.has(lastCall)) ? undefined : change;
  }

  #enqueue(barrier: Barrier, { answer, act, overtakes = true, endsCall = false }: BarrierOptions = {}): AgentInput {
    const [src, isOfTrust] = [this.#port.our, barrier.kind !== 'read'];
    const before = (): void => {
      this.#reached = barrier.isOpen ? undefined : barrier;
      this.#pending -= Number(isOfTrust);
      act?.();
    };
    this.#count += Number(isOfTrust);
    this.#pending += Number(isOfTrust);
    const event = {
      handler: 'barrier',
      overtakes,
      isOfTrust,
      endsCall,
      src,
      before,
      ...(answer && { answer }),
    } as const;
    this.#port.enqueue(event);
    return event;
  }

  #open(barrier: Barrier): void {
    barrier.isOpen = true;
    if (this.#newest === barrier) this.#newest = undefined;
    if (this.#reached !== barrier) return;
    this.#reached = undefined;
    this.#port.scheduleTurn();
  }
}
