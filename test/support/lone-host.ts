/** A host without links, on a store in memory. It is closed after each test. */
import { afterEach } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { AgentEvent, Report } from '../../src/base/agent.ts';
import { Host } from '../../src/runtime/host/host.ts';
import { topicOf } from '../../src/runtime/host/broadcast-registry.ts';
import { Subscriber } from '../../src/runtime/host/subscriptions/incoming-subscriptions.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { nodeLimits, type NodeLimits } from '../../src/base/limits.ts';
import { encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { MessageRouter } from '../../src/network/peers/wire/message-router.ts';
import { seededRandom } from '../../src/base/random.ts';
import type { AnyLevel } from '../../src/store/database/abstract-level-operations.ts';
import { openStore } from '../../src/store/open-store.ts';
import type { Store } from '../../src/store/store.ts';
import { ManualClock } from './clock.ts';
import { NO_FRIENDS } from './no-friends.ts';

export const OUR = '0'.repeat(64) as PeerId;
export const STRANGER = 'f'.repeat(64) as PeerId;
export const ADMIN = 'e'.repeat(64) as PeerId;
export const FRIEND = 'd'.repeat(64) as PeerId;
const NETWORK = 'test';

export type Level = AnyLevel;

export interface LoneHost {
  readonly host: Host;
  readonly clock: ManualClock;
  readonly store: Store;
  readonly level: Level;
  readonly events: (AgentEvent & { agent: string })[];
  readonly reports: Report[];
  /** A poke from a peer. Resolves with the reason if it is refused. */
  pokeFrom(src: PeerId, agent: string, mark: string, data: unknown): Promise<string | undefined>;
  /** A watch from a peer. `got` collects its facts, and `end` ends it. */
  watchFrom(
    src: PeerId,
    agent: string,
    path: string,
  ): Promise<{ refused: string | undefined; got: unknown[]; end(): void }>;
  /** Waits until all events are handled and committed. */
  quiet(): Promise<void>;
  close(): Promise<void>;
}

const open: LoneHost[] = [];
afterEach(async () => {
  for (const lone of open.splice(0)) await lone.close();
});

export async function loneHost(
  given: { level?: Level; limits?: Partial<NodeLimits>; clock?: ManualClock } = {},
): Promise<LoneHost> {
  const level: Level = given.level ?? new MemoryLevel();
  const clock = given.clock ?? new ManualClock();
  const bounds = nodeLimits(given.limits);
  const store = await openStore({ level }, bounds, () => clock.now());
  const events: (AgentEvent & { agent: string })[] = [];
  const reports: Report[] = [];
  const host = new Host({
    our: OUR,
    clock,
    store,
    limits: bounds,
    networkId: NETWORK,
    random: seededRandom(1),
    sign: () => new Uint8Array(64),
    isAdmin: (peer) => peer === OUR || peer === ADMIN,
    lost: () => undefined,
    friends: NO_FRIENDS,
    pals: () => ({ isPal: (peer) => peer === FRIEND, isNear: () => false, known: new Map() }),
    report: (agent, report) => {
      if (report.type === 'event') events.push({ agent, ...report.event });
      else reports.push(report);
    },
  });
  const nothing = (): undefined => undefined;
  const router = new MessageRouter({
    clock,
    limits: bounds,
    names: { of: (_peer, topic) => topic, read: (_peer, name) => name, forget: nothing },
    links: { send: () => false, congested: () => false },
    want: nothing,
    misbehaved: nothing,
    unknown: nothing,
    watched: nothing,
    poked: nothing,
    record: nothing,
    overlay: nothing,
    find: nothing,
    barrier: (done) => host.barrier(done),
  });
  host.connect(router);
  const lone: LoneHost = {
    host,
    clock,
    store,
    level,
    events,
    reports,
    pokeFrom: (src, agent, mark, data) =>
      new Promise((resolve) => host.poked(topicOf(NETWORK, agent), src, mark, encodePayload(data), resolve)),
    watchFrom: (src, agent, path) =>
      new Promise((resolve) => {
        const got: unknown[] = [];
        const subscriber = new Subscriber(src, path, {
          fact: ({ data }) => void got.push(data),
          kicked: (reason) => got.push({ kicked: reason }),
        });
        host.watched(topicOf(NETWORK, agent), subscriber, (refused) => {
          if (refused === undefined) subscriber.open();
          resolve({ refused, got, end: () => subscriber.end() });
        });
      }),
    quiet: async () => {
      await new Promise<void>((resolve) => host.barrier(resolve));
      await store.flush();
    },
    close: async () => {
      host.stopAll();
      await store.close();
    },
  };
  open.push(lone);
  return lone;
}
