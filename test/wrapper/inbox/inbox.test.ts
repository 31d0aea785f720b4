/** A message stays on disk until somebody takes it. */
import { describe, expect, test } from '@jest/globals';
import { catchError, concatMap, EMPTY, firstValueFrom, map, pipe, take } from 'rxjs';
import * as z from 'zod';
import { MAX_CRASHES } from '../../../src/base/loss-events.ts';
import { defineMarks, save, withGossip } from '../../../src/index.ts';
import { MAX_RUMORS } from '../../../src/runtime/host/rumors/stored-log.ts';
import { IDLE_MS } from '../../../src/wrapper/inbox/inbox.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, lines, printed, type Disk, type Program, type Scene } from '../../node/core/circle.ts';
import { SmallTown } from '../../runtime/host/small-journal.ts';
import { room, row, share } from '../events/rooms.ts';

const SMALL = { maxUnread: 3 };

async function afterLines(count: number, program: Program): Promise<Scene> {
  const scene = await circleOf('ann-bob', {
    all: { form: program.form ?? 'handlers' },
    bob: { listens: false, ...program },
  });
  await scene.ann.say(lines(count));
  await scene.circle.pass(2_000);
  return scene;
}

describe('after an update, the unread messages', () => {
  async function updated(program: Program): Promise<Scene> {
    const scene = await afterLines(3, { form: 'emitter' });
    await scene.bob.close();
    await scene.bob.start({ listens: true, ...program });
    await scene.circle.pass(5_000);
    return scene;
  }

  test('reach a new `onAgent`, once', async () => {
    const { circle, bob } = await updated({ form: 'agent', marks: { line: { schema: String, repeat: true } } });
    await bob.close();
    await bob.start();
    await circle.pass(5_000);
    expect(bob.heard).toEqual(lines(3));
  });

  test('pass the new schema', async () => {
    const schema = z
      .string()
      .refine((line) => line !== 'line 1')
      .toUpperCase();
    const { bob } = await updated({ marks: { line: { schema } } });
    expect([bob.heard, bob.counted('lagged')]).toEqual([['LINE 0', 'LINE 2'], 1]);
  });

  test('reach a handler that waits one at a time, and ahead of a later one', async () => {
    const ends: (() => void)[] = [];
    const handle = () => new Promise<void>((end) => ends.push(end));
    const { circle, ann, bob } = await updated({ form: 'handlers', handle });
    await ann.say('later');
    for (let left = 4; left > 0; left -= 1) {
      await circle.pass(1_000);
      expect(ends).toHaveLength(1);
      ends.pop()!();
    }
    await circle.pass(1_000);
    expect(bob.heard).toEqual([...lines(3), 'later']);
  });
});

test('all who subscribe to `received$` in one turn get the waiting messages', async () => {
  const { circle, bob } = await afterLines(2, { form: 'bare' });
  const got: unknown[][] = [[], []];
  for (const list of got) bob.app.received$.subscribe(({ data }) => list.push(data));
  await circle.pass(1_000);
  expect(got).toEqual([lines(2), lines(2)]);
});

describe.each(['bare', 'emitter'] as const)('while nobody listens to an app of the form `%s`', (form) => {
  test.each(['close', 'kill'] as const)('its messages outlast a %s, and come once and in order', async (end) => {
    const { circle, ann, bob } = await afterLines(8, { form, limits: SMALL });
    expect(ann.app.status.unconfirmed).toBe(0);
    await bob[end]();
    for (const listens of [false, true, true]) {
      await bob.start({ listens });
      await circle.pass(2_000);
      await bob.close();
    }
    expect([bob.heard, bob.told('lagged'), bob.told('unheard'), printed]).toEqual([lines(8), [], [], []]);
  });

  test('no state of its disk lacks an acknowledged message', async () => {
    const { circle, ann, bob } = await afterLines(0, { form });
    const { disk } = bob;
    const states: Promise<Disk>[] = [];
    disk.beforeWrite = () => states[states.push(disk.copy()) - 1];
    await ann.say('unread');
    await circle.pass(5_000);
    // The first state is from before the acknowledgement, which Ann has by now.
    const afterEachWrite = await Promise.all([...states.slice(1), disk.copy()]);
    await bob.close();
    for (const state of afterEachWrite) {
      bob.disk = state;
      await bob.start({ listens: true });
      await circle.pass(5_000);
      expect(bob.heard.splice(0)).toEqual(['unread']);
      await bob.close();
    }
  });

  test('a failed write neither loses nor doubles a message', async () => {
    const { circle, ann, bob } = await afterLines(2, { form });
    let writes = 0;
    bob.disk.beforeWrite = () => void (bob.disk.isFull = (writes += 1) === 2);
    await ann.say('third');
    await circle.pass(10_000);
    bob.listen();
    await circle.pass(2_000);
    expect([bob.heard, bob.named('store-failed').length > 0]).toEqual([[...lines(2), 'third'], true]);
  });

  test('a block drops the saved messages, also after a restart', async () => {
    const { circle, ann, bob } = await afterLines(5, { form, limits: SMALL });
    await bob.close();
    await bob.start();
    await circle.until(bob.node.pals.block(ann.id));
    bob.listen();
    await circle.pass(2_000);
    expect([bob.heard, bob.counted('missed')]).toEqual([[], 5]);
  });

  test('with `durable: false`, its messages wait in RAM, and a close hands them back', async () => {
    const { circle, bob } = await afterLines(2, { form, durable: false });
    await bob.close();
    await bob.start({ listens: true });
    await circle.pass(2_000);
    const value = lines(2).map((data) => ({ data }));
    expect([bob.heard, bob.named('unheard')]).toMatchObject([[], [{ count: 2, value }]]);
  });

  test('data that a schema has made into an instance outlast a crash', async () => {
    const marks = { line: { schema: z.string().transform((text) => new Error(text)) } };
    const { circle, bob } = await afterLines(2, { form, marks });
    await bob.kill();
    await bob.start({ listens: true });
    await circle.pass(2_000);
    expect(bob.heard).toEqual(['Error: line 0', 'Error: line 1']);
  });

  test('an instance that `incoming` has made is reported after a crash, and the later messages stay', async () => {
    const incoming = map((message: Message) => ({ ...message, data: new Error(message.data as string) }));
    const { circle, bob } = await afterLines(3, { form, incoming });
    await bob.kill();
    await bob.start({ listens: true });
    await circle.pass(2_000);
    expect([bob.heard, bob.told('lagged')]).toEqual([['Error: line 1', 'Error: line 2'], ['no-listener 1']]);
  });

  test('a saved message that ends every process is set aside', async () => {
    const { circle, bob } = await afterLines(2, { form });
    let atCrash: Promise<Disk> | undefined;
    const handle = (text: string): void => void (text === 'line 0' && (atCrash = bob.disk.copy()));
    for (let crashes = 0; crashes <= MAX_CRASHES; crashes += 1) {
      await bob.close();
      bob.disk = (await atCrash) ?? bob.disk;
      bob.heard.length = 0;
      await bob.start({ listens: true, handle });
      await circle.pass(2_000);
    }
    expect([bob.heard, bob.told('poison')]).toEqual([['line 1'], [`${MAX_CRASHES}`]]);
  });
});

test.each([
  ['', undefined],
  [', also behind an asynchronous `incoming`', concatMap((message: Message) => Promise.resolve(message))],
])('a loop around `firstValueFrom` gets every message%s', async (_, incoming) => {
  const { circle, ann, bob } = await afterLines(0, { form: 'bare', limits: SMALL, incoming });
  const got: unknown[] = [];
  const loop = async (): Promise<void> => {
    while (got.length < 20) {
      got.push((await firstValueFrom(bob.app.received$)).data);
      await circle.nap(100);
    }
  };
  await circle.until(Promise.all([loop(), ...lines(20).map((line) => ann.app.publish('line', line))]));
  expect(got).toEqual(lines(20));
});

test('under `pass`, a saved message names no sender', async () => {
  const { circle, bob } = await afterLines(1, { form: 'bare', pass: true });
  await bob.close();
  await bob.start();
  expect(await circle.until(firstValueFrom(bob.app.received$))).toMatchObject({ data: 'line 0', src: '0'.repeat(64) });
});

test('an app that only publishes goes on forwarding and prints nothing, also when its log overflows', async () => {
  const deaf = { form: 'bare', listens: false, limits: SMALL } as const;
  const { circle, ann, bob, cat } = await circleOf('ann-bob bob-cat', { all: { form: 'bare' }, bob: deaf });
  let relayed = 0;
  bob.app.relayed$.subscribe(() => (relayed += 1));
  await ann.say(lines(SMALL.maxUnread));
  await circle.pass(IDLE_MS);
  for (let round = 0; round < 17; round += 1) {
    await ann.say(lines(1_000, `${round}`));
    await circle.pass(1_000);
  }
  const all = 17_000 + SMALL.maxUnread;
  expect([cat.heard.length, relayed, printed]).toEqual([all, all, []]);
  bob.listen();
  await circle.pass(5_000);
  expect([bob.heard.length, bob.counted('lagged')]).toEqual([MAX_RUMORS + SMALL.maxUnread, 17_000 - MAX_RUMORS]);
});

test('an app that only publishes catches up with a backlog at the relay that exceeds half its log', async () => {
  const town = new SmallTown();
  await town.startRelay();
  const [ann, bob] = await town.line(['ann', 'bob'], { outbox: true, limits: SMALL });
  bob.run = async () => void (bob.app = await bob.node.run('chat', withGossip({}, { events: { line: String } })));
  await town.come(ann);
  for (let round = 0; round < 9; round += 1) {
    await town.until(Promise.all(lines(1_000).map((line) => ann.app.publish('line', line))));
    await town.pass(1_000);
  }
  await town.pass(20_000);
  await town.leave(ann);
  await town.come(bob);
  await town.pass(2 * IDLE_MS);
  expect(bob.app.status.isSyncing).toBeUndefined();
  const got: unknown[] = [];
  bob.app.received$.subscribe(({ data }) => got.push(data));
  await town.pass(5_000);
  expect(got).toHaveLength(9_000);
});

test('a close does not wait for the messages that stay in the log', async () => {
  const { circle, bob } = await afterLines(8, { form: 'bare', limits: { ...SMALL, closeTimeoutMs: 60_000 } });
  const beganMs = circle.clock.now();
  await bob.close();
  expect(circle.clock.now() - beganMs).toBeLessThan(60_000);
});

test('an app that uses only some names gets those, and keeps the newest of the others', async () => {
  const { people, nodes, settle } = await row(1);
  const node = await people.node('bob', undefined, { limits: SMALL });
  await people.until(node.pals.redeem(await nodes[0].pals.invite()));
  const [ann, bob] = [await room(nodes[0]), await room(node)];
  for (const to of [1, 2, 3, 4, 5]) ann.emitter.emit('move', 'rook', to);
  ann.emitter.emit('chat', 'hi');
  await settle();
  expect([bob.got, bob.reported('lagged'), bob.reported('unheard').length]).toEqual([['hi'], [], 2]);
  bob.emitter.on('move', (_, to) => bob.got.push(to));
  await settle();
  expect([bob.got, bob.reported('lagged')]).toMatchObject([['hi', 3, 4, 5], [{ value: 'no-listener', count: 2 }]]);
});

test('the count that 0.12 has saved for a crash is reported once', async () => {
  const [node] = (await row(1)).nodes;
  await (
    await node.run('room', withGossip({ onInit: () => save('hearsay/held-events', 3) }, { marks: defineMarks({}) }))
  ).close();
  const counts: unknown[] = [];
  for (const _ of 'ab') {
    const { app, reported } = await room(node);
    await app.close();
    counts.push(...reported('lagged').map(({ count }) => count));
  }
  expect(counts).toEqual([3]);
});

describe('after `incoming` has completed, later messages wait for the next start', () => {
  const failing = pipe(
    map((message: Message) => (message.data === 'line 1' ? (JSON.parse('{') as Message) : message)),
    catchError(() => EMPTY),
  );

  test.each([
    ['by `take`', take(2), lines(4)],
    ['after an error', failing, ['line 0', 'line 2', 'line 3']],
  ])('%s', async (_, incoming, expected) => {
    const { circle, bob } = await afterLines(4, { listens: true, incoming });
    await bob.close();
    await bob.start({ incoming: undefined });
    await circle.pass(2_000);
    expect([bob.heard, bob.named('operator-ended').length]).toEqual([expected, 1]);
  });

  test('also those that the node holds as a proxy', async () => {
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { pass: true }, bob: { incoming: take(1) } });
    for (const line of lines(8)) {
      await ann.say(line);
      await circle.pass(1_000);
    }
    await bob.close();
    await bob.start({ incoming: undefined });
    await circle.pass(120_000);
    expect(bob.heard.toSorted()).toEqual(lines(8));
  });

  test('in a group', async () => {
    const { people, nodes, settle } = await row(2);
    const group = await nodes[0].group('us');
    const joined = await people.until(nodes[1].accept(await group.invite()));
    const [ann, bob] = [await room(nodes[0], {}, group), await room(nodes[1], { incoming: take(1) }, joined)];
    for (const text of 'abc') await ann.app.publish('chat', text);
    await settle();
    await people.until(bob.app.close());
    const again = await room(nodes[1], {}, joined);
    expect([bob.got, again.got]).toEqual([['a'], ['b', 'c']]);
  });
});

test('in a group, the messages that nobody has read outlast a close', async () => {
  const { people, nodes, settle } = await row(2);
  const group = await nodes[0].group('us');
  const joined = await people.until(nodes[1].accept(await group.invite()));
  const [ann, bob] = [await room(nodes[0], {}, group), await share(nodes[1], {}, {}, joined)];
  await ann.app.publish('chat', 'a');
  await settle();
  await people.until(bob.app.close());
  const { app } = await share(nodes[1], {}, {}, joined);
  expect(await people.until(firstValueFrom(app.received$))).toMatchObject({ data: 'a', by: nodes[0].id });
});
