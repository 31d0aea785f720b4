import { expect, test } from '@jest/globals';
import { ReadWindow } from '../../../src/extensions/outbox/relays/read-window.ts';

test('64 reads begin at once, each small answer allows four more, and one of 1 MiB leaves only four', async () => {
  const window = new ReadWindow();
  const begun: number[] = [];
  const after = async (answers: number, bytes: number): Promise<number> => {
    for (let at = 0; at < answers; at += 1) window.leave(bytes);
    await Promise.resolve();
    return begun.length;
  };
  for (let at = 0; at < 100; at += 1) void window.enter().then(() => begun.push(at));
  expect([await after(0, 0), await after(1, 100), await after(64, 2 ** 20), await after(1, 0)]).toEqual([
    64, 69, 69, 70,
  ]);
  expect(begun).toEqual([...begun.keys()]);
});

test('small answers open the window to 240 reads, and failed requests do not open it', async () => {
  const widthAfter = async (answerBytes: number): Promise<number> => {
    const window = new ReadWindow();
    for (let at = 0; at < 100; at += 1) await window.enter().then(() => window.leave(answerBytes));
    return window.width;
  };
  expect([await widthAfter(500), await widthAfter(0)]).toEqual([240, 64]);
});
