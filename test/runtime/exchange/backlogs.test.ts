/** A backlog begins when its peer is admitted, and no longer reach or restart moves that beginning. */
import { describe, expect, test } from '@jest/globals';
import { settle, TestPeer } from './support/pair.ts';

function say(peer: TestPeer, text: string, hops?: number): void {
  peer.publish(text, hops);
  peer.turn();
}

/** Bob has two lines from before he met Dan. The first one can still gain hops. */
function beforeDan(): readonly [TestPeer, TestPeer] {
  const [bob, dan] = [new TestPeer('bob'), new TestPeer('dan')];
  for (const text of ['old', 'withheld']) say(bob, text);
  return [bob, dan];
}

function meet(bob: TestPeer, dan: TestPeer): void {
  bob.link(dan);
  settle(bob, dan);
}

test('a longer reach sends a subscriber nothing from before its subscription', () => {
  const [bob, dan] = beforeDan();
  bob.link(dan, { isPal: false });
  say(bob, 'old', 3);
  say(bob, 'new');
  settle(bob, dan);
  expect(dan.heard).toEqual(['new']);
});

describe.each<[string, (bob: TestPeer) => void]>([
  ['a restart', (bob) => bob.restart()],
  [
    'a restart from a checkpoint',
    (bob) => {
      expect(bob.exchange.checkpoint(0, Infinity)).toBe(true);
      bob.turn();
      bob.restart();
    },
  ],
])('after %s', (_, restart) => {
  test('a longer reach sends a pal nothing from before its backlog', () => {
    const [bob, dan] = beforeDan();
    meet(bob, dan);
    restart(bob);
    say(bob, 'old', 3);
    say(bob, 'new');
    meet(bob, dan);
    expect(dan.heard).toEqual(['new']);
  });

  test('a longer reach that was due when the backlog began has not moved it', () => {
    const [bob, dan] = beforeDan();
    say(bob, 'old', 3);
    bob.link(dan);
    say(bob, 'new');
    restart(bob);
    meet(bob, dan);
    expect(dan.heard).toEqual(['new']);
  });
});

test('a pal gets the longer reach of a rumor in its backlog after the journal has lost its first cursor', () => {
  const [bob, dan] = beforeDan();
  const eve = new TestPeer('eve');
  meet(bob, dan);
  meet(dan, eve);
  say(bob, 'new');
  for (let round = 0; round < 3; round += 1) settle(bob, dan, eve);
  bob.exchange.saveAllCursors();
  bob.turn();
  // The rumor, the cursor that confirmed it, and the cursors that were just saved.
  bob.keepParts(3);
  bob.restart();
  say(bob, 'new', 2);
  bob.link(dan);
  settle(bob, dan, eve);
  expect(eve.heard).toEqual(['new']);
});
