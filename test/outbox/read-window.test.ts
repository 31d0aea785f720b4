import { expect, test } from '@jest/globals';
import { ReadWindow } from '../../src/outbox/relays/read-window.ts';

test('64 small reads are under way at once, and only four once an answer has had 1 MiB', async () => {
  const window = new ReadWindow();
  const begun: number[] = [];
  const after = async (answers: number, bytes: number): Promise<number> => {
    for (let at = 0; at < answers; at += 1) window.leave(bytes);
    await Promise.resolve();
    return begun.length;
  };
  for (let at = 0; at < 100; at += 1) void window.enter().then(() => begun.push(at));
  expect([await after(0, 0), await after(1, 100), await after(60, 2 ** 20), await after(1, 0)]).toEqual([
    64, 65, 65, 66,
  ]);
  expect(begun).toEqual([...begun.keys()]);
});
