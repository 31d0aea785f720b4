import { setImmediate as turn } from 'node:timers/promises';
import { expect, jest, test } from '@jest/globals';
import { HearsayError } from '../../../../src/base/errors.ts';
import { nodeLimits } from '../../../../src/base/limits.ts';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { DurableValues } from '../../../../src/extensions/groups/broadcast/durable-values.ts';
import { ManualClock } from '../../../support/clock.ts';

const KEY = `block/${'a'.repeat(64)}/0`;
const VALUE = encodePayload('x'.repeat(2_000));

test('while a cold value cannot be read, one reload runs each second, and commands wait for its success', async () => {
  const clock = new ManualClock();
  const readCold = jest.fn((): Uint8Array => {
    throw new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message: 'Not open.' });
  });
  const readAgent = () => Promise.resolve({ saved: new Map([[KEY, VALUE]]), timers: new Map(), handed: 0 });
  const store = { hasColdValues: true, readCold, readAgent, append: () => undefined };
  const values = await DurableValues.read('group', { store, clock, limits: nodeLimits(), scheduleTurn: jest.fn() });
  const [command, gaveUp] = [jest.fn(), jest.fn()];
  values.events = { reloaded: () => values.saved.get(KEY), gaveUp };
  const second = (): Promise<void> => turn(clock.advance(1_000));
  expect(() => values.saved.get(KEY)).toThrow('Not open.');
  values.ready(command);
  for (let i = 0; i < 4; i += 1) await second();
  expect([readCold.mock.calls.length, command.mock.calls.length]).toEqual([5, 0]);
  readCold.mockReturnValue(VALUE);
  await second();
  expect([command.mock.calls.length, gaveUp.mock.calls.length, clock.timers]).toEqual([1, 0, 0]);
});
