import { describe, expect, test } from '@jest/globals';
import { HearsayError } from '../../src/base/errors.ts';
import {
  configChange,
  configInEffect,
  DEFAULT_GOSSIP_CONFIG,
  gossipConfig,
  hopCeiling,
  sameConfig,
} from '../../src/wrapper/config.ts';

function errorOf(act: () => unknown): HearsayError {
  try {
    act();
  } catch (error) {
    if (error instanceof HearsayError) return error;
    throw error;
  }
  throw new Error('nothing was thrown');
}

const WHOS_RULE = 'to be one of anybody, pals, targets, mutuals, or { label } with 1 to 64 bytes';

describe('the config', () => {
  test('defaults fill in missing fields', () => {
    expect(gossipConfig({ hops: 3, tell: undefined }, 15)).toEqual({
      hops: 3,
      hear: 'mutuals',
      tell: 'mutuals',
      pass: false,
    });
  });

  test.each([
    { given: { hops: -1 }, field: 'hops', rule: 'to be an integer from 0 to 15' },
    { given: { hops: 16 }, field: 'hops', rule: 'to be an integer from 0 to 15' },
    { given: { hops: 1.5 }, field: 'hops', rule: 'to be an integer from 0 to 15' },
    { given: { hops: '2' }, field: 'hops', rule: 'to be an integer from 0 to 15' },
    { given: { hear: 'friends' }, field: 'hear', rule: WHOS_RULE },
    { given: { tell: null }, field: 'tell', rule: WHOS_RULE },
    { given: { tell: { label: '' } }, field: 'tell', rule: WHOS_RULE },
    { given: { tell: { label: 'family', except: 'Bob' } }, field: 'tell', rule: WHOS_RULE },
    { given: { pass: 'maybe' }, field: 'pass', rule: 'to be true, false or stem' },
    { given: { hop: 2 }, field: 'hop', rule: 'to be one of the known fields: hops, hear, tell, pass' },
    { given: ['hops'], field: 'config', rule: 'to be an object' },
    { given: null, field: 'config', rule: 'to be an object' },
  ])('$given is refused with an error that names field, rule and value', ({ given, field, rule }) => {
    const error = errorOf(() => configChange(given, 15, DEFAULT_GOSSIP_CONFIG, DEFAULT_GOSSIP_CONFIG));
    expect({ code: error.code, field: error.field, rule: error.rule }).toEqual({
      code: 'HEARSAY_BAD_CONFIG',
      field,
      rule,
    });
  });

  test('`hops` may not exceed `maxHops`', () => {
    expect(errorOf(() => gossipConfig({ hops: 4 }, 3)).message).toBe(
      'Expected `hops` to be an integer from 0 to 3, got `4`',
    );
    expect(gossipConfig({ hops: 3 }, 3).hops).toBe(3);
  });

  test.each([0, 16, 2.5, '3', null])('maxHops %p is refused', (maxHops) => {
    expect(errorOf(() => hopCeiling(maxHops)).field).toBe('maxHops');
  });

  test('maxHops is 15 unless given', () => {
    expect([hopCeiling(undefined), hopCeiling(1), hopCeiling(15)]).toEqual([15, 1, 15]);
  });

  // test/rules.md#pass-needs-hops
  test.each([true, 'stem'] as const)(
    'pass %p needs two hops, in the config and in a change of either field',
    (pass) => {
      const passing = gossipConfig({ hops: 2, pass }, 15);
      expect(passing.pass).toBe(pass);
      const faults = [
        errorOf(() => gossipConfig({ pass }, 15)),
        errorOf(() => gossipConfig({ tell: 'anybody', pass }, 15)),
        errorOf(() => configChange({ pass }, 15, DEFAULT_GOSSIP_CONFIG, passing)),
        errorOf(() => configChange({ hops: 1 }, 15, passing, passing)),
      ];
      expect(faults.map(({ code, field }) => `${code} ${field}`)).toEqual([
        'HEARSAY_BAD_CONFIG pass',
        'HEARSAY_BAD_CONFIG pass',
        'HEARSAY_BAD_CONFIG pass',
        'HEARSAY_BAD_CONFIG hops',
      ]);
      expect(configChange({ hops: 1, pass: false }, 15, passing, passing)).toEqual({ hops: 1, pass: false });
    },
  );

  test("under 'stem', a change to fewer hops than the code's is refused, except for 0", () => {
    const code = gossipConfig({ hops: 5, pass: 'stem' }, 15);
    expect(errorOf(() => configChange({ hops: 4 }, 15, code, code)).field).toBe('hops');
    expect(errorOf(() => configChange({ pass: 'stem' }, 15, { ...code, hops: 4, pass: true }, code)).field).toBe(
      'hops',
    );
    for (const change of [{ hops: 0 }, { hops: 5 }, { hops: 6 }, { hops: 4, pass: true }])
      expect(configChange(change, 15, code, code)).toEqual(change);
  });

  test('a saved config with too few hops for `pass` still lets the user narrow `tell`', () => {
    const code = gossipConfig({ hops: 5, tell: 'pals', pass: 'stem' }, 15);
    expect(configChange({ tell: 'mutuals' }, 15, { ...code, hops: 1 }, code)).toEqual({ tell: 'mutuals' });
  });

  test('a stem also needs two hops in the code, because rumors leave it with those', () => {
    const own = gossipConfig({ hops: 3 }, 15);
    expect(errorOf(() => configChange({ pass: 'stem' }, 15, own, DEFAULT_GOSSIP_CONFIG)).field).toBe('pass');
    expect(configChange({ pass: true }, 15, own, DEFAULT_GOSSIP_CONFIG)).toEqual({ pass: true });
  });
});

describe('a saved config under other code', () => {
  test('saved values that the code allows are in effect', () => {
    const saved = gossipConfig({ hops: 5, hear: 'anybody' }, 15);
    expect(configInEffect(saved, 15, DEFAULT_GOSSIP_CONFIG)).toEqual({ config: saved, clamped: [] });
  });

  test('too many saved hops are clamped to `maxHops`', () => {
    expect(configInEffect({ ...DEFAULT_GOSSIP_CONFIG, hops: 12 }, 4, DEFAULT_GOSSIP_CONFIG)).toEqual({
      config: { ...DEFAULT_GOSSIP_CONFIG, hops: 4 },
      clamped: ['hops'],
    });
  });

  test('saved values that this code does not know become the defaults, which are the narrowest', () => {
    const saved = { hops: 'far', hear: 'everyone', tell: 7, pass: 'twig' };
    expect(configInEffect(saved, 15, DEFAULT_GOSSIP_CONFIG)).toEqual({
      config: DEFAULT_GOSSIP_CONFIG,
      clamped: ['hops', 'hear', 'tell', 'pass'],
    });
  });

  test('saved passing stays on if the clamped hops or the code have fewer than two', () => {
    const saved = gossipConfig({ hops: 5, pass: 'stem' }, 15);
    expect(configInEffect(saved, 1, saved)).toEqual({
      config: { ...saved, hops: 1 },
      clamped: ['hops'],
    });
    expect(configInEffect(saved, 15, DEFAULT_GOSSIP_CONFIG).config.pass).toBe('stem');
    expect(configInEffect(saved, 15, saved)).toEqual({ config: saved, clamped: [] });
  });

  test('a field that older code did not save is not reported', () => {
    expect(configInEffect({ hops: 3, hear: 'targets', tell: 'targets' }, 15, DEFAULT_GOSSIP_CONFIG)).toEqual({
      config: gossipConfig({ hops: 3, hear: 'targets', tell: 'targets' }, 15),
      clamped: [],
    });
  });

  test('a field that newer code no longer has is ignored', () => {
    expect(configInEffect({ ...DEFAULT_GOSSIP_CONFIG, hops: 3, relay: 'first' }, 15, DEFAULT_GOSSIP_CONFIG)).toEqual({
      config: { ...DEFAULT_GOSSIP_CONFIG, hops: 3 },
      clamped: [],
    });
  });

  test.each([null, 'hops', 3, []])('a saved %p counts as the default config', (saved) => {
    expect(configInEffect(saved, 15, DEFAULT_GOSSIP_CONFIG).config).toEqual(DEFAULT_GOSSIP_CONFIG);
  });

  test('two configs are the same if every known field is', () => {
    expect(sameConfig(DEFAULT_GOSSIP_CONFIG, { ...DEFAULT_GOSSIP_CONFIG, later: 1 })).toBe(true);
    expect(sameConfig(DEFAULT_GOSSIP_CONFIG, { ...DEFAULT_GOSSIP_CONFIG, pass: true })).toBe(false);
  });
});
