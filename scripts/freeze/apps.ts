/** The apps of the fixtures, for any release that has their form. */
import { setImmediate as turn } from 'node:timers/promises';
import * as z from 'zod';
import type { Agent, GossipApp, Group, HearsayNode, SharingOptions } from '../../src/index.ts';
import type { Library } from './nodes.ts';

export interface Lines {
  readonly app: GossipApp;
  /** Its own lines and those that it has heard, from its saved value. */
  all(): readonly string[];
  say(...lines: string[]): Promise<void>;
}

/**
 * An agent that saves each line. The poke `remind` sets a timer, which adds the line "reminder".
 * @param marks a poke of one publishes it, and `say` takes the first
 */
export async function runLines(
  { defineMarks, save, wait, withGossip }: Library,
  node: HearsayNode,
  name = 'lines',
  marks: readonly string[] = ['line'],
  options: SharingOptions = {},
): Promise<Lines> {
  const defined = defineMarks(Object.fromEntries(marks.map((mark) => [mark, String])));
  const linesIn = (saved: ReadonlyMap<string, unknown>) => (saved.get('lines') ?? []) as readonly string[];
  const add = (line: unknown, saved: ReadonlyMap<string, unknown>) =>
    save('lines', [...linesIn(saved), String(line).trimEnd()]);
  const agent: Agent = {
    onPoke: ({ mark, data }, { saved }) =>
      mark === 'remind' ? wait('/reminder', data as number) : [add(data, saved), defined.invent(mark, String(data))],
    onAgent(wire, sign, { saved }) {
      const heard = defined.heard(wire, sign);
      return heard !== undefined && marks.includes(heard.mark) ? add(heard.data, saved) : undefined;
    },
    onWake: (_wire, { saved }) => add('reminder', saved),
    onPeek: (_path, { saved }) => linesIn(saved),
  };
  const app = (await node.run(name, withGossip(agent, { marks: defined, ...options }))) as unknown as GossipApp;
  return {
    app,
    all: () => app.peek('/') as readonly string[],
    async say(...lines) {
      for (const line of lines) await app.poke(marks[0]!, line);
    },
  };
}

export interface List {
  readonly app: GossipApp;
  all(): readonly string[];
  add(...items: string[]): Promise<void>;
  /** The calls that have run since the start. */
  applied(): number;
}

/** A wrapped object, from 0.3 on. The one named `bare` has no `snapshot`. */
export async function runList(
  library: Library,
  node: HearsayNode,
  name: string,
  group?: Group,
  options: object = {},
): Promise<List> {
  let items: string[] = [];
  let applied = 0;
  const add = (item: string): void => {
    items.push(item);
    applied += 1;
  };
  const snapshot = { save: () => items, load: (saved: string[]) => void (items = saved) };
  // The earliest releases have neither `args` nor `adopt`.
  const earlier = Object.hasOwn(library, 'args') && { adopt: () => [] };
  const shared = library.withGossip(
    { add },
    {
      methods: { add: String },
      reset: () => (items = []),
      hops: 1,
      ...earlier,
      ...(name !== 'bare' && { snapshot }),
      ...options,
    },
  );
  const app = await (group === undefined ? node.run(name, shared) : node.run(name, shared, { in: group }));
  return {
    app: app as unknown as GossipApp,
    all: () => items,
    applied: () => applied,
    async add(...all) {
      for (let at = 0; at < all.length; at += 100)
        await Promise.all(all.slice(at, at + 100).map((item) => app.call.add(item)));
    },
  };
}

export interface Feed {
  readonly app: GossipApp;
  /** The posts that have arrived since the start, without their padding. */
  readonly heard: readonly string[];
  post(...posts: string[]): Promise<void>;
}

/** An agent that saves nothing. From 0.10 on, it can send a `whisper` to the person whose id begins its text. */
export async function runFeed(
  { defineMarks, withGossip }: Library,
  node: HearsayNode,
  canWhisper = false,
): Promise<Feed> {
  const audience = (text: string) => ({ to: [{ person: text.slice(0, 64) }] });
  const marks = defineMarks({
    post: String,
    whisper: canWhisper ? { schema: String, repeat: true, audience } : String,
  });
  const heard: string[] = [];
  const agent: Agent = {
    onPoke: ({ data }) => marks.invent('post', String(data)),
    onAgent(wire, sign) {
      const message = marks.heard(wire, sign);
      if (message !== undefined) heard.push(String(message.data).trimEnd());
    },
  };
  const app = (await node.run('feed', withGossip(agent, { marks }))) as unknown as GossipApp;
  return {
    app,
    heard,
    async post(...posts) {
      for (const post of posts) await app.poke('post', post);
    },
  };
}

export interface Board {
  readonly body: string;
  readonly cards: readonly string[];
  readonly moves: number;
}

export interface SharedBoard {
  readonly app: GossipApp;
  now(): Board;
  /** Resolves in a later turn, so that each edit is a change of its own. */
  edit(change: Partial<Board>): Promise<void>;
}

/** A wrapped store, from 0.4 on. */
export async function runBoard(
  { withGossip }: Library,
  node: HearsayNode,
  name: string,
  options: object,
  group?: Group,
): Promise<SharedBoard> {
  const initial: Board = { body: '', cards: [], moves: 0 };
  const listeners = new Set<() => void>();
  let board = initial;
  const set = (next: Board): void => {
    board = next;
    for (const listener of listeners) listener();
  };
  const subscribe = (listener: () => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
  const shared = withGossip(
    {},
    { state: { get: () => board, set, subscribe, initial }, counters: ['moves'], hops: 1, ...options },
  );
  const app = await (group === undefined ? node.run(name, shared) : node.run(name, shared, { in: group }));
  return {
    app: app as unknown as GossipApp,
    now: () => board,
    async edit(change) {
      set({ ...board, ...change });
      await turn();
    },
  };
}

export type Offer = { readonly id: string; readonly what: string };

/** Items and replies, from 0.7 on. From 0.8 on, an offer whose id is "for family" can go to that label alone. */
export async function runOffers({ defineMarks, withGossip }: Library, node: HearsayNode, hasAudience = true) {
  const schema = z.object({ id: z.string(), what: z.string() });
  const audience = ({ id }: Offer) => (id === 'for family' ? { to: [{ label: 'family' }] } : {});
  const offer = { schema, signed: true, key: 'id', ttlMs: 30 * 86_400_000 } as const;
  const marks = defineMarks({ offer: hasAudience ? { ...offer, audience } : offer, answer: z.string() });
  return node.run('offers', withGossip({}, { marks, hops: 2 }));
}

export type Offers = Awaited<ReturnType<typeof runOffers>>;
