/**
 * Decides when links send the outgoing messages that they have buffered during an event-loop turn. The host runs its
 * agents in callbacks that it schedules through this module, so the module knows when the turn's last such callback has
 * returned. Links can then send at once, instead of waiting for the next turn. I/O adapter.
 */
import { nextTurn } from '#platform';

/**
 * How many callbacks have been scheduled so far with {@link takeTurn}, which runs an agent host's work in the next
 * event-loop turn. The count numbers the callbacks, so that the last one of a turn can be recognised.
 */
let taken = 0;
/**
 * {@link takeTurn} schedules callbacks for the next turn of the event loop, and numbers them in order. This is the
 * number of the last one that runs in the current turn. After that callback, the links send their buffered messages. A
 * turn may run several callbacks, since each node in this process schedules one for the work of its own agents.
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

/**
 * Schedules `work` for the next turn of the event loop. Callbacks that are registered during that turn with
 * {@link atTurnEnd}, such as those that flush links, run once all the work scheduled here for that turn is done.
 */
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
