/**
 * Subscribers of an agent under the wrapper, and the peers that it watches: see test/rules.md#subscribers and #hearing.
 */
import { describe, expect, test } from '@jest/globals';
import { of, Subject } from 'rxjs';
import {
  fact,
  kick,
  leave,
  refuse,
  rest,
  save,
  wait,
  watch,
  type Effects,
  type Emission,
  type Sign,
} from '../../src/base/agent.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { configure, readConfig } from '../../src/wrapper/gossip-config-accessors.ts';
import { ANN, BOB, CAT } from './core/names.ts';
import { answers, CONFIG, Echo, errorCode, GOSSIP, idOf, marks, ofType, started, wireOf, wrap } from './wrapped.ts';

const BOB_IS_KNOWN = save(`/~/gossip/subscriber/${BOB}`, true);

describe('subscribers', () => {
  test('peers can watch the path for rumors if the policy allows it', async () => {
    const agent = wrap({ open: { pokes: ['say'], paths: ['/news'] } });
    expect(agent.open).toEqual({ pokes: ['say', 'gossip-rumor', 'gossip-config'], paths: ['/news', GOSSIP, CONFIG] });
    const asked: PeerId[] = [];
    const host = await started({ onWatch: (_path, { src }) => void asked.push(src) });
    expect((await host.watch(GOSSIP, BOB)).refused).toBe('gossip-forbidden');
    expect(asked).toEqual([]);
    await host.pals('meet', BOB);
    expect(await host.watch(GOSSIP, BOB)).toEqual({ effects: [BOB_IS_KNOWN] });
    expect(asked).toEqual([BOB]);
  });

  test.each(['/~/gossip/source', `${CONFIG}/more`, `${GOSSIP}/more`, '/~/other'])(
    'a watch of the reserved path %s is refused',
    async (path) => {
      const host = await started({ onWatch: () => fact([], 'any', 1) }, { tell: 'anybody' });
      expect((await host.watch(path, BOB)).refused).toBe('gossip-forbidden');
    },
  );

  // test/rules.md#w22
  test('an admin can watch the config, and no other peer can, whatever the policy allows', async () => {
    const host = await started({}, { tell: 'anybody' });
    host.admins.add(CAT);
    expect((await host.watch(CONFIG, BOB)).refused).toBe('forbidden');
    expect((await host.watch(CONFIG, CAT)).effects).toMatchObject([{ mark: 'config', data: { tell: 'anybody' } }]);
  });

  test('other paths go to the inner agent', async () => {
    const host = await started({ onWatch: (path) => fact([], 'any', path) });
    expect(await host.watch('/news', BOB)).toEqual({ effects: [fact([], 'any', '/news')] });
  });

  // test/rules.md#w10
  test('the inner agent answers a new subscriber alone, and its other effects are performed', async () => {
    const asked: unknown[] = [];
    const host = await started(
      {
        onWatch: (path, { src }) => {
          asked.push([path, src]);
          return [marks.answer('say', 'known'), fact([], 'say', 'new'), fact(['/log'], 'any', 1), save('asked', 1)];
        },
      },
      { tell: 'anybody' },
    );
    host.seen.set(idOf('known'), { hops: 4, delivered: true, relayed: true });
    const { effects } = await host.watch(GOSSIP, BOB);
    expect(asked).toEqual([['/~/gossip/source', BOB]]);
    expect(effects).toEqual([
      BOB_IS_KNOWN,
      answers(BOB, 'known', 3),
      answers(BOB, 'new', 0),
      fact(['/log'], 'any', 1),
      save('asked', 1),
      { type: 'save', key: expect.stringContaining('/~/gossip/reach/'), value: 4 },
    ]);
  });

  test.each([
    { name: 'a promise', given: Promise.resolve(marks.answer('say', 'hi')) },
    { name: 'a function', given: () => marks.answer('say', 'hi') },
    { name: 'an Observable', given: of(marks.answer('say', 'hi')) },
  ] as { name: string; given: Effects }[])('first answers can come as $name', async ({ given }) => {
    const host = await started({ onWatch: () => given }, { tell: 'anybody' });
    expect((await host.watch(GOSSIP, BOB)).effects).toEqual([BOB_IS_KNOWN, answers(BOB, 'hi', 0)]);
    await host.poke('gossip-config', { tell: 'targets' });
    expect(ofType(host.out, 'kick')).toEqual([kick([GOSSIP], BOB, 'gossip-forbidden')]);
  });

  test('an Observable can answer until its subscriber may no longer hear us', async () => {
    const later = new Subject<Emission>();
    const host = await started({ onWatch: () => later }, { tell: 'anybody' });
    await host.watch(GOSSIP, BOB);
    later.next(marks.answer('say', 'one'));
    await host.poke('gossip-config', { tell: 'targets' });
    later.next(marks.answer('say', 'two'));
    expect(ofType(host.out, 'answer')).toEqual([answers(BOB, 'one', 0)]);
  });

  test('the inner agent can refuse a subscriber', async () => {
    const host = await started({ onWatch: () => [fact([], 'say', 'hi'), refuse('full')] }, { tell: 'anybody' });
    expect((await host.watch(GOSSIP, BOB)).refused).toBe('full');
    await host.poke('gossip-config', { tell: 'targets' });
    expect(ofType(host.out, 'kick')).toEqual([]);
  });

  test('a policy that narrows while the inner agent works on its answer counts', async () => {
    let decide: (emission: Emission) => void = () => undefined;
    const host = await started(
      { onWatch: () => new Promise((resolve) => (decide = resolve)) as Effects },
      { tell: 'anybody' },
    );
    const asked = host.watch(GOSSIP, BOB);
    await host.poke('gossip-config', { tell: 'targets' });
    decide(configure({ hops: 9 }));
    expect((await asked).refused).toBe('gossip-forbidden');
    expect(readConfig(host.bowl()).hops).toBe(2);
  });

  test('a watch that fails in the inner agent leaves no subscriber behind', async () => {
    const host = await started({ onWatch: () => fact([], 'shout', 'hi') }, { tell: 'anybody' });
    expect(errorCode((await host.watch(GOSSIP, BOB)).error)).toBe('HEARSAY_UNKNOWN_MARK');
    await host.poke('gossip-config', { tell: 'targets' });
    expect(ofType(host.out, 'kick')).toEqual([]);
  });

  // test/rules.md#w11
  test("onLeave is called for the inner agent's own paths, and for peers that no longer hear us", async () => {
    const left: string[] = [];
    const host = await started({ onLeave: (path) => void left.push(path) }, { tell: 'anybody' });
    await host.watch(GOSSIP, BOB);
    for (const path of ['/news', GOSSIP, '/~/other'])
      await host.event((agent, bowl) => agent.onLeave?.(path, bowl), BOB);
    await host.poke('gossip-config', { tell: 'targets' });
    expect([left, ofType(host.out, 'kick')]).toEqual([['/news', '/~/gossip/source'], []]);
  });
});

describe('watching peers', () => {
  // test/rules.md#w15
  test('a new pal is watched, and a former one is left', async () => {
    const host = await started({});
    expect((await host.pals('meet', BOB)).effects).toEqual([
      watch(`${GOSSIP}/${BOB}`, BOB, 'rumors', GOSSIP),
      { type: 'reconsider', paths: [GOSSIP], peer: BOB },
    ]);
    expect((await host.pals('part', BOB)).effects).toEqual([leave(`${GOSSIP}/${BOB}`, BOB, 'rumors')]);
  });

  // test/rules.md#w16
  test('after a kick we watch again in 15 seconds', async () => {
    const host = await started({});
    await host.pals('meet', BOB);
    const kicks = (): ReturnType<typeof host.sign> =>
      host.sign(`${GOSSIP}/${BOB}`, { type: 'kick', reason: 'why' }, BOB);
    expect(ofType((await kicks()).effects, 'wait')).toEqual([wait(`/~/gossip/retry/hear/${BOB}`, 15_000)]);
    const again = await host.event((agent, bowl) => agent.onWake?.(`/~/gossip/retry/hear/${BOB}`, bowl));
    expect(again.effects).toEqual([watch(`${GOSSIP}/${BOB}`, BOB, 'rumors', GOSSIP)]);
    await kicks();
    expect((await host.pals('part', BOB)).effects).toEqual([rest(`/~/gossip/retry/hear/${BOB}`)]);
  });

  // test/rules.md#w17
  test('a fact on the watch of a peer is ignored, even one that holds a rumor', async () => {
    const echo = new Echo();
    const host = await started(echo);
    await host.pals('meet', BOB);
    for (const said of [
      { mark: 'say', data: 'hi', id: idOf('hi') },
      { mark: 'gossip-rumor', data: wireOf('hi', 1) },
    ])
      expect(await host.sign(`${GOSSIP}/${BOB}`, { type: 'fact', ...said }, BOB)).toEqual({ effects: [] });
    expect([echo.heard, host.seen.size]).toEqual([[], 0]);
  });

  test('a second watch-ack changes nothing', async () => {
    const host = await started({});
    await host.pals('meet', BOB);
    for (let link = 0; link < 2; link += 1)
      expect((await host.sign(`${GOSSIP}/${BOB}`, { type: 'watch-ack' }, BOB)).effects).toEqual([]);
  });

  test('pals are watched again a minute after a refusal, and at once after a kick', async () => {
    const host = await started({});
    const wire = '/~/gossip/pals/leeches';
    const refused = await host.sign(wire, { type: 'watch-ack', refused: 'no-such-agent' });
    expect(refused.effects).toEqual([
      { type: 'report', report: { type: 'event', event: { name: 'pals-refused', reason: 'no-such-agent' } } },
      wait('/~/gossip/retry/pals/leeches', 60_000),
    ]);
    const again = watch(wire, ANN, 'pals', '/leeches');
    expect((await host.event((agent, bowl) => agent.onWake?.('/~/gossip/retry/pals/leeches', bowl))).effects).toEqual([
      again,
    ]);
    expect((await host.sign(wire, { type: 'kick', reason: 'restarted' })).effects).toEqual([again]);
  });

  test.each([
    { name: 'another mark', sign: { type: 'fact', mark: 'pals', data: { type: 'meet', peer: BOB } } },
    { name: 'no peer', sign: { type: 'fact', mark: 'pals-effect', data: { type: 'meet', peer: 'bob' } } },
    { name: 'no such change', sign: { type: 'fact', mark: 'pals-effect', data: { type: 'marry', peer: BOB } } },
    { name: 'nothing', sign: { type: 'fact', mark: 'pals-effect', data: null } },
    { name: 'an ack', sign: { type: 'watch-ack' } },
  ] as { name: string; sign: Sign }[])('$name from pals changes nothing', async ({ sign }) => {
    const host = await started({});
    expect(await host.sign('/~/gossip/pals/targets', sign)).toEqual({ effects: [] });
  });
});
