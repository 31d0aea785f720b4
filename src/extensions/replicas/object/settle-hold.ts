/** Keeps a store from showing one past state after another while a long history arrives. */
import { wait, type Effect } from '../../../base/agent.ts';

export const HOLD_WIRE = '/object/hold';
/** A hold goes on while each tick brings `leastCalls`, for `most` ticks. So live calls wait one tick (our choice). */
const TICKS = { ms: 1_000, leastCalls: 64, most: 30 };

export class SettleHold {
  /** `undefined` while nothing is held. `calls` counts those of the current tick. */
  #hold: { ticks: number; calls: number } | undefined;

  get isActive(): boolean {
    return this.#hold !== undefined;
  }

  /** Calls of others have arrived, and more are to come. */
  extend(calls: number): readonly Effect[] {
    const isNew = this.#hold === undefined;
    (this.#hold ??= { ticks: 0, calls: 0 }).calls += calls;
    return isNew ? [wait(HOLD_WIRE, TICKS.ms)] : [];
  }

  tick(): readonly Effect[] {
    const { ticks = 0, calls = 0 } = this.#hold ?? {};
    this.#hold = calls >= TICKS.leastCalls && ticks + 1 < TICKS.most ? { ticks: ticks + 1, calls: 0 } : undefined;
    return this.isActive ? [wait(HOLD_WIRE, TICKS.ms)] : [];
  }

  end(): void {
    this.#hold = undefined;
  }
}
