/** People with one device each and no relay, on a manual clock. Their disks can fail, and their processes be killed. */
import { EventEmitter } from 'node:events';
import { MemoryLevel } from 'memory-level';
import { defineMarks, handlers, withGossip, type GossipApp, type HearsayNode } from '../../../src/index.ts';
import { PROBLEMS } from '../../../src/node/problems/problems-option.ts';
import { newRemains, type Remains, type TestOptions } from '../../support/nodes.ts';
import { People } from '../status/lists.ts';
import { printed } from '../stranded/town.ts';

export { printed };

export const OPEN = { hear: 'anybody', tell: 'anybody', hops: 5 } as const;
/** An author who tells those who have added her, and a reader who hears those whom he has added. */
export const [AUTHOR, FOLLOWER] = [{ tell: 'pals' }, { hear: 'targets' }] as const;

export const lines = (count: number, prefix = 'line') => Array.from({ length: count }, (_, at) => `${prefix} ${at}`);

/** A database whose writes can be counted, refused and held up. */
export class Disk extends MemoryLevel {
  writes = 0;
  isFull = false;
  /** Called as a write begins. It can fail the write, or hold it up with a promise. */
  beforeWrite: ((bytes: number) => unknown) | undefined;

  async _batch(operations, options) {
    this.writes += 1;
    await this.beforeWrite?.(operations.reduce((sum, { value }) => sum + (value?.length ?? 0), 0));
    if (this.isFull) throw new Error('No space left on device');
    return super._batch(operations, options);
  }

  async copy(): Promise<Disk> {
    const [copy, view] = [new Disk(), { keyEncoding: 'view', valueEncoding: 'view' }];
    const entries = await this.iterator(view).all();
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
  readonly marks?: Record<string, object | undefined>;
  /** Runs in the handler, which has heard the line once that has ended. An agent performs the effects of the result. */
  readonly handle?: (text: string, bowl: never) => unknown;
  /** An agent's further handlers. */
  readonly agent?: (marks: ReturnType<typeof defineMarks>) => object;
  readonly listens?: boolean;
  readonly limits?: TestOptions['limits'];
  readonly [option: string]: unknown;
}

export class Person {
  readonly name: string;
  readonly heard: string[] = [];
  readonly events: any[] = [];
  /** The people whose addresses this one knows. */
  readonly contacts: Person[] = [];
  program: Program;
  disk = new Disk();
  node!: HearsayNode;
  app!: GossipApp<any>;
  /** Calls the sending method of `handlers`. */
  send!: (text: string) => void;
  /** Adds the emitter's listener, or subscribes to `received$`. */
  listen!: () => void;
  readonly #circle: Circle;
  readonly #remains: Remains;
  /** Each process is a host of its own, so that a killed one can stay cut off. */
  #process = { host: '', isKilled: false };
  #starts = 0;

  constructor(circle: Circle, name: string, program: Program) {
    this.#circle = circle;
    this.name = name;
    this.program = program;
    this.#remains = newRemains(name);
  }

  get id() {
    return this.#remains.identity.id;
  }

  get host(): string {
    return this.#process.host;
  }

  /** Starts the node and the app. @param update changes the program from now on */
  async start(update: Program = {}): Promise<void> {
    this.program = { ...this.program, ...update };
    const process = (this.#process = { host: `${this.name}-${(this.#starts += 1)}`, isKilled: false });
    const note = (event: unknown): unknown => process.isKilled || this.events.push(event);
    const bootstrap = this.contacts.map((one) => one.#remains.listen);
    const options = { bootstrap, limits: this.program.limits ?? {}, [PROBLEMS]: {} };
    const start = async (): Promise<void> => {
      this.node = await this.#circle.node(process.host, { ...this.#remains, store: this.disk }, options);
      this.node.events$.subscribe(note);
      this.app = (await this.node.run('chat', this.#wrap())) as never;
      this.app.events$.subscribe(note);
      if (this.program.form !== 'handlers' && this.program.listens !== false) this.listen();
    };
    await this.#circle.until(start());
  }

  #wrap() {
    const { form, marks: changed, handle, agent, listens: _listens, limits: _limits, ...config } = this.program;
    const process = this.#process;
    const all = Object.entries({ line: { schema: String }, ...changed }).filter(([, rule]) => rule !== undefined);
    const got = (data, bowl?) => {
      const text = String(data.text ?? data).trim();
      const heard = (result) => (process.isKilled || this.heard.push(text), result);
      const result = handle?.(text, bowl as never);
      return result instanceof Promise ? result.then(heard) : heard(result);
    };
    const events = Object.fromEntries(all);
    this.listen = () => void (form === 'bare' && this.app.received$.subscribe(({ data }) => got(data)));
    if (form === 'handlers') {
      const chat = { got, send(_text: string) {} };
      const methods = all.map(([mark]) => [mark, { receive: 'got', ...(mark === 'line' && { send: 'send' }) }]);
      this.send = (text) => chat.send(text);
      return withGossip(handlers(chat, Object.fromEntries(methods)), { events, ...config });
    }
    if (form === 'emitter') {
      const emitter = new EventEmitter();
      this.listen = () => all.forEach(([mark]) => emitter.on(mark, (data) => void got(data)));
      return withGossip(emitter, { events, ...config });
    }
    const marks = defineMarks(events);
    const onAgent = (wire, sign, bowl) => {
      const message = marks.heard(wire, sign);
      return message !== undefined && message.mark in events ? got(message.data, bowl) : undefined;
    };
    return withGossip(form === 'bare' ? {} : { onAgent, ...agent?.(marks) }, { marks, ...config });
  }

  /** Publishes in one turn. */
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
    await this.close();
    printed.length = length;
  }

  /** The events of this name, each as its `value` if that is a code, and its count. */
  told(name: string): readonly string[] {
    const events = this.events.filter((event) => (event.name ?? event.type) === name);
    return events.map(({ value, count = 1 }) => (typeof value === 'string' ? `${value} ${count}` : `${count}`));
  }

  /** The sum of the counts in the events of this name. */
  counted(name: string): number {
    return this.told(name).reduce((sum, one) => sum + Number(one.split(' ').at(-1)), 0);
  }
}

export class Circle extends People {
  readonly people: Person[] = [];

  /** Resolves after this long on the manual clock, without moving it. */
  nap(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }
}

/**
 * Starts everybody, and lets them connect. `ann-bob` are mutual friends, with `bob>ann` only Bob adds Ann, and with
 * `bob~ann` Bob only knows her address.
 * @param programs by name, and under `all` for everybody
 */
export async function circleOf(edges: string, programs: Record<string, Program> = {}) {
  const circle = new Circle();
  const parsed = edges.split(' ').map((edge) => edge.split(/([->~])/));
  const names = new Set(parsed.flatMap(([one, , other = one]) => [one, other]));
  const programOf = (name) => ({ form: 'handlers', hops: 2, ...programs.all, ...programs[name] }) as Program;
  const people = Object.fromEntries([...names].map((name) => [name, new Person(circle, name, programOf(name))]));
  circle.people.push(...Object.values(people));
  for (const [one, kind, other] of parsed) if (kind !== undefined) people[one].contacts.push(people[other]);
  for (const person of circle.people.toReversed()) await person.start();
  for (const [one, kind, other] of parsed) {
    if (kind === '-' || kind === '>') await circle.until(people[one].node.pals.meet(people[other].id));
    if (kind === '-') await circle.until(people[other].node.pals.meet(people[one].id));
  }
  await circle.pass(30_000);
  return { circle, ...people } as { circle: Circle } & Record<'ann' | 'bob' | 'cat' | 'dan', Person>;
}
