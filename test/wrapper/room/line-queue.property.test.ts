import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { LineQueue, type Sending } from '../../../src/wrapper/room/line-queue.ts';

const step = fc.constantFrom('add', 'add', 'arrive', 'arrive', 'arrive', 'refuse', 'lose-answers', 'restart', 'wait');

test('a member takes all lines in order, whichever pokes and answers are refused or lost', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 300, size: 'max' }), (steps) => {
      const queue = new LineQueue(0);
      const wire: Sending[] = [];
      const taken = new Set<number>();
      let [added, nowMs, last] = [0, 0, undefined as number | undefined];
      const arrive = ({ number, previous }: Sending): boolean => {
        if (previous !== null && previous !== last) return false;
        taken.add((last = number));
        return true;
      };
      const perform = (what: string): void => {
        if (what === 'add') queue.add({ number: (added += 1), rumor: new Uint8Array(0) });
        else if (what === 'wait') nowMs += 1_000;
        else if (what === 'restart') last = undefined;
        else
          for (const line of wire.splice(0, what === 'lose-answers' ? Infinity : 1))
            queue.answered(line.number, what !== 'refuse' && arrive(line) && what === 'arrive', nowMs);
        wire.push(...queue.take(nowMs));
      };
      for (const what of steps) perform(what);
      for (let round = 0; round < 1_000 && !queue.isEmpty; round += 1) perform(wire.length > 0 ? 'arrive' : 'wait');
      expect([...taken]).toEqual(Array.from({ length: added }, (_, at) => at + 1));
    }),
  );
});
