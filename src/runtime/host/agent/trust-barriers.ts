/**
 * The barriers in one app's event queue that keep its calls and the changes of trust in the program's order. The app
 * handles no event behind a barrier before that opens. trust-order.ts has the other side.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isOwnCall, type AgentInput } from './event.ts';
import type { EventQueue } from './event-queue.ts';

export interface TrustBarriersPort {
  readonly our: PeerId;
  readonly queue: Pick<EventQueue, 'lastOwnCall' | 'hasOwnCall'>;
  enqueue(event: AgentInput): void;
  /** The event whose handler runs, or ran last. */
  current(): AgentInput | undefined;
  scheduleTurn(): void;
  /** Calls back once the messages of this turn have left. */
  afterTurn(done: () => void): void;
}

interface Barrier {
  /** The change of the friend graph that it waits for. Without one, it waits for the app's earlier events. */
  change?: Promise<void>;
  isOpen: boolean;
}

interface ChangeBarrier extends Barrier {
  change: Promise<void>;
  /** The last call of the app that precedes the barrier. */
  readonly lastCall: AgentInput | undefined;
  /** The event that was current when the program asked for the change. */
  askedIn: AgentInput | undefined;
}

export class TrustBarriers {
  readonly #port: TrustBarriersPort;
  /** The closed barrier that the queue has reached. */
  #reached: Barrier | undefined;
  /** That of the newest change, until it opens. */
  #newest: ChangeBarrier | undefined;

  constructor(port: TrustBarriersPort) {
    this.#port = port;
  }

  get isHolding(): boolean {
    return this.#reached !== undefined;
  }

  get isChanging(): boolean {
    return this.#newest !== undefined;
  }

  /** Whether the app waits for nothing but its own write. */
  get isDraining(): boolean {
    return this.#reached !== undefined && this.#reached.change === undefined;
  }

  /** Whether a change is on its way, and the app has made no call since. A further change shares its barrier. */
  get isCovered(): boolean {
    const call = this.#port.queue.lastOwnCall;
    return this.#newest !== undefined && (call === undefined || call === this.#newest.lastCall);
  }

  /** Makes later events wait for `change`, which settles after all earlier changes, and never rejects. */
  awaitChange(change: Promise<void>): void {
    const shared = this.isCovered ? this.#newest : undefined;
    const barrier = shared ?? { change, lastCall: this.#port.queue.lastOwnCall, askedIn: undefined, isOpen: false };
    barrier.change = change;
    barrier.askedIn = this.#port.current();
    this.#newest = barrier;
    if (shared === undefined) this.#enqueue(barrier);
    void change.then(() => barrier.change === change && this.#open(barrier));
  }

  /** Makes later events wait until the earlier ones are on disk, and their messages have left. */
  drain(): void {
    const barrier = { isOpen: false };
    this.#enqueue(barrier, () => this.#port.afterTurn(() => this.#open(barrier)));
  }

  /**
   * Implements `WrapperHost.trustChange`. A handler's messages are made when it returns, and so are later than the
   * change. The exception is an event that was due before an earlier call, which must not wait.
   */
  get changeBeforeEffects(): Promise<void> | undefined {
    if (this.#newest === undefined) return undefined;
    const { change, lastCall, askedIn } = this.#newest;
    const event = this.#port.current();
    if (event === undefined || event === askedIn) return change;
    return isOwnCall(event, this.#port.our) || (lastCall && this.#port.queue.hasOwnCall(lastCall)) ? undefined : change;
  }

  #enqueue(barrier: Barrier, answer?: () => void): void {
    const before = (): void => void (this.#reached = barrier.isOpen ? undefined : barrier);
    const src = this.#port.our;
    this.#port.enqueue({
      handler: 'barrier',
      overtakes: true,
      isOfTrust: true,
      src,
      before,
      ...(answer && { answer }),
    });
  }

  #open(barrier: Barrier): void {
    barrier.isOpen = true;
    if (this.#newest === barrier) this.#newest = undefined;
    if (this.#reached !== barrier) return;
    this.#reached = undefined;
    this.#port.scheduleTurn();
  }
}
