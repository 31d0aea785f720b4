/**
 * Several hosts with their routers and pals. The wires between them replace the links of a node:
 * a test opens and cuts them, and delivers their messages one by one.
 */
import { MemoryLevel } from 'memory-level';
import type { Agent, Report } from '../../src/base/agent.ts';
import { Host } from '../../src/runtime/host/host.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { nodeLimits } from '../../src/base/limits.ts';
import { PalsAgent } from '../../src/pals/pals-agent.ts';
import { LinkChangeSource } from '../../src/network/peers/overlays/link-change-source.ts';
import { decodeMessage, type NodeMessage } from '../../src/network/peers/wire/messages.ts';
import { MessageRouter } from '../../src/network/peers/wire/message-router.ts';
import { TopicNames } from '../../src/network/peers/wire/topic-names.ts';
import { seededRandom } from '../../src/base/random.ts';
import { openStore } from '../../src/store/open-store.ts';
import type { Store } from '../../src/store/store.ts';
import { ManualClock } from './clock.ts';
import { NO_FRIENDS } from './no-friends.ts';

export class LinkedHost {
  readonly id: PeerId;
  readonly clock: ManualClock;
  readonly reports: { readonly agent: string; readonly report: Report }[] = [];
  readonly faults: string[] = [];
  readonly host: Host;
  readonly router: MessageRouter;
  readonly #store: Store;
  readonly #world: LinkedHosts;
  readonly #current = new Map<PeerId, object>();
  readonly #linkNews = new LinkChangeSource(() => [...this.#current.keys()]);

  constructor(world: LinkedHosts, id: PeerId, store: Store) {
    const bounds = nodeLimits();
    const { clock } = world;
    this.id = id;
    this.clock = clock;
    this.#store = store;
    this.#world = world;
    this.host = new Host({
      our: id,
      clock,
      store,
      limits: bounds,
      networkId: 'test',
      random: seededRandom(id),
      sign: () => new Uint8Array(64),
      isAdmin: (peer) => peer === id,
      lost: () => undefined,
      friends: NO_FRIENDS,
      pals: () => ({ isPal: () => true, isNear: () => false, known: new Map() }),
      report: (agent, report) => this.reports.push({ agent, report }),
    });
    this.router = new MessageRouter({
      clock,
      limits: bounds,
      names: new TopicNames(id, () => this.host.topics),
      links: {
        send: (peer, bytes, rest) => world.send(this, peer, rest === undefined ? bytes : Buffer.concat([bytes, rest])),
        congested: () => false,
      },
      want: () => undefined,
      misbehaved: (_peer, reason) => this.faults.push(reason),
      unknown: () => undefined,
      watched: (topic, subscriber, answer) =>
        this.host.after('pals', () => this.host.watched(topic(), subscriber, answer)),
      poked: (topic, src, mark, payload, answer) => this.host.poked(topic, src, mark, payload, answer),
      record: () => undefined,
      overlay: () => undefined,
      find: () => undefined,
      barrier: (done) => this.host.barrier(done),
    });
    this.host.connect(this.router, new Map([['links', this.#linkNews]]));
  }

  async start(): Promise<void> {
    await this.host.run(
      'pals',
      new PalsAgent({ incarnation: this.#store.incarnation, random: seededRandom(this.id), limits: nodeLimits() }),
    );
  }

  linkChanged(peer: PeerId, up: boolean): void {
    const link = {};
    if (up) this.#current.set(peer, link);
    else this.#current.delete(peer);
    if (!up) this.router.linkDown(peer);
    this.#linkNews.publish({ type: up ? 'up' : 'down', peer });
    this.host.after('pals', () => {
      if (this.#current.get(peer) === link) this.router.linkUp(peer);
    });
  }

  /** Waits until all events are handled and committed. */
  async quiet(): Promise<void> {
    await new Promise<void>((resolve) => this.host.barrier(resolve));
    await this.#store.flush();
  }

  async close(): Promise<void> {
    this.router.close();
    this.host.stopAll();
    await this.#store.close();
    this.#world.closed(this);
  }
}

interface Wire {
  readonly from: LinkedHost;
  readonly to: LinkedHost;
  readonly messages: Uint8Array[];
}

export class LinkedHosts {
  readonly clock = new ManualClock();
  readonly hosts: LinkedHost[] = [];
  /** All messages so far, in order. */
  readonly sent: { readonly from: PeerId; readonly to: PeerId; readonly message: NodeMessage }[] = [];
  /** Two for each open link, one per direction. */
  readonly #wires = new Map<string, Wire>();

  /** @param agents the agents of each host, besides links and pals */
  static async make(count: number, agents: (index: number) => Readonly<Record<string, Agent>>): Promise<LinkedHosts> {
    const world = new LinkedHosts();
    for (let index = 0; index < count; index += 1) {
      const store = await openStore({ level: new MemoryLevel() }, nodeLimits(), () => world.clock.now());
      const host = new LinkedHost(world, `${index + 1}`.repeat(64) as PeerId, store);
      await host.start();
      for (const [name, agent] of Object.entries(agents(index))) await host.host.run(name, agent);
      world.hosts.push(host);
    }
    return world;
  }

  isUp(a: LinkedHost, b: LinkedHost): boolean {
    return this.#wires.has(nameOf(a, b));
  }

  up(a: LinkedHost, b: LinkedHost): void {
    if (a === b || this.isUp(a, b)) return;
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      this.#wires.set(nameOf(from, to), { from, to, messages: [] });
      from.linkChanged(to.id, true);
    }
  }

  /** Messages on their way are lost. */
  down(a: LinkedHost, b: LinkedHost): void {
    if (a === b || !this.isUp(a, b)) return;
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      this.#wires.delete(nameOf(from, to));
      from.linkChanged(to.id, false);
    }
  }

  send(from: LinkedHost, peer: PeerId, bytes: Uint8Array): boolean {
    const to = this.hosts.find(({ id }) => id === peer);
    const wire = to && this.#wires.get(nameOf(from, to));
    if (to === undefined || wire === undefined) return false;
    wire.messages.push(bytes);
    const decoded = decodeMessage(bytes);
    if (decoded.ok) this.sent.push({ from: from.id, to: to.id, message: decoded.message });
    return true;
  }

  /** Delivers up to `most` messages from `a` to `b`. @returns how many it delivered */
  deliver(a: LinkedHost, b: LinkedHost, most = Infinity): number {
    const wire = this.#wires.get(nameOf(a, b));
    let delivered = 0;
    for (; wire !== undefined && delivered < most; delivered += 1) {
      const bytes = wire.messages.shift();
      if (bytes === undefined) return delivered;
      b.router.received(a.id, bytes);
    }
    return delivered;
  }

  /** Delivers everything until all hosts are idle. */
  async quiet(): Promise<void> {
    for (let idle = 0; idle < 3; idle += 1) {
      for (const host of this.hosts) await host.quiet();
      for (const a of this.hosts) for (const b of this.hosts) if (this.deliver(a, b) > 0) idle = -1;
    }
  }

  closed(host: LinkedHost): void {
    this.hosts.splice(this.hosts.indexOf(host), 1);
  }

  async close(): Promise<void> {
    for (const host of [...this.hosts]) await host.close();
  }
}

function nameOf(a: LinkedHost, b: LinkedHost): string {
  return `${a.id} ${b.id}`;
}
