import { expect, test } from '@jest/globals';
import { CatchUpTracker } from '../../../src/node/status/catch-up-tracker.ts';

test('an object that has caught up is behind while an outbox lists calls that the relay lacks', () => {
  const outbox = { hasRead: true, flags: {} };
  const tracker = new CatchUpTracker(
    { isInOrder: true, isLacking: false, hearsNobody: false } as never,
    { outbox, isHanded: true, isStuck: false, senders: new Map() } as never,
    { barrier: () => undefined, settle: (done) => done(), review: () => undefined },
  );
  tracker.review();
  const seen = [{}, { heldUp: 2 }, {}].map((flags) => {
    outbox.flags = flags;
    return tracker.isCaughtUp;
  });
  expect(seen).toEqual([true, false, true]);
});
