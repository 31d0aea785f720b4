/**
 * The states of an agent's event loop. The *phase* says whether it handles events:
 *
 *     phase        entered when                                   handles                 left for
 *     running                                                     each event
 *     awaiting     a handler has returned a promise               the calls that pass it  running, once that settles
 *     passing      an app's wrapper has made such a call wait     none                    either, likewise
 *     restarting   a write, a read or a dirty event has failed    none                    running, with `onLoad` first
 *     stopped      `stop`                                         none                    never
 *
 * A target with `waits` stays `running` while its handler has a message. Only the *delivery* waits, and with it the
 * events for which `followsDelivery` holds. The others pass them:
 *
 *     none  ->  handling  ->  settled  ->  none
 *               the promise   the handler's replies are queued. The delivery ends once they have been handled
 *
 * Each state but `running`, `stopped` and `none` has one timeout. A reset, as at a restart or a stop, abandons all
 * waits, and their late results are dropped. Sans-I/O.
 */
import type { Clock } from '../../../base/clock.ts';

type Phase = 'running' | 'awaiting' | 'passing' | 'restarting' | 'stopped';
type Waiting = 'awaiting' | 'passing' | 'restarting' | 'handling';

/** Callbacks for a wait that does not end normally. */
export interface WaitEnd {
  /** Called at the timeout, once the state has been left. */
  readonly late: () => void;
  /** The agent has stopped or restarted meanwhile. */
  abandoned?(why: Error): void;
}

interface Wait extends WaitEnd {
  readonly state: Waiting;
  arm(): () => void;
  cancel(): void;
  /** Set once a delivery has settled. */
  resume?: () => void;
}

export class RunnerState {
  readonly #clock: Clock;
  readonly #waits: { phase?: Wait | undefined; passing?: Wait | undefined; delivery?: Wait | undefined } = {};
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get phase(): Phase {
    const wait = this.#waits.passing ?? this.#waits.phase;
    return this.#isStopped ? 'stopped' : ((wait?.state as Phase | undefined) ?? 'running');
  }

  get delivery(): 'none' | 'handling' | 'settled' {
    const { delivery } = this.#waits;
    return delivery === undefined ? 'none' : delivery.resume === undefined ? 'handling' : 'settled';
  }

  /** @returns the function that leaves the state and then calls `act`. It does nothing if the wait is over */
  enter(state: Waiting, timeoutMs: number, end: WaitEnd): (act: () => void) => void {
    const key = state === 'handling' ? 'delivery' : state === 'passing' ? state : 'phase';
    const leave = (act: () => void): void => {
      if (this.#waits[key] !== wait) return;
      this.#waits[key] = undefined;
      wait.cancel();
      act();
    };
    // A delivery that has settled waits only for a long queue, so its handler is not late.
    const expire = (): void => (wait.resume === undefined ? leave(wait.late) : wait.resume());
    const arm = (): (() => void) => this.#clock.after(timeoutMs, expire);
    const wait: Wait = (this.#waits[key] = { ...end, state, arm, cancel: arm() });
    return key !== 'delivery' ? leave : (act) => void (wait.resume = () => leave(act));
  }

  /** Ends a delivery that has settled. @returns whether there was one */
  endDelivery(): boolean {
    const resume = this.#waits.delivery?.resume;
    resume?.();
    return resume !== undefined;
  }

  /** Starts the timeout of the running handler anew. */
  renew(): void {
    const wait = this.#waits.delivery ?? this.#waits.phase;
    wait?.cancel();
    if (wait !== undefined) wait.cancel = wait.arm();
  }

  abandon(why: Error): void {
    for (const key of ['phase', 'passing', 'delivery'] as const) {
      const wait = this.#waits[key];
      this.#waits[key] = undefined;
      wait?.cancel();
      wait?.abandoned?.(why);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}
