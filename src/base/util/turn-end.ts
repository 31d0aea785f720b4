/**
 * Links collect messages until a turn of the event loop ends. The host's work is the last of a turn, so its messages
 * need not wait for another one. Shell.
 */
import { nextTurn } from '#platform';

/** Counts the calls of {@link takeTurn}. */
let taken = 0;
/** The running turn ends with the work of this number. Each node of this process has its own. */
let last = 0;
/** The calls that wait for that. `undefined` between turns. */
let waiting: (() => void)[] | undefined;
/** Whether they wait for one more turn. */
let isPostponed = false;

/** Calls `run` when the work of {@link takeTurn} is done. If none is running, with the next turn of the event loop. */
export function atTurnEnd(run: () => void): void {
  if (waiting === undefined) nextTurn(run);
  else waiting.push(run);
}

/** The running turn has caused work whose messages have to leave together with its own. */
export function postponeTurnEnd(): void {
  isPostponed = waiting !== undefined;
}

/** Calls `work` with the next turn of the event loop. */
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
