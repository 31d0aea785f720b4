/** Makes a simulation check the invariants of the path of delivery. A broken one is an uncaught error. */
import type { Change } from './pool.ts';

/** Relative to this folder. The sources can use its exports. */
export const CHECKS = '../runtime/host/invariants.ts';

const RUNNER = 'loop: this.#loop, barrier: this.barriers.reached, run: this.#run';
const QUEUE = 'events: this.#events, deferred: this.#deferred, bytes: this.#bytes, ownTasks: this.#ownTasks';
const TURN = 'queue: this.#queue.contents, current: this.#current, isSpent: this.#budgetMs < 0 || this.#state.isFull';
const RUMORS = `exchange: this.#exchange, phase: this.#phase, write: this.#write, savedHanded: this.#savedHanded,
  replayUntil: this.#exchangePort.replayUntil, trustChangedAt: this.#trustChangedAt,
  hasFailed: this.#exchange.parts.log.hasFailed`;

const after = (file: string, code: string, added: string): Change => ({
  file: `src/runtime/${file}`,
  code,
  changed: `${code} ${added}`,
});

/** A mutant runs without them, since it must break the promise that it names. */
export const INVARIANTS: readonly Change[] = [
  after('exchange/exchange.ts', 'this.#sender.endTurn();', 'checkExchange(this);'),
  after('exchange/rumor-log.ts', 'export class RumorLog<Rumor> {', 'get hasFailed() { return this.#hasFailed; }'),
  after('host/agent/event-queue.ts', 'export class EventQueue {', `get contents() { return { ${QUEUE} }; }`),
  after('host/agent/agent-runner.ts', '#handle(event: AgentInput): void {', `checkHandler({ ${RUNNER} }, event);`),
  after(
    'host/agent/agent-runner.ts',
    'this.#budgetMs < 0) this.#port.scheduleTurn();',
    `checkRunner({ ${RUNNER}, ${TURN} });`,
  ),
  after('host/rumors/agent-rumors.ts', '  serve(): void {', `checkRumors({ ${RUMORS} });`),
];
