/** A close ends although the database never answers a read. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { nodeLimits } from '../../src/base/limits.ts';
import type { Database } from '../../src/store/database/abstract-level-operations.ts';
import type { StoreLocation } from '../../src/store/database/open-database.ts';
import { OpenReads } from '../../src/store/open-reads.ts';
import { openStore } from '../../src/store/open-store.ts';
import type { Store } from '../../src/store/store.ts';
import { turn, until } from '../support/until.ts';
import { AGENT, commit, event, stateAfter } from './fixtures/events.ts';

const { closeTimeoutMs } = nodeLimits();

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'hearsay-hanging-'));
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] });
});
afterEach(() => {
  jest.useRealTimers();
  rmSync(dir, { recursive: true });
});

const open = (location: StoreLocation): Promise<Store> => openStore(location, nodeLimits(), Date.now);

/** Holds back the database's iterators below `abstract-level`, whose close then waits for them. */
function hang(db: Database): { readonly begun: Promise<void>; answer(): void } {
  type Iterator = Record<'_next' | '_nextv', (...given: unknown[]) => Promise<unknown>>;
  const inner = db as unknown as { _iterator(options: unknown): Iterator };
  const make = inner._iterator.bind(db);
  let begin = (): void => undefined;
  let answer = (): void => undefined;
  const begun = new Promise<void>((resolve) => (begin = resolve));
  const answered = new Promise<void>((resolve) => (answer = resolve));
  inner._iterator = (options) => {
    const iterator = make(options);
    for (const name of ['_next', '_nextv'] as const) {
      const read = iterator[name].bind(iterator);
      iterator[name] = (...given) => (begin(), answered.then(() => read(...given)));
    }
    return iterator;
  };
  return { begun, answer };
}

/** Lets time pass until the close has ended. */
async function closing(store: Store, begun: Promise<void>): Promise<void> {
  let isClosed = false;
  void store.close().then(() => (isClosed = true));
  await begun;
  await until(
    () => isClosed,
    () => jest.advanceTimersByTimeAsync(closeTimeoutMs).then(turn),
  );
}

test("a close ends during a read of a node's directory, which is released at the answer", async () => {
  const store = await open({ dir });
  await commit(store, event(1));
  const { db } = store.direct;
  const { begun, answer } = hang(db);
  const read = store.readAgent(AGENT).catch((error: unknown) => error);
  await begun;
  await closing(store, begun);
  expect(await read).toMatchObject({ code: 'HEARSAY_CLOSED' });
  jest.useRealTimers();
  answer();
  const again = await open({ dir, wait: true });
  expect(await again.readAgent(AGENT)).toEqual(stateAfter(1));
  await again.close();
});

test('a close ends during the read of a purge, which the next run makes up for', async () => {
  const level = new MemoryLevel<Buffer, Buffer>({ valueEncoding: 'buffer' });
  const store = await open({ level });
  await commit(store, { agent: AGENT, saves: [{ key: 'note', value: Buffer.from('a secret') }] });
  await commit(store, { agent: AGENT, saves: [{ key: 'note', value: undefined }], isErasure: true });
  const { begun, answer } = hang(store.direct.db);
  await closing(store, begun);
  answer();
  await (await open({ level })).close();
  expect((await level.values().all()).filter((value) => value.includes('a secret'))).toEqual([]);
});

test('a close ends during the read of a merge of the seen-log, which then writes nothing', async () => {
  const level = new MemoryLevel();
  const store = await open({ level });
  const { begun, answer } = hang(store.direct.db);
  for (const from of [0, 5_000]) {
    for (let n = from; n < from + 1_000; n += 1) store.append(event(n), () => undefined);
    await store.flush();
    await store.direct.behind.flush();
  }
  jest.setSystemTime(Date.now() + 24 * 3_600_000);
  await commit(store, event(9_000));
  await store.direct.behind.flush();
  await jest.advanceTimersByTimeAsync(3_600_000);
  await begun;
  await closing(store, begun);
  const batch = jest.spyOn(level, 'batch');
  answer();
  await turn();
  expect(batch).not.toHaveBeenCalled();
});

test('a read is given up only after 3 s without an advance, however short the timeout of the close is', () => {
  const reads = new OpenReads();
  const fail = jest.fn();
  const stop = reads.watch(10, () => new Error('closed'));
  reads.begin(fail);
  for (let step = 0; step < 5; step += 1) {
    jest.advanceTimersByTime(3_000);
    reads.proceeds();
  }
  expect(fail).not.toHaveBeenCalled();
  jest.advanceTimersByTime(6_000);
  stop();
  expect(fail).toHaveBeenCalledTimes(1);
});
