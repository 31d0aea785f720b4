/** A device's note of its addresses, when the group refuses the write. */
import { expect, test } from '@jest/globals';
import { NEVER, Subject, Subscription } from 'rxjs';
import type { GroupShell } from '../../../../src/extensions/groups/core/group-shell.ts';
import { meetMembers } from '../../../../src/extensions/groups/presence/meet-members.ts';

/** @returns the outcome of each write during ten changes of a group that refuses the first `refusals` */
async function writesWith(refusals: number): Promise<string[]> {
  const outcomes: string[] = [];
  const updates$ = new Subject<{ type: string }>();
  const shell = {
    updates$,
    port: { clock: { now: () => 0 } },
    members: { personalLinks: [{}], isIn: () => true },
    mapEntriesOf: () => [],
    command: async () => {
      outcomes.push(outcomes.length < refusals ? 'refused' : 'written');
      if (outcomes.at(-1) === 'refused') throw new Error('overloaded');
    },
  };
  const port = {
    addresses: () => ['ws://127.0.0.1:1'],
    addressesChanged$: NEVER,
    joinThrough: () => new Subscription(),
  };
  meetMembers(port, shell as unknown as GroupShell);
  for (let change = 0; change < 10; change++) {
    updates$.next({ type: 'map' });
    await new Promise(setImmediate);
  }
  return outcomes;
}

test('a refused note of the addresses is repeated at the next change, until it is written', async () => {
  expect(await writesWith(2)).toEqual(['refused', 'refused', 'written']);
});

test('a group that refuses every note of the addresses is asked three times', async () => {
  expect(await writesWith(Infinity)).toEqual(['refused', 'refused', 'refused']);
});
