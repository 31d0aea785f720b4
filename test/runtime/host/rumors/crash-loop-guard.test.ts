/** Events that may have killed the process before. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import type { Agent, Effect } from '../../../../src/base/agent.ts';
import { CrashLoopGuard } from '../../../../src/runtime/host/rumors/crash-loop-guard.ts';
import { nodeLimits } from '../../../../src/base/limits.ts';
import { openStore } from '../../../../src/store/open-store.ts';
import { ManualClock } from '../../../support/clock.ts';
import { loneHost } from '../../../support/lone-host.ts';

/** One process, to which these are handed over. It dies of `deadly`, unless it is the last one. */
async function runOnce(
  level: MemoryLevel,
  keys: readonly string[],
  deadly: string,
  isLast: boolean,
  isStopped = false,
): Promise<unknown[]> {
  const log: unknown[] = [];
  const store = await openStore({ level }, nodeLimits(), Date.now);
  const replay = new CrashLoopGuard('a', store);
  for (const key of keys) {
    const run = replay.run({
      key,
      handOver: (done) => {
        log.push(key);
        if (isStopped) replay.stop();
        if (key !== deadly || isStopped) done();
      },
      setAside: (deaths, done) => (log.push(['set aside', key, deaths]), done()),
    });
    if (key === deadly && !isLast) {
      while (log.length === 0) await new Promise(setImmediate);
      break;
    }
    await run;
  }
  if (isLast) replay.end();
  await store.close();
  return log;
}

test('what was being handed over at five deaths is set aside, and the next is handed over', async () => {
  const level = new MemoryLevel();
  const lives = [];
  for (const isLast of [false, false, false, false, true]) lives.push(await runOnce(level, ['1', '2'], '1', isLast));
  // The first death was before these.
  expect(lives).toEqual([['1'], ['1'], ['1'], ['1'], [['set aside', '1', 5], '2']]);
});

test('once all is handed over, no death counts any more', async () => {
  const level = new MemoryLevel();
  await runOnce(level, ['1'], '1', false);
  await runOnce(level, ['1'], 'none', true);
  for (let deaths = 0; deaths < 4; deaths += 1) expect(await runOnce(level, ['1'], '1', false)).toEqual(['1']);
});

test('an agent that is stopped in the middle of an event has not died of it', async () => {
  const level = new MemoryLevel();
  for (let start = 0; start < 5; start += 1) expect(await runOnce(level, ['1'], 'none', false, true)).toEqual(['1']);
});

test('overdue timers wake their agent in order, except those that its start cancelled or replaced', async () => {
  const level = new MemoryLevel();
  const clock = new ManualClock();
  const woken: string[] = [];
  const agent: Agent = {
    onPoke: () => ['/c', '/a', '/b', '/d'].map((wire, i): Effect => ({ type: 'wait', wire, delayMs: i + 1 })),
    onLoad: () => [
      { type: 'rest', wire: '/a' },
      { type: 'wait', wire: '/b', delayMs: 1_000 },
    ],
    onWake: (wire) => void woken.push(wire),
  };
  const first = await loneHost({ level, clock });
  await first.host.run('a', agent);
  await first.host.poke('a', 'set', 0);
  await first.close();
  clock.advance(100);
  const second = await loneHost({ level, clock });
  await second.host.run('a', agent);
  while (woken.length < 2) await second.quiet();
  expect(woken).toEqual(['/c', '/d']);
  clock.advance(1_000);
  while (woken.length < 3) await second.quiet();
  expect(woken).toEqual(['/c', '/d', '/b']);
  await second.close();
});
