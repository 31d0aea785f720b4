/** A read that fails or hangs is not taken for missing data. */
import { describe, expect, jest, test } from '@jest/globals';
import type { MemoryLevel } from 'memory-level';
import { LevelStore } from '../../../../src/store/level-store.ts';
import type { Visitor } from '../../../extensions/outbox/visitors.ts';
import { countOf, linesOf, SmallTown } from '../small-journal.ts';

const fail = (): Promise<never> => Promise.reject(new Error('EIO: i/o error, read'));
const hang = (): Promise<never> => new Promise(() => undefined);

/** The next `count` reads of single records of the journal get this answer. */
function breakReads({ remains }: Visitor, answer: () => Promise<never>, count: number): { left: number } {
  const level = remains.store as MemoryLevel;
  const iterator = level.iterator.bind(level) as (range: object) => unknown;
  const reads = { left: count };
  Object.assign(level, {
    iterator: (range: { readonly reverse?: boolean }) => {
      if (range.reverse !== true || reads.left === 0) return iterator(range);
      reads.left -= 1;
      return { all: answer };
    },
  });
  return reads;
}

/** Ann has three lines for Bob on her disk, and both are away. */
async function backlog() {
  const town = new SmallTown();
  const [ann, bob] = await town.friends(['ann', 'bob'], false);
  ann.options = { limits: { ...ann.options.limits, closeTimeoutMs: 1 } };
  await town.come(ann);
  const lines = await town.publish(ann, 3);
  await town.leave(ann);
  const startNode = async () => (ann.node = await town.until(town.node('ann', ann.remains, ann.options)));
  return { town, ann, bob, lines, startNode };
}

test('a start whose read fails rejects, and the next one has the whole backlog', async () => {
  const { town, ann, bob, lines, startNode } = await backlog();
  await startNode();
  breakReads(ann, fail, 1);
  await expect(town.until(ann.run())).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  await town.until(ann.run());
  await town.meet(bob);
  expect(linesOf(bob)).toEqual(lines);
});

describe.each([
  ['fails', fail],
  ['hangs', hang],
])('a read for a friend that %s', (_how, answer) => {
  test('is repeated, and the friend gets all lines in order', async () => {
    const { town, ann, bob, lines } = await backlog();
    await town.come(ann);
    const reads = breakReads(ann, answer, 3);
    await town.meet(bob);
    expect([reads.left, linesOf(bob), countOf(bob, 'missed')]).toEqual([0, lines, 0]);
  });

  test('eight times costs that line alone, and both friends are told', async () => {
    const { town, ann, bob, lines } = await backlog();
    await town.come(ann);
    breakReads(ann, answer, 8);
    await town.come(bob);
    await town.pass(300_000);
    expect([linesOf(bob), countOf(bob, 'missed'), countOf(ann, 'dropped')]).toEqual([lines.slice(1), 1, 1]);
  });

  test('ends with the app, whose next start sends the lines', async () => {
    const { town, ann, bob, lines } = await backlog();
    await town.come(ann);
    const reads = breakReads(ann, answer, 100);
    await town.come(bob);
    await town.leave(ann);
    const readRumor = jest.spyOn(LevelStore.prototype, 'readRumor');
    await town.pass(300_000);
    const later = readRumor.mock.calls.length;
    readRumor.mockRestore();
    reads.left = 0;
    await town.meet(ann);
    expect([later, linesOf(bob)]).toEqual([0, lines]);
  });
});

test("a truncation that cannot read a closed app's line waits until it can", async () => {
  const { town, ann, bob, lines, startNode } = await backlog();
  await startNode();
  const store = LevelStore.prototype;
  const found = jest.spyOn(store, 'findRumors');
  const { readRumor } = store;
  // The log's parts stay readable, and only the reads of single lines fail.
  const broken = jest.spyOn(store, 'readRumor').mockImplementation(function (this: LevelStore, at, bytes, done) {
    void (found.mock.results.at(-1)!.value as ReturnType<LevelStore['findRumors']>).then((parts) =>
      parts.some(({ position }) => position === at)
        ? readRumor.call(this, at, bytes, done)
        : done(undefined, new Error('EIO')),
    );
  });
  await town.fill(ann, 3).finally(() => [found, broken].forEach((spy) => spy.mockRestore()));
  await town.pass(15_000);
  await town.fill(ann, 1);
  await town.leave(ann);
  await town.meet(ann, bob);
  expect([linesOf(bob), countOf(bob, 'missed')]).toEqual([lines, 0]);
});

test.each(['the journal', 'a saved value'])('a close ends a start whose read of %s hangs', async (what) => {
  const { town, ann, startNode } = await backlog();
  await startNode();
  const isHanging = new Promise<void>((begun) => {
    const answer = (): Promise<never> => (begun(), hang());
    if (what === 'the journal') breakReads(ann, answer, 1);
    else Object.assign(ann.remains.store, { get: answer });
  });
  const started = ann.run().catch((error: unknown) => error);
  await town.until(isHanging);
  const closed = ann.node.close();
  await town.pass(60_000);
  await closed;
  expect(await started).toMatchObject({ code: 'HEARSAY_CLOSED' });
});

test('a start whose read hangs rejects in the end, and can be repeated', async () => {
  const { town, ann, bob, lines, startNode } = await backlog();
  await startNode();
  breakReads(ann, hang, 1);
  const start = ann.run().catch((error: unknown) => error);
  await town.pass(120_000);
  expect(await town.until(start)).toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  await town.until(ann.run());
  await town.meet(bob);
  expect(linesOf(bob)).toEqual(lines);
});

test('a second run whose read of the saved values hangs holds up no later one', async () => {
  const { town, ann, bob, lines } = await backlog();
  await town.come(ann);
  await town.until(ann.app.close());
  jest.spyOn(ann.remains.store as MemoryLevel, 'iterator').mockReturnValueOnce({ all: hang, nextv: hang } as never);
  const start = ann.run().catch((error: unknown) => error);
  await town.pass(120_000);
  expect(await town.until(start)).toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  await town.until(ann.run());
  await town.meet(bob);
  expect(linesOf(bob)).toEqual(lines);
});
