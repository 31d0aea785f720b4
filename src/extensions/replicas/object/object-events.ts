/** The events that only an object has. */
import type { Bowl, Effect, Wire } from '../../../base/agent.ts';
import { eventEffect } from '../../../wrapper/effects/event-effects.ts';

export function outdated(method: string): Effect {
  const reason = 'this version of the app cannot read a call that another version has made, so update the app';
  return eventEffect({ name: 'outdated', reason, method });
}

/** Queues an event of the object's own agent. */
export function laterOn(wire: Wire, { our }: Bowl, data: unknown = null): Effect {
  return { type: 'deliver', wire, sign: { type: 'fact', mark: 'later', data }, src: our, bytes: 0 };
}
