/** Restarts an agent from its saved values, after a failed write or the failure of a dirty event. I/O adapter. */
import type { AgentEventName } from '../../../base/agent-event-names.ts';
import type { Agent } from '../../../base/agent.ts';
import type { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { SavedAgent } from '../../../store/store.ts';
import { visibleState } from '../state/visible-state.ts';
import { agentFailed, diskTooSlow, notRunning } from './errors.ts';
import { handlerOf, type AgentInput } from './event.ts';
import type { EventQueue } from './event-queue.ts';
import { RestartPolicy } from './restart-policy.ts';
import type { RunnerPort } from './runner-port.ts';
import type { RunnerState } from './runner-state.ts';

/** The delay before a restart after a failed commit (our choice). */
export const RESTART_DELAY_MS = 1_000;

export interface RecoveredRunner {
  readonly name: string;
  readonly agent: Agent;
  readonly queue: EventQueue;
  readonly loop: RunnerState;
  /** Ends the current run. */
  reset(why: Error): void;
  /** Begins a run. */
  load(state: SavedAgent | undefined): void;
  work(): void;
  /** Commits an event without effects. */
  finish(event: AgentInput, failure?: Error): void;
  /** Reports a failure, and queues `onFail`. */
  fail(handler: string, src: PeerId, error: unknown): void;
  report(name: AgentEventName, peer: PeerId | undefined, error: Error): void;
}

export class Recovery {
  readonly #runner: RecoveredRunner;
  readonly #port: RunnerPort;
  readonly #restarts = new RestartPolicy();

  constructor(runner: RecoveredRunner, port: RunnerPort) {
    this.#runner = runner;
    this.#port = port;
  }

  /** Restarts the agent from its saved values, because those in RAM may never have reached the disk. */
  restart(cause: Error): void {
    this.#runner.reset(cause);
    this.#port.restarted();
    this.#runner.loop.enter('restarting', RESTART_DELAY_MS, { late: () => this.#reload() });
    this.#runner.report('store-failed', undefined, cause);
  }

  /** Restarts the agent after a dirty event has failed, once all earlier events have sent their messages. */
  recover(event: AgentInput, failure: HearsayError): void {
    const { our, clock } = this.#port;
    const runner = this.#runner;
    const end = this.#awaitDisk();
    this.#settleDirty(event, failure);
    if (event.handler === 'onFail') runner.report('failed', event.src, failure);
    else runner.fail(handlerOf(event), event.src, failure);
    const restart = (): void => {
      if (!this.#restarts.admitsRestart(clock.now())) return this.giveUp(failure);
      this.#port.restarted();
      // The old run listens to its target until the new one does, so that no event of the target falls between them.
      this.#reload((state) => {
        runner.reset(notRunning(runner.name));
        runner.load(state);
        runner.work();
      });
    };
    runner.finish({ handler: 'barrier', src: our, answer: () => end(restart) });
    this.#port.scheduleTurn();
  }

  giveUp(error: unknown): void {
    const failure = agentFailed(this.#runner.name, 'onLoad', error);
    this.#runner.report('stopped', undefined, failure);
    this.#port.gaveUp(failure);
  }

  #settleDirty(event: AgentInput, failure: HearsayError): void {
    const { queue } = this.#runner;
    const answer = (): void => event.answer?.('failed', failure);
    // The answer follows the restart, which hides the change from a caller, and kicks a subscriber, who then returns.
    if (event.handler === 'onWatch' || (event.handler === 'onPoke' && event.src === this.#port.our))
      queue.unshift({ handler: 'barrier', overtakes: true, src: event.src, answer });
    else if (!this.#restarts.admitsRetry(event)) this.#runner.finish(event, failure);
    // A rumor or a timer comes again from the disk.
    else if (event.handler !== 'onRumor' && event.handler !== 'onWake') queue.unshift(event);
  }

  /** @returns the function that leaves the phase `restarting` */
  #awaitDisk(): (act: () => void) => void {
    const { handlerTimeoutMs } = this.#port.limits;
    const late = (): void => this.restart(diskTooSlow(this.#runner.name, handlerTimeoutMs));
    return this.#runner.loop.enter('restarting', handlerTimeoutMs, { late });
  }

  #reload(load = (state: SavedAgent | undefined): void => this.#runner.load(state)): void {
    const end = this.#awaitDisk();
    this.#port.store.readAgent(this.#runner.name, 'stubs').then(
      (state) => end(() => load(visibleState(this.#runner.agent, state))),
      // An I/O failure may be transient, so retry. Corruption is permanent.
      (error: HearsayError) =>
        end(() => (error.code === 'HEARSAY_STORE_FAILED' ? this.restart(error) : this.giveUp(error))),
    );
  }
}
