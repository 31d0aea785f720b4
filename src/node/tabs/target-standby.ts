/**
 * Listens to a target of `events` while its app does not run, so that no event falls between two nodes. The standby and
 * the running app each take over within the task in which the other ends.
 */
import type { Agent, AgentEvent, Bowl, Effect, Effects, MarkedData, Sign } from '../../base/agent.ts';
import { systemClock } from '../../base/clock.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { CLOSING_WIRE } from '../../marks/reserved-paths.ts';
import type { AgentParts } from '../../wrapper/intercept/intercepted.ts';
import { Interception } from '../../wrapper/intercept/interception.ts';
import { withdrawalsOf, type Withdrawals } from '../../wrapper/intercept/withdrawals.ts';

const CLOSING: Sign = { type: 'fact', mark: 'closing', data: null };

export interface StandbyPort {
  readonly name: string;
  readonly limits: NodeLimits;
  /** Whether the running app may have an event at once, since no earlier action waits. */
  isClear(): boolean;
  hold(event: Effect): void;
  report(event: AgentEvent): void;
}

export class TargetStandby {
  /** The agent for `node.run`. */
  readonly agent: Agent;
  /** In the order of the tab's calls. */
  readonly withdrawals: Withdrawals | undefined;
  readonly #given: Agent;
  readonly #parts: AgentParts;
  readonly #port: StandbyPort;
  /** Set while the standby listens. */
  #interception: Interception | undefined;
  #pokeSelf: Bowl['pokeSelf'];
  #isEnded = false;

  constructor(given: Agent, parts: AgentParts, port: StandbyPort) {
    this.#given = given;
    this.#parts = parts;
    this.#port = port;
    this.withdrawals = withdrawalsOf(parts);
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

  isClear(): boolean {
    return this.#port.isClear();
  }

  listen(): void {
    if (this.#interception !== undefined || this.#isEnded) return;
    const { name, limits } = this.#port;
    const { source, outgoing } = this.#parts;
    try {
      this.#interception = new Interception(
        source,
        { outgoing },
        { agent: name, tab: this, divert: (one) => this.#take(one) },
      );
      this.#interception.attach({ run: this, agent: name, clock: systemClock, limits });
    } catch {
      // Another app still has the target. The start reports that, if it lasts.
      this.#stopListening();
    }
  }

  /** Unlike `app.poke`, this does not wait for the admission to a group, so no later event overtakes it. */
  pokeSelf(command: MarkedData): Promise<void> {
    return new Promise((resolve, reject) =>
      this.#pokeSelf?.(command, undefined, (_refused, error) => (error === undefined ? resolve() : reject(error))),
    );
  }

  /** Stops listening for good. */
  end(): void {
    this.#isEnded = true;
    this.#stopListening();
  }

  /** Flushes `outgoing`, and frees the target for another run. */
  #stopListening(): void {
    this.#interception?.close();
    this.#interception?.stop();
    this.#interception = undefined;
    this.#parts.source.onStop?.(this);
  }

  #start(arm: 'onInit' | 'onLoad', bowl: Bowl): Effects {
    this.#stopListening();
    this.#pokeSelf = bowl.pokeSelf;
    const divert = (effect: Effect): boolean => effect.type === 'fact' && !this.#port.isClear() && this.#take(effect);
    return this.#given[arm]?.(Object.assign(bowl, { divert, tab: this }));
  }

  /** If `incoming` gives up messages at the first closing event, the target stays attached until a second. */
  #takeOver(bowl: Bowl): Effects {
    const { inner } = this.#parts;
    const effects = this.#given.onAgent?.(CLOSING_WIRE, CLOSING, bowl);
    void inner.onAgent?.(CLOSING_WIRE, CLOSING, bowl);
    inner.onStop?.(bowl.run);
    this.listen();
    return effects;
  }

  #take(effect: Effect): true {
    if (effect.type === 'report' && effect.report.type === 'event') this.#port.report(effect.report.event);
    else this.#port.hold(effect);
    return true;
  }
}
