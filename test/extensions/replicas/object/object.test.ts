import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import {
  defineMarks,
  withGossip,
  type HearsayNode,
  type ObjectApp,
  type ObjectRules,
  type PeerId,
  type SharingOptions,
} from '../../../../src/index.ts';
import { SNAPSHOT_EVERY } from '../../../../src/extensions/replicas/object/checkpoint-ladder.ts';
import { ManualClock } from '../../../support/clock.ts';
import { befriend, next, TestNetwork, type Remains, type TestOptions } from '../../../support/nodes.ts';
import { inTime } from '../../../support/in-time.ts';
import { changesOf, until } from '../../../support/until.ts';
import { befriendAll, eventsOf, List } from './shared.ts';

const methods = { add: z.string(), addOnce: z.string(), reverse: z.undefined() };
type Options = (list: List) => SharingOptions & ObjectRules<false>;

interface Person {
  readonly node: HearsayNode & { readonly remains: Remains };
  readonly list: List;
  readonly app: ObjectApp<typeof methods>;
  readonly changed$: ObjectApp<typeof methods>['changed$'];
  /** Closes the node, and starts it with a new list. */
  restart(options?: Options): Promise<Person>;
}

const resetting: Options = (list) => ({ reset: () => list.load([]), adopt: () => [] });
const also =
  (more: SharingOptions): Options =>
  (list) => ({ ...resetting(list), ...more });

async function person(
  network: TestNetwork,
  options = resetting,
  nodeOptions: TestOptions = {},
  remains?: Remains,
): Promise<Person> {
  const [node, list] = [await network.node('someone', nodeOptions, remains), new List()];
  const app = await node.run('list', withGossip(list, { methods, hops: 1, ...options(list) }));
  const restart = async (then = options): Promise<Person> => {
    await node.close();
    return person(network, then, nodeOptions, node.remains);
  };
  return { node, list, app, changed$: app.changed$, restart };
}

async function people(
  count: number,
  options = resetting,
  nodeOptions: TestOptions = {},
): Promise<[Person, Person, Person, Person]> {
  const network = new TestNetwork();
  const all: Person[] = [];
  while (all.length < count) all.push(await person(network, options, nodeOptions));
  return all as [Person, Person, Person, Person];
}

const has = (who: Person, item: string): Promise<void> => until(() => who.list.items.includes(item), who.changed$);
const converge = (all: readonly Person[], length: number): Promise<void> =>
  until(
    () => all.every(({ list }) => list.items.length === length && String(list.items) === String(all[0]!.list.items)),
    changesOf(all),
  );

describe('a call', () => {
  test('shows in the streams with its method, its argument and its author', async () => {
    const [ann, bob, cat] = await people(3, also({ hops: 2 }));
    await befriend(ann.node, bob.node);
    await befriend(bob.node, cat.node);
    const rumors = Promise.all([next(ann.app.published$), next(bob.app.relayed$), next(cat.app.received$)]);
    await ann.app.call.add('milk');
    const [published, relayed, received] = await rumors;
    expect(published).toMatchObject({ mark: 'add', data: 'milk', sent: [bob.node.id] });
    expect(relayed).toMatchObject({ id: published.id, mark: 'add', data: 'milk' });
    expect(received).toMatchObject({ id: published.id, data: 'milk', by: ann.node.id, src: bob.node.id });
    expect(cat.list.items).toEqual(['milk']);
    expect(cat.app.explain(received.id)?.from).toBe(bob.node.id);
  });

  test('counts twice if two people make the same one at the same count', async () => {
    const clock = new ManualClock();
    const [ann, bob] = await people(2, also({ hops: 2, pass: true }), { clock });
    await befriend(ann.node, bob.node);
    await Promise.all([ann, bob].map(({ app }) => app.call.add('milk')));
    await inTime(clock, converge([ann, bob], 2));
  });

  test('sorts behind all calls that its author had, also after a restart', async () => {
    const [ann, before] = await people(2);
    await befriend(ann.node, before.node);
    for (const item of ['a', 'b', 'c']) await ann.app.call.add(item);
    await has(before, 'c');
    const bob = await before.restart();
    await bob.app.call.reverse();
    await bob.app.call.add('d');
    await has(ann, 'd');
    expect(ann.list.items).toEqual(['c', 'b', 'a', 'd']);
  });

  test('takes its argument as it was, and leaves out the fields that the schema does not name', async () => {
    const got: unknown[] = [];
    const object = { put: (value: { readonly n: number }) => got.push(value) };
    const node = await new TestNetwork().node('ann');
    const app = await node.run('n', withGossip(object, { methods: { put: z.object({ n: z.number() }) }, hops: 1 }));
    const reused = { n: 0, secret: new Date() };
    await Promise.all([1, 2].map((n) => app.call.put(Object.assign(reused, { n }))));
    expect(got).toEqual([{ n: 1 }, { n: 2 }]);
  });

  test.each([
    ['does not fit its schema', 7, 'HEARSAY_BAD_DATA'],
    ['is too large', 'x'.repeat(70_000), 'HEARSAY_TOO_LARGE'],
  ])('whose argument %s never reaches the object', async (_why, item, code) => {
    const [{ app, list }] = await people(1);
    await expect(app.call.add(item as string)).rejects.toMatchObject({ code });
    expect(list.adds).toBe(0);
  });

  test('fails before the object changes if the log is full', async () => {
    const { app, list } = await person(new TestNetwork(), () => ({}), { limits: { maxSavedBytes: 2_000 } });
    await app.call.add('x'.repeat(1_000));
    await expect(app.call.add('y'.repeat(1_000))).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
    expect(list.adds).toBe(1);
  });

  test('whose method throws is taken back, and neither stored nor published', async () => {
    const [ann, bob] = await people(2);
    await befriend(ann.node, bob.node);
    await ann.app.call.addOnce('milk');
    await expect(ann.app.call.addOnce('milk')).rejects.toMatchObject({
      code: 'HEARSAY_AGENT_FAILED',
      cause: new Error('milk is there already'),
    });
    expect(ann.list.items).toEqual(['milk']);
    await ann.app.call.add('eggs');
    await has(bob, 'eggs');
    expect([bob.list.items, (await ann.restart()).list.items]).toEqual([ann.list.items, ['milk', 'eggs']]);
  });

  test('whose method throws rejects only when the object is rolled back', async () => {
    const [{ app, list }] = await people(1, (one) => ({
      reset: () => new Promise(setImmediate).then(() => one.load([])),
      adopt: () => [],
    }));
    await app.call.addOnce('milk');
    expect(await app.call.addOnce('milk').catch(() => list.items)).toEqual(['milk']);
  });

  test('that throws in its final position is reported, has no effect, and holds up no later call', async () => {
    const [ann, bob] = await people(2);
    const failed = [ann, bob].map(({ app }) => next(app.events$, ({ name }) => name === 'call-failed'));
    for (const { app } of [ann, bob]) await app.call.addOnce('milk');
    await ann.app.call.add('eggs');
    await befriend(ann.node, bob.node);
    for (const event of await Promise.all(failed)) expect(event.reason).toBe('milk is there already');
    await converge([ann, bob], 2);
  });

  test('from inside a shared method is refused, and so is the outer call', async () => {
    const object = { outer: (): void => void app.call.inner(), inner: (): void => undefined };
    const node = await new TestNetwork().node('ann');
    const app = await node.run(
      'n',
      withGossip(object, { methods: { outer: z.undefined(), inner: z.undefined() }, hops: 1 }),
    );
    await expect(app.call.outer()).rejects.toThrow('`app.call.inner` was called from inside a shared method');
  });

  test('waits for the promise of the call before it, also in a replay', async () => {
    const network = new TestNetwork();
    const start = async (
      remains?: Remains,
    ): Promise<{ steps: string[]; node: Person['node']; add(item: string): Promise<void> }> => {
      const steps: string[] = [];
      const add = async (item: string): Promise<void> => {
        steps.push(`begin ${item}`);
        await new Promise(setImmediate);
        steps.push(`end ${item}`);
      };
      const node = await network.node('ann', {}, remains);
      return {
        steps,
        node,
        ...(await node.run('n', withGossip({ add }, { methods: { add: z.string() }, hops: 1 }))).call,
      };
    };
    const first = await start();
    await Promise.all([first.add('a'), first.add('b')]);
    await first.node.close();
    const inOrder = ['begin a', 'end a', 'begin b', 'end b'];
    expect([first.steps, (await start(first.node.remains)).steps]).toEqual([inOrder, inOrder]);
  });

  test('with the highest count does not disturb the order of later calls', async () => {
    const network = new TestNetwork();
    const [bob, mal] = [await person(network), await network.node('mal')];
    const marks = defineMarks({ add: z.unknown() });
    const call = { count: Number.MAX_SAFE_INTEGER, nonce: 0, data: 'last' };
    const atMal = await mal.run('list', withGossip({ onPoke: () => marks.invent('add', call) }, { marks }));
    await befriend(bob.node, mal);
    await atMal.poke('go');
    await has(bob, 'last');
    for (const item of 'abcdef') await bob.app.call.add(item);
    const again = await bob.restart();
    await again.app.call.add('g');
    expect((await again.restart()).list.items).toEqual([...'abcdefg', 'last']);
  });
});

describe('a new subscriber', () => {
  test('gets earlier calls as far as their hops reach, from anybody who has them', async () => {
    const [ann, bob, cat, dan] = await people(4, also({ hops: 2 }));
    await befriend(ann.node, bob.node);
    await ann.app.call.add('of ann');
    await has(bob, 'of ann');
    await ann.node.close();
    const received = next(cat.app.received$);
    await befriend(bob.node, cat.node);
    expect(await received).toMatchObject({ data: 'of ann', by: ann.node.id, hops: 0 });
    await cat.app.call.add('of cat');
    await befriend(cat.node, dan.node);
    await has(dan, 'of cat');
    expect(dan.list.items).toEqual(['of cat']);
  });

  test('gets no call without hops left, and no call twice, once the seen-set has forgotten them', async () => {
    const network = new TestNetwork();
    const forgetful = also({ durable: false });
    const [ann, before, cat] = [
      await person(network, forgetful),
      await person(network, forgetful),
      await person(network),
    ];
    await befriend(ann.node, before.node);
    await ann.app.call.add('of ann');
    await has(before, 'of ann');
    await before.app.call.add('of bob');
    await before.node.pals.part(ann.node.id);
    const bob = await before.restart();
    await befriend(bob.node, cat.node);
    await has(cat, 'of bob');
    const again = next(bob.app.received$);
    await befriend(ann.node, bob.node);
    // Ann offers her earlier call again, ahead of this one.
    await ann.app.call.add('later');
    expect((await again).data).toBe('later');
    const earlier = bob.list.items.filter((item) => item !== 'later');
    expect([cat.list.items, earlier]).toEqual([['of bob'], ['of ann', 'of bob']]);
  });
});

describe('with `pass`', () => {
  test('calls are unsigned, and still end in one order with signed ones', async () => {
    const [network, clock] = [new TestNetwork(), new ManualClock()];
    const ann = await person(network, also({ hops: 3, pass: true }), { clock });
    const bob = await person(network, also({ hops: 3 }), { clock });
    await befriend(ann.node, bob.node);
    const received = Promise.all([next(ann.app.received$), next(bob.app.received$)]);
    await Promise.all([ann.app.call.add('of ann'), bob.app.call.add('of bob')]);
    expect((await inTime(clock, received)).map(({ by }) => by)).toEqual([bob.node.id, undefined]);
    await inTime(clock, converge([ann, bob], 2));
  });

  test('a greeting has the calls of others beside ours', async () => {
    const clock = new ManualClock();
    const [ann, bob, cat] = await people(3, also({ hops: 3, pass: true }), { clock });
    await befriend(ann.node, bob.node);
    await bob.app.call.add('of bob');
    await inTime(clock, has(ann, 'of bob'));
    // Until all embargoes have ended, the call could reach Cat without a greeting.
    await inTime(clock, new Promise<void>((resolve) => clock.after(130_000, resolve)));
    await befriend(ann.node, cat.node);
    await has(cat, 'of bob');
  });
});

describe('with `by`', () => {
  const votes = (): { readonly voters: PeerId[]; vote(choice: string, by: PeerId): void } => ({
    voters: [],
    vote(_choice, by) {
      this.voters.push(by);
    },
  });
  const vote = z.string();

  test('a method gets the proven author, and never an unsigned call', async () => {
    const [network, clock, poll] = [new TestNetwork(), new ManualClock(), votes()];
    const [ann, bob] = [await network.node('ann', { clock }), await network.node('bob', { clock })];
    const atAnn = await ann.run('poll', withGossip(poll, { methods: { vote }, by: true, hops: 1 }));
    const atBob = await bob.run('poll', withGossip({ vote: (_choice: string) => 0 }, { methods: { vote }, hops: 2 }));
    await befriend(ann, bob);
    await atAnn.call.vote('yes');
    await atBob.call.vote('no');
    await until(() => poll.voters.length === 2, atAnn.changed$);
    const heard = next(atAnn.received$);
    await atBob.configure({ pass: true });
    await atBob.call.vote('again');
    expect(await inTime(clock, heard)).toMatchObject({ mark: 'gossip-unknown', data: { reason: 'not-signed' } });
    expect(poll.voters).toEqual([ann.id, bob.id]);
  });

  test('`pass` is refused in the code, at run time, and from an older config', async () => {
    const refusal = { code: 'HEARSAY_BAD_CONFIG', field: 'pass' };
    expect(() => withGossip(votes(), { methods: { vote }, by: true, hops: 2, pass: true })).toThrow('`pass`');
    const node = await new TestNetwork().node('ann');
    const before = await node.run('poll', withGossip({}, { marks: defineMarks({}), hops: 2 }));
    await before.configure({ pass: true });
    await before.close();
    const app = await node.run('poll', withGossip(votes(), { methods: { vote }, by: true, hops: 2 }));
    await expect(app.call.vote('yes')).rejects.toMatchObject(refusal);
    await expect(app.configure({ pass: 'stem' })).rejects.toMatchObject(refusal);
  });
});

describe('a start', () => {
  test.each([
    ['with `reset`', resetting],
    ['without `reset`', () => ({})],
  ])('with the same object applies no call twice, %s', async (_how, options) => {
    const [{ node, app, list }] = await people(1, options);
    await app.call.add('milk');
    await app.close();
    await node.run('list', withGossip(list, { methods, hops: 1, ...options(list) }));
    expect(list.items).toEqual(['milk']);
  });

  test('is refused while the object runs in another app, which goes on', async () => {
    const [{ node, app, list }] = await people(1);
    await app.call.add('milk');
    const second = node.run('other', withGossip(list, { methods, hops: 1, ...resetting(list) }));
    await expect(second).rejects.toMatchObject({ code: 'HEARSAY_ALREADY_RUNNING', field: 'object' });
    await app.call.add('eggs');
    expect(list.items).toEqual(['milk', 'eggs']);
  });

  test('replays nothing with `replay: false`', async () => {
    const [ann] = await people(1, () => ({ replay: false }));
    await ann.app.call.add('milk');
    expect([ann.list.items, (await ann.restart()).list.items]).toEqual([['milk'], []]);
  });

  test('reports the stored calls that the app no longer accepts, and keeps them', async () => {
    const [ann] = await people(1);
    for (const item of ['milk', 'tea']) await ann.app.call.add(item);
    await ann.app.close();
    const list = new List();
    const app = await ann.node.run('list', withGossip(list, { methods: { add: z.string().max(3) }, hops: 1 }));
    expect([list.items, eventsOf(app, 'call-failed')]).toMatchObject([['tea'], [{ count: 1 }]]);
    expect((await ann.restart()).list.items).toEqual(['milk', 'tea']);
  });
});

describe('a snapshot', () => {
  const TAIL = 100;
  const CALLS = SNAPSHOT_EVERY + TAIL;
  const numbers = Array.from({ length: CALLS }, (_, n) => String(n));
  const snapshotting =
    (more: object = {}): Options =>
    (list) => ({
      ...resetting(list),
      snapshot: { save: () => list.items, load: (items: string[]) => list.load(items), ...more },
    });

  /** Somebody who has made enough calls for a snapshot, and has tried to take it. */
  async function busy(network: TestNetwork, options = snapshotting()): Promise<Person> {
    const ann = await person(network, options);
    await Promise.all(numbers.map(ann.app.call.add));
    await until(() => ann.list.adds > CALLS, ann.changed$);
    return ann;
  }

  test('spares a start the calls that it covers, until its version changes', async () => {
    let ann = await (await busy(new TestNetwork())).restart();
    expect([ann.list.items, ann.list.adds]).toEqual([numbers, TAIL]);
    ann = await ann.restart(snapshotting({ version: 2 }));
    expect([ann.list.items, ann.list.adds]).toEqual([numbers, CALLS]);
    ann = await ann.restart(snapshotting({ version: 2 }));
    expect([ann.list.items, ann.list.adds]).toEqual([numbers, TAIL]);
    expect((await ann.restart(resetting)).list.items).toEqual(numbers);
  });

  test('gives way to a call that sorts before it, and a new subscriber gets the calls that it covers', async () => {
    const network = new TestNetwork();
    const bob = await person(network);
    await bob.app.call.add('early');
    const ann = await busy(network);
    await befriendAll([ann.node, bob.node]);
    await converge([ann, bob], CALLS + 1);
    expect(ann.list.items.indexOf('early')).toBeLessThan(2);
    const { list } = await ann.restart();
    expect([list.items, list.adds]).toEqual([bob.list.items, TAIL + 1]);
  });

  test('that cannot be taken or loaded is reported, and costs no call', async () => {
    const unsaved = await (await busy(new TestNetwork(), snapshotting({ save: () => new WeakMap() }))).restart();
    const fail = (): never => {
      throw new Error('no');
    };
    expect([unsaved.list.items, eventsOf(unsaved.app, 'snapshot-failed').length]).toEqual([numbers, 1]);
    const unloaded = await (await unsaved.restart(snapshotting())).restart(snapshotting({ load: fail }));
    expect([unloaded.list.items, eventsOf(unloaded.app, 'snapshot-failed').length]).toEqual([numbers, 1]);
  });
});

describe('mistakes', () => {
  const snapshot = { save: (): number => 0, load: (): number => 0 };
  test.each<[string, unknown]>([
    ['methods', { methods: {} }],
    ['methods', { methods: undefined }],
    ['methods.remove', { methods: { remove: z.string() } }],
    ['methods.add', { methods: { add: true } }],
    ['marks', { methods, marks: defineMarks({}) }],
    ['reset', { methods, reset: 'clear' }],
    ['reset', { methods, reset: () => 0, replay: false }],
    ['reset', { methods, snapshot }],
    ['snapshot', { methods, reset: () => 0, snapshot: { save: () => 0 } }],
    ['adopt', { methods, reset: () => 0, adopt: [] }],
    ['reset', { methods, adopt: () => [] }],
    ['by', { methods, by: 'yes' }],
    ['rest', { methods, rest: () => 0 }],
    ['options', undefined],
  ])('`withGossip` names the bad option `%s`', (field, options) => {
    expect(() => withGossip(new List(), options as never)).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field }) as never,
    );
  });

  test('an object without handlers or `methods` is refused, with both remedies', () => {
    expect(() => withGossip(new List() as object, { marks: defineMarks({}) })).toThrow(/handlers\(object.*`methods`/);
  });

  test('`node.run` refuses an unknown option, even without a value, and starts nothing', async () => {
    const node = await new TestNetwork().node('ann');
    for (const options of [{ hops: 2 }, { audience: undefined }])
      await expect(node.run('a', {}, options as never)).rejects.toMatchObject({ field: Object.keys(options)[0] });
    await node.run('a', {}, {});
  });
});
