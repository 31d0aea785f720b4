/** The writes of a session whose typing waits, on a disk that may be full. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { DEFAULT_LIMITS } from '../../../../src/base/limits.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import type { LogCall } from '../../../../src/base/unsaved.ts';
import { SAVE_MARK, Session, type SavedValues } from '../../../../src/extensions/replicas/layer/session.ts';
import type { StatePart } from '../../../../src/extensions/replicas/state/changes.ts';
import { stateForm } from '../../../../src/extensions/replicas/state/state-form.ts';
import { ManualClock } from '../../../support/clock.ts';

async function open() {
  let value = { body: '' };
  let notify = (): void => undefined;
  const subscribe = (listener: () => void) => ((notify = listener), () => undefined);
  const state = { get: () => value, set: (to: unknown) => (value = to as typeof value), subscribe, initial: value };
  const clock = new ManualClock(1e6);
  const port = { our: 'ann' as PeerId, clock, random: seededRandom('1'), limits: DEFAULT_LIMITS, updated() {} };
  const reach = { allowsPass: false, pinsAudience: false };
  const session = new Session(stateForm({}, { state, text: ['body'] }), reach, port);
  const disk = { refuses: '', writes: [] as (readonly [kind: string, ids: readonly string[]])[] };
  session.start({ saved: new Map() } as never, () => []);
  session.settle();
  session.attach(async (mark, data) => {
    const backup = mark === SAVE_MARK && (data as SavedValues).find(([key]) => key.endsWith('/held'))?.[1];
    if (backup === undefined) return;
    const [kind, calls] = backup === false ? ['change', [[mark, data]]] : ['backup', backup];
    if (disk.refuses === kind) throw new Error('full');
    disk.writes.push([kind, (calls as LogCall[]).map(([, part]) => (part as StatePart).id)]);
  });
  const type = async (...keys: string[]): Promise<void> => {
    for (const key of keys) {
      value = { body: value.body + key };
      notify();
      await nextTurn();
      clock.advance(250);
      await nextTurn();
    }
  };
  await type('>');
  disk.writes.length = 0;
  return { session, disk, type, body: () => value.body, kinds: () => disk.writes.map(([kind]) => kind) };
}

test('held typing is backed up once a second, under the id of its change, which then ends the backup', async () => {
  const { session, disk, type } = await open();
  await type(...'abcdefghij');
  await session.saved();
  const ids = disk.writes[0]![1];
  expect(disk.writes).toEqual([
    ['backup', ids],
    ['backup', ids],
    ['change', ids],
    ['backup', []],
  ]);
});

test('a change of several calls replaces the backup first, since a crash may divide it', async () => {
  const { session, disk, type, kinds } = await open();
  await type(...'abcd', 'e'.repeat(9_000));
  await session.saved();
  expect([kinds(), disk.writes[1]![1].length]).toEqual([['backup', 'backup', 'change', 'change', 'backup'], 2]);
});

test('typing whose backup fails leaves at once', async () => {
  const { disk, type, kinds } = await open();
  disk.refuses = 'backup';
  await type(...'abcd');
  expect(kinds()).toEqual(['change']);
});

test('after a refused change, typing is refused within a second', async () => {
  const { session, disk, type, body } = await open();
  disk.refuses = 'change';
  await type('a');
  await expect(session.saved()).rejects.toThrow('full');
  await type(...'bcde');
  expect(body()).toBe('>');
});
