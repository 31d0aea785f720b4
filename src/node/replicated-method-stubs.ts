/**
 * `app.call`: for an object under `withGossip`, one function for each method whose calls are replicated to other nodes.
 */
import type { WrappedObject } from '../base/agent.ts';
import { HearsayError } from '../base/errors.ts';

type Call = (data?: unknown) => Promise<void>;

/**
 * Builds `app.call` for an object under `withGossip`. It has one function for each replicated method, which publishes a
 * call of that method to all nodes. The functions do not depend on `this`, so they still work when they are copied to
 * another object, such as the replicated object itself.
 */
export function callsOf(
  wrapped: WrappedObject,
  app: { poke(mark: string, data: unknown): Promise<void> },
): Readonly<Record<string, Call>> {
  const callOf =
    (method: string): Call =>
    (data) => {
      // A replicated method must not use `app.call` itself. Throw instead of returning a rejected promise, so that the
      // offending method fails even if it ignores the promise.
      if (wrapped.isInside())
        throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
          field: method,
          message: `\`app.call.${method}\` was called from inside a shared method, so every node would publish it again at every replay. Call the object's own method there.`,
        });
      return app.poke(method, data);
    };
  return Object.freeze(Object.fromEntries(wrapped.methods.map((method) => [method, callOf(method)])));
}
