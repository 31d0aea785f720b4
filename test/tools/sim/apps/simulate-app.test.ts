import { describe, expect, test } from '@jest/globals';
import { defineMarks, save, wait, withGossip, type Agent, type Group } from '../../../../src/index.ts';
import { simulateApp, type MessageDelivery } from '../../../../src/tools/sim/index.ts';
// Compiled now, and not within the time of the first test.
import '../../../../src/tools/sim/apps/app-simulation.ts';

const marks = defineMarks({ note: (data: unknown) => String(data) });
const notes: Agent = {
  onPoke: ({ data }) => marks.invent('note', String(data)),
  onAgent: (wire, sign) => save('latest', marks.heard(wire, sign)?.data),
  onPeek: (_path, { saved }) => saved.get('latest'),
};
/** Everybody knows only the two beside them. */
const chain = [[1], [0, 2], [1, 3], [2, 4], [3]];
const peopleOf = (hearings: readonly MessageDelivery[]): number[] => hearings.map(({ person }) => person);

describe('an app under withGossip', () => {
  test('a message travels from friend to friend, as far as its hops allow', async () => {
    await using simulation = await simulateApp({
      graph: chain,
      run: (node) => node.run('notes', withGossip(notes, { marks, hops: 3 })),
    });
    await simulation.apps[0]?.poke('write', 'hello');
    expect(simulation.heard('hello')).toEqual([]);
    await simulation.pass(5_000);
    expect(simulation.heard('hello').map(({ person, hops }) => [person, hops])).toEqual([
      [1, 1],
      [2, 2],
      [3, 3],
    ]);
    expect(simulation.heard((data: unknown) => data === 'hello')).toEqual(simulation.heard('hello'));
    expect(simulation.apps.map((app) => app.peek('/'))).toEqual([undefined, 'hello', 'hello', 'hello', undefined]);
  });

  test('people who are away get a message after they come back, and what they wrote leaves then', async () => {
    await using simulation = await simulateApp({
      graph: chain,
      run: (node) => node.run('notes', withGossip(notes, { marks, hops: 15 })),
    });
    expect(simulation.away([2])).toEqual([2]);
    await simulation.apps[0]?.poke('write', 'hello');
    await simulation.apps[2]?.poke('write', 'I am offline');
    await simulation.pass(60_000);
    expect(peopleOf(simulation.heard('hello'))).toEqual([1]);
    expect(simulation.heard('I am offline')).toEqual([]);
    simulation.back();
    await simulation.pass(60_000);
    expect(peopleOf(simulation.heard('hello'))).toEqual([1, 2, 3, 4]);
    expect(peopleOf(simulation.heard('I am offline')).sort()).toEqual([0, 1, 3, 4]);
    expect(simulation.heard('hello')[1]?.afterMs).toBeGreaterThan(60_000);
  });

  test('a person can follow somebody who did not add them', async () => {
    const config = { marks, tell: 'anybody', hear: 'targets' } as const;
    await using simulation = await simulateApp({
      graph: [[1], []],
      run: (node) => node.run('notes', withGossip(notes, config)),
    });
    await simulation.apps[1]?.poke('write', 'hello');
    await simulation.pass(5_000);
    expect(peopleOf(simulation.heard('hello'))).toEqual([0]);
  });

  test('others notice after 30 seconds that somebody is gone, and at once that they are back', async () => {
    const events: string[] = [];
    await using simulation = await simulateApp({
      graph: [[1], [0]],
      run: (node, person) => {
        if (person === 0) node.events$.subscribe(({ type }) => void events.push(type));
        return node.run('notes', withGossip(notes, { marks }));
      },
    });
    events.length = 0;
    simulation.away([1]);
    await simulation.pass(29_000);
    expect(events).toEqual([]);
    await simulation.pass(2_000);
    expect(events).toEqual(['link-down']);
    simulation.back();
    await simulation.pass(1_000);
    expect(events.filter((type) => type.startsWith('link'))).toEqual(['link-down', 'link-up']);
  });

  test('the same seed gives the same run, and another seed another one', async () => {
    const run = async (seed: number): Promise<unknown> => {
      await using simulation = await simulateApp({
        people: 10,
        friends: 4,
        seed,
        run: (node) => node.run('notes', withGossip(notes, { marks, hops: 5, pass: true })),
      });
      const away = simulation.away(0.3);
      await simulation.apps[0]?.poke('write', 'hello');
      await simulation.pass(60_000);
      simulation.back();
      await simulation.pass(60_000);
      return { away, heard: simulation.heard('hello'), traffic: simulation.traffic };
    };
    const first = await run(7);
    expect(await run(7)).toEqual(first);
    expect(await run(8)).not.toEqual(first);
  });

  test('two simulations can run at the same time', async () => {
    const run = async (): Promise<readonly MessageDelivery[]> => {
      await using simulation = await simulateApp({
        graph: chain,
        run: (node) => node.run('notes', withGossip(notes, { marks, hops: 4 })),
      });
      await simulation.apps[0]?.poke('write', 'hello');
      await simulation.pass(5_000);
      return simulation.heard('hello');
    };
    const [one, other] = await Promise.all([run(), run()]);
    expect(one).toHaveLength(4);
    expect(other).toEqual(one);
  });

  test('timers of an app wait for the virtual clock', async () => {
    const late: Agent = {
      ...notes,
      onPoke: () => wait('remind', 3_600_000),
      onWake: () => marks.invent('note', 'an hour later'),
    };
    await using simulation = await simulateApp({
      graph: chain,
      run: (node) => node.run('notes', withGossip(late, { marks })),
    });
    await simulation.apps[0]?.poke('write');
    await simulation.pass(3_599_000);
    expect(simulation.heard('an hour later')).toEqual([]);
    await simulation.pass(2_000);
    expect(peopleOf(simulation.heard('an hour later'))).toEqual([1]);
  });

  test('a handler that fails on a message of somebody else makes pass() fail', async () => {
    const broken: Agent = {
      ...notes,
      onAgent: () => {
        throw new Error('a bug');
      },
    };
    await using simulation = await simulateApp({
      graph: chain,
      run: (node) => node.run('notes', withGossip(broken, { marks })),
    });
    await simulation.apps[0]?.poke('write', 'hello');
    await expect(simulation.pass(5_000)).rejects.toMatchObject({
      code: 'HEARSAY_AGENT_FAILED',
      cause: new Error('a bug'),
    });
    await simulation.pass(5_000);
  });
});

describe('a group', () => {
  const open = async (): Promise<Awaited<ReturnType<typeof simulateApp<Group>>>> => {
    const groups: Group[] = [];
    return simulateApp({
      people: 4,
      friends: 2,
      run: async (node, person) => {
        const group = person === 0 ? await node.group('trip') : await node.accept(await groups[person - 1]!.invite());
        groups.push(group);
        return group;
      },
    });
  };

  test('everyone in a group gets a message, also after an absence, and each run is the same', async () => {
    const runs = [];
    for (let run = 0; run < 2; run += 1) {
      await using simulation = await open();
      simulation.away([3]);
      await simulation.apps[1]?.send('hello');
      await simulation.pass(60_000);
      expect(peopleOf(simulation.heard('hello')).sort()).toEqual([0, 2]);
      simulation.back();
      await simulation.pass(60_000);
      expect(peopleOf(simulation.heard('hello')).sort()).toEqual([0, 2, 3]);
      runs.push({ heard: simulation.heard('hello'), traffic: simulation.traffic });
    }
    expect(runs[1]).toEqual(runs[0]);
  });
});

describe('errors', () => {
  const run = (): never => {
    throw new Error('no node may start');
  };

  test.each([
    [{ people: 2 }, 'people'],
    [{ people: 10, friends: 3 }, 'friends'],
    [{ people: 10, friends: 10 }, 'friends'],
    [{ seed: -1 }, 'seed'],
    [{ graph: 'overlay' as 'regular' }, 'graph'],
    [{ graph: [[1], [2]] }, 'graph'],
    [{ run: 'notes' as unknown as typeof run }, 'run'],
  ])('simulateApp(%j) names the bad option', async (options, field) => {
    await expect(simulateApp({ run, ...options })).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field });
  });

  test('an error of your own code reaches you', async () => {
    await expect(simulateApp({ graph: chain, run })).rejects.toThrow('no node may start');
  });

  test('a time, a share and a person that do not exist are refused, and a promise that never settles ends', async () => {
    await using simulation = await simulateApp({
      graph: chain,
      run: (node) => node.run('notes', withGossip(notes, { marks })),
    });
    await expect(simulation.pass(NaN)).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'ms' });
    expect(() => simulation.away(2)).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'who' }));
    expect(() => simulation.away([5])).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'who' }));
    await expect(simulation.until(new Promise(() => undefined))).rejects.toMatchObject({ code: 'HEARSAY_TIMEOUT' });
  });
});
