/** Code that is loaded on demand arrives some turns later. Jest keeps modules loaded, so these run in a new process. */
import { expect, test } from '@jest/globals';
import { spawnFixture } from '../support/child.ts';

async function firstUse(how: string): Promise<unknown[]> {
  const fixture = spawnFixture('fixtures/first-use', [how]);
  expect([await fixture.ended, fixture.errors]).toEqual([{ code: 0, signal: null }, '']);
  return fixture.output.map((line) => JSON.parse(line) as unknown);
}

test('a call whose node closes while its code loads is refused, and leaves nothing running', async () => {
  expect(await firstUse('close')).toEqual(
    ['run', 'state', 'join', 'group', 'backup'].map((name) => [name, 'HEARSAY_CLOSED']),
  );
});

test('the first simulation of a process takes as much virtual time as the second', async () => {
  const [first, second] = await firstUse('simulate');
  expect(first).toEqual(second);
});
