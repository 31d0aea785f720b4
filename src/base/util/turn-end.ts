/**
 * Decides when links send the outgoing messages that they have buffered during an event-loop turn. The host runs its
 * agents in callbacks that it schedules through this module, so the module knows when the turn's last such callback has
 * returned. Links can then send at once, instead of waiting for the next turn. I/O adapter.
 */
import { nextTurn } from '#platform';

/** Counts the calls of {@link takeTurn}. */
let taken = 0;
/**
 * The number of the {@link takeTurn} call whose work ends the current turn. Each node in this process makes its own.
 */
let last = 0;
/** The callbacks that wait for the end of the current turn. `undefined` between turns. */
let waiting: (() => void)[] | undefined;
/** Whether the waiting callbacks are deferred by one more turn. */
let isPostponed = false;

/** Calls `run` when the work of {@link takeTurn} is done, or in the next event-loop turn if no such work is running. */
export function atTurnEnd(run: () => void): void {
  if (waiting === undefined) nextTurn(run);
  else waiting.push(run);
}

/** Calls `work`, and sends its messages before returning. A page that is being closed gets no next turn. */
export function inLastTurn(work: () => void): void {
  if (waiting !== undefined) return work();
  const calls: (() => void)[] = [];
  waiting = calls;
  try {
    work();
  } finally {
    waiting = undefined;
    for (const run of calls) run();
  }
}

/** Defers the flush by one turn, because this turn has caused work whose messages must leave in the same batch. */
export function postponeTurnEnd(): void {
  isPostponed = waiting !== undefined;
}

/** Calls `work` in the next event-loop turn. The callbacks of {@link atTurnEnd} run after that turn's last `work`. */
export function takeTurn(work: () => void): void {
  const number = (taken += 1);
  nextTurn(() => {
    if (waiting === undefined) last = taken;
    const calls = (waiting ??= []);
    try {
      work();
    } finally {
      if (number >= last) {
        waiting = undefined;
        const end = isPostponed ? nextTurn : (run: () => void): void => run();
        isPostponed = false;
        for (const run of calls) end(run);
      }
    }
  });
}
