/**
 * The audit notices a cursor or a backlog that passes a logged message without an Ack. Each fault loses two lines for
 * Bob.
 */
import { describe, expect, jest, test } from '@jest/globals';
import { Exchange } from '../../../src/runtime/exchange/exchange.ts';
import type { Peer } from '../../../src/runtime/exchange/peer.ts';
import { Friends, printed, strandedAt } from './town.ts';

type Fault = (exchange: Exchange<never>, bob: Peer) => void;

/** When each fault strikes: before or after Bob's subscription begins, or after it ends. */
const FAULTS: readonly (readonly [string, 'returning' | 'returned' | 'left', Fault])[] = [
  ['his return ends the backlog', 'returning', (_, bob) => Object.assign(bob, { backlog: 'none' })],
  ['his return moves the cursor', 'returning', ({ last }, bob) => Object.assign(bob, { cursor: last })],
  ['the sender skips old rumors', 'returned', ({ last }, bob) => bob.lookedBefore(last + 1)],
  ['a lost link ends the backlog', 'left', (exchange, bob) => exchange.endDurableSubscription(bob)],
  ['a lost link changes the state of the backlog', 'left', (_, bob) => Object.assign(bob, { backlog: 'none' })],
];

describe.each([
  ['Bob is the only friend', ['ann', 'bob']],
  ['Cat confirms the lines', ['ann', 'bob', 'cat']],
] as const)('%s', (_, names) => {
  async function expectCount(inject: (bob: string) => void): Promise<void> {
    const town = await Friends.with('links');
    const [ann, bob] = await town.star(names);
    inject(bob.id);
    await town.leave(bob);
    await town.write(ann, 'one', 'two');
    await town.come(bob);
    await town.write(ann, 'later');
    expect(bob.got).toEqual(['later']);
    expect(strandedAt(ann, bob)).toContainEqual(expect.stringMatching(/^(unexplained|excluded) 2 bob$/));
    expect(printed).toHaveLength(1);
  }

  test.each(FAULTS)('an event counts the lines if %s', (_, moment, fault) =>
    expectCount((bob) => {
      const method = moment === 'left' ? 'stopSending' : 'startSending';
      const original = Exchange.prototype[method];
      jest.spyOn(Exchange.prototype, method).mockImplementation(function (this: Exchange<never>, peer, ...rest) {
        if (peer.id === bob && moment === 'returning') fault(this, peer);
        original.call(this, peer, ...rest);
        if (peer.id === bob && moment !== 'returning') fault(this, peer);
      });
    }),
  );
});
