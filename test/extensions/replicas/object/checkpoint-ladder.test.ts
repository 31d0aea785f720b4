import { expect, test } from '@jest/globals';
import type { Bowl } from '../../../../src/base/agent.ts';
import {
  CheckpointLadder,
  MAX_CHECKPOINT_BYTES,
  SNAPSHOT_EVERY,
} from '../../../../src/extensions/replicas/object/checkpoint-ladder.ts';

/** Replays logs of these lengths in turn, in units of {@link SNAPSHOT_EVERY}. */
function replayed(stateBytes: number, totals: readonly number[]): { kept: number[]; takes: number } {
  const saved = new Map<string, unknown>();
  const bowl = { saved, check: (effects: unknown) => effects } as unknown as Bowl;
  let takes = 0;
  const snapshot = { save: () => ((takes += 1), new Uint8Array(stateBytes)), load: () => undefined };
  for (const total of totals.map((one) => one * SNAPSHOT_EVERY)) {
    const ladder = new CheckpointLadder({ snapshot, methods: new Map() } as never);
    ladder.begin(true, bowl);
    const [base] = ladder.candidates(Infinity, bowl);
    ladder.rebase(base, total);
    for (let length = (base?.length ?? 0) + SNAPSHOT_EVERY; length <= total; length += SNAPSHOT_EVERY)
      if (ladder.wants(length, total))
        ladder.take({ length, last: { count: length, id: '' }, mark: 0, failures: 0, clock: 0 } as never, bowl);
    for (const effect of ladder.end())
      if (effect.type === 'save') saved.set(effect.key, effect.value);
      else if (effect.type === 'forget') saved.delete(effect.key);
  }
  return { kept: [...saved.keys()].map((key) => Number(key.split('/').at(-1)) / SNAPSHOT_EVERY), takes };
}

const GROWING = Array.from({ length: 11 }, (_, n) => n + 1);

test.each([
  ['a small state keeps the whole ladder', 100, [4, 6, 8, 9, 10, 11]],
  ['a large state keeps the newest checkpoints that fit', MAX_CHECKPOINT_BYTES / 4, [9, 10, 11]],
  ['a state beyond the bound keeps two checkpoints', MAX_CHECKPOINT_BYTES, [10, 11]],
])('%s', (_, stateBytes, kept) => {
  expect(replayed(stateBytes, GROWING).kept).toEqual(kept);
});

test('a long replay of a large state takes no checkpoint that a later one would displace', () => {
  expect(replayed(MAX_CHECKPOINT_BYTES, [11])).toEqual({ kept: [4, 11], takes: 2 });
});
