import { expect, test } from '@jest/globals';
import type { AgentInput } from '../../../../src/runtime/host/agent/event.ts';
import { TurnCommitBatcher } from '../../../../src/runtime/host/state/turn-commit-batcher.ts';
import { NOTHING, type Transaction } from '../../../../src/runtime/host/state/transaction.ts';
import type { PeerId, RumorId } from '../../../../src/base/ids.ts';
import { nodeLimits, type NodeLimits } from '../../../../src/base/limits.ts';
import type { EventChanges, Store } from '../../../../src/store/store.ts';

const OUR = '0'.repeat(64) as PeerId;
const BOB = 'b'.repeat(64) as PeerId;
const SAVES: Transaction = { ...NOTHING, saves: [{ key: 'k', value: new Uint8Array(10) }] };
const poke = (name: string): AgentInput => ({
  handler: 'onPoke',
  command: { mark: 'm', data: name },
  bytes: 0,
  src: OUR,
});

/** Commits to a store that writes when the test says so, with a log of how each event ended. */
function slow(
  bounds: Partial<NodeLimits> = {},
  isOneTurn = false,
): {
  commits: TurnCommitBatcher;
  appended: EventChanges[];
  dones: ((error?: Error) => void)[];
  log: string[];
  end(event: AgentInput, result: Transaction): void;
} {
  const [appended, dones, log]: [EventChanges[], ((error?: Error) => void)[], string[]] = [[], [], []];
  const append = (changes: EventChanges, done: (error?: Error) => void): void => {
    appended.push(changes);
    dones.push(done);
  };
  const commits = new TurnCommitBatcher(
    'app',
    { append } as unknown as Store,
    nodeLimits(bounds),
    true,
    ({ event }, error) =>
      log.push(
        `${event.handler === 'onPoke' ? String(event.command.data) : event.handler} ${error?.message ?? 'done'}`,
      ),
    (report) => log.push(report.type === 'counted' ? `${report.what} ${report.count}` : report.type),
  );
  return {
    commits,
    appended,
    dones,
    log,
    end: (event, result) => {
      commits.commit({ event, result, refused: undefined, failure: undefined, run: {} });
      if (!isOneTurn) commits.write();
    },
  };
}

test('an event with nothing to write waits for those before it, and fails with them', () => {
  const { dones, log, end } = slow();
  end(poke('first'), SAVES);
  end(poke('second'), NOTHING);
  expect(log).toEqual([]);
  dones.shift()?.(new Error('disk full'));
  end(poke('third'), NOTHING);
  expect(log).toEqual(['first disk full', 'second disk full', 'third done']);
});

test('the events of a turn are written together, and end in order', () => {
  const { commits, appended, dones, log, end } = slow({}, true);
  for (const [name, result] of [
    ['first', SAVES],
    ['second', NOTHING],
    ['third', SAVES],
  ] as const)
    end(poke(name), result);
  expect(appended).toEqual([]);
  commits.write();
  commits.write();
  expect(appended).toEqual([
    { agent: 'app', saves: [...SAVES.saves, ...SAVES.saves], timers: [], remember: [], defersSync: false },
  ]);
  expect(log).toEqual([]);
  dones[0]?.();
  expect(log).toEqual(['first done', 'second done', 'third done']);
});

test('the rumors of a turn that nobody looks at are counted once, when they are on disk', () => {
  const { commits, dones, log, end } = slow({}, true);
  const counted = [{ type: 'counted', what: 'received', count: 1 }] as const;
  const turn = (): void => {
    for (const name of ['first', 'second', 'third']) end(poke(name), { ...SAVES, counted });
    commits.write();
  };
  turn();
  dones.shift()?.(new Error('disk full'));
  log.length = 0;
  turn();
  dones.shift()?.();
  expect(log).toEqual(['received 3', 'first done', 'second done', 'third done']);
});

test('an event from which nothing follows is not kept, unless it is the first of its run', () => {
  const { commits, dones, log } = slow();
  const [before, now] = [{}, {}];
  for (const [name, run, answer] of [
    ['lost', before, undefined],
    ['second', now, undefined],
    ['quiet', now, undefined],
    ['asked', now, () => undefined],
  ] as const) {
    const event = { ...poke(name), ...(answer && { answer }) };
    commits.commit({ event, result: SAVES, refused: undefined, failure: undefined, run });
  }
  commits.write();
  dones[0]?.();
  expect(log).toEqual(['lost done', 'second done', 'asked done']);
});

test.each([
  {
    name: 'events, with those that wait behind another one',
    bounds: { maxQueuedEvents: 3 },
    results: [SAVES, NOTHING, NOTHING],
  },
  { name: 'bytes', bounds: { maxQueuedBytes: 20 }, results: [SAVES, SAVES] },
])('the disk may be behind by a bounded number of $name', ({ bounds, results }) => {
  const { commits, dones, end } = slow(bounds);
  for (const [i, result] of results.entries()) {
    expect([i, commits.isFull]).toEqual([i, false]);
    end(poke(`${i}`), result);
  }
  expect(commits.isFull).toBe(true);
  dones[0]?.();
  expect(commits.isFull).toBe(false);
});

test('that an agent has had a rumor is written with the rest of its event, whatever became of that', () => {
  const id = '7'.repeat(64) as RumorId;
  const { appended, end } = slow();
  const event: AgentInput = {
    handler: 'onRumor',
    rumor: { id, delayMs: 0, leastReach: 0 },
    reach: 2,
    from: BOB,
    isDiscreet: true,
    src: BOB,
    run: {},
    done: () => undefined,
  };
  end(event, SAVES);
  end({ ...event, rumor: { id, delayMs: Infinity, leastReach: 0 }, from: undefined, isDiscreet: false }, NOTHING);
  expect(appended.map(({ saves, remember }) => [saves?.length, remember])).toEqual([
    [1, [{ id, hops: 2, delivered: true, relayed: true, from: BOB, isDiscreet: true }]],
    [0, [{ id, hops: 2, delivered: true, relayed: false, isDiscreet: false }]],
  ]);
});

test.each<[string, Partial<Transaction>, boolean]>([
  ['does nothing', {}, true],
  ['saves', SAVES, false],
  ['sets a timer', { timers: [{ wire: '/later', atMs: 1 }] }, false],
  ['is emitted by `received$`', { later: [{ type: 'report', report: { type: 'received' } }] } as never, false],
  ['publishes', { publish: [{}] } as never, false],
])('only the sync of a delivery without effects is deferred: one that %s', (_, result, defersSync) => {
  const { appended, end } = slow();
  const rumor = { id: '7'.repeat(64), delayMs: 0 };
  end({ handler: 'onRumor', rumor, reach: 0, from: BOB } as AgentInput, { ...NOTHING, ...result });
  expect(appended).toMatchObject([{ defersSync }]);
});
