/** `app.call`: one function for each shared method of an object under `withGossip`. */
import type { Report, WrappedObject } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';

type Call = (data?: unknown, ...surplus: readonly unknown[]) => Promise<unknown>;

/** The functions do not depend on `this`, so they can be copied to the wrapped object itself. */
export function callsOf(
  wrapped: WrappedObject,
  app: { poke(mark: string, data: unknown): Promise<unknown>; report(report: Report): void },
): Readonly<Record<string, Call>> {
  const warned = new Set<string>();
  const callOf =
    (method: string): Call =>
    (data, ...surplus) => {
      // Throws, so that the outer method fails even if it ignores the promise.
      if (wrapped.isInside())
        throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
          field: method,
          message: `\`app.call.${method}\` was called from inside a shared method, so every node would publish it again at every replay. Call the object's own method there.`,
        });
      if (isMeant(data, surplus) && !warned.has(method)) {
        warned.add(method);
        const reason = `\`app.call.${method}\` takes one argument, and dropped the others. Pass one object.`;
        app.report({ type: 'event', event: { name: 'argument-dropped', method, reason } });
      }
      return app.poke(method, data);
    };
  return Object.freeze(Object.fromEntries(wrapped.methods.map((method) => [method, callOf(method)])));
}

/** Whether there are surplus arguments, other than the index and the list that `list.forEach(app.call.add)` passes. */
function isMeant(data: unknown, surplus: readonly unknown[]): boolean {
  const [index, list] = surplus;
  const isIteration = typeof index === 'number' && Array.isArray(list) && Object.is(list[index], data);
  return !isIteration && surplus.some((one) => one !== undefined);
}
