import { describe, expect, test } from '@jest/globals';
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
  type Effect,
} from '../../../../src/base/agent.ts';
import { effectList } from '../../../../src/runtime/host/state/effect-validation.ts';
import type { PeerId } from '../../../../src/base/ids.ts';

const PEER = 'a'.repeat(64) as PeerId;

describe('effects', () => {
  test('no effect, one effect and an array become a list', () => {
    expect(effectList(undefined, 'a', 'onPoke')).toEqual([]);
    expect(effectList(save('k', 1), 'a', 'onPoke')).toEqual([save('k', 1)]);
    const all = [
      fact(['/p'], 'm', 1),
      kick(['/p'], PEER),
      poke('/w', PEER, 'a', 'm', 1),
      watch('/w', PEER, 'a', '/p'),
      leave('/w', PEER, 'a'),
      wait('/w', 5),
      rest('/w'),
      forget('k'),
      refuse('no'),
    ];
    expect(effectList(all, 'a', 'onPoke')).toEqual(all);
  });

  test.each<{ name: string; effect: unknown; names: RegExp }>([
    { name: 'an unknown type', effect: { type: 'shout' }, names: /a\.onPoke.*`type`/ },
    { name: 'a string', effect: 'hello', names: /a\.onPoke.*`type`/ },
    { name: 'a path without a slash', effect: fact(['p'], 'm', 1), names: /`paths`/ },
    { name: 'paths that are not a list', effect: { type: 'fact', paths: '/p', mark: 'm', data: 1 }, names: /`paths`/ },
    { name: 'a mark that is too long', effect: fact(['/p'], 'm'.repeat(65), 1), names: /`mark`/ },
    { name: 'hops beyond the most', effect: { ...fact(['/p'], 'm', 1), hops: 16 }, names: /`hops`/ },
    { name: 'a peer that is none', effect: watch('/w', 'bob' as PeerId, 'a', '/p'), names: /`peer`/ },
    { name: 'an empty wire', effect: wait('', 5), names: /`wire`/ },
    { name: 'a delay that is not a number', effect: wait('/w', Number.NaN), names: /`delayMs`/ },
    { name: 'a delay longer than a timer can wait', effect: wait('/w', 2 ** 31), names: /`delayMs`/ },
    { name: 'an empty key', effect: save('', 1), names: /`key`/ },
    { name: 'a reason that is not text', effect: { ...kick(['/p']), reason: 7 }, names: /`reason`/ },
    { name: 'a report without content', effect: { type: 'report' }, names: /`report`/ },
    {
      name: 'a delivery without a sign',
      effect: { type: 'deliver', wire: '/w', src: PEER, bytes: 1 },
      names: /`sign`/,
    },
    {
      name: 'a delivery without a size',
      effect: { type: 'deliver', wire: '/w', src: PEER, sign: { type: 'fact' }, bytes: Number.NaN },
      names: /`bytes`/,
    },
    {
      name: 'a rumor that is not bytes',
      effect: { type: 'publish', id: PEER, body: 'text', hops: 1, had: true, isHidden: false },
      names: /`body`/,
    },
  ])('$name is an error that names agent, handler and field', ({ effect, names }) => {
    expect(() => effectList(effect as Effect, 'a', 'onPoke')).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_EFFECT', message: expect.stringMatching(names) }),
    );
  });

  test('an error never shows the data of a fact', () => {
    expect(() =>
      effectList({ type: 'fact', paths: ['p'], mark: 'm', data: 'secret' } as Effect, 'a', 'onPoke'),
    ).toThrow(expect.objectContaining({ message: expect.not.stringContaining('secret') }));
  });
});
