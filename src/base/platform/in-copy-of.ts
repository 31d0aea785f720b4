/** Keeps the async contexts of an app's handlers apart. */
import { asyncContext } from '#platform';
import type { AsyncContext } from './async-context.ts';

/** Before Node 24, an `enterWith` changes the context that it runs in, and would reach the next user of `context`. */
export function inCopyOf<Result>(context: AsyncContext, run: () => Result): Result {
  return context.runInAsyncScope(asyncContext).runInAsyncScope(run);
}
