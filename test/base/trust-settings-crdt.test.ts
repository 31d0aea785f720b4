/** The CRDT of trust settings. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { mergeRegisters, nextVersion, type Register, type Registers } from '../../src/base/trust-settings-crdt.ts';
import { configPermissiveness } from '../../src/marks/saved-gossip-config.ts';

const merge = (a: Registers, b: Registers): Registers => mergeRegisters(a, b, configPermissiveness);

test.each<[string, Register, Register, unknown]>([
  ['a later write wins, also a wider one', ['mutuals', { a: 1 }], ['anybody', { a: 1, b: 1 }], 'anybody'],
  ['of concurrent writes the narrower wins', ['mutuals', { a: 1 }], ['anybody', { b: 9 }], 'mutuals'],
  ['a label is narrower than mutuals', [{ label: 'x' }, { a: 1 }], ['mutuals', { b: 1 }], { label: 'x' }],
  ['fewer hops are narrower', [1, { a: 1 }], [10, { b: 1 }], 1],
  ['passing is narrower than not passing', [true, { a: 1 }], [false, { b: 1 }], true],
  ['equal versions with different values take the narrower', ['targets', { a: 1 }], ['pals', { a: 1 }], 'targets'],
])('%s', (_name, x, y, value) => {
  expect(merge({ x }, { x: y })['x']![0]).toEqual(value);
  expect(merge({ x: y }, { x })).toEqual(merge({ x }, { x: y }));
});

test('devices that write and merge in any order agree once they have exchanged all that they have', async () => {
  const device = fc.nat(2);
  const step = fc.tuple(device, fc.oneof(device, fc.constantFrom('anybody', 'pals', 'targets', 'mutuals')));
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const all: Registers[] = [{}, {}, {}];
      for (const [at, what] of steps)
        all[at] =
          typeof what === 'number'
            ? merge(all[at]!, all[what]!)
            : { tell: [what, nextVersion(all[at]!['tell']?.[1], `device-${at}`, 0)] };
      for (let round = 0; round < 3; round += 1)
        for (const at of [0, 1, 2]) all[at] = merge(all[at]!, all[(at + 1) % 3]!);
      expect(all).toEqual([all[0], all[0], all[0]]);
    }),
    { seed: 1 },
  );
});
