import { describe, expect, test } from '@jest/globals';
import { SavedValuesView } from '../../../src/runtime/common/saved-values-view.ts';
import { limits } from '../../../src/base/limits.ts';
import { encodePayload } from '../../../src/marks/payload-cbor-codec.ts';

const view = (values: Record<string, unknown>, maxBytes = 1_000): SavedValuesView =>
  new SavedValuesView(new Map(Object.entries(values).map(([key, value]) => [key, encodePayload(value)])), {
    maxSavedBytes: maxBytes,
    maxLogBytes: maxBytes,
  });

describe('saved values', () => {
  test('saved values read like a map', () => {
    const saved = view({ a: 1, b: { c: [true] } });
    expect([...saved]).toEqual([
      ['a', 1],
      ['b', { c: [true] }],
    ]);
    expect([saved.size, saved.has('a'), saved.get('nothing')]).toEqual([2, true, undefined]);
  });

  test('saved values are deeply frozen', () => {
    const value = view({ b: { c: [true] } }).get('b') as { c: boolean[] };
    expect(() => value.c.push(false)).toThrow(TypeError);
  });

  test('the view shows each change', () => {
    const saved = view({ a: 1 });
    expect(saved.get('a')).toBe(1);
    saved.apply([
      { key: 'a', value: encodePayload(2) },
      { key: 'b', value: encodePayload('x') },
    ]);
    expect([saved.get('a'), saved.get('b')]).toEqual([2, 'x']);
    saved.apply([{ key: 'a', value: undefined }]);
    expect([...saved.keys()]).toEqual(['b']);
  });

  test('maxSavedBytes bounds all values together, and replacing one frees its bytes', () => {
    const saved = view({ a: 'x'.repeat(50) }, 60);
    const bigger = [{ key: 'a', value: encodePayload('y'.repeat(55)) }];
    expect(() => saved.check(bigger)).not.toThrow();
    expect(() => saved.check([...bigger, { key: 'b', value: encodePayload('z') }])).toThrow(
      expect.objectContaining({ code: 'HEARSAY_TOO_LARGE', value: expect.any(Number) }),
    );
  });
});

describe('the values of logs', () => {
  const SEGMENT = '/object/segment/0';
  const change = (key: string, text: string) => ({ key, value: encodePayload(text, Infinity) });

  test('a value leaves RAM when its last write is confirmed', () => {
    const store = { hasColdValues: true, readCold: () => encodePayload('from disk') };
    const saved = new SavedValuesView(new Map(), limits(), { store, agent: 'app', failed: () => undefined });
    const [first, second] = [change(SEGMENT, '1'.repeat(2_000)), change(SEGMENT, '2'.repeat(2_000))];
    saved.apply([first, second]);
    saved.written([first]);
    expect(saved.changes).toEqual([second]);
    saved.written([second]);
    expect(saved.get(SEGMENT)).toBe('from disk');
  });

  test.each([
    [{ maxSavedBytes: 1_000 }, 600, 600, 'maxSavedBytes'],
    [{ maxSavedBytes: 1_000, maxLogBytes: 9_000 }, 8_000, 600, undefined],
    [{ maxSavedBytes: 1_000, maxLogBytes: 9_000 }, 9_000, 0, 'maxLogBytes'],
    [{ maxSavedBytes: 1_000, maxLogBytes: 9_000 }, 0, 1_000, 'maxSavedBytes'],
    [{ maxLogBytes: 1_000 }, 600, 9_000, undefined],
    [{ maxLogBytes: 1_000 }, 1_000, 0, 'maxLogBytes'],
  ])('under %j, a log of %i bytes and %i other bytes exceed %s', (given, log, other, quota) => {
    const changes = [change(SEGMENT, 'x'.repeat(log)), change('other', 'x'.repeat(other))];
    const check = (): void => new SavedValuesView(new Map(), limits(given)).check(changes);
    if (quota === undefined) expect(check).not.toThrow();
    else expect(check).toThrow(`limits.${quota}`);
  });
});
