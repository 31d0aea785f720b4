/** Queues the deliveries that an agent makes to itself, as from the quarantine. A suspect one passes the guard. */
import { asyncContext } from '#platform';
import type { Effect, MarkedData, Wire } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { poisonEvent } from '../../../base/loss-events.ts';
import type { DiskGate } from '../state/disk-gate.ts';
import type { AgentInput, EventCallback } from './event.ts';
import type { RunnerPort } from './runner-port.ts';

export interface DeliveryQueue {
  push(event: AgentInput): void;
  readonly gate: Pick<DiskGate, 'pass'>;
  /** Whether the run that made the delivery still takes messages. Otherwise the next run makes it again. */
  isTaking(): boolean;
}

/** @param src set for a task that stands for a delivery of that peer's message */
export function pokeToSelf(command: MarkedData, our: PeerId, src?: PeerId, answer?: EventCallback): AgentInput {
  const isDelivery = src !== undefined;
  const context = isDelivery ? undefined : asyncContext();
  return { handler: 'onPoke', command, bytes: 0, src: src ?? our, isDelivery, context, ...(answer && { answer }) };
}

export function nudgeOf(wire: Wire, our: PeerId): AgentInput {
  return { handler: 'onAgent', wire, sign: { type: 'fact', mark: 'nudge', data: null }, bytes: 0, src: our };
}

export function deliverToSelf(
  { wire, sign, src, bytes, ifPoison }: Extract<Effect, { type: 'deliver' }>,
  queue: DeliveryQueue,
  port: Pick<RunnerPort, 'our' | 'guard' | 'report'>,
): void {
  const event = { handler: 'onAgent', wire, sign, src, bytes } as const;
  const pushOnceWritable = (input: AgentInput): void => queue.gate.pass(() => queue.push(input));
  if (ifPoison === undefined) return pushOnceWritable(event);
  const peer = src === port.our ? undefined : src;
  port.guard({
    key: `deliver ${wire}`,
    isNew: ifPoison.isNew === true,
    handOver: (done) => (queue.isTaking() ? pushOnceWritable({ ...event, answer: () => done() }) : done()),
    setAside: (count, done) => {
      if (!queue.isTaking()) return done();
      queue.push({ ...event, sign: ifPoison.sign, answer: () => done() });
      port.report({ type: 'event', event: poisonEvent(count, ifPoison.detail, peer) });
    },
  });
}
