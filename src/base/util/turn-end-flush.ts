/**
 * Schedules the flush of links, which batch their outgoing messages until the end of an event-loop turn. The agent host
 * schedules its work through this module, and that work comes last in a turn. So links can flush right after it,
 * instead of waiting for another turn. I/O adapter.
 */
import { nextTurn } from '#platform';

/** Counts the calls of {@link takeTurn}. */
let taken = 0;
/**
 * Identifies the last piece of work of the current event-loop turn, after which links are flushed. Agent hosts schedule
 * their work by calling {@link takeTurn}, and this is the sequence number of one such call. A turn may run the work of
 * several calls, since each node in this process has its own host.
 */
let last = 0;
/** The callbacks that wait for the end of the current turn. `undefined` between turns. */
let waiting: (() => void)[] | undefined;
/** True if the callbacks that wait for the end of the current event-loop turn are to wait for one more turn. */
let isPostponed = false;

/**
 * Calls `run` once the agent hosts have done the current turn's work, which they schedule with {@link takeTurn}. If no
 * such work is running, it calls `run` in the next event-loop turn.
 */
export function atTurnEnd(run: () => void): void {
  if (waiting === undefined) nextTurn(run);
  else waiting.push(run);
}

/**
 * Defers the callbacks of {@link atTurnEnd}, and so the flush of links, by one turn. Call it if the next turn will send
 * messages that must leave together with those of the current turn.
 */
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
