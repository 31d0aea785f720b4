import { describe, expect, test } from '@jest/globals';
import { FactBacklog } from '../../../../src/runtime/host/subscriptions/fact-backlog.ts';
import { OutgoingFact } from '../../../../src/runtime/host/subscriptions/outgoing-fact.ts';
import {
  Subscriber,
  Subscriptions,
  type Unsent,
} from '../../../../src/runtime/host/subscriptions/incoming-subscriptions.ts';
import type { PeerId } from '../../../../src/base/ids.ts';

const [ann, bob] = ['a', 'b'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId];

function subscriber(peer: PeerId, path: string): { one: Subscriber; got: string[] } {
  const got: string[] = [];
  return {
    one: new Subscriber(peer, path, {
      fact: ({ data }) => void got.push(String(data)),
      kicked: (reason) => got.push(`kicked: ${reason}`),
    }),
    got,
  };
}

describe('a subscriber', () => {
  test('a subscriber gets facts from the moment its watch is accepted', () => {
    const { one, got } = subscriber(bob, '/p');
    one.give(new OutgoingFact({ mark: 'm', data: 'before' }, 1_000));
    one.open();
    one.give(new OutgoingFact({ mark: 'm', data: 'after' }, 1_000));
    expect(got).toEqual(['after']);
  });

  test('that ended gets nothing and cannot be opened', () => {
    const { one, got } = subscriber(bob, '/p');
    one.end();
    one.open();
    one.give(new OutgoingFact({ mark: 'm', data: 'late' }, 1_000));
    expect(got).toEqual([]);
  });

  test('a refused subscriber gets no kick and cannot be opened', () => {
    const { one, got } = subscriber(bob, '/p');
    const endings: string[] = [];
    one.onEnd((how) => endings.push(how));
    one.refuse();
    one.open();
    expect([got, endings, one.ended]).toEqual([[], ['kicked'], true]);
  });

  test('a kicked subscriber learns it once', () => {
    const { one, got } = subscriber(bob, '/p');
    const endings: string[] = [];
    one.onEnd((how) => endings.push(how));
    one.open();
    one.end('policy');
    one.end('again');
    expect([got, endings]).toEqual([['kicked: policy'], ['kicked']]);
  });
});

describe('a subscriber whose link is full', () => {
  const factOf = (data: unknown): OutgoingFact => new OutgoingFact({ mark: 'm', data }, 10_000);
  /** Its link takes `link.room` more facts. */
  function slow(
    peer: PeerId,
    backlog: FactBacklog,
  ): { one: Subscriber; got: unknown[]; endings: string[]; link: { room: number } } {
    const [got, endings, link]: [unknown[], string[], { room: number }] = [[], [], { room: 0 }];
    const fact = ({ data }: OutgoingFact): Unsent | undefined => {
      if (link.room === 0) return 'slow-reader';
      link.room -= 1;
      return void got.push(data);
    };
    const one = new Subscriber(peer, '/p', { fact, kicked: (reason) => got.push({ kicked: reason }) }, backlog);
    one.onEnd((how) => endings.push(how));
    one.open();
    return { one, got, endings, link };
  }

  test('a slow subscriber gets every fact later, in order', () => {
    const { one, got, link } = slow(bob, new FactBacklog(100_000));
    for (const data of [1, 2, 3]) one.give(factOf(data));
    link.room = 2;
    one.give(factOf(4));
    expect(got).toEqual([]);
    one.drained();
    expect(got).toEqual([1, 2]);
    link.room = 9;
    one.drained();
    one.give(factOf(5));
    expect(got).toEqual([1, 2, 3, 4, 5]);
  });

  test('a subscription ends when too much waits for its peer, over all its subscriptions', () => {
    const backlog = new FactBacklog(10_000);
    const [first, second] = [slow(bob, backlog), slow(bob, backlog)];
    const big = new Uint8Array(4_000);
    for (const { one } of [first, second, second, second]) one.give(factOf(big));
    expect([first.endings, second.endings, second.got]).toEqual([[], ['slow-reader'], [{ kicked: 'slow-reader' }]]);
    // The facts for the second have made room.
    first.one.give(factOf(big));
    first.link.room = 9;
    first.one.drained();
    expect([first.got, first.endings]).toEqual([[big, big], []]);
  });

  test('a fact that is too large to send does not hold up the next one', () => {
    const { one, got, link } = slow(bob, new FactBacklog(100_000));
    const tooLarge = factOf(new Uint8Array(20_000));
    one.give(tooLarge);
    one.give(factOf('next'));
    link.room = 9;
    one.drained();
    expect([got, tooLarge.fault]).toEqual([['next'], expect.objectContaining({ code: 'HEARSAY_TOO_LARGE' })]);
  });
});

describe('subscriptions', () => {
  test('a fact reaches the subscribers of its path', () => {
    const subscriptions = new Subscriptions();
    const all = [subscriber(ann, '/p'), subscriber(bob, '/p'), subscriber(bob, '/q')];
    for (const { one } of all) {
      subscriptions.add(one);
      one.open();
    }
    subscriptions.give(['/p'], new OutgoingFact({ mark: 'm', data: 'x' }, 1_000));
    expect(all.map(({ got }) => got)).toEqual([['x'], ['x'], []]);
  });

  test('a kick can be for one peer or for all', () => {
    const subscriptions = new Subscriptions();
    const toAnn = subscriber(ann, '/p');
    const toBob = subscriber(bob, '/p');
    for (const { one } of [toAnn, toBob]) {
      subscriptions.add(one);
      one.open();
    }
    subscriptions.kick(['/p'], ann, 'no');
    subscriptions.kick(['/p'], undefined, 'all');
    expect([toAnn.got, toBob.got]).toEqual([['kicked: no'], ['kicked: all']]);
  });
});

test('a fact is encoded once for all subscribers', () => {
  const fact = new OutgoingFact({ mark: 'm', data: { a: 1 } }, 1_000);
  expect(fact.payload).toBe(fact.payload);
});
