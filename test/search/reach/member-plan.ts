/** Draws the plans whose apps are rooms with members. */
import { seededRandom } from '../../../src/base/random.ts';
import type { HostPlan, Plan } from './plan.ts';

/**
 * In one of three plans with apps, the hosts get `presence`, by draws of their own. In one of four such plans, a
 * quarter of them go without.
 */
export function withPresence(plan: Plan): Plan {
  const random = seededRandom(`reach ${plan.seed}`).fork('presence');
  if (random.below(3) < 2) return plan;
  const isMixed = random.below(4) === 0;
  const drawn = (host: HostPlan): HostPlan =>
    hasRoom(host) && !(isMixed && random.below(4) === 0) ? { ...host, hasPresence: true } : host;
  return { ...plan, hosts: plan.hosts.map(drawn) };
}

function hasRoom({ topics }: HostPlan): boolean {
  return Object.entries(topics).some(([name, way]) => name.startsWith('app') && way === 'both');
}
