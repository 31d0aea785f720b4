import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { SignaturePreverifyQueue } from '../../../src/runtime/common/signature-preverify-queue.ts';

/** A queue whose pre-verifications end when the test says so. */
class Frames {
  readonly queue = new SignaturePreverifyQueue();
  readonly delivered: number[] = [];
  readonly started: { resolve(value?: unknown): void; reject(error: Error): void }[] = [];
  #count = 0;

  add(bytes = 100, hasSignatures = true): void {
    const number = this.#count++;
    this.queue.add(
      bytes,
      () => (hasSignatures ? new Promise((resolve, reject) => this.started.push({ resolve, reject })) : undefined),
      () => this.delivered.push(number),
    );
  }
}

test('frames are delivered in their order of arrival, whichever is verified first or fails', async () => {
  const frames = new Frames();
  for (const hasSignatures of [false, true, true, false, true]) frames.add(100, hasSignatures);
  frames.started[1]!.resolve();
  await turn();
  expect(frames.delivered).toEqual([0]);
  frames.started[0]!.reject(new Error('WebCrypto failed'));
  await turn();
  expect(frames.delivered).toEqual([0, 1, 2, 3]);
});

test('a flush delivers each frame once, and verifications that end later release no other frame', async () => {
  const frames = new Frames();
  frames.add();
  frames.queue.flush();
  frames.add();
  frames.started[0]!.resolve();
  await turn();
  expect(frames.delivered).toEqual([0]);
});

test.each([
  { waiting: 256, bytes: 100 },
  { waiting: 16, bytes: 256 * 1_024 },
])('at most $waiting frames of $bytes bytes wait for verifications that never end', ({ waiting, bytes }) => {
  const frames = new Frames();
  for (const before of [0, waiting + 1]) {
    for (let i = 0; i < waiting; i += 1) frames.add(bytes);
    expect(frames.delivered).toHaveLength(before);
    frames.add(bytes);
    expect(frames.delivered).toEqual([...Array(before + waiting + 1).keys()]);
  }
});
