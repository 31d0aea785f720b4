/** Rumors that arrive at an agent under the wrapper. The exchange has sorted out most copies before. */
import { describe, expect, test } from '@jest/globals';
import { of } from 'rxjs';
import type { Effects } from '../../src/base/agent.ts';
import { BOB } from './core/names.ts';
import type { TestHost } from './test-host.ts';
import { Echo, events, idOf, marks, ofType, started, tells, wireOf, type Options } from './wrapped.ts';

async function hearing(options: Options = {}): Promise<{ host: TestHost; echo: Echo }> {
  const echo = new Echo();
  const host = await started(echo, options);
  await host.befriend(BOB);
  host.reports.length = 0;
  return { host, echo };
}

describe('arriving rumors', () => {
  test('a new rumor is relayed on receipt, then delivered with its sender and reported', async () => {
    const { host, echo } = await hearing();
    const shown = { id: idOf('hi'), mark: 'say', data: 'hi', src: BOB };
    expect(host.arrive(wireOf('hi', 3), BOB)).toMatchObject({ id: idOf('hi'), delayMs: 0, leastReach: 0 });
    expect([host.reports, echo.heard]).toEqual([[{ type: 'relayed', rumor: { ...shown, hops: 2 } }], []]);
    await host.settle();
    expect(echo.heard).toEqual([{ mark: 'say', data: 'hi', src: BOB }]);
    expect(host.reports.at(-1)).toEqual({ type: 'received', rumor: { ...shown, hops: 3 } });
  });

  test('a rumor without hops left is not reported as relayed', async () => {
    const { host } = await hearing();
    host.arrive(wireOf('hi', 0), BOB);
    await host.settle();
    expect(host.reports.map(({ type }) => type)).toEqual(['received']);
  });

  test('the app also gets the rumors of an agent without onAgent', async () => {
    const host = await started({});
    host.arrive(wireOf('hi', 0), BOB);
    await host.settle();
    expect(host.reports.at(-1)).toMatchObject({ type: 'received', rumor: { data: 'hi' } });
  });

  test('effects that onAgent returns for a rumor are performed, in every form', async () => {
    const shapes: Effects[] = [
      marks.invent('say', 're'),
      Promise.resolve(marks.invent('say', 're')),
      of(marks.invent('say', 're')),
    ];
    for (const effects of shapes) {
      const host = await started({ onAgent: () => effects });
      host.arrive(wireOf('hi', 0), BOB);
      await host.settle();
      expect(ofType(host.out, 'publish')).toEqual([tells('re', 1)]);
      expect(host.reports.filter(({ type }) => type === 'received')).toHaveLength(1);
    }
  });

  test.each([
    { name: 'too few bytes', wire: Uint8Array.of(3, 0), reason: 'truncated' },
    { name: 'too large a payload', wire: wireOf('x'.repeat(1_001), 3), reason: 'too-large' },
    { name: 'data that do not match their id', wire: wireOf('hi', 3), id: idOf('ho'), reason: 'wrong-id' },
  ])('$name instead of a rumor is ignored', async ({ wire, id, reason }) => {
    const { host } = await hearing();
    expect(host.arrive(wire, BOB, id)).toBe(reason);
  });

  test.each([0, 40])(
    'a rumor that the agent publishes with %i others, while it waits, is not delivered',
    async (others) => {
      const { host, echo } = await hearing();
      host.arrive(wireOf('hi', 3), BOB);
      for (const text of ['hi', ...Array.from({ length: others }, (_, i) => `${i}`)]) {
        echo.does = () => marks.invent('say', text);
        await host.event((agent, bowl) => agent.onPoke?.({ mark: 'do', data: null }, bowl), undefined, false);
      }
      await host.settle();
      expect([echo.heard, events(host, 'received')]).toEqual([[], []]);
    },
  );

  test('while nobody looks, rumors are only counted', async () => {
    const { host, echo } = await hearing();
    host.isFollowed = false;
    host.arrive(wireOf('hi', 3), BOB);
    echo.does = () => marks.invent('say', 'ho');
    const { effects } = await host.poke('do', null);
    expect(effects).toEqual([
      tells('ho', 1),
      { type: 'report', report: { type: 'counted', what: 'published', count: 1 } },
    ]);
    expect(host.reports.map((report) => report.type === 'counted' && report.what)).toEqual([
      'relayed',
      'published',
      'received',
    ]);
  });

  test('a rumor that the agent published or got meanwhile is not delivered again', async () => {
    const { host, echo } = await hearing();
    host.seen.set(idOf('hi'), { hops: 2, delivered: false, relayed: true });
    const read = host.arrive(wireOf('hi', 3), BOB);
    host.seen.set(idOf('hi'), { hops: 2, delivered: true, relayed: true });
    await host.settle();
    expect([typeof read, echo.heard, events(host, 'received')]).toEqual(['object', [], []]);
  });
});
