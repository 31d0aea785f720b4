/** Draws slow and silent resolvers, names with several hosts, and slow lines. */
import { seededRandom, type Random } from '../../../src/base/random.ts';
import type { HostPlan, Plan, Step } from './plan.ts';

export interface ResolverPlan {
  /** How long a lookup takes. Each dead DNS server adds 5 s. */
  readonly delayMs?: number;
  /** How long after each start of the process no DNS server answers. */
  readonly silentMs?: number;
}

/** Adds slow and silent resolvers, replicas of the first server, and slow lines, by draws of their own. */
export function withDns(plan: Plan): Plan {
  const random = seededRandom(`reach ${plan.seed}`).fork('dns');
  const replicated = random.below(3) === 0 ? withReplicas(plan, random) : plan;
  const resolved = random.below(3) === 0 ? withResolvers(replicated, random) : replicated;
  return random.fork('lines').below(10) === 0 ? { ...resolved, latencyMs: SATELLITE_MS } : resolved;
}

/** One way, as over a geostationary satellite. */
const SATELLITE_MS = 400;

const RESOLVERS: readonly ResolverPlan[] = [
  { delayMs: 1_500 },
  { delayMs: 5_000 },
  { delayMs: 10_000 },
  // Longer than a whole dial: two dead servers, and a list of search domains.
  { delayMs: 30_000 },
  { silentMs: 30_000 },
  { silentMs: 90_000 },
];

/** A browser resolves names by itself. */
function withResolvers(plan: Plan, random: Random): Plan {
  const drawn = (host: HostPlan): HostPlan => {
    const resolver = RESOLVERS[random.below(2 * RESOLVERS.length)];
    return resolver === undefined || host.kind === 'page' ? host : { ...host, resolver };
  };
  return { ...plan, hosts: plan.hosts.map(drawn) };
}

/** The first server's name gets further hosts, which start at any time before the first check, or never. */
function withReplicas(plan: Plan, random: Random): Plan {
  const [first, ...others] = plan.hosts;
  if (first === undefined || !canBeReplicated(first)) return plan;
  const count = [1, 2, 3, 5, 11][random.below(5)] ?? 0;
  const added = Array.from({ length: count }, (_, at) => `R${at}`);
  const namesInJoin = Object.keys(first.topics).every((topic) => topic.startsWith('topic')) && random.below(2) === 0;
  const shared = { ...first, announces: false, bootstrap: [first.name, ...added], namesInJoin };
  const replicas = added.map((name, at) => ({ ...shared, name, site: first.kind === 'lan' ? first.site : 800 + at }));
  const steps: Step[] = [...plan.steps];
  for (const host of added.filter(() => random.below(4) > 0)) {
    const at = random.below(steps.findIndex((step) => step.do === 'check') + 1);
    steps.splice(at, 0, { do: 'start', host }, { do: 'open', host });
  }
  return { ...plan, hosts: [shared, ...others, ...replicas], steps };
}

/** A client reaches any one of the replicas, so each must serve it as the first does. A reservation is at one alone. */
function canBeReplicated({ dns, server, topics, relaysForAnybody }: HostPlan): boolean {
  const ways = Object.values(topics);
  const forwardsAll = ways.length > 0 && ways.every((way) => way === 'both');
  return dns !== undefined && server === 'node' && forwardsAll && relaysForAnybody !== true;
}
