/**
 * Schedules the flush of links, which batch their outgoing messages until the end of an event-loop turn. The agent host
 * schedules its work through this module, and that work comes last in a turn. So links can flush right after it,
 * instead of waiting for another turn. I/O adapter.
 */
import { nextTurn } from '#platform';

/** How many callbacks {@link takeTurn} has scheduled so far. The count gives each callback its sequence number. */
let taken = 0;
/**
 * The sequence number of the last scheduled callback that runs in the current event-loop turn. Links send their
 * buffered messages once it has run. A turn may run several callbacks, since each node in this process schedules the
 * work of its own agents.
 */
let last = 0;
/** The callbacks that wait for the end of the current turn. `undefined` between turns. */
let waiting: (() => void)[] | undefined;
/**
 * True if links are to send their buffered messages at the end of the next event-loop turn instead of the current one,
 * so that the messages of both turns leave together.
 */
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
