/**
 * Listens to a target of `events` while its app does not run, so that no event falls between two nodes. The standby and
 * the running app each take over within the task in which the other ends.
 */
import type { Agent, AgentEvent, Bowl, Effect, Effects, Sign } from '../base/agent.ts';
import { systemClock } from '../base/clock.ts';
import type { NodeLimits } from '../base/limits.ts';
import { hostOf, NO_HOST, type OwnCommand, type WrapperHost } from '../base/wrapper-host.ts';
import { rulesOf } from '../marks/define-marks.ts';
import type { ItemCommand } from '../marks/item-commands.ts';
import { CLOSING_WIRE } from '../marks/reserved-paths.ts';
import type { AgentParts } from '../wrapper/intercept/intercepted.ts';
import { Interception, type Page, type TabQueue } from '../wrapper/intercept/interception.ts';
import type { Message } from '../wrapper/intercept/operator-types.ts';
import type { Outcome } from '../wrapper/intercept/pipeline.ts';
import { Withdrawals } from '../wrapper/intercept/withdrawals.ts';

const CLOSING: Sign = { type: 'fact', mark: 'closing', data: null };

/** The standbys of this page whose app is open, and does not run. Each listens unless another app has its target. */
const standing = /* @__PURE__ */ new Set<TargetStandby>();

export interface StandbyPort extends Pick<TabQueue, 'hasPublication' | 'holdInput'> {
  readonly name: string;
  readonly page: Page;
  readonly limits: NodeLimits;
  /** Whether the running app may have an event at once, since no earlier action waits. */
  isClear(): boolean;
  hold(event: Effect): void;
  /** Calls back once the actions that wait now have started. */
  inTurn(callback: () => void): void;
  report(event: AgentEvent): void;
}

export class TargetStandby {
  /** The agent for `node.run`. */
  readonly agent: Agent;
  readonly #given: Agent;
  readonly #parts: AgentParts;
  readonly #port: StandbyPort;
  /** Set while the standby is among {@link standing}. */
  #interception: Interception | undefined;
  #isListening = false;
  #host: WrapperHost = NO_HOST;
  /** The withdrawals that wait in the tab. They beat earlier edits in `outgoing`, as they do in the agent. */
  #withdrawals: Withdrawals | undefined;
  #isEnded = false;

  constructor(given: Agent, parts: AgentParts, port: StandbyPort) {
    this.#given = given;
    this.#parts = parts;
    this.#port = port;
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

  listen(): void {
    if (this.#isEnded) for (const next of standing) next.listen();
    if (this.#isListening || this.#isEnded) return;
    standing.add(this);
    const { name, limits, page } = this.#port;
    const { source, outgoing, marks } = this.#parts;
    const tab: TabQueue = {
      isBlocking: () => true,
      noteInput: (input) => this.#withdrawals?.noteInput(input),
      ...this.#holding(),
    };
    try {
      this.#interception ??= new Interception(source, { outgoing, marks }, { agent: name, tab, page });
      this.#interception.attach({ run: this, agent: name, limits, host: { ...NO_HOST, clock: systemClock } });
      this.#isListening = true;
    } catch {
      // Another app still has the target. The start reports that, if it lasts.
      this.#freeTarget();
    }
  }

  noteWaiting(command: ItemCommand): void {
    const rules = rulesOf(this.#parts.marks);
    this.#withdrawals ??= rules && new Withdrawals(rules, (report) => this.#hold(report, undefined));
    this.#withdrawals?.noteCommand(command);
  }

  /** All actions that waited are now in the agent's queue. */
  cleared(): void {
    this.#withdrawals = undefined;
  }

  /** Unlike `app.poke`, this does not wait for the admission to a group, so no later event overtakes it. */
  pokeSelf(command: OwnCommand): Promise<void> {
    return new Promise((resolve, reject) =>
      this.#host.pokeSelf(command, undefined, (_refused, error) => (error === undefined ? resolve() : reject(error))),
    );
  }

  /** Stops listening for good. */
  end(): void {
    this.#isEnded = true;
    this.#stopListening();
    this.listen();
  }

  /** Flushes `outgoing`, and frees the target for another run. */
  #stopListening(): void {
    this.#interception?.close();
    this.#interception?.stop();
    this.#interception = undefined;
    standing.delete(this);
    this.#freeTarget();
  }

  #freeTarget(): void {
    this.#interception?.detach();
    this.#isListening = false;
    this.#parts.source.onStop?.(this);
  }

  #start(arm: 'onInit' | 'onLoad', bowl: Bowl): Effects {
    this.#stopListening();
    this.#host = hostOf(bowl);
    // A closed app starts only to send what it has left, and must borrow its target from the next app.
    const lenders = this.#isEnded ? [...standing].filter((one) => one.#isListening) : [];
    for (const lender of lenders) lender.#freeTarget();
    const tab: TabQueue = {
      isBlocking: () => !this.#port.isClear(),
      noteInput: (input, inOrder) => {
        this.#withdrawals?.noteInput(input);
        this.#port.inTurn(inOrder);
      },
      heir: () => lenders.flatMap((one) => (one.#isListening ? [] : (one.#interception ?? []))).at(0),
      ...this.#holding(),
    };
    try {
      return this.#given[arm]?.(Object.assign(bowl, { tab }));
    } finally {
      for (const lender of lenders) lender.listen();
    }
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

  #holding(): Pick<TabQueue, 'hold' | 'hasPublication' | 'holdInput'> {
    return {
      hold: (effect, outcome) => this.#hold(effect, outcome),
      hasPublication: () => this.#port.hasPublication(),
      holdInput: (input: Message) => {
        this.#withdrawals?.noteInput(input);
        this.#port.holdInput(input);
      },
    };
  }

  #hold(effect: Effect, outcome: Outcome | undefined): void {
    if (effect.type === 'report' && effect.report.type === 'event') return this.#port.report(effect.report.event);
    const isWithdrawn = outcome !== undefined && 'message' in outcome && this.#withdrawals?.beats(outcome) === true;
    if (!isWithdrawn) this.#port.hold(effect);
  }
}
