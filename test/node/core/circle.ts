/** People with one device each and no relay, on a manual clock. Their disks can fail, and their processes be killed. */
import { EventEmitter } from 'node:events';
import { MemoryLevel } from 'memory-level';
import {
  defineMarks,
  handlers,
  withGossip,
  type Agent,
  type AgentEvent,
  type Bowl,
  type GossipApp,
  type HearsayNode,
  type Logger,
  type NodeEvent,
  type PeerId,
} from '../../../src/index.ts';
import { PROBLEMS } from '../../../src/node/problems/problems-option.ts';
import { newRemains, type Remains, type TestOptions } from '../../support/nodes.ts';
import { People } from '../status/lists.ts';
import { printed } from '../stranded/town.ts';

export { printed };

export const OPEN = { hear: 'anybody', tell: 'anybody', hops: 5 } as const;
/** An author who tells those who have added her, and a reader who hears those whom he has added. */
export const [AUTHOR, FOLLOWER] = [{ tell: 'pals' }, { hear: 'targets' }] as const;

export const lines = (count: number, prefix = 'line') => Array.from({ length: count }, (_, at) => `${prefix} ${at}`);

type Batch = (operations: readonly { value?: Uint8Array }[], options: object) => Promise<void>;
const { _batch: write } = MemoryLevel.prototype as unknown as { _batch: Batch };

/** A database whose writes can be counted, refused and held up. */
export class Disk extends MemoryLevel {
  writes = 0;
  isFull = false;
  /** Called as a write begins. It can fail the write, or hold it up with a promise. */
  beforeWrite: ((bytes: number) => unknown) | undefined;

  async _batch(...[operations, options]: Parameters<Batch>): Promise<void> {
    this.writes += 1;
    await this.beforeWrite?.(operations.reduce((sum, { value }) => sum + (value?.length ?? 0), 0));
    if (this.isFull) throw new Error('No space left on device');
    return write.call(this, operations, options);
  }

  async copy(): Promise<Disk> {
    const view = { keyEncoding: 'view', valueEncoding: 'view' };
    const entries = await this.iterator(view).all();
    const copy = new Disk();
    await copy.batch(
      entries.map(([key, value]) => ({ type: 'put', key, value })),
      view,
    );
    return copy;
  }
}

/** All other fields go to `withGossip`. */
export interface Program {
  /** `bare` wraps `{}`, and reads `received$`. */
  readonly form?: 'handlers' | 'emitter' | 'agent' | 'bare';
  /** Beside `line`. */
  readonly marks?: Record<string, object | undefined>;
  /** Runs in the handler, which has heard the line once that has ended. An agent performs the effects of the result. */
  readonly handle?: ((text: string, bowl: Bowl) => unknown) | undefined;
  /** An agent's further handlers. */
  readonly agent?: Agent;
  readonly listens?: boolean;
  readonly network?: string;
  readonly logger?: Logger;
  readonly limits?: NonNullable<TestOptions['limits']>;
  readonly [option: string]: unknown;
}

/** The forms differ in their types, and the tests choose them at run time. */
const wrap = withGossip as (app: object, options: object) => Agent;

export class Person {
  readonly name: string;
  readonly heard: string[] = [];
  /** Those of the app and of the node, which get their `type` as `name`. */
  readonly events: AgentEvent[] = [];
  /** The people whose addresses this one knows. */
  readonly contacts: Person[] = [];
  program: Program;
  disk = new Disk();
  node!: HearsayNode;
  app!: GossipApp;
  /** Calls the sending method of `handlers`. */
  send!: (text: string) => void;
  /** Adds the emitter's listener, or subscribes to `received$`. */
  listen!: () => void;
  readonly #circle: Circle;
  readonly #remains: Remains;
  /** Each process is a host of its own, so that a killed one can stay cut off. */
  #process = { host: 'unstarted', isKilled: false };
  #starts = 0;

  constructor(circle: Circle, name: string, program: Program) {
    this.#circle = circle;
    this.name = name;
    this.program = program;
    this.#remains = newRemains(name);
  }

  get id(): PeerId {
    return this.#remains.identity.id;
  }

  get host(): string {
    return this.#process.host;
  }

  /** Starts the node and the app. @param update changes the program from now on */
  async start(update: Program = {}): Promise<void> {
    this.program = { ...this.program, ...update };
    const process = (this.#process = { host: `${this.name}-${(this.#starts += 1)}`, isKilled: false });
    const note = (event: AgentEvent | NodeEvent): unknown =>
      process.isKilled || this.events.push('type' in event ? ({ ...event, name: event.type } as AgentEvent) : event);
    const bootstrap = this.contacts.map((one) => one.#remains.listen);
    const { limits = {}, network, logger } = this.program;
    const options = { bootstrap, limits, ...(network && { network }), ...(logger && { logger }), [PROBLEMS]: {} };
    const start = async (): Promise<void> => {
      this.node = await this.#circle.node(process.host, { ...this.#remains, store: this.disk }, options);
      this.node.events$.subscribe(note);
      this.app = (await this.node.run('chat', this.#wrap())) as never;
      this.app.events$.subscribe(note);
      if (this.program.form === 'bare' && this.program.listens !== false) this.listen();
    };
    await this.#circle.until(start());
  }

  #wrap(): Agent {
    const { form, marks: changed, handle, agent, listens, ...config } = this.program;
    delete config.limits;
    delete config.network;
    delete config.logger;
    const process = this.#process;
    const rules = Object.entries({ line: { schema: String }, ...changed }).filter(([, rule]) => rule !== undefined);
    const events = Object.fromEntries(rules);
    const got = (data: unknown, bowl?: unknown): unknown => {
      const text = String((data as { text?: string }).text ?? data).trim();
      const heard = (result: unknown): unknown => (process.isKilled || this.heard.push(text), result);
      const result = handle?.(text, bowl as Bowl);
      return result instanceof Promise ? result.then(heard) : heard(result);
    };
    if (form === 'handlers') {
      const chat = { got, send: (text: string): void => void text };
      const methods = rules.map(([mark]) => [
        mark,
        { ...(listens !== false && { receive: 'got' }), ...(mark === 'line' && { send: 'send' }) },
      ]);
      this.send = (text) => chat.send(text);
      return wrap(handlers(chat, Object.fromEntries(methods) as never), { events, ...config });
    }
    if (form === 'emitter') {
      const emitter = new EventEmitter();
      this.listen = () => rules.forEach(([mark]) => emitter.on(mark, (data) => void got(data)));
      if (listens !== false) this.listen();
      return wrap(emitter, { events, ...config });
    }
    const marks = defineMarks(events);
    const onAgent: Agent['onAgent'] = (wire, sign, bowl) => {
      const message = marks.heard(wire, sign);
      return message !== undefined && message.mark in events ? (got(message.data, bowl) as never) : undefined;
    };
    this.listen = () => void this.app.received$.subscribe(({ data }) => got(data));
    return wrap(form === 'bare' ? {} : { onAgent, ...agent }, { marks, ...config });
  }

  /** Publishes one message, or each of a list in one turn. */
  say(data: unknown, mark = 'line'): Promise<unknown> {
    return this.#circle.until(Promise.all([data].flat().map((one) => this.app.publish(mark, one))));
  }

  close(): Promise<void> {
    return this.#circle.until(this.node.close());
  }

  /** Only the disk remains, as it is now. */
  async kill(): Promise<void> {
    const { memory } = this.#circle.network;
    const [copy, { length }] = [this.disk.copy(), printed];
    this.#process.isKilled = true;
    this.disk.isFull = true;
    memory.stall(this.host);
    for (const other of this.#circle.people) memory.cut(this.host, other.host);
    this.disk = await copy;
    await this.close().catch(() => undefined);
    printed.length = length;
  }

  named(name: string): readonly AgentEvent[] {
    return this.events.filter((event) => event.name === name);
  }

  /** The events of this name, each as its `value` if that is a code, and its count. */
  told(name: string): readonly string[] {
    return this.named(name).map(({ value, count = 1 }) =>
      typeof value === 'string' ? `${value} ${count}` : `${count}`,
    );
  }

  counted(name: string): number {
    return this.named(name).reduce((sum, { count = 1 }) => sum + count, 0);
  }
}

export class Circle extends People {
  readonly people: Person[] = [];

  /** Starts a further person, who knows the address of `contact`. */
  async add(name: Name, program: Program, contact: Person): Promise<Person> {
    const person = new Person(this, name, { form: 'handlers', ...program });
    person.contacts.push(contact);
    this.people.push(person);
    await person.start();
    return person;
  }

  /** Resolves after this long on the manual clock, without moving it. */
  nap(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }
}

export type Name = 'ann' | 'bob' | 'cat' | 'dan';
export type Programs = Partial<Record<Name | 'all', Program>>;
export type Scene = Record<Name, Person> & { readonly circle: Circle };

/**
 * Starts everybody, and lets them connect. `ann-bob` are mutual friends, with `bob>ann` only Bob adds Ann, and with
 * `bob~ann` Bob only knows her address.
 */
export async function circleOf(edges: string, programs: Programs = {}): Promise<Scene> {
  const circle = new Circle();
  const parsed = edges.split(' ').map((edge) => edge.split(/([->~])/) as [Name, string?, Name?]);
  const scene = { circle } as Scene;
  for (const name of new Set(parsed.flatMap(([one, , other = one]) => [one, other]))) {
    scene[name] = new Person(circle, name, { form: 'handlers', hops: 2, ...programs.all, ...programs[name] });
    circle.people.push(scene[name]);
  }
  for (const [one, , other] of parsed) if (other !== undefined) scene[one].contacts.push(scene[other]);
  for (const person of circle.people.toReversed()) await person.start();
  for (const [one, kind, other = one] of parsed) {
    if (kind === '-' || kind === '>') await circle.until(scene[one].node.pals.meet(scene[other].id));
    if (kind === '-') await circle.until(scene[other].node.pals.meet(scene[one].id));
  }
  await circle.pass(30_000);
  return scene;
}
