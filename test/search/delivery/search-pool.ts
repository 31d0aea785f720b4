/** Bundles the search, with its gauges. */
import { INVARIANTS } from '../invariants.ts';
import { Pool, type Change } from '../pool.ts';
import { printed, type History } from './history.ts';
import { shrink } from './shrink.ts';
import { boundChanges } from './tables/bounds.ts';
import type { Job, Result } from './worker.ts';

export type SearchPool = Pool<Job, Result>;

/** A crowded history takes half a minute of CPU, and a busy machine many times as long. */
const PATIENCE_MS = 10 * 60_000;
const PROGRAM = { entry: 'delivery/worker.ts', patienceMs: PATIENCE_MS, injected: ['delivery/world/probes.ts'] };

/** Shows world/places.ts where a node's messages are. */
const PLACE_PROBES: readonly Change[] = [
  {
    file: 'src/runtime/host/agent/agent-runner.ts',
    code: 'this.#port = port;',
    changed: `this.#port = port;
      if (name === 'app') PROBES.places.set(our, () => this.#isStopped ? undefined : {
        exchange: this.exchange,
        saved: this.#state.saved,
        isHandling: this.#loop.delivery !== 'none' ||
          (this.#loop.phase === 'awaiting' && this.#current.handler === 'onRumor'),
        hasPublication: this.#queue.hasPublication,
        observables: this.#streams.size,
      });`,
  },
  {
    file: 'src/runtime/host/rumors/agent-rumors.ts',
    code: 'this.#exchangePort.exchange = this.#exchange;',
    changed: 'this.#exchangePort.exchange = port.runner.exchange = this.#exchange;',
  },
];

/** @param changes add the switches of mutants */
export function openSearch(root: string, changes: readonly Change[] = INVARIANTS): Promise<SearchPool> {
  return Pool.open<Job, Result>(root, [...PLACE_PROBES, ...boundChanges(), ...changes], undefined, PROGRAM);
}

/** @throws with the shrunk history, if it breaks a promise */
export async function runOrShrink(pool: SearchPool, history: History): Promise<Result> {
  const result = await pool.run(history);
  if (result.violation === undefined) return result;
  const shrunk = await shrink(result, (one) => pool.run(one));
  throw new Error(
    `${JSON.stringify(shrunk.violation)}\nFor \`npm run search -- --history <file>\`:\n${printed(shrunk.history)}`,
  );
}
