/** What a close does with the events that are still in an app's queue. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { map, NEVER, of, Subject } from 'rxjs';
import { defineMarks, save, type Bowl, type Effect } from '../../../src/gossip.ts';
import { circleOf, lines, printed, type Program, type Scene } from './circle.ts';

const marks = defineMarks({ line: String });
const keys = { onPeek: (_: string, { saved }: Bowl) => [...saved.keys()] };

afterEach(() => void (printed.length = 0));

describe('an `onAgent` that returns an Observable', () => {
  test('has its queued emissions saved by `app.close()`', async () => {
    const lookups = new Subject<void>();
    const handle = (text: string) => lookups.pipe(map(() => save(text, true)));
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, bob: { handle, agent: keys } });
    await ann.say(lines(3));
    await circle.pass(2_000);
    lookups.next();
    lookups.complete();
    await circle.until(bob.app.close());
    await bob.close();
    await bob.start();
    expect([bob.app.peek('/'), bob.named('operator-dropped')]).toEqual([lines(3), []]);
  });

  test('is counted if it is still open at the close, which neither waits nor prints', async () => {
    const handle = (text: string) => (text === 'done' ? of(save(text, true)) : NEVER);
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, bob: { handle } });
    await ann.say(['done', ...lines(20)]);
    await circle.pass(2_000);
    const startMs = circle.clock.now();
    await bob.close();
    expect(circle.clock.now() - startMs).toBeLessThan(1_000);
    expect([bob.named('operator-dropped'), printed]).toMatchObject([[{ detail: 'onAgent', count: 20 }], []]);
  });

  test('is counted if a failed write undoes its emission', async () => {
    const lookups = new Subject<void>();
    const handle = (text: string) => lookups.pipe(map(() => save(text, true)));
    const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, bob: { handle } });
    await ann.say(lines(10));
    await circle.pass(2_000);
    bob.disk.isFull = true;
    lookups.next();
    lookups.complete();
    await circle.pass(500);
    bob.disk.isFull = false;
    await circle.pass(5_000);
    expect(bob.named('operator-dropped')).toMatchObject([{ detail: 'onAgent', count: 10 }]);
  });
});

test('the emissions that a close cannot save ahead of a block are counted and printed', async () => {
  const typed = new Subject<Effect>();
  const { circle, ann, bob } = await circleOf('ann-bob', {
    all: { form: 'agent' },
    ann: { agent: { onInit: () => typed } },
  });
  void ann.node.pals.block(bob.id);
  typed.next(marks.invent('line', 'secret'));
  await circle.until(ann.app.close());
  expect([ann.named('operator-dropped'), printed.length]).toMatchObject([[{ detail: 'emissions', count: 1 }], 1]);
});

describe('a burst of events on a slow computer', () => {
  async function closeAfter(count: number, given: Program['limits'] = {}) {
    let isSlow = false;
    // A close also waits this long for a running handler.
    const limits = { handlerTimeoutMs: 1_000, ...given };
    const schema = (data: unknown): string => (isSlow && circle.clock.advance(10), String(data));
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { ann: { marks: { line: { schema } }, limits } });
    for (const line of lines(count)) ann.send(line);
    isSlow = true;
    const startMs = circle.clock.now();
    await ann.close();
    const closeMs = circle.clock.now() - startMs;
    isSlow = false;
    const [lost, reports] = [ann.counted('events-not-shared'), printed.filter((line) => line.includes('these events'))];
    await ann.start();
    await circle.pass(60_000);
    expect([bob.heard, reports.length]).toEqual([lines(count - lost), Math.min(lost, 1)]);
    return { lost, closeMs };
  }

  test('is saved while the queue shrinks', async () => {
    const { lost, closeMs } = await closeAfter(1_500);
    expect([lost, closeMs > 6_000]).toEqual([0, true]);
  });

  test('is saved under `pass`, where each event queues a further one', async () => {
    const { circle, ann } = await circleOf('ann-bob', {
      all: { pass: true },
      ann: { form: 'agent', marks: { line: { schema: (data: unknown) => (circle.clock.advance(10), String(data)) } } },
    });
    const calls = Promise.all(lines(1_000).map((line) => ann.app.publish('line', line)));
    await ann.close();
    expect(await calls).toHaveLength(1_000);
  });

  test('is counted once the close has had its further 30 s', async () => {
    const { lost, closeMs } = await closeAfter(9_000);
    expect(lost).toBeGreaterThan(0);
    expect(closeMs).toBeLessThan(50_000);
  });

  test('gets no further time if the user has set `closeTimeoutMs`', async () => {
    const { lost } = await closeAfter(5_000, { closeTimeoutMs: 3_000 });
    expect(lost).toBeGreaterThan(3_000);
  });
});

describe("a write that fails after the app's streams have ended", () => {
  async function lastLine(program: Program = {}) {
    const limits = { closeTimeoutMs: 50, handlerTimeoutMs: 50 };
    const { circle, ann } = await circleOf('ann-bob', { ann: { limits, ...program } });
    ann.disk.beforeWrite = () => circle.nap(2_000).then(() => Promise.reject(new Error('full')));
    ann.send('last');
    return ann;
  }

  test("is printed, and fails the node's close", async () => {
    const ann = await lastLine();
    await expect(ann.close()).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    expect(printed.filter((line) => line.includes('store-failed'))).toHaveLength(1);
  });

  test('reaches the logger', async () => {
    const logger = { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };
    const ann = await lastLine({ logger });
    await ann.close().catch(() => undefined);
    const fields = expect.objectContaining({ agent: 'chat', code: 'HEARSAY_STORE_FAILED' });
    expect(logger.error).toHaveBeenCalledWith(fields, 'store-failed');
  });
});

test('`received$` has the messages whose deliveries take longer to write than `closeTimeoutMs`', async () => {
  const { circle, ann, bob } = await circleOf('ann-bob', {
    all: { form: 'bare' },
    bob: { limits: { closeTimeoutMs: 50 } },
  });
  bob.disk.beforeWrite = () => circle.nap(1_000);
  await ann.say(lines(3));
  await circle.pass(1_500);
  await bob.close();
  bob.disk.beforeWrite = undefined;
  await bob.start();
  await circle.pass(20_000);
  expect(bob.heard).toEqual(lines(3));
});

test('a stop during a slow write saves the last event together with its message', async () => {
  const agent = { ...keys, onPoke: () => [save('said', true), marks.invent('line', 'second')] };
  const { circle, ann, bob } = await circleOf('ann-bob', { all: { form: 'agent' }, ann: { agent } });
  ann.disk.beforeWrite = () => circle.nap(500);
  void ann.app.publish('line', 'first');
  await circle.pass(100);
  const poked = ann.app.poke('say');
  await circle.pass(100);
  await circle.until(Promise.all([poked, ann.app.close(), ann.node.close()]));
  ann.disk.beforeWrite = undefined;
  await ann.start();
  await circle.pass(20_000);
  expect([ann.app.peek('/'), bob.heard]).toEqual([['said'], ['first', 'second']]);
});
