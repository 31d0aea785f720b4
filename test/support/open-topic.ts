/** Nodes in memory that gossip with anybody. A test moves their clock, and can cut their network in two. */
import * as z from 'zod';
import {
  configure,
  defineMarks,
  withGossip,
  type Agent,
  type GossipAgent,
  type GossipApp,
  type GossipConfig,
  type HearsayNode,
  type NodeEvent,
  type PeerId,
  type Transport,
} from '../../src/index.ts';
import { ManualClock } from './clock.ts';
import { newRemains, TestNetwork, type Remains, type TestOptions } from './nodes.ts';

const marks = defineMarks({ line: z.string().max(100) });
type Schemas = typeof marks extends { readonly names: readonly (infer _)[] } ? { readonly line: z.ZodString } : never;

const lines: Agent = {
  onPoke: ({ mark, data }) => (mark === 'config' ? configure(data as object) : marks.invent('line', data as string)),
};

export const LINES = 'lines';

export function gossiping(config: Partial<GossipConfig> = {}): GossipAgent<Schemas> {
  return withGossip(lines, { hops: 15, hear: 'anybody', tell: 'anybody', ...config, marks });
}

export interface Member {
  readonly name: string;
  readonly node: HearsayNode;
  readonly id: PeerId;
  readonly app: GossipApp<Schemas>;
  readonly remains: Remains;
  readonly neighbors: ReadonlySet<PeerId>;
  readonly events: readonly NodeEvent[];
  readonly heard: readonly string[];
}

export class OpenTopic {
  readonly network: TestNetwork = new TestNetwork();
  readonly clock: ManualClock = new ManualClock(Date.now());
  readonly members: Member[] = [];
  /** The side of each node while the network is cut. */
  #sideOf: ((name: string) => number) | undefined;

  /** Adds a node. By default it joins through the first one. */
  async add(config: Partial<GossipConfig> = {}, options: TestOptions = {}, remains?: Remains): Promise<Member> {
    const name = `n${this.members.length}`;
    const bootstrap = this.members[0]?.node.addresses ?? [];
    const node = await this.network.node(
      name,
      { clock: this.clock, bootstrap, transports: [this.#gated(name)], ...options },
      remains ?? newRemains(name),
    );
    const neighbors = new Set<PeerId>();
    const events: NodeEvent[] = [];
    const heard: string[] = [];
    node.events$.subscribe((event) => {
      events.push(event);
      if (event.type === 'neighbor-up') neighbors.add(event.peer);
      if (event.type === 'neighbor-down') neighbors.delete(event.peer);
    });
    const app = await node.run(LINES, gossiping(config));
    app.received$.subscribe(({ data }) => heard.push(data as string));
    const member: Member = { name, node, id: node.id, app, remains: node.remains, neighbors, events, heard };
    this.members.push(member);
    return member;
  }

  /** Waits until all nodes are idle. */
  async quiet(turns = 150): Promise<void> {
    for (let turn = 0; turn < turns; turn += 1) await new Promise(setImmediate);
  }

  /** Moves time forward in steps, so that messages arrive within their step. */
  async pass(seconds: number, stepSeconds = 1): Promise<void> {
    for (let at = 0; at < seconds; at += stepSeconds) {
      this.clock.advance(stepSeconds * 1_000);
      await this.quiet(60);
    }
    await this.quiet();
  }

  /** Cuts the network. Links between the sides break, and dials across fail. */
  part(sideOf: (name: string) => number): void {
    this.#sideOf = sideOf;
    for (const a of this.members)
      for (const b of this.members) if (sideOf(a.name) !== sideOf(b.name)) this.network.memory.cut(a.name, b.name);
  }

  heal(): void {
    this.#sideOf = undefined;
  }

  /** Fails dials to the other side. The address of a member contains its name. */
  #gated(name: string): Transport {
    const inner = this.network.memory.transport(name);
    return {
      ...inner,
      dial: (address, signal) => {
        const other = /\/\/(n\d+)-/.exec(address)?.[1] ?? name;
        const isCut = this.#sideOf !== undefined && this.#sideOf(name) !== this.#sideOf(other);
        return isCut ? Promise.reject(new Error('cut off')) : inner.dial(address, signal);
      },
    };
  }
}
