/** Whole nodes in one open topic. They only know person 0, who is in another one. */
import { expect, test } from '@jest/globals';
import {
  defineMarks,
  withGossip,
  type Agent,
  type GossipApp,
  type MarkSchemas,
  type PeerId,
} from '../../../../src/index.ts';
import { simulateApp, type Simulation } from '../../../../src/tools/sim/index.ts';
import '../../../../src/tools/sim/apps/app-simulation.ts';

const MINUTE_MS = 60_000;
const EVERYTHING = '';
/** What an old app refuses. */
const OLD = 's';

type App = GossipApp<MarkSchemas>;

/** An app that refuses notes that begin like this, and so does not pass them on. An old one lacks the second mark. */
const appWithout = (refused: string): Agent => {
  const note = (data: unknown): string => {
    if (String(data).startsWith(refused)) throw new Error('not a note');
    return String(data);
  };
  const marks = defineMarks(refused === OLD ? { note } : { note, 'note-2': note });
  const inner: Agent = { onPoke: ({ mark, data }) => marks.invent(mark as 'note', String(data)) };
  return withGossip(inner, { marks, hops: 15, hear: 'anybody', tell: 'anybody' });
};

interface Street {
  readonly simulation: Simulation<App>;
  readonly ids: readonly PeerId[];
  /** By person. */
  readonly neighbors: readonly ReadonlySet<PeerId>[];
  /** Who was dismissed, by whom. */
  readonly dismissed: readonly { readonly by: number; readonly peer: PeerId }[];
}

/** @param refused what each person's app refuses, from person 1 on */
async function street(refused: readonly string[]): Promise<Street> {
  const neighbors: Set<PeerId>[] = [];
  const dismissed: { by: number; peer: PeerId }[] = [];
  const ids: PeerId[] = [];
  const simulation = await simulateApp<App>({
    graph: [[], ...refused.map(() => [0])],
    run: (node, person) => {
      const around = new Set<PeerId>();
      [ids[person], neighbors[person]] = [node.id, around];
      node.events$.subscribe((event) => {
        if (event.type === 'neighbor-up') around.add(event.peer);
        if (event.type === 'neighbor-down') around.delete(event.peer);
        if (event.type === 'neighbor-down' && event.reason === 'dismissed')
          dismissed.push({ by: person, peer: event.peer });
      });
      const [topic, app] = person === 0 ? ['elsewhere', 'nothing'] : ['notes', refused[person - 1]!];
      return node.run(topic, appWithout(app)) as Promise<unknown> as Promise<App>;
    },
  });
  await simulation.pass(MINUTE_MS);
  expect(neighbors.slice(1).every(({ size }) => size >= 3)).toBe(true);
  return { simulation, ids, neighbors, dismissed };
}

const people = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, at) => from + at);
const hearers = (simulation: Simulation<App>, note: string): number[] =>
  simulation
    .heard(note)
    .map(({ person }) => person)
    .sort((a, b) => a - b);

// test/rules.md#useless
test.each([
  ['few', 3],
  ['most', 8],
])(
  'a spammer loses the neighbours that refuse its messages, and %s members with an older app stay with the others',
  async (_, oldCount) => {
    const SPAMMER = 12;
    const isOld = (person: number): boolean => person <= oldCount;
    const { simulation, ids, neighbors, dismissed } = await street([
      ...people(1, 11).map((person) => (isOld(person) ? OLD : 'spam')),
      'nothing',
    ]);
    const fresh = people(oldCount + 1, 11);
    for (let n = 0; n < 20; n += 1) {
      for (const person of fresh) await simulation.apps[person]!.poke('note', `style 2: ${person} ${n}`);
      for (let i = 0; i < 10; i += 1) await simulation.apps[SPAMMER]!.poke('note', `spam ${n} ${i}`);
      await simulation.pass(1_000);
    }
    // To the older ones, the spammer looks like all others: it passes on what they refuse.
    expect([...neighbors[SPAMMER]!].filter((id) => !isOld(ids.indexOf(id)))).toEqual([]);
    expect(dismissed.filter(({ peer }) => peer === ids[SPAMMER]).length).toBeGreaterThan(0);
    await simulation.apps[1]!.poke('note', 'from an old app');
    await simulation.apps[11]!.poke('note', 'from a new app');
    await simulation.apps[11]!.poke('note-2', 'style 3');
    await simulation.pass(MINUTE_MS);
    const others = (person: number): number[] => people(1, SPAMMER).filter((each) => each !== person);
    expect(hearers(simulation, 'from an old app')).toEqual(others(1));
    expect(hearers(simulation, 'from a new app')).toEqual(others(11));
    // Old apps keep back what they refuse, and pass on marks that they do not know.
    expect(hearers(simulation, 'style 3')).toEqual(expect.arrayContaining(fresh.filter((person) => person !== 11)));
    await simulation.close();
  },
);

// test/rules.md#silent
test('members that pass nothing on give their slots to others', async () => {
  const LAST = 5;
  const { simulation, ids, dismissed } = await street([
    ...people(1, LAST).map(() => 'nothing'),
    ...people(LAST + 1, 15).map(() => EVERYTHING),
  ]);
  for (let minute = 0; minute < 10; minute += 1) {
    for (const person of people(1, LAST))
      for (let n = 0; n < 5; n += 1) await simulation.apps[person]!.poke('note', `${person} ${minute} ${n}`);
    await simulation.pass(MINUTE_MS);
  }
  const isSilent = (peer: PeerId): boolean => ids.indexOf(peer) > LAST;
  const byOthers = dismissed.filter(({ by }) => by <= LAST);
  expect(byOthers.length).toBeGreaterThan(0);
  expect(byOthers.filter(({ peer }) => !isSilent(peer))).toEqual([]);
  for (const person of people(1, LAST))
    expect(hearers(simulation, `${person} 9 4`)).toEqual(
      expect.arrayContaining(people(1, LAST).filter((other) => other !== person)),
    );
  await simulation.close();
});
