/** What the pages of the tests can do: run a node whose user talks to friends. */
import { Level } from 'level';
import { filter, firstValueFrom, ReplaySubject, scan } from 'rxjs';
import * as z from 'zod';
import {
  createNode,
  defineMarks,
  save,
  withGossip,
  type Agent,
  type AppOf,
  type Bowl,
  type HearsayError,
  type HearsayNode,
  type NodeEvent,
  type NodeOptions,
} from '../../src/index.ts';

const marks = defineMarks({ line: z.string() });
const linesIn = ({ saved }: Bowl): readonly string[] => (saved.get('lines') ?? []) as readonly string[];

const agent: Agent = {
  onPoke: ({ data }) => marks.invent('line', String(data)),
  onPeek: (_path, bowl) => linesIn(bowl),
  onAgent(wire, sign, bowl) {
    const heard = marks.heard(wire, sign);
    return heard?.mark === 'line' ? save('lines', [...linesIn(bowl), heard.data]) : undefined;
  },
};
/** Says what it is poked with, and saves what it hears. */
export const talk = withGossip(agent, { hops: 2, marks });

const heard = new ReplaySubject<string>();
const damages = new ReplaySubject<unknown>();
let node: HearsayNode;
let app: AppOf<typeof talk>;

const nextEvent = (type: NodeEvent['type']): Promise<NodeEvent> =>
  firstValueFrom(node.events$.pipe(filter((event) => event.type === type)));

export const page = {
  /** @returns the node's id */
  async start(options: NodeOptions): Promise<string> {
    node = await createNode(options);
    node.events$.subscribe((event) => event.type === 'damaged' && damages.next((event.error as HearsayError).value));
    app = await node.run('talk', talk);
    app.received$.subscribe(({ data }) => heard.next(String(data)));
    return node.id;
  },
  isRunning: (): boolean => node !== undefined,
  invite: (): Promise<string> => node.pals.invite(),
  redeem: (link: string): Promise<string> => node.pals.redeem(link),
  say: (line: string): Promise<unknown> => app.poke('say', line),
  /** Waits until so many lines were heard since the page was loaded. */
  heard: (count: number): Promise<string[]> =>
    firstValueFrom(
      heard.pipe(
        scan((all: string[], line) => [...all, line], []),
        filter((all) => all.length === count),
      ),
    ),
  /** All lines that the agent has saved. */
  saved: (): unknown => app.peek('/'),
  accept: async (link: string): Promise<string> => (await node.accept(link, { as: 'trip' })).name,
  /** What was said in the group. */
  async history(): Promise<readonly unknown[]> {
    const { history } = await node.group('trip');
    return history.map(({ data }) => data);
  },
  answer: async (text: string): Promise<void> => (await node.group('trip')).send(text),
  /** Waits until there is a link. */
  async linked(): Promise<void> {
    if (node.peers.length === 0) await nextEvent('link-up');
  },
  /** Waits until the only link is gone and one dial has failed. No timer leads to a second one. */
  async lost(): Promise<void> {
    if (node.peers.length > 0) await nextEvent('link-down');
    page.stopTimers();
    await nextEvent('dial-failed');
  },
  /** From now on timers never fire. Those of a hidden tab fire once a minute. */
  stopTimers: (): void => void Object.assign(globalThis, { setTimeout: () => 0, setInterval: () => 0 }),
  /** Closes the app, and lets another one save this many bytes. */
  async saveDrafts(bytes: number): Promise<void> {
    await app.close();
    const drafts = await node.run('drafts', { onPoke: ({ data }) => save('draft', data) });
    for (let saved = 0; saved < bytes; saved += 20_000) await drafts.poke('save', `${saved}`.padEnd(20_000));
  },
  close: (): Promise<void> => node.close(),
  /** Changes the value of the first key from `from` in a closed node's database, as a broken disk would. */
  async spoil(dir: string, from: string): Promise<void> {
    const db = new Level<Uint8Array, Uint8Array>(dir, {
      prefix: 'hearsay/',
      keyEncoding: 'view',
      valueEncoding: 'view',
    });
    const [key] = await db.keys({ gte: new TextEncoder().encode(from), limit: 1 }).all();
    await db.put(key!, new Uint8Array(20));
    await db.close();
  },
  /** Copies all that a closed node stored, with the package that stored it in earlier versions. */
  async copy(from: string, to: string): Promise<void> {
    for (const prefix of ['hearsay/', 'hearsay-identity/']) {
      const options = { prefix, keyEncoding: 'view', valueEncoding: 'view' } as const;
      const [old, copy] = [from, to].map((dir) => new Level<Uint8Array, Uint8Array>(dir, options));
      for await (const [key, value] of old!.iterator()) await copy!.put(key, value);
      await Promise.all([old!.close(), copy!.close()]);
    }
  },
  /** How the database was rescued. */
  damage: (): Promise<unknown> => firstValueFrom(damages),
  mutuals: (): readonly string[] => node.pals.mutuals(),
};
