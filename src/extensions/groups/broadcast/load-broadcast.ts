/** Makes a group's broadcast and its saved values for the host. */
import type { AgentEventName } from '../../../base/agent-event-names.ts';
import type { BroadcastHost, LoadBroadcast } from '../../../runtime/host/broadcast-registry.ts';
import { Broadcast, type BroadcastEvents, type BroadcastPort } from './broadcast.ts';
import { DurableValues, type DurableValuesEvents } from './durable-values.ts';

/** @param begin receives the values saved under the name, and returns the callbacks for the broadcast's events */
export function loadBroadcast(
  begin: (values: DurableValues) => BroadcastEvents & DurableValuesEvents,
): LoadBroadcast<Broadcast> {
  return async (given) => {
    const { name, host } = given;
    const { clock, store, limits } = host;
    let broadcast: Broadcast;
    const scheduleTurn = (): void => given.schedule(broadcast);
    const values = await DurableValues.read(name, { store, clock, limits, scheduleTurn });
    return () => {
      const events = begin(values);
      values.events = reporting(events, given);
      broadcast = new Broadcast(name, portOf(given, scheduleTurn), events);
      return { broadcast, values };
    };
  };
}

function reporting(events: DurableValuesEvents, { name, host }: BroadcastHost): DurableValuesEvents {
  const report = (eventName: AgentEventName, error: Error): void =>
    host.report(name, { type: 'event', event: { name: eventName, reason: error.message, error } });
  return {
    reloaded: (cause) => {
      report('store-failed', cause);
      events.reloaded(cause);
    },
    gaveUp: (error) => {
      report('stopped', error);
      events.gaveUp(error);
      host.stopped?.(name, error);
    },
  };
}

function portOf({ name, wireName, host, peers, overlays }: BroadcastHost, scheduleTurn: () => void): BroadcastPort {
  const { our, clock, limits } = host;
  return {
    our,
    clock,
    limits,
    peers,
    wireName,
    isPal: (peer) => host.pals().isNear(peer),
    pals: () => host.pals().known.keys(),
    join: (changed) => overlays.join(name, 'member', changed),
    seek: (peer) => overlays.memberAt?.(wireName, peer),
    scheduleTurn,
    app: host.app?.(name),
    report: (each) => host.report(name, each),
  };
}
