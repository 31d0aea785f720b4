/** Plans that the seeds draw too rarely, and the parts for writing one. */
import type { HostPlan, Kind, Plan, SetUp, Step, Way } from './plan.ts';

const SERVER = { name: 'S', kind: 'public', site: 0, dns: 's.example', bootstrap: [] } as const;
export const MEMBER: HostPlan = {
  ...SERVER,
  server: 'node',
  listen: 'wildcard',
  announces: true,
  topics: { app: 'both' },
};
export const RELAY: HostPlan = { ...SERVER, server: 'relay', topics: {} };

export const user = (name: string, kind: Kind, site: number, more: Partial<HostPlan> = {}): HostPlan => ({
  ...{ name, kind, site, bootstrap: ['S'], topics: { app: 'both' } },
  ...more,
});
export const arrive = ({ name: host }: HostPlan): Step[] => [
  { do: 'start', host },
  { do: 'open', host },
  { do: 'wait', ms: 3_000 },
];

export function planOf(hosts: readonly HostPlan[], steps: readonly Step[], setUp: SetUp = 'members'): Plan {
  return { seed: 1, setUp, latencyMs: 20, hosts, steps: [...steps, { do: 'check' }] };
}

/** Bob's release hands on the member's first line as a new one, after the member has stopped offering it. */
function twoPasts(): Plan {
  const [bob, cat] = [user('Bob', 'public', 1, { isEarlier: true }), user('Cat', 'public', 2)];
  const after = (minutes: number, host: HostPlan): Step[] => [{ do: 'wait', ms: minutes * 60_000 }, ...arrive(host)];
  return planOf([MEMBER, bob, cat], [...arrive(MEMBER), ...after(8, bob), ...after(3, cat)]);
}

/** 40 pages wait at a node, which then opens their app. */
function lateOpening(way: Way): Plan {
  const topics = { app: way === 'tell' ? 'hear' : 'both' } as const;
  const users = Array.from({ length: 40 }, (_, at) => user(`U${at}`, 'page', 1 + at, { topics }));
  const steps: Step[] = [{ do: 'start', host: 'S' }, ...users.flatMap(arrive), { do: 'open', host: 'S' }];
  return planOf([{ ...MEMBER, topics: { app: way } }, ...users], steps);
}

/** The seed of a private network dies. Its first user, who has dialled nobody else, restarts. */
function restartWithoutSeed(namesInJoin: boolean): Plan {
  const topics = { topic: 'both' } as const;
  const seed: HostPlan = { ...MEMBER, kind: 'lan', dns: 'seed', announces: false, topics };
  const users = ['Ann', 'Bob'].map((name) => user(name, 'lan', 0, { topics, namesInJoin }));
  const first: Step[] = [...[seed, ...users].flatMap(arrive), { do: 'check' }];
  const ends: Step[] = ['S', 'Ann'].map((host) => ({ do: 'stop', host }));
  return planOf([seed, ...users], [...first, ...ends, { do: 'move', host: 'Ann' }, ...arrive(users[0]!)], 'lan');
}

/** A reader is at a bootstrap node outside the topic before the only member comes. */
function earlyReader(): Plan {
  const hosts = [
    { ...MEMBER, topics: {} },
    user('Ann', 'public', 1, { topics: { app: 'hear' } }),
    user('Bob', 'public', 2),
  ];
  return planOf(hosts, hosts.flatMap(arrive));
}

/** The earlier member's line stalls as the later one arrives. */
function stalledMate(server: HostPlan, kind: Kind): Plan {
  const [ann, bob] = [user('Ann', kind, 1), user('Bob', kind, 2)];
  return planOf([server, ann, bob], [...[server, ann].flatMap(arrive), { do: 'stall', host: 'Ann' }, ...arrive(bob)]);
}

/** A user of a relay gets `count` new IP addresses in a row. */
function newAddress(how: 'roam' | 'renumber', count: number): Plan {
  const hosts = [RELAY, user('Ann', 'nat', 1)];
  return planOf(hosts, [...hosts.flatMap(arrive), { do: how, host: 'Ann', count }], 'relay');
}

/** Ann restarts. Her resolver is slow, so S calls her through Bob before her own dial takes the link. Bob goes. */
function calledBeforeOwnDial(): Plan {
  const given = { bootstrap: [], topics: {} };
  const ann = user('Ann', 'nat', 1, { ...given, resolver: { delayMs: 5_000 } });
  const hosts = [{ ...MEMBER, topics: {} }, ann, user('Bob', 'public', 2, given)];
  const invites = ['S', 'Bob'].map((host): Step => ({ do: 'invite', host, guest: 'Ann' }));
  const restart: Step[] = [{ do: 'check' }, { do: 'kill', host: 'Ann' }, ...arrive(ann), { do: 'wait', ms: 10_000 }];
  const last: Step[] = [
    { do: 'kill', host: 'Bob' },
    { do: 'invite', host: 'Ann' },
  ];
  return planOf(hosts, [...hosts.flatMap(arrive), ...invites, ...restart, ...last], 'friends');
}

/** More members than a node has neighbours, each behind its own router. One of them dies. */
function roomOfHomes(): Plan {
  const users = Array.from({ length: 14 }, (_, at) => user(`U${at}`, 'nat', 1 + at, { hasPresence: true }));
  const hosts = [RELAY, ...users];
  return planOf(hosts, [...hosts.flatMap(arrive), { do: 'kill', host: 'U0' }], 'relay');
}

export const WRITTEN = {
  roomOfHomes: roomOfHomes(),
  twoPasts: twoPasts(),
  calledBeforeOwnDial: calledBeforeOwnDial(),
  lateMember: lateOpening('both'),
  lateFeed: lateOpening('tell'),
  restartWithoutSeed: restartWithoutSeed(false),
  restartWithoutSeedOfJoin: restartWithoutSeed(true),
  earlyReader: earlyReader(),
  stallAtRelay: stalledMate(RELAY, 'page'),
  stallAtBlindHost: stalledMate({ ...MEMBER, topics: {} }, 'public'),
  laptopMoves: newAddress('roam', 1),
  laptopMovesTwice: newAddress('roam', 2),
  routerRenumbered: newAddress('renumber', 1),
} satisfies Readonly<Record<string, Plan>>;
