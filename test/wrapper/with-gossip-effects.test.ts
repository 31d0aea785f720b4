/** Effects that an agent under the wrapper returns: see test/rules.md#what-the-inner-agent-returns. */
import { describe, expect, test } from '@jest/globals';
import { of, Subject } from 'rxjs';
import {
  fact,
  forget,
  kick,
  leave,
  poke,
  refuse,
  rest,
  save,
  wait,
  watch,
  type Agent,
  type Effect,
  type Effects,
  type Emission,
} from '../../src/base/agent.ts';
import { gossipConfig } from '../../src/wrapper/config.ts';
import { configure, readConfig } from '../../src/wrapper/gossip-config-accessors.ts';
import { loneHost } from '../support/lone-host.ts';
import { ANN, BOB } from './core/names.ts';
import {
  CONFIG,
  Echo,
  errorCode,
  GOSSIP,
  idOf,
  marks,
  ofType,
  returning,
  started,
  tells,
  wireOf,
  wrap,
} from './wrapped.ts';

describe('effects of the inner agent', () => {
  const untouched: readonly Effect[] = [
    fact([], 'any', 1),
    fact(['/news', '/more'], 'any', 1),
    kick(['/news'], BOB, 'why'),
    poke('/w', BOB, 'other', 'any', 1),
    watch('/w', BOB, 'other', '/news'),
    leave('/w', BOB, 'other'),
    wait('/w', 5),
    rest('/w'),
    save('key', 1),
    forget('key'),
    { type: 'report', report: { type: 'event', event: { name: 'mine:full' } } },
  ];

  // test/rules.md#w4
  test.each(untouched)('a $type effect passes unchanged', async (effect) => {
    const { outcome } = await returning(effect);
    expect(outcome.effects).toEqual([effect]);
    expect(outcome.effects[0]).toBe(effect);
  });

  // test/rules.md#w5
  test('a fact on ordinary paths and a reserved one goes to both', async () => {
    const { outcome } = await returning(fact(['/log', '/~/gossip/source', '/more'], 'say', 'hi'));
    expect(outcome.effects.slice(0, 2)).toEqual([fact(['/log', '/more'], 'say', 'hi'), tells('hi', 1)]);
  });

  // test/rules.md#w5
  test('two reserved paths in one fact are an error that names them', async () => {
    const { outcome } = await returning(fact(['/~/gossip/source', CONFIG], 'say', 'hi'));
    expect(errorCode(outcome.error)).toBe('HEARSAY_BAD_EFFECT');
    expect(String(outcome.error)).toContain('/~/gossip/source /~/gossip/config');
  });

  test('a message is published with one hop less, and reported', async () => {
    const { outcome } = await returning(marks.invent('say', 'hi'));
    expect(outcome.effects).toEqual([
      tells('hi', 1),
      {
        type: 'report',
        report: {
          type: 'published',
          rumor: {
            id: idOf('hi'),
            mark: 'say',
            data: 'hi',
            hops: 1,
            src: ANN,
            sent: [],
            refused: [],
            passed: false,
            known: false,
          },
        },
      },
    ]);
  });

  test('a message alone has the same effects as one among others', async () => {
    for (const hops of [0, 1, 2, 15])
      for (const pass of [false, true, 'stem'] as const) {
        if (pass !== false && hops < 2) continue;
        const message = marks.invent('say', 'hi');
        const [alone, among] = await Promise.all(
          [message, [message, forget('key')]].map((effects) => returning(effects, { hops, pass })),
        );
        expect([...alone!.outcome.effects, forget('key')]).toEqual(among!.outcome.effects);
      }
  });

  test.each([
    { given: 1, wire: 0 },
    { given: 2, wire: 1 },
    { given: 15, wire: 1 },
  ])('a message can have its own hops, up to those of the config: $given of 2', async ({ given, wire }) => {
    const { outcome } = await returning(marks.invent('say', 'hi', given), { hops: 2 });
    expect(ofType(outcome.effects, 'publish')).toEqual([tells('hi', wire)]);
  });

  test('a message with 0 hops is only remembered', async () => {
    const { outcome } = await returning(marks.invent('say', 'hi', 0));
    expect(outcome.effects).toEqual([{ type: 'remember', id: idOf('hi'), hops: 0, delivered: true, relayed: false }]);
  });

  test.each([
    { name: 'a mark without a schema', given: fact(['/~/gossip/source'], 'shout', 'hi'), code: 'HEARSAY_UNKNOWN_MARK' },
    {
      name: 'data that do not fit',
      given: fact(['/~/gossip/source'], 'say', 'x'.repeat(21)),
      code: 'HEARSAY_BAD_DATA',
    },
  ])('publishing $name fails the event', async ({ given, code }) => {
    expect(errorCode((await returning(given)).outcome.error)).toBe(code);
  });

  test('a config change applies at once', async () => {
    const echo = new Echo();
    echo.does = () => configure({ tell: 'mutuals' });
    const host = await started(echo);
    await host.pals('meet', BOB);
    await host.watch(GOSSIP, BOB);
    const { effects } = await host.poke('do', null);
    const config = gossipConfig({ hops: 2, hear: 'targets' }, 15);
    expect(effects).toEqual([
      save(CONFIG, { tell: 'mutuals' }),
      { type: 'relay', maxHops: 14, isSilent: false, isDiscreet: false, isPublic: false },
      { type: 'report', report: { type: 'config', config } },
      kick([GOSSIP], BOB, 'gossip-forbidden'),
      { type: 'reconsider', paths: [GOSSIP] },
    ]);
  });

  test.each([
    { name: 'a wrong mark', given: fact([CONFIG], 'say', { hops: 3 }), code: 'HEARSAY_BAD_EFFECT' },
    { name: 'a value out of range', given: configure({ hops: 16 }), code: 'HEARSAY_BAD_CONFIG' },
    { name: 'an unknown field', given: fact([CONFIG], 'gossip-config', { hop: 3 }), code: 'HEARSAY_BAD_CONFIG' },
    { name: 'no object', given: fact([CONFIG], 'gossip-config', 3), code: 'HEARSAY_BAD_CONFIG' },
    {
      name: 'one hop and passing',
      given: fact([CONFIG], 'gossip-config', { hops: 1, pass: true }),
      code: 'HEARSAY_BAD_CONFIG',
    },
  ])('a config change with $name is an error, and undoes earlier changes of the event', async ({ given, code }) => {
    const { host, outcome } = await returning([configure({ hops: 9 }), given]);
    expect([errorCode(outcome.error), readConfig(host.bowl()).hops]).toEqual([code, 2]);
  });

  // test/rules.md#w8
  test.each<{ given: Effect; named: string }>([
    { given: fact(['/~/gossip/sauce'], 'say', 'hi'), named: '/~/gossip/sauce' },
    { given: fact([GOSSIP], 'gossip-rumor', wireOf('hi', 14)), named: GOSSIP },
    { given: fact(['/~/other'], 'say', 'hi'), named: '/~/other' },
    { given: save(CONFIG, {}), named: CONFIG },
    { given: forget('/~/gossip/kept/x'), named: '/~/gossip/kept/x' },
    { given: watch('/~/gossip/pals/targets', BOB, 'pals', '/'), named: '/~/gossip/pals/targets' },
    { given: leave('/~/gossip/pals/targets', ANN, 'pals'), named: '/~/gossip/pals/targets' },
    { given: poke('/~/w', BOB, 'other', 'any', 1), named: '/~/w' },
    { given: wait('/~/gossip/retry/hear/x', 5), named: '/~/gossip/retry/hear/x' },
    { given: kick([GOSSIP]), named: GOSSIP },
  ])('the reserved name $named is an error that names it', async ({ given, named }) => {
    const { outcome } = await returning(given);
    expect(errorCode(outcome.error)).toBe('HEARSAY_BAD_EFFECT');
    expect(String(outcome.error)).toContain(named);
  });

  test('an effect that the host would reject fails the event before anything happens', async () => {
    const { host, outcome } = await returning([configure({ hops: 9 }), null] as unknown as Effect[]);
    expect([errorCode(outcome.error), readConfig(host.bowl()).hops]).toEqual(['HEARSAY_BAD_EFFECT', 2]);
  });

  test('a refusal drops the other effects of its event', async () => {
    const { host, outcome } = await returning([configure({ hops: 9 }), refuse('no')]);
    expect([outcome.refused, readConfig(host.bowl()).hops]).toEqual(['no', 2]);
  });

  test.each([
    { under: 'the wrapper', agent: wrap },
    { under: 'nothing', agent: (inner: Agent): Agent => inner },
  ])('the host encodes a saved value once, under $under', async ({ agent }) => {
    let encoded = 0;
    const value = {
      get n(): number {
        return (encoded += 1);
      },
    };
    const { host } = await loneHost();
    await host.run('app', agent({ onPoke: () => save('key', value), onPeek: (_path, { saved }) => saved.get('key') }));
    for (let n = 0; n < 100; n += 1) await host.poke('app', 'do', null);
    expect([encoded, host.peek('app', '/')]).toEqual([100, { n: 100 }]);
  });

  const shapes: readonly { name: string; effects: Effects }[] = [
    { name: 'a value', effects: marks.invent('say', 'hi') },
    { name: 'an array', effects: [marks.invent('say', 'hi')] },
    { name: 'a function', effects: () => marks.invent('say', 'hi') },
    { name: 'a promise', effects: Promise.resolve(marks.invent('say', 'hi')) },
    { name: 'a promise of a function', effects: Promise.resolve((): Emission => marks.invent('say', 'hi')) as Effects },
    { name: 'an Observable', effects: of(marks.invent('say', 'hi')) },
    {
      name: 'an Observable of another library',
      effects: {
        subscribe: (emissions: { next(effect: Effect): void }) => emissions.next(marks.invent('say', 'hi')),
      } as unknown as Effects,
    },
  ];
  test.each(shapes)('$name of effects is published', async ({ effects }) => {
    const { host } = await returning(effects);
    expect(host.out).toContainEqual(tells('hi', 1));
    expect([...host.seen.keys()]).toEqual([idOf('hi')]);
  });

  test('a function is called when its event has its turn, with the config of that moment', async () => {
    let heldUntil: (emission: Emission) => void = () => undefined;
    const echo = new Echo();
    echo.does = ({ data }) =>
      data === 'later' ? (new Promise((resolve) => (heldUntil = resolve)) as Effects) : configure({ hops: 5 });
    const host = await started(echo);
    const later = host.poke('do', 'later');
    await host.poke('do', 'now');
    heldUntil(marks.invent('say', 'hi'));
    expect(ofType((await later).effects, 'publish')).toEqual([tells('hi', 4)]);
  });

  test('an emission that fails does not affect the others', async () => {
    const emissions = new Subject<Emission>();
    const { host } = await returning(emissions);
    emissions.next(marks.invent('say', 'one'));
    emissions.next([configure({ hops: 9 }), fact(['/~/gossip/source'], 'shout', 'bad')]);
    emissions.next(marks.invent('say', 'two'));
    expect(ofType(host.out, 'publish')).toEqual([tells('one', 1), tells('two', 1)]);
    expect(host.errors.map(errorCode)).toEqual(['HEARSAY_UNKNOWN_MARK']);
  });
});
