/** People with outboxes and a relay, on a manual clock. They run a chat under `handlers`. */
import { afterEach } from '@jest/globals';
import {
  handlers,
  withGossip,
  type AgentEvent,
  type GossipApp,
  type HearsayNode,
  type NodeEvent,
  type SharingOptions,
} from '../../src/index.ts';
import type { Clock } from '../../src/base/clock.ts';
import { startRelayNode, type KeeperGauges } from '../../src/node/relay-node.ts';
import { People } from '../node/status/lists.ts';
import { befriend, newRemains, type Remains, type TestOptions } from '../support/nodes.ts';

export const DAY_MS = 86_400_000;

const towns = new Set<Town>();
afterEach(async () => {
  for (const town of towns) await town.until(town.relay.close());
  towns.clear();
});

export class Visitor {
  readonly remains: Remains;
  readonly got: string[] = [];
  readonly events: (AgentEvent | NodeEvent)[] = [];
  options: TestOptions = { outbox: true };
  sharing: SharingOptions = { hops: 2 };
  handlingMs = 0;
  clock!: Clock;
  node!: HearsayNode;
  app!: GossipApp;
  readonly chat = {
    say(_text: string): void {},
    onLine: async (text: string): Promise<void> => {
      if (this.handlingMs > 0) await new Promise<void>((done) => this.clock.after(this.handlingMs, done));
      this.got.push(text);
    },
  };

  constructor(name: string) {
    this.remains = newRemains(name);
  }

  get id() {
    return this.remains.identity.id;
  }
}

export class Town extends People {
  relay!: HearsayNode;
  gauges!: () => KeeperGauges;
  readonly #relay = newRemains('relay');

  get keepers(): string[] {
    return [this.#relay.listen];
  }

  async startRelay(quotaBytes = 2 ** 26): Promise<this> {
    const options = { keep: false, storeForAnybody: { maxBytes: 2 ** 30, quotaBytes } };
    const given = {
      ...this.#relay,
      ...options,
      clock: this.clock,
      transports: [this.network.memory.transport('relay')],
    };
    const { node, keeper } = await this.until(startRelayNode(given, {}, {}));
    this.relay = node;
    this.gauges = () => keeper!.gauges;
    towns.add(this);
    return this;
  }

  /** The relay is off meanwhile, so that no timer fires. */
  async skipDays(days: number): Promise<void> {
    await this.until(this.relay.close());
    this.clock.advance(days * DAY_MS);
    await this.startRelay();
  }

  /** Each has met the next as a friend, and all have left. */
  async line<const Names extends readonly string[]>(names: Names, options: TestOptions = { outbox: true }) {
    const all = names.map((name) => Object.assign(new Visitor(name), { options }));
    for (const one of all) await this.come(one);
    for (const [at, next] of all.slice(1).entries()) await this.until(befriend(all[at]!.node, next.node));
    await this.pass(5_000);
    for (const one of all) await this.leave(one);
    return all as { readonly [At in keyof Names]: Visitor };
  }

  async come(one: Visitor): Promise<void> {
    one.clock = this.clock;
    const start = async (): Promise<void> => {
      one.node = await this.node('visitor', one.remains, { keepers: this.keepers, ...one.options });
      one.node.events$.subscribe((event) => one.events.push(event));
      const target = handlers(one.chat, { line: { send: 'say', receive: 'onLine' } });
      one.app = (await one.node.run('chat', withGossip(target, { events: { line: String }, ...one.sharing }))) as never;
      one.app.events$.subscribe((event) => one.events.push(event));
    };
    await this.until(start());
    await this.pass(5_000);
  }

  leave({ node }: Visitor): Promise<void> {
    return this.until(node.close());
  }

  /** A visit during which nobody else is there. */
  async visit(one: Visitor, work?: () => unknown): Promise<void> {
    await this.come(one);
    await this.until(Promise.resolve(work?.()));
    await this.pass(5_000);
    await this.leave(one);
  }
}
