/** The effects that tell an app's `events$` what went wrong. */
import { forget, type AgentEvent, type Effect } from '../../base/agent.ts';

export function eventEffect(event: AgentEvent): Effect {
  return { type: 'report', report: { type: 'event', event } };
}

export function failure(name: AgentEvent['name'], thrown: unknown, details?: Partial<AgentEvent>): Effect {
  const error = errorOf(thrown);
  return eventEffect({ name, reason: error.message, error, count: 1, ...details });
}

export function notForwarded(method: string): Effect {
  const reason = 'not forwarded, since `accept` could not judge a mark that the app did not know yet';
  return eventEffect({ name: 'dropped', value: 'not-forwarded', method, reason, count: 1 });
}

export function errorOf(thrown: unknown): Error {
  return thrown instanceof Error
    ? thrown
    : new Error('The object threw something else than an Error.', { cause: thrown });
}

/** Deletes saved messages that can no longer be read, and counts them in the event `name`. */
export function dropUnreadable(name: AgentEvent['name'], keys: readonly string[]): readonly Effect[] {
  return keys.length === 0 ? [] : [...keys.map((key) => forget(key)), eventEffect({ name, count: keys.length })];
}
