/** The apps of the fixtures, for any release that has their form. */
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
 * @param marks it says its lines under the first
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
      mark === 'remind'
        ? wait('/reminder', data as number)
        : [add(data, saved), defined.invent(marks[0]!, String(data))],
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
      for (const line of lines) await app.poke('say', line);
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
  { withGossip }: Library,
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
  const shared = withGossip(
    { add },
    { methods: { add: String }, reset: () => (items = []), ...(name !== 'bare' && { snapshot }), ...options },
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
