/**
 * Helpers that chain steps which may or may not return a promise, and stay synchronous as long as none does. `await`
 * would yield after every step. Other code could then see a replicated object halfway through a replay of its method
 * calls, and the object's agent would pause at every call.
 */

export type MaybePromise<T = void> = T | Promise<T>;

export function andThen<T, U>(result: MaybePromise<T>, next: (value: T) => MaybePromise<U>): MaybePromise<U> {
  return isPending(result) ? Promise.resolve(result).then(next) : next(result);
}

/** Calls `run`, and then `recover` if `run` throws or its promise rejects. */
export function attempt<T>(run: () => MaybePromise<T>, recover: (error: unknown) => MaybePromise<T>): MaybePromise<T> {
  try {
    const result = run();
    return isPending(result) ? Promise.resolve(result).catch(recover) : result;
  } catch (error) {
    return recover(error);
  }
}

/**
 * Calls `visit` for each item in order, and waits only where `visit` returns a promise.
 * @param goesOn is asked after each wait
 */
export function inSequence<T>(
  items: Iterator<T>,
  visit: (item: T) => MaybePromise<unknown>,
  goesOn: () => boolean,
): MaybePromise {
  const untilPending = (): Promise<unknown> | undefined => {
    for (let item = items.next(); item.done !== true; item = items.next()) {
      const result = visit(item.value);
      if (isPending(result)) return result;
    }
    return undefined;
  };
  const finish = async (first: Promise<unknown>): Promise<void> => {
    let pending: Promise<unknown> | undefined = first;
    while (pending !== undefined) {
      await pending;
      pending = goesOn() ? untilPending() : undefined;
    }
  };
  const first = untilPending();
  return first === undefined ? undefined : finish(first);
}

/** Tests for a thenable, because a method may return a promise of another realm or library. */
function isPending<T>(result: MaybePromise<T>): result is Promise<T> {
  return typeof (result as Partial<Promise<T>> | null | undefined)?.then === 'function';
}
