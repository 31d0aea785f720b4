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

/** Calls `visit` for each item in order, and waits only where `visit` returns a promise. */
export function inSequence<T>(
  items: readonly T[],
  visit: (item: T, index: number) => MaybePromise,
  first = 0,
): MaybePromise {
  for (let index = first; index < items.length; index += 1) {
    const result = visit(items[index]!, index);
    if (isPending(result)) return andThen(result, () => inSequence(items, visit, index + 1));
  }
  return undefined;
}

/** Tests for a thenable, because a method may return a promise of another realm or library. */
function isPending<T>(result: MaybePromise<T>): result is Promise<T> {
  return typeof (result as Partial<Promise<T>> | null | undefined)?.then === 'function';
}
