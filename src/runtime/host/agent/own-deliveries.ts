/** Queues the deliveries that an agent makes to itself, as from the quarantine. A suspect one passes the guard. */
import type { Effect } from '../../../base/agent.ts';
import { poisonEvent } from '../../../base/loss-events.ts';
import type { DiskGate } from '../state/disk-gate.ts';
import type { AgentInput } from './event.ts';
import type { RunnerPort } from './runner-port.ts';

export interface DeliveryQueue {
  push(event: AgentInput): void;
  readonly gate: Pick<DiskGate, 'pass'>;
  /** Whether the run that made the delivery still takes messages. Otherwise the next run makes it again. */
  isTaking(): boolean;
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
