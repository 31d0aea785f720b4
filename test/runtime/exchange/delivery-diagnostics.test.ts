import { describe, expect, test } from '@jest/globals';
import { metricsOf } from '../../../src/runtime/exchange/delivery-diagnostics.ts';
import { idOf, settle, TestPeer } from './support/pair.ts';

/** The peers of a rumor, in one line each. */
function peersOf({ exchange }: TestPeer, text: string): readonly string[] | undefined {
  return exchange
    .routeOf(idOf(text))
    ?.peers.map(({ peer, state, hops, reason }) =>
      [peer, state, hops, reason].filter((part) => part !== undefined).join(' '),
    );
}

describe('the way of a rumor', () => {
  test('says who brought it, who had it, and who has it from us, each with the hops left there', () => {
    const [ann, bob, cat, dan] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat'), new TestPeer('dan')];
    ann.link(bob);
    cat.link(bob);
    bob.link(dan);
    bob.nowMs = 1_999_500;
    ann.publish('hi', 3);
    cat.publish('hi', 2);
    ann.turn();
    expect(peersOf(ann, 'hi')).toEqual(['bob sent 2']);
    cat.turn();
    settle(bob, dan, ann);
    expect(peersOf(ann, 'hi')).toEqual(['bob has 2']);
    expect(bob.exchange.routeOf(idOf('hi'))).toMatchObject({ isOurs: false, from: 'ann', at: 1_999_000, hops: 2 });
    expect(peersOf(bob, 'hi')).toEqual(['ann had 3', 'cat had 2', 'dan has 1']);
  });

  test('says why a peer does not get it', () => {
    const [ann, bob, cat, dan] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat'), new TestPeer('dan')];
    ann.link(bob);
    bob.link(cat);
    ann.publish('short', 1);
    ann.publish('invalid', 5);
    ann.publish('long', 5);
    settle(ann, bob, cat);
    bob.link(dan);
    expect(peersOf(bob, 'short')).toEqual(['ann had 1', 'cat refused no-hops', 'dan refused no-hops']);
    expect(peersOf(bob, 'invalid')).toEqual(['ann had 5', 'cat refused invalid', 'dan refused invalid']);
    expect(peersOf(bob, 'long')).toEqual(['ann had 5', 'cat has 3', 'dan refused came-later']);
    bob.exchange.isSilent = true;
    bob.publish('psst');
    settle(bob, cat);
    expect(peersOf(bob, 'psst')).toEqual(['ann refused silent', 'cat refused silent', 'dan refused silent']);
  });

  test('says who gets it later, and what it waits for', () => {
    const [ann, bob, cat] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat')];
    ann.link(bob);
    ann.link(cat);
    settle(ann, bob, cat);
    ann.cut(cat);
    ann.peerOf(bob).sending.stall(true);
    ann.publish('wait');
    ann.turn();
    expect(peersOf(ann, 'wait')).toEqual(['bob waiting no-room', 'cat away']);
    expect(metricsOf(ann.exchange.peers)).toMatchObject([
      { peer: 'bob', waiting: 1 },
      { peer: 'cat', waiting: 1 },
    ]);
    ann.exchange.drained(ann.peerOf(bob));
    ann.publish('hidden', 1, true);
    expect(peersOf(ann, 'hidden')).toEqual(['bob waiting passing', 'cat away']);
    ann.link(cat);
    settle(ann, bob, cat);
    expect(peersOf(ann, 'wait')).toEqual(['bob has 0', 'cat has 0']);
    expect(metricsOf(ann.exchange.peers)).toMatchObject([
      { peer: 'bob', waiting: 0 },
      { peer: 'cat', waiting: 0 },
    ]);
  });

  test('after a restart, the journal still says who brought it and when, who has it and who lacks it', () => {
    const [ann, bob, cat, dan] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat'), new TestPeer('dan')];
    ann.link(bob);
    bob.link(cat);
    ann.publish('before dan', 3);
    settle(ann, bob, cat);
    bob.link(dan);
    settle(bob, dan);
    // A cursor is saved every 64 rumors.
    for (let i = 0; i < 64; i += 1) ann.publish(`hi ${i}`, 3);
    settle(ann, bob, cat, dan);
    bob.cut(dan);
    ann.publish('without dan', 3);
    settle(ann, bob, cat);
    const { at } = bob.exchange.routeOf(idOf('hi 0'))!;
    bob.restart();
    expect(bob.exchange.routeOf(idOf('hi 0'))).toMatchObject({ isOurs: false, from: 'ann', at, hops: 2 });
    expect(peersOf(bob, 'before dan')).toEqual(['ann had', 'cat has', 'dan refused came-later']);
    expect(peersOf(bob, 'hi 0')).toEqual(['ann had', 'cat has', 'dan has']);
    expect(peersOf(bob, 'without dan')).toContainEqual('dan away');
  });

  test('a discreet node soon forgets who brought it, and its disk has only the hour', () => {
    const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
    bob.exchange.isDiscreet = true;
    ann.link(bob);
    bob.nowMs = 5_000_000;
    ann.publish('hi', 3);
    settle(ann, bob);
    expect(bob.exchange.routeOf(idOf('hi'))).toMatchObject({ from: 'ann', at: 5_000_000 });
    for (let minute = 0; minute < 5; minute += 1) {
      bob.nowMs += 60_000;
      bob.turn();
    }
    expect(bob.exchange.routeOf(idOf('hi'))?.from).toBeUndefined();
    expect(peersOf(bob, 'hi')).toEqual(['ann has 3']);
    bob.restart();
    expect(bob.exchange.routeOf(idOf('hi'))?.at).toBe(3_600_000);
  });

  test('an idle discreet node asks for the turns in which it forgets senders, and then for no more', () => {
    const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
    bob.exchange.isDiscreet = true;
    ann.link(bob);
    expect(bob.turn()).toBe(Infinity);
    ann.publish('hi', 3);
    settle(ann, bob);
    const arrivedMs = bob.nowMs;
    for (let dueMs = bob.turn(); dueMs < Infinity && bob.nowMs < arrivedMs + 600_000; dueMs = bob.turn())
      bob.nowMs += dueMs;
    expect(bob.exchange.routeOf(idOf('hi'))?.from).toBeUndefined();
    expect(bob.nowMs - arrivedMs).toBeLessThanOrEqual(240_000);
  });

  test('a discreet node also forgets the sender of a late duplicate', () => {
    const [ann, bob, cat] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat')];
    const waitFiveMinutes = (): void => {
      for (let minute = 0; minute < 5; minute += 1) {
        bob.nowMs += 60_000;
        bob.turn();
      }
    };
    bob.exchange.isDiscreet = true;
    ann.link(bob);
    ann.publish('hi', 3);
    settle(ann, bob);
    waitFiveMinutes();
    cat.link(bob);
    cat.publish('hi', 3);
    settle(cat, bob);
    waitFiveMinutes();
    expect(peersOf(bob, 'hi')).toEqual(['ann has 3', 'cat has 3']);
  });
});

describe('figures of a peer', () => {
  test('count what each told the other, copies, and copies that were not needed', () => {
    const [ann, bob, cat] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat')];
    ann.link(bob);
    ann.link(cat);
    bob.link(cat);
    ann.publish('hi', 3);
    ann.turn();
    bob.turn();
    // Bob's copy is on its way to Cat before she could tell him.
    cat.turn();
    expect(metricsOf(ann.exchange.peers)).toMatchObject([
      { peer: 'bob', told: 1, heard: 0, copies: 0 },
      { peer: 'cat', told: 1, heard: 0, copies: 0 },
    ]);
    expect(metricsOf(bob.exchange.peers)).toEqual([
      { peer: 'ann', told: 0, heard: 1, copies: 0, spared: 0, waiting: 0 },
      { peer: 'cat', told: 1, heard: 0, copies: 0, spared: 0, waiting: 0 },
    ]);
    expect(metricsOf(cat.exchange.peers)).toEqual([
      { peer: 'ann', told: 0, heard: 1, copies: 0, spared: 0, waiting: 0 },
      { peer: 'bob', told: 0, heard: 0, copies: 1, spared: 1, waiting: 0 },
    ]);
  });
});

describe('the trace', () => {
  test('has each step once: a large rumor that was offered first, its copy, and its arrival', () => {
    const [ann, bob, cat, dan] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat'), new TestPeer('dan')];
    ann.link(bob);
    dan.link(bob);
    bob.link(cat);
    const steps: string[] = [];
    bob.exchange.trace = (step, _id, { id }, hops, isCopy) =>
      void steps.push(`${step} ${id} ${hops}${isCopy ? ' copy' : ''}`);
    const text = 'large'.padEnd(2_000, '.');
    ann.publish(text, 4);
    settle(ann, bob, cat);
    dan.publish(text, 4);
    settle(dan, bob);
    expect(steps.filter((step) => !step.includes('dan'))).toEqual(['came ann 3', 'went cat 2', 'arrived cat 0']);
    expect(steps.filter((step) => step.includes('dan'))).toContain('came dan 3 copy');
    bob.exchange.trace = undefined;
    const count = steps.length;
    ann.publish('silence', 3);
    settle(ann, bob, cat);
    expect(steps).toHaveLength(count);
  });
});
