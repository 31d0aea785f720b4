/** The invariants that the headers of agent-runner.ts and agent-rumors.ts state in words. Simulations check them. */
import { bytesOf, isOwnTask, mayPass, type AgentInput } from '../../../src/runtime/host/agent/event.ts';
import type { RunnerState } from '../../../src/runtime/host/agent/runner-state.ts';
import type { Exchange, RelayTerms } from '../../../src/runtime/exchange/exchange.ts';

export { checkExchange } from '../exchange/support/invariants.ts';

interface Runner {
  readonly loop: RunnerState;
  readonly barrier: string | undefined;
  readonly run: object;
}

interface TurnOfRunner extends Runner {
  readonly queue: { events: readonly AgentInput[]; deferred: readonly AgentInput[]; bytes: number; ownTasks: number };
  readonly current: AgentInput | undefined;
  /** Too many events are unwritten, or the time slice is used up. */
  readonly isSpent: boolean;
}

interface Rumors {
  /** The log keeps a failed write for its retry. The end of a sync can serve before that. */
  readonly hasFailed: boolean;
  readonly exchange: Exchange<RelayTerms>;
  readonly phase: string;
  readonly write: string;
  readonly replayUntil: number;
  readonly savedHanded: number;
  readonly trustChangedAt: number | undefined;
}

const checker = (subject: string, state: () => object) => (condition: boolean, invariant: string) => {
  if (!condition) throw new Error(`${subject} breaks "${invariant}": ${JSON.stringify(state())}`);
};

const stateOf = ({ loop: { phase, delivery }, barrier }: Runner) => ({ phase, delivery, barrier });

/** Call it before a handler. */
export function checkHandler(runner: Runner, event: AgentInput): void {
  const { handler } = event;
  const { phase } = runner.loop;
  const holds = checker('The runner', () => ({ ...stateOf(runner), handler }));
  const passes = handler === 'emission' || (phase === 'awaiting' && mayPass(event, event.src));
  const isFree = phase === 'running' && (runner.barrier === undefined || handler === 'barrier');
  holds(isFree || passes, 'a handler runs only while nothing blocks the queue');
}

/** Call it at the end of a turn. */
export function checkRunner(runner: TurnOfRunner): void {
  const { loop, barrier, run, queue, current, isSpent } = runner;
  const all = [...queue.deferred, ...queue.events];
  const holds = checker('The runner', () => ({
    ...stateOf(runner),
    queued: all.slice(0, 8).map((one) => one.handler),
  }));
  const isLeft = loop.delivery === 'settled' || (loop.delivery === 'none' ? all : queue.events).length > 0;
  holds(!isLeft || isSpent || loop.phase !== 'running' || barrier !== undefined, 'a turn handles all that it can');
  const isRumor = (event: AgentInput | undefined): boolean => event?.handler === 'onRumor' && event.run === run;
  const isHandled = isRumor(current) && (loop.delivery !== 'none' || /awaiting|passing/.test(loop.phase));
  holds(all.filter(isRumor).length + Number(isHandled) <= 1, 'one rumor is queued or with a handler');
  const bytes = all.reduce((sum, event) => sum + bytesOf(event), 0);
  holds(queue.bytes === bytes && queue.ownTasks === all.filter(isOwnTask).length, 'the counts match the events');
  holds(loop.phase !== 'stopped' || all.length === 0, 'a stopped runner has no event');
}

const trustChanges = new WeakMap<object, number>();

/** Call it ahead of each `serve`. */
export function checkRumors({ exchange, ...state }: Rumors): void {
  const { phase, write, hasFailed, replayUntil, savedHanded, trustChangedAt = replayUntil } = state;
  const { handed, last } = exchange;
  const holds = checker("The agent's log", () => ({ ...state, handed, last }));
  if (phase === 'stopped') return;
  const isWriting = exchange.parts.log.isWriting && !hasFailed;
  holds((write !== 'idle') === isWriting, 'the write is idle unless the log has one under way');
  holds(savedHanded <= handed, 'savedHanded <= handed');
  holds(replayUntil <= trustChangedAt && trustChangedAt <= last, 'replayUntil <= trustChangedAt <= last');
  holds(trustChangedAt >= (trustChanges.get(exchange) ?? 0), 'trustChangedAt never falls');
  trustChanges.set(exchange, trustChangedAt);
}
