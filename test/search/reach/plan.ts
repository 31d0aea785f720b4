/** Draws a network, the options that the manual teaches for it, and what happens in it. */
import { seededRandom, type Random } from '../../../src/base/random.ts';
import { withDns, type ResolverPlan } from './dns-plan.ts';
import { withPresence } from './member-plan.ts';
import { withNewAddresses } from './new-address-plan.ts';

/** `lan` is an office or a Docker network. `ipv6` is a home whose router blocks inbound IPv6. */
export type Kind = 'public' | 'firewalled' | 'nat' | 'ipv6' | 'page' | 'lan';
export type Way = 'both' | 'hear' | 'tell';

export interface HostPlan {
  readonly name: string;
  readonly kind: Kind;
  /** Hosts of one site can dial each other. */
  readonly site: number;
  /** Only hosts that others name have a fixed port. They are named by `dns`, or else by their IP address. */
  readonly server?: 'relay' | 'node';
  readonly dns?: string;
  readonly resolver?: ResolverPlan;
  /** The default is the default listener. */
  readonly listen?: 'own-ip' | 'wildcard';
  readonly announces?: boolean;
  readonly relaysForAnybody?: boolean;
  /** The servers that it names: in `createNode`, or with `namesInJoin` in `join`. */
  readonly bootstrap: readonly string[];
  readonly namesInJoin?: boolean;
  /** It runs the previous release. */
  readonly isEarlier?: boolean;
  /** It is a member of its rooms, which are its apps that go both ways, unless it runs the previous release. */
  readonly hasPresence?: boolean;
  /** A name that starts with `app` is a wrapped app, and any other a topic of `node.join`. */
  readonly topics: Readonly<Record<string, Way>>;
}

export type Step =
  | { readonly do: 'start' | 'open' | 'stop' | 'kill' | 'move' | 'stall'; readonly host: string }
  | { readonly do: 'containers' | 'visitors'; readonly host: string; readonly count: number }
  /** Without a guest, a new user's page redeems the invite, and leaves. */
  | { readonly do: 'invite'; readonly host: string; readonly guest?: string }
  /** A new user of the relay `host` makes an invite right after `createNode`, and a new page redeems it. */
  | { readonly do: 'earlyInvite'; readonly host: string; readonly kind: Kind }
  /** The running host changes networks, or its router gets a new IP address. Then a new user's page calls it once. */
  | { readonly do: 'roam' | 'renumber'; readonly host: string; readonly count: number }
  /** No packet passes between these hosts and the others. */
  | { readonly do: 'partition'; readonly hosts: readonly string[]; readonly ms: number }
  | { readonly do: 'wait'; readonly ms: number }
  | { readonly do: 'check' };

/**
 * `relay`: users name `hearsay relay`. `members`: they name reachable members. `lan`: all are in one private network.
 * `friends`: they have no topic, and invite each other.
 */
export type SetUp = 'relay' | 'members' | 'lan' | 'friends';

export interface Plan {
  readonly seed: number;
  readonly setUp: SetUp;
  readonly latencyMs: number;
  readonly hosts: readonly HostPlan[];
  readonly steps: readonly Step[];
}

const SET_UPS: readonly SetUp[] = ['relay', 'members', 'lan', 'friends'];
const KINDS: readonly Kind[] = ['public', 'firewalled', 'nat', 'nat', 'ipv6', 'page', 'page'];
const CHECK: Step = { do: 'check' };

export function draw(seed: number): Plan {
  const choices = new Choices(seededRandom(`reach ${seed}`));
  const setUp = SET_UPS[seed % SET_UPS.length]!;
  const ages = seed % 20 === 1;
  const network = drawNetwork(choices, setUp, ages);
  const steps = drawSteps(choices, network, ages);
  const latencyMs = choices.oneOf(5, 20, 80);
  const hosts = withEarlierReleases(new Choices(seededRandom(`releases ${seed}`)), network);
  const stalled = seed % 20 === 0 ? withStalls(choices, network, steps) : steps;
  const plan = { seed, setUp, latencyMs, hosts, steps: [...stalled, ...earlyInvites(seed, hosts)] };
  return withPresence(withNewAddresses(withDns(plan)));
}

class Choices {
  readonly random: Random;

  constructor(random: Random) {
    this.random = random;
  }

  readonly oneOf = <T>(...items: readonly T[]): T => items[this.random.below(items.length)]!;

  /** True one time in `one`. */
  readonly odds = (one: number): boolean => this.random.below(one) === 0;

  readonly shuffled = <T>(items: readonly T[]): T[] =>
    items
      .map((item) => [this.random.below(1e9), item] as const)
      .sort(([a], [b]) => a - b)
      .map(([, item]) => item);
}

const times = <T>(count: number, make: (at: number) => T): T[] => Array.from({ length: count }, (_, at) => make(at));

interface Network {
  readonly setUp: SetUp;
  readonly hasRelay: boolean;
  readonly topics: readonly string[];
  readonly servers: readonly HostPlan[];
  readonly users: readonly HostPlan[];
}

/** @param ages the topic will get many visitors */
function drawNetwork(choices: Choices, setUp: SetUp, ages: boolean): Network {
  const { oneOf, odds } = choices;
  const size =
    setUp === 'friends' || ages ? oneOf(4, 5, 6, 8) : oneOf(4, 4, 5, 6, 8, 8, 12, 14, 16, 24, odds(3) ? 59 : 32);
  const hasRelay = setUp === 'relay' || (setUp === 'friends' && !odds(3));
  const prefix = oneOf('topic', 'app');
  const topicCount =
    setUp === 'friends' ? 0 : ages ? 1 : setUp === 'relay' ? oneOf(1, 2, size >> 2, size >> 1) : oneOf(1, 1, 2, 3);
  const topics = times(topicCount, (at) => `${prefix}${at}`);
  const isOneWay = prefix === 'app' && odds(3);
  const kinds = drawKinds(choices, setUp, ages);
  const isFeed = isOneWay && !hasRelay && odds(2);
  const servers = drawServers(choices, { setUp, hasRelay, topics }, isFeed);
  const way = (): Way => (isFeed ? 'hear' : isOneWay ? oneOf('both', 'both', 'hear', 'tell') : 'both');
  const users = drawUsers(choices, { setUp, hasRelay, topics, servers }, size, kinds, way);
  return { setUp, hasRelay, topics, servers, users };
}

function drawKinds({ oneOf, odds }: Choices, setUp: SetUp, ages: boolean): readonly Kind[] {
  const mix = oneOf(KINDS, KINDS, [oneOf(...KINDS)], [oneOf(...KINDS), oneOf(...KINDS)]);
  if (setUp === 'lan') return ['lan'];
  if (setUp === 'friends' && odds(2)) return ['nat', 'nat', 'page'];
  return ages ? ['public', 'public', oneOf(...KINDS)] : mix;
}

/** @param isFeed the one server only tells */
function drawServers(
  { oneOf, odds }: Choices,
  { setUp, hasRelay, topics }: Omit<Network, 'servers' | 'users'>,
  isFeed: boolean,
): readonly HostPlan[] {
  return times(setUp === 'members' && !isFeed ? oneOf(1, 1, 2, 3) : 1, (at): HostPlan => {
    const dns = odds(3) ? undefined : setUp === 'lan' ? 'seed' : `s${at}.example`;
    return {
      name: `S${at}`,
      kind: setUp === 'lan' ? 'lan' : 'public',
      site: setUp === 'lan' ? 0 : 900 + at,
      server: hasRelay ? 'relay' : 'node',
      ...(dns !== undefined && { dns }),
      listen: oneOf('own-ip', 'wildcard', 'wildcard'),
      ...(dns !== undefined && setUp !== 'lan' && { announces: true }),
      ...(setUp === 'members' && odds(4) && { relaysForAnybody: true }),
      bootstrap: at === 0 ? [] : ['S0'],
      topics: hasRelay ? {} : Object.fromEntries(topics.map((topic) => [topic, isFeed ? 'tell' : 'both'])),
    };
  });
}

function drawUsers(
  { oneOf, odds, random }: Choices,
  { setUp, hasRelay, topics, servers }: Omit<Network, 'users'>,
  size: number,
  kinds: readonly Kind[],
  way: () => Way,
): readonly HostPlan[] {
  const namesInJoin = topics[0]?.startsWith('topic') === true && !hasRelay && odds(2);
  const namesAll = odds(2);
  const sites = setUp === 'friends' ? oneOf(1, 1, 2, 1_000) : oneOf(2, size, 1_000);
  const listensAtWildcard = odds(3);
  return times(size, (at): HostPlan => {
    const kind = oneOf(...kinds);
    const isAtHome = kind === 'nat' || kind === 'ipv6' || kind === 'page';
    const own = topics.length === 0 ? [] : [topics[at % topics.length]!, ...(odds(4) ? [oneOf(...topics)] : [])];
    return {
      name: `U${at}`,
      kind,
      site: kind === 'lan' ? 0 : isAtHome ? 1_000 + random.below(sites) : 1 + at,
      ...(kind === 'lan' && listensAtWildcard && { listen: 'wildcard' }),
      bootstrap:
        setUp === 'friends' && !hasRelay ? [] : (namesAll ? servers : [oneOf(...servers)]).map(({ name }) => name),
      ...(namesInJoin && { namesInJoin }),
      topics: Object.fromEntries(own.map((topic) => [topic, way()])),
    };
  });
}

/** In one plan of four, a third of the hosts have not been updated: users, members and relays alike. */
function withEarlierReleases({ odds }: Choices, { servers, users }: Network): readonly HostPlan[] {
  const isMixed = odds(4);
  return [...servers, ...users].map((host) => (isMixed && odds(3) ? { ...host, isEarlier: true } : host));
}

const on = ({ name: host }: HostPlan): [Step, Step] => [
  { do: 'start', host },
  { do: 'open', host },
];

function drawSteps(choices: Choices, { setUp, hasRelay, servers, users }: Network, ages: boolean): readonly Step[] {
  const { oneOf, odds, shuffled, random } = choices;
  const wait = (...ms: readonly number[]): Step => ({ do: 'wait', ms: oneOf(...ms) + random.below(200) });
  const off = ({ name: host }: HostPlan): Step => ({ do: oneOf('stop', 'kill'), host });
  const user = (): HostPlan => oneOf(...users);
  const invite = (host = user(), guest = user()): Step => ({ do: 'invite', host: host.name, guest: guest.name });
  const gapMs = oneOf(0, 300, 2_000, 10_000);
  const late = users.filter((_, at) => at >= 2 && odds(ages ? 1 : 4));
  const first = users.filter((one) => !late.includes(one));
  const arrive = (hosts: readonly HostPlan[]): Step[] => hosts.flatMap((one) => [...on(one), wait(gapMs)]);
  const restart = (one: HostPlan): Step[] => [
    off(one),
    ...((ages || odds(2)) && !one.server ? [{ do: 'move', host: one.name } as const] : []),
    wait(0, 5_000, 40_000),
    ...on(one),
  ];

  const steps = oneOf(
    () => arrive([...servers, ...first]),
    () => arrive([...servers, ...first]),
    () => arrive(shuffled([...servers, ...first])),
    // The servers run, but open their topics after the users.
    () => [...servers.map((one) => on(one)[0]), ...arrive(first), wait(3_000), ...servers.map((one) => on(one)[1])],
  )();
  if (setUp === 'friends' && !hasRelay) steps.push(...first.map((guest) => invite(servers[0], guest)));
  if (setUp === 'friends') steps.push(...times(2 * users.length, () => invite()));
  steps.push(CHECK);
  // Many come and go, the first users are replaced, and then the servers end.
  if (ages) {
    steps.push({ do: 'visitors', host: 'S0', count: 90 }, ...arrive(late), CHECK);
    return [...steps, ...[...servers, ...first.slice(1)].map(off), ...restart(first[0]!), CHECK];
  }

  const serverRestarts = (): Step[] => restart(oneOf(...servers));
  const containers = (): Step[] => [
    { do: 'containers', host: user().name, count: setUp === 'friends' ? oneOf(2, 200) : oneOf(2, 12, 30) },
  ];
  const partition = (): Step[] => {
    // The hosts of one home share its line.
    const placeOf = ({ site, name }: HostPlan): number | string => (setUp === 'lan' ? name : site);
    const all = [...servers, ...users];
    const cut = [...new Set(all.map(placeOf))].filter(() => odds(2));
    const hosts = all.filter((host) => cut.includes(placeOf(host))).map(({ name }) => name);
    return [{ do: 'partition', hosts, ms: oneOf(20_000, 90_000, 400_000) }];
  };
  const happenings: readonly (() => Step[])[] = [
    () => arrive(late),
    serverRestarts,
    () => users.filter(() => odds(3)).flatMap(restart),
    () => users.filter(() => odds(4)).map(off),
    () => [wait(150_000, 600_000)],
    containers,
    partition,
    () => [...servers.map(off), wait(0, 20_000), ...(odds(2) ? restart(user()) : [])],
    ...(setUp === 'friends' ? [serverRestarts, serverRestarts, containers] : []),
  ];
  for (let left = 1 + random.below(3); left > 0; left -= 1) {
    steps.push(wait(0, 15_000, 130_000), ...oneOf(...happenings)(), CHECK);
    if (setUp === 'friends') steps.push(...users.map(({ name: host }): Step => ({ do: 'invite', host })), invite());
  }
  return steps;
}

function earlyInvites(seed: number, hosts: readonly HostPlan[]): readonly Step[] {
  const { oneOf } = new Choices(seededRandom(`early invites ${seed}`));
  const relays = hosts.filter(({ server }) => server === 'relay');
  return relays.map(({ name: host }) => ({ do: 'earlyInvite', host, kind: oneOf(...KINDS) }));
}

/** A user's line stalls for some seconds, just as another user of the topic arrives. */
function withStalls({ odds }: Choices, { users, topics }: Network, steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step): Step[] => {
    const at = step.do === 'start' ? users.findIndex(({ name }) => name === step.host) : -1;
    const mate = users[at - topics.length];
    return mate !== undefined && odds(2) ? [{ do: 'stall', host: mate.name }, step] : [step];
  });
}
