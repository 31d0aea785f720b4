/** A status that `show` refuses leaves nothing behind, and one that it accepts is a copy. */
import { expect, test } from '@jest/globals';
import type { Group } from '../../../../src/index.ts';
import { simulateApp, type Simulation } from '../../../../src/tools/sim/index.ts';

function threeInAGroup(): Promise<Simulation<Group>> {
  let link = '';
  return simulateApp<Group>({
    people: 3,
    run: async (node, person) => {
      const group = person === 0 ? await node.group('trip') : await node.accept(link);
      if (person === 0) link = await group.invite({ people: 2 });
      return group;
    },
  });
}

/** How each member sees the first one after a minute of heartbeats. */
async function firstAfterAMinute(simulation: Simulation<Group>): Promise<unknown> {
  await simulation.pass(60_000);
  const seen = simulation.apps.map(({ people }) => people.find(({ name }) => name === 'Person 0')!);
  return seen.map(({ online, status }) => online && status);
}

test.each([
  ['HEARSAY_TOO_LARGE', 'x'.repeat(70_000)],
  ['HEARSAY_BAD_DATA', new Date(0)],
])('after a status is refused with %s, its author stays online with the one before', async (code, refused) => {
  await using simulation = await threeInAGroup();
  const { show } = simulation.apps[0]!;
  // The second one waits for the end of a pause, and must not go down with the third.
  const shown = Promise.all([show('reading'), show('typing')]);
  await expect(show(refused)).rejects.toMatchObject({ code });
  await simulation.until(shown);
  expect(await firstAfterAMinute(simulation)).toEqual(['typing', 'typing', 'typing']);
});

test('the largest status that is accepted keeps its author online', async () => {
  await using simulation = await threeInAGroup();
  const largest = 'x'.repeat(63 * 1024 - 3);
  await expect(simulation.apps[0]!.show(`${largest}x`)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  await simulation.until(simulation.apps[0]!.show(largest));
  expect(await firstAfterAMinute(simulation)).toEqual([largest, largest, largest]);
});

test('a caller may reuse the object of its status', async () => {
  await using simulation = await threeInAGroup();
  const cursor = { x: 1 };
  await simulation.until(simulation.apps[0]!.show(cursor));
  cursor.x = 2;
  expect(await firstAfterAMinute(simulation)).toEqual([{ x: 1 }, { x: 1 }, { x: 1 }]);
});

test('a status that still waits when the group closes is no error', async () => {
  await using simulation = await threeInAGroup();
  const { show, close } = simulation.apps[0]!;
  await simulation.until(show('reading'));
  await expect(simulation.until(Promise.all([show('typing'), close()]))).resolves.toEqual([undefined, undefined]);
});
