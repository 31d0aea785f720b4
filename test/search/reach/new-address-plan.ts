/** Draws running hosts that get a new IP address, which leaves dead sockets at their relay. */
import { seededRandom } from '../../../src/base/random.ts';
import type { HostPlan, Plan, Step } from './plan.ts';

/** Ends every second plan with a relay in this way, by draws of its own. */
export function withNewAddresses(plan: Plan): Plan {
  const random = seededRandom(`reach ${plan.seed}`).fork('new addresses');
  const relay = plan.hosts.find(({ server }) => server === 'relay');
  const movers = plan.hosts.filter(mayMove);
  if (relay === undefined || movers.length === 0 || random.below(2) === 0) return plan;
  const { name: host } = movers[random.below(movers.length)]!;
  const steps: Step[] = [
    ...[relay.name, host].map((name): Step => ({ do: 'start', host: name })),
    { do: 'open', host },
    // This one may take its time, and shows that the host can be called.
    { do: 'invite', host },
    // Any phase of the keepalives and heartbeats.
    { do: 'wait', ms: 10_000 + random.below(60_000) },
    { do: random.below(2) === 0 ? 'roam' : 'renumber', host, count: 1 + random.below(3) },
  ];
  return { ...plan, steps: [...plan.steps, ...steps] };
}

/** The manual's times do not include a slow lookup. */
function mayMove({ kind, resolver }: HostPlan): boolean {
  return ['nat', 'ipv6', 'page'].includes(kind) && resolver === undefined;
}
