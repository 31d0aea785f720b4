/** People who lend things to each other, on a manual clock. */
import * as z from 'zod';
import {
  defineMarks,
  withGossip,
  type Agent,
  type AgentEvent,
  type EndedItem,
  type GossipApp,
  type HearsayNode,
  type Interceptors,
  type ItemOf,
  type Marks,
  type SharingOptions,
} from '../../../src/index.ts';
import { People } from '../../node/status/lists.ts';
import { befriend, type Remains, type TestOptions } from '../../support/nodes.ts';

export const DAY_MS = 86_400_000;
export const Offer = z.object({ id: z.string(), what: z.string() });
const answers = { answer: z.string(), claim: { schema: z.string(), signed: true } } as const;
export const schemas = { offer: { schema: Offer, signed: true, key: 'id', ttlMs: 30 * DAY_MS }, ...answers } as const;
export const marks = defineMarks(schemas);
export const unsigned = defineMarks({ offer: { schema: Offer, key: 'id', ttlMs: 30 * DAY_MS }, ...answers });

type Schemas = typeof schemas;
export interface Setup extends SharingOptions, Interceptors<Schemas> {
  readonly agent?: Agent;
  readonly marks?: object;
  readonly node?: TestOptions;
}

export class Lender {
  node!: HearsayNode & { readonly remains: Remains };
  app!: GossipApp<Schemas>;
  readonly events: AgentEvent[] = [];
  readonly ended: EndedItem[] = [];

  readonly name: string;
  setup: Setup;

  constructor(name: string, setup: Setup) {
    this.name = name;
    this.setup = setup;
  }

  get shown(): readonly string[] {
    return this.app
      .items('offer')
      .map(({ data }) => data.what)
      .sort();
  }

  get letters(): readonly string[] {
    return this.app.replies().map(({ data }) => data);
  }

  item(id: string): ItemOf<Schemas, 'offer'> {
    const found = this.app.items('offer').find(({ data }) => data.id === id);
    if (found === undefined) throw new Error(`${this.name} does not show ${id}`);
    return found;
  }

  post(id: string, what = id): Promise<unknown> {
    return this.app.publish('offer', { id, what });
  }
}

export class Town extends People {
  async lender(name: string, setup: Setup = {}): Promise<Lender> {
    const lender = new Lender(name, setup);
    await this.start(lender);
    return lender;
  }

  /** Each is a friend of the next. */
  async line<const Names extends readonly string[]>(names: Names, setup: Setup = {}) {
    const all: Lender[] = [];
    for (const name of names) all.push(await this.lender(name, setup));
    for (const [at, next] of all.slice(1).entries()) await this.befriend(all[at]!, next);
    return all as { readonly [At in keyof Names]: Lender };
  }

  async secondDevice(first: Lender, name: string): Promise<Lender> {
    const link = await this.until(first.node.me.link({ confirm: () => Promise.resolve(true) }));
    const second = await this.lender(name, { ...first.setup, node: { link } });
    second.setup = first.setup;
    await this.settle();
    return second;
  }

  async befriend(one: Lender, other: Lender): Promise<void> {
    await this.until(befriend(one.node, other.node));
    await this.pass(1_000);
  }

  async start(lender: Lender): Promise<void> {
    const { agent = {}, node, marks: given = marks, ...options } = lender.setup;
    const remains = (lender.node as Lender['node'] | undefined)?.remains;
    lender.node = await this.until(this.node(lender.name, remains, node));
    const wrapped = withGossip(agent, { marks: given as Marks<Schemas>, hops: 2, ...options });
    lender.app = await this.until(lender.node.run('lend', wrapped));
    lender.app.events$.subscribe((event) => lender.events.push(event));
    lender.app.ended$.subscribe((item) => lender.ended.push(item));
  }

  async stop(...lenders: readonly Lender[]): Promise<void> {
    for (const { node } of lenders) await this.until(node.close());
  }

  /** Longer than a replaced item is still shown. */
  settle(): Promise<void> {
    return this.pass(6_000);
  }
}
