/** Constructors of the errors that running an agent can cause. */
import { HearsayError, threw } from '../../../base/errors.ts';

export function agentFailed(name: string, handler: string, error: unknown): HearsayError {
  return threw(`${name}.${handler}`, error);
}

/** The text says no "agent", since `node.pals` and wrapped handlers throw it too. */
export function notRunning(name: string): HearsayError {
  const message = `\`${name}\` has stopped: it or its node was closed, or a failure has interrupted it.`;
  return new HearsayError('HEARSAY_CLOSED', { field: name, message });
}

/** Whether a failed write or read has undone an event. */
export function isUndone(error: Error | undefined): boolean {
  return (error as HearsayError | undefined)?.code === 'HEARSAY_STORE_FAILED';
}

/** Whether an event has failed for a reason that a later start would not meet. A handler would throw again. */
export function isUnhandled(error: Error | undefined): boolean {
  return isUndone(error) || (error as HearsayError | undefined)?.code === 'HEARSAY_CLOSED';
}

export function overloaded(field: string, message: string, value: number): HearsayError {
  return new HearsayError('HEARSAY_OVERLOADED', { field, message, value });
}

export function queueFull(name: string, length: number): HearsayError {
  const message = `The agent \`${name}\` is too far behind to take more events (limits.maxQueuedEvents, limits.maxQueuedBytes).`;
  return overloaded(name, message, length);
}

export function tooManyStreams(name: string, handler: string, most: number): HearsayError {
  const message = `The agent \`${name}\` has ${most} open Observables, the most it may have.`;
  return overloaded(`${name}.${handler}`, message, most);
}

export function promiseTooSlow(field: string, timeoutMs: number): HearsayError {
  const message = `A promise from \`${field}\` took longer than limits.handlerTimeoutMs (${timeoutMs} ms).`;
  return new HearsayError('HEARSAY_TIMEOUT', { field, message });
}

export function diskTooSlow(name: string, timeoutMs: number): HearsayError {
  const message = `Reading the agent \`${name}\` from disk took longer than ${timeoutMs} ms.`;
  return new HearsayError('HEARSAY_TIMEOUT', { field: name, message });
}

const NOT_OPEN_HELP = ' Give it an `onPoke`. To share an ordinary object, give `withGossip` its `methods`.';

export function refusal(name: string, reason: string): HearsayError {
  const help = reason === 'not-open' ? NOT_OPEN_HELP : '';
  const message =
    reason === 'no-such-agent'
      ? `The agent \`${name}\` is not running.`
      : `The agent \`${name}\` refused: ${reason}.${help}`;
  return new HearsayError('HEARSAY_REFUSED', { field: name, message, value: reason });
}
