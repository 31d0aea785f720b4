/** `saved()` while a disk refuses some writes and takes others. The test answers each write itself. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { DEFAULT_LIMITS } from '../../../../src/base/limits.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { SAVE_MARK, Session } from '../../../../src/extensions/replicas/layer/session.ts';
import { stateForm } from '../../../../src/extensions/replicas/state/state-form.ts';
import { ManualClock } from '../../../support/clock.ts';

function open() {
  let value: object = {};
  const state = { get: () => value, set: (to: object) => (value = to), subscribe: () => () => undefined, initial: {} };
  const port = { our: 'ann' as PeerId, clock: new ManualClock(0), random: seededRandom('1'), limits: DEFAULT_LIMITS };
  const reach = { allowsPass: false, pinsAudience: false };
  const session = new Session(stateForm({}, { state }), reach, { ...port, updated() {} });
  const writes = new Map<(isWritten: boolean) => void, 'changes' | 'upkeep'>();
  session.settle();
  session.attach(async (mark) => {
    const isWritten = await new Promise((end) => writes.set(end, mark === SAVE_MARK ? 'upkeep' : 'changes'));
    if (isWritten !== true) throw new Error('full');
  });
  return {
    shown: () => Object.keys(value),
    edit(field: string): Promise<string> {
      value = { ...value, [field]: true };
      return session.saved().then(
        () => 'saved',
        () => 'refused',
      );
    },
    /** Lets the open writes succeed, and those that follow from them. */
    async free(): Promise<void> {
      await nextTurn();
      for (const end of writes.keys()) {
        end(true);
        await nextTurn();
      }
    },
    /** Answers the oldest open write of a kind. */
    async answer(kind: 'changes' | 'upkeep', isWritten: boolean): Promise<void> {
      await nextTurn();
      const [end] = [...writes].find(([, one]) => one === kind) ?? [];
      if (end === undefined) throw new Error(`No write of ${kind} is open.`);
      writes.delete(end);
      end(isWritten);
      await nextTurn();
    },
  };
}

test('a change that was undone before an edit does not make saved() reject for that edit', async () => {
  const { edit, answer, free, shown } = open();
  const first = edit('a');
  await answer('changes', false);
  const second = edit('b');
  await free();
  expect([await first, await second, shown()]).toEqual(['refused', 'saved', ['b']]);
});

test("a failed write of the replica's own values does not make saved() reject", async () => {
  const { edit, answer, free, shown } = open();
  const saved = edit('a');
  await answer('upkeep', false);
  await free();
  expect([await saved, shown()]).toEqual(['saved', ['a']]);
});

test('saved() rejects if an earlier change that was still unsaved is refused', async () => {
  const { edit, answer, free } = open();
  const first = edit('a');
  await answer('upkeep', true);
  const second = edit('b');
  await answer('changes', false);
  await free();
  expect([await first, await second]).toEqual(['refused', 'refused']);
});
