import { beforeEach, describe, expect, test } from '@jest/globals';
import { OutgoingFact } from '../../../../src/runtime/host/subscriptions/outgoing-fact.ts';
import { encodeMessage } from '../../../../src/network/peers/wire/messages.ts';
import { PeerOpenRequests } from '../../../../src/network/peers/wire/peer-open-requests.ts';
import { ANN, BOB, RouterPair, TOPIC } from '../../../support/router-pair.ts';

let pair: RouterPair;
beforeEach(() => {
  pair = new RouterPair();
});

describe('a watch across a link', () => {
  test('a watch waits for the link, is answered, and carries facts', () => {
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    expect(pair.log).toEqual(['ann wants b']);
    pair.connect();
    pair.served[0]?.give(new OutgoingFact({ mark: 'm', data: 'hi' }, 1_000));
    expect(pair.log).toEqual(['ann wants b', 'w acked ok', 'w fact m 3']);
  });

  test('a watch outlives its link, and is asked again on the next one', () => {
    pair.connect();
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    pair.cut();
    expect(pair.served[0]?.ended).toBe(true);
    pair.connect();
    expect(pair.log).toEqual(['ann wants b', 'w acked ok', 'w acked ok']);
    expect(pair.served).toHaveLength(2);
  });

  test('a refused watch needs no link, and is asked again on the next one; the same answer is not news', () => {
    pair.answerWatch = (answer) => answer('forbidden');
    pair.connect();
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    pair.cut();
    pair.connect();
    expect(pair.log).toEqual(['ann wants b', 'w acked forbidden', 'ann no longer wants b']);
    expect(pair.served).toHaveLength(2);
    expect(pair.bob.serves(ANN)).toBe(false);
  });

  test('a refused watch may be accepted later on the same link; a second no is not sent', () => {
    pair.answerWatch = (answer) => answer('forbidden');
    pair.connect();
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    pair.bob.reconsider(TOPIC);
    expect(pair.served).toHaveLength(2);
    pair.answerWatch = (answer) => answer();
    pair.bob.reconsider('d'.repeat(32));
    pair.bob.reconsider(TOPIC, ['/q']);
    pair.bob.reconsider(TOPIC, ['/p'], BOB);
    expect(pair.log).toEqual(['ann wants b', 'w acked forbidden', 'ann no longer wants b']);
    pair.bob.reconsider(TOPIC, ['/p'], ANN);
    pair.bob.reconsider(TOPIC);
    pair.served.at(-1)?.give(new OutgoingFact({ mark: 'm', data: 'hi' }, 1_000));
    expect(pair.log.slice(3)).toEqual(['ann wants b', 'w acked ok', 'w fact m 3']);
  });

  test('a watch that came before our own side of the link was up may be accepted later, too', () => {
    pair.answerWatch = (answer) => answer('forbidden');
    pair.up = true;
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    pair.ann.linkUp(BOB);
    pair.answerWatch = (answer) => answer();
    pair.bob.reconsider(TOPIC);
    expect(pair.log.at(-1)).toBe('w acked ok');
  });

  test('a refusal that was decided before `reconsider`, and is answered after it, is reconsidered once', () => {
    const answers: ((refused?: string) => void)[] = [];
    pair.answerWatch = (answer) => void answers.push(answer);
    pair.connect();
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    for (const refused of ['forbidden', undefined]) {
      pair.bob.reconsider(TOPIC);
      answers.shift()?.(refused);
    }
    expect(pair.log.at(-1)).toBe('w acked ok');
    pair.ann.watch(BOB, TOPIC, '/q', pair.watcher('v'));
    pair.bob.reconsider(TOPIC);
    answers.shift()!('forbidden');
    answers.shift()!('forbidden');
    expect(answers).toEqual([]);
  });

  test('a refused watch that was left is not accepted later', () => {
    pair.answerWatch = (answer) => answer('forbidden');
    pair.connect();
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w')).end();
    pair.bob.reconsider(TOPIC);
    expect(pair.served).toHaveLength(1);
  });

  test('refused watches count towards maxWatchesPerPeer', () => {
    pair.answerWatch = (answer) => answer('forbidden');
    pair.connect();
    for (let i = 0; i < 3; i += 1) pair.ann.watch(BOB, TOPIC, `/${i}`, pair.watcher(`w${i}`));
    expect(pair.log).toContain('w2 acked overloaded');
    expect(pair.served).toHaveLength(2);
  });

  test('a kicked watch learns why, once, and is not asked again', () => {
    pair.connect();
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    pair.served[0]?.end('policy');
    pair.cut();
    pair.connect();
    expect(pair.log).toEqual(['ann wants b', 'w acked ok', 'w kicked policy', 'ann no longer wants b']);
  });

  test('a watch that is left ends on the other side', () => {
    pair.connect();
    const leave = pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    leave.end();
    leave.end();
    expect(pair.served[0]?.ended).toBe(true);
    expect(pair.log).toEqual(['ann wants b', 'w acked ok', 'ann no longer wants b']);
  });

  test('past maxWatchesPerPeer a watch is refused as overloaded', () => {
    pair.connect();
    for (let i = 0; i < 3; i += 1) pair.ann.watch(BOB, TOPIC, `/${i}`, pair.watcher(`w${i}`));
    expect(pair.log.at(-1)).toBe('w2 acked overloaded');
    expect(pair.served).toHaveLength(2);
  });

  test('a watch carries frames of rumors one way, and receipts the other', () => {
    pair.connect();
    const watch = pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    const receipts: number[] = [];
    pair.served[0]!.receipts = (frame) => receipts.push(frame.length);
    expect(pair.served[0]?.sink.rumors!(new Uint8Array(7))).toBe(true);
    watch.receipts(new Uint8Array(9));
    expect([pair.log.at(-1), receipts]).toEqual(['w rumors 7', [9]]);
    pair.congested = true;
    expect(pair.served[0]?.sink.rumors!(new Uint8Array(8))).toBe(false);
  });

  test('a frame that no honest peer sends is counted against the peer', () => {
    pair.connect();
    const watcher = pair.watcher('w');
    watcher.rumors = () => {
      throw new RangeError('malformed frame');
    };
    pair.ann.watch(BOB, TOPIC, '/p', watcher);
    pair.served[0]?.sink.rumors!(new Uint8Array(1));
    expect(pair.log.at(-1)).toBe('ann: rumors: malformed frame');
  });

  test('a peer that reads too slowly gets its facts when the link has room again', () => {
    pair.connect();
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    pair.congested = true;
    pair.served[0]?.give(new OutgoingFact({ mark: 'm', data: 'hi' }, 1_000));
    expect(pair.log.at(-1)).toBe('w acked ok');
    pair.congested = false;
    pair.bob.drained(ANN);
    expect(pair.log.at(-1)).toBe('w fact m 3');
  });
});

describe('a poke across a link', () => {
  const answered = (name: string) => (refused: string | undefined) => void pair.log.push(`${name} ${refused ?? 'ok'}`);

  test('a poke waits for the link and is answered', () => {
    pair.ann.poke(BOB, TOPIC, 'm', new Uint8Array(3), answered('p'));
    pair.connect();
    expect(pair.log).toEqual(['ann wants b', 'bob poked m', 'p ok', 'ann no longer wants b']);
  });

  test('a poke without a link is unreachable after pokeTimeoutMs', () => {
    pair.ann.poke(BOB, TOPIC, 'm', new Uint8Array(3), answered('p'));
    pair.clock.advance(29_999);
    expect(pair.log).toEqual(['ann wants b']);
    pair.clock.advance(1);
    expect(pair.log).toEqual(['ann wants b', 'p unreachable', 'ann no longer wants b']);
    expect(pair.clock.timers).toBe(0);
  });

  test('a poke on its way when the link is lost is unreachable, and not sent twice', () => {
    pair.answerPoke = () => undefined;
    pair.connect();
    pair.ann.poke(BOB, TOPIC, 'm', new Uint8Array(3), answered('p'));
    pair.cut();
    pair.connect();
    expect(pair.log).toEqual(['ann wants b', 'bob poked m', 'p unreachable', 'ann no longer wants b']);
  });

  test('past maxPendingPokes a poke is overloaded', () => {
    for (let i = 0; i < 3; i += 1) pair.ann.poke(BOB, TOPIC, 'm', new Uint8Array(3), answered(`p${i}`));
    // A link is wanted for each while there is none: the peer may have become warm.
    expect(pair.log).toEqual(['ann wants b', 'ann wants b', 'p2 overloaded']);
  });
});

describe('a barrier', () => {
  test('a barrier waits until the watches of both sides on each other are answered', () => {
    let answerLater: (() => void) | undefined;
    pair.connect();
    pair.answerWatch = (answer) => {
      answerLater = answer;
    };
    pair.bob.watch(ANN, TOPIC, '/p', pair.watcher('w'));
    let passed = false;
    pair.ann.barrier(BOB, () => (passed = true));
    expect(passed).toBe(false);
    answerLater?.();
    expect(passed).toBe(true);
    expect(pair.clock.timers).toBe(0);
  });

  test('a barrier waits for the events that were there before', () => {
    pair.connect();
    pair.holdBarriers = true;
    let passed = false;
    pair.ann.barrier(BOB, () => (passed = true));
    for (let round = 0; round < 3; round += 1) {
      expect(passed).toBe(false);
      pair.barriers.splice(0).forEach((done) => done());
    }
    expect(passed).toBe(true);
  });

  test('one answer covers two barriers if the second was asked for before it', () => {
    pair.connect();
    pair.holdBarriers = true;
    let passed = 0;
    pair.ann.barrier(BOB, () => (passed += 1));
    pair.ann.barrier(BOB, () => (passed += 1));
    for (let rounds = 0; rounds < 5; rounds += 1) pair.barriers.splice(0).forEach((done) => done());
    expect([passed, pair.log, pair.clock.timers]).toEqual([2, [], 0]);
  });

  test('a barrier that the peer does not answer ends with HEARSAY_TIMEOUT', () => {
    const errors: unknown[] = [];
    pair.ann.barrier(BOB, (error) => errors.push(error?.code));
    pair.clock.advance(30_000);
    expect(errors).toEqual(['HEARSAY_TIMEOUT']);
  });
});

describe('a peer that breaks the protocol', () => {
  test.each<{ name: string; bytes: Uint8Array[]; reason: string }>([
    { name: 'garbage', bytes: [Uint8Array.of(1)], reason: 'truncated' },
    {
      name: 'a subscription number used twice',
      bytes: [
        encodeMessage({ type: 'Watch', sub: 7, topic: TOPIC, path: '/p' }),
        encodeMessage({ type: 'Watch', sub: 7, topic: TOPIC, path: '/q' }),
      ],
      reason: 'subscription-number-in-use',
    },
  ])('$name is reported to the node', ({ bytes, reason }) => {
    for (const each of bytes) pair.ann.received(BOB, each);
    expect(pair.log).toContain(`ann: ${reason}`);
  });

  test('a message of an unknown type is no breach, and its length is reported', () => {
    pair.ann.received(BOB, Uint8Array.of(99, 1, 2));
    expect(pair.log).toEqual(['ann does not know a message of 3']);
  });

  test('watches that a peer has left count until they are answered', () => {
    pair.connect();
    let waiting: ((refused?: string) => void)[] = [];
    pair.answerWatch = (answer) => void waiting.push(answer);
    for (let sub = 0; sub < 100; sub += 1) {
      pair.ann.received(BOB, encodeMessage({ type: 'Watch', sub, topic: TOPIC, path: '/p' }));
      pair.ann.received(BOB, encodeMessage({ type: 'Leave', sub }));
    }
    expect([waiting.length, pair.served.length]).toEqual([2, 2]);
    waiting.forEach((answer) => answer());
    waiting = [];
    pair.ann.received(BOB, encodeMessage({ type: 'Watch', sub: 7, topic: TOPIC, path: '/p' }));
    expect(waiting).toHaveLength(1);
  });

  test('pokes of a peer that no agent has answered yet are bounded', () => {
    pair.connect();
    const waiting: ((refused?: string) => void)[] = [];
    pair.answerPoke = (answer) => void waiting.push(answer);
    const poke = (number: number): void =>
      pair.ann.received(
        BOB,
        encodeMessage({ type: 'Poke', number, topic: TOPIC, mark: 'm', payload: new Uint8Array(1) }),
      );
    for (let number = 0; number < 100; number += 1) poke(number);
    expect(waiting).toHaveLength(2);
    waiting.splice(0).forEach((answer) => answer());
    poke(7);
    expect(waiting).toHaveLength(1);
  });

  test('a link ends past a thousand address records, and the next one may bring a thousand again', () => {
    const record = encodeMessage({ type: 'Record', record: new Uint8Array(9) });
    pair.connect();
    for (let count = 0; count < 1_000; count += 1) pair.ann.received(BOB, record);
    expect(pair.log.filter((line) => line !== 'ann got a record of 9')).toEqual([]);
    pair.ann.received(BOB, record);
    expect(pair.log.at(-1)).toBe('ann: too-many-records');
    pair.cut();
    pair.ann.received(BOB, record);
    expect(pair.log.at(-1)).toBe('ann got a record of 9');
  });

  test('of many barriers that a peer asks for, one runs at a time, and only the last is answered', () => {
    pair.connect();
    pair.holdBarriers = true;
    for (let number = 0; number < 100; number += 1) pair.ann.received(BOB, encodeMessage({ type: 'Barrier', number }));
    expect(pair.barriers).toHaveLength(1);
    const passed: number[] = [];
    const received = pair.bob.received.bind(pair.bob);
    pair.bob.received = (peer, bytes) => {
      if (bytes[0] === 10) passed.push(bytes[4] ?? 0);
      received(peer, bytes);
    };
    for (let rounds = 0; rounds < 5; rounds += 1) pair.barriers.splice(0).forEach((done) => done());
    expect(passed).toEqual([99]);
    expect(pair.log).toEqual([]);
  });

  test('a peer that answers a barrier over and over makes us run only one', () => {
    pair.connect();
    let passed = 0;
    pair.bob.received = () => undefined;
    pair.ann.barrier(BOB, () => (passed += 1));
    pair.holdBarriers = true;
    for (let times = 0; times < 10; times += 1)
      pair.ann.received(BOB, encodeMessage({ type: 'BarrierAck', number: 1 }));
    expect(pair.barriers).toHaveLength(1);
    pair.barriers.forEach((done) => done());
    expect(passed).toBe(1);
  });

  test('answers that we did not ask for are ignored', () => {
    pair.connect();
    for (const type of ['WatchAck', 'Kick', 'Fact', 'Leave', 'PokeAck', 'BarrierAck'] as const) {
      pair.ann.received(
        BOB,
        encodeMessage({
          type,
          sub: 5,
          number: 5,
          refused: '',
          reason: '',
          mark: 'm',
          payload: new Uint8Array(1),
        } as never),
      );
    }
    expect(pair.log).toEqual([]);
  });
});

test('after 2^32 - 1, numbers start again at 0 and skip those in use', () => {
  const session = new PeerOpenRequests(2 ** 32 - 3);
  const watch = { topic: TOPIC, path: '/p', watcher: pair.watcher('w'), answered: true, refused: false };
  expect(session.number()).toBe(2 ** 32 - 2);
  session.watches.set(2 ** 32 - 1, watch);
  session.watches.set(1, watch);
  session.pokes.set(2, { message: new Uint8Array(1), isSent: true, answer: () => undefined, cancel: () => undefined });
  session.barriers.set(3, { finish: () => undefined, answered: false });
  expect([session.number(), session.number()]).toEqual([0, 4]);
});

test('a subscriber that is kicked while its watch is being answered hears of the end, and not that it was accepted', () => {
  let answer: (refused?: string) => void = () => undefined;
  pair.connect();
  pair.answerWatch = (given) => (answer = given);
  pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
  pair.served[0]?.end('policy');
  answer();
  expect(pair.log).toEqual(['ann wants b', 'w kicked policy', 'ann no longer wants b']);
});

describe('a router that is closed', () => {
  test('a router that closes answers everybody who waits, and leaves no timer', () => {
    pair.connect();
    pair.answerPoke = () => undefined;
    pair.bob.received = () => undefined;
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
    pair.ann.poke(BOB, TOPIC, 'm', new Uint8Array(1), (refused) => pair.log.push(`poke ${refused}`));
    pair.ann.barrier(BOB, (error) => pair.log.push(`barrier ${error?.code}`));
    pair.ann.close();
    expect(pair.log.slice(1)).toEqual(['poke unreachable', 'ann no longer wants b', 'barrier HEARSAY_CLOSED']);
    expect(pair.clock.timers).toBe(0);
  });

  test('a closed router does nothing more, and does not answer the last pokes of peers', () => {
    let answer: (refused?: string) => void = () => undefined;
    pair.connect();
    pair.answerPoke = (given) => (answer = given);
    pair.bob.poke(ANN, TOPIC, 'm', new Uint8Array(1), (refused) => pair.log.push(`bob's poke ${refused}`));
    pair.log.length = 0;
    pair.ann.close();
    answer('failed');
    pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w')).end();
    pair.ann.poke(BOB, TOPIC, 'm', new Uint8Array(1), (refused) => pair.log.push(`poke ${refused}`));
    pair.ann.barrier(BOB, (error) => pair.log.push(`barrier ${error?.code}`));
    pair.ann.received(BOB, encodeMessage({ type: 'Watch', sub: 7, topic: TOPIC, path: '/p' }));
    pair.ann.received(BOB, Uint8Array.of(99));
    expect([pair.log, pair.served]).toEqual([['poke unreachable', 'barrier HEARSAY_CLOSED'], []]);
  });
});
