import { expect, test } from '@jest/globals';
import { VirtualTime } from '../../../../src/tools/sim/apps/virtual-time.ts';

test('what happens at one moment happens in the order of its owners, whoever planned it first', async () => {
  const time = new VirtualTime();
  const seen: string[] = [];
  for (const [owner, name] of [
    [2, 'c'],
    [1, 'a'],
    [2, 'd'],
    [1, 'b'],
  ] as const)
    time.after(5, owner, () => seen.push(name));
  await time.pass(4);
  expect(seen).toEqual([]);
  await time.pass(1);
  expect(seen).toEqual(['a', 'b', 'c', 'd']);
});

test('time goes on only when the turns and promises of the last event are over', async () => {
  const time = new VirtualTime();
  const seen: string[] = [];
  const work = async (): Promise<void> => {
    for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => void setImmediate(resolve));
    seen.push(`worked at ${time.nowMs}`);
  };
  time.after(1, 1, () => void work());
  time.after(2, 1, () => seen.push('next'));
  await time.pass(10);
  expect(seen).toEqual(['worked at 1', 'next']);
  expect(time.nowMs).toBe(10);
});

test('a timer with a part of a millisecond never fires early, and a cancelled one never fires', async () => {
  const time = new VirtualTime();
  const { now, after } = time.clockOf(1);
  const startMs = now();
  const fired: number[] = [];
  after(0.2, () => fired.push(now() - startMs));
  after(1, () => fired.push(99))();
  await time.pass(5);
  expect(fired).toEqual([1]);
});

test('until() stops the clock when the promise settles', async () => {
  const time = new VirtualTime();
  const late = new Promise<string>((resolve) => void time.after(700, 1, () => resolve('done')));
  time.after(701, 1, () => undefined);
  expect(await time.until(late)).toBe('done');
  expect(time.nowMs).toBe(700);
});

test('a wait that times out has taken ten minutes, also if nothing was due in them', async () => {
  const time = new VirtualTime();
  await expect(time.until(new Promise(() => undefined))).rejects.toMatchObject({ code: 'HEARSAY_TIMEOUT' });
  expect(time.nowMs).toBe(600_000);
});
