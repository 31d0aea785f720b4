/**
 * Listens to a target of `events` while its app does not run, so that no event falls between two nodes. The agent
 * inside `withGossip` gets a run without a network, whose publications wait for the next real one. Each of the two
 * runs takes over within the task in which the other ends.
 */
import type { Agent, AgentEvent, Bowl, Effect, Effects, MarkedData, Sign } from '../../base/agent.ts';
import { systemClock } from '../../base/clock.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { sizeOf, UnreadQueue } from '../../base/util/unread-queue.ts';
import { CLOSING_WIRE } from '../../marks/reserved-paths.ts';
import { TASK_MARK } from '../../wrapper/intercept/interception.ts';

const CLOSING: Sign = { type: 'fact', mark: 'closing', data: null };

export interface StandbyPort {
  readonly name: string;
  readonly limits: NodeLimits;
  /** The number of waiting events has changed. */
  changed(): void;
  report(event: AgentEvent): void;
}

export class TargetStandby {
  /** The agent for `node.run`. */
  readonly agent: Agent;
  readonly #given: Agent;
  readonly #inner: Agent;
  readonly #port: StandbyPort;
  readonly #waiting: UnreadQueue<Effect>;
  /** Set while the standby listens. */
  #bowl: Bowl | undefined;
  #isEnded = false;

  /** @param inner the agent that `given` wraps */
  constructor(given: Agent, inner: Agent, port: StandbyPort) {
    this.#given = given;
    this.#inner = inner;
    this.#port = port;
    this.#waiting = new UnreadQueue<Effect>(port.limits, sizeOf);
    this.agent = {
      ...given,
      onInit: (bowl) => this.#start('onInit', bowl),
      onLoad: (bowl) => this.#start('onLoad', bowl),
      onAgent: (wire, sign, bowl) => (wire === CLOSING_WIRE ? this.#takeOver(bowl) : given.onAgent?.(wire, sign, bowl)),
      onStop: (run) => {
        given.onStop?.(run);
        this.listen();
      },
    };
  }

  get count(): number {
    return this.#waiting.length;
  }

  listen(): void {
    if (this.#bowl !== undefined || this.#isEnded) return;
    const { name, limits } = this.#port;
    const pokeSelf = ({ data }: MarkedData): void => this.#take((data as () => Effect)());
    // A target's agent reads no other field before it gets a message.
    const bowl = { run: {}, agent: name, clock: systemClock, limits, pokeSelf } as Partial<Bowl> as Bowl;
    try {
      void this.#inner.onInit?.(bowl);
      this.#bowl = bowl;
    } catch {
      // Another app still has the target. The start reports that, if it lasts.
      this.#inner.onStop?.(bowl.run);
    }
  }

  /** Stops listening for good. The events that wait still leave at the next start. */
  end(): void {
    this.#isEnded = true;
    this.#stopListening();
  }

  #stopListening(): void {
    if (this.#bowl !== undefined) this.#release(this.#bowl);
    this.#bowl = undefined;
  }

  #start(arm: 'onInit' | 'onLoad', bowl: Bowl): Effects {
    this.#stopListening();
    // An event leaves the queue only when its task runs, so a failed start loses none.
    const publishNext = (): Effects => {
      this.#port.changed();
      return this.#waiting.shift();
    };
    for (let left = this.count; left > 0; left -= 1) bowl.pokeSelf?.({ mark: TASK_MARK, data: publishNext });
    return this.#given[arm]?.(bowl);
  }

  /** If `incoming` gives up messages at the first closing event, the target stays attached until a second. */
  #takeOver(bowl: Bowl): Effects {
    const effects = this.#given.onAgent?.(CLOSING_WIRE, CLOSING, bowl);
    this.#release(bowl);
    this.listen();
    return effects;
  }

  /** Flushes `outgoing`, and frees the target for another run. */
  #release(bowl: Bowl): void {
    void this.#inner.onAgent?.(CLOSING_WIRE, CLOSING, bowl);
    this.#inner.onStop?.(bowl.run);
  }

  #take(effect: Effect): void {
    if (effect.type === 'report' && effect.report.type === 'event') return this.#port.report(effect.report.event);
    this.#waiting.push(effect);
    const count = this.#waiting.takeLost();
    if (count > 0) this.#port.report({ name: 'lagged', count, reason: 'the node has not come to this tab' });
    this.#port.changed();
  }
}
