/** Messages among neighbours, without a network: the test carries the frames. */
import { describe, expect, test } from '@jest/globals';
import type { ConfirmedTime } from '../../../../src/base/confirmed-time.ts';
import { Exchange, type RelayTerms } from '../../../../src/runtime/exchange/exchange.ts';
import type { Peer } from '../../../../src/runtime/exchange/peer.ts';
import {
  RumorFrameReader,
  RumorFrameWriter,
  OFFER,
  recordOf,
  RUMOR,
  WANT,
} from '../../../../src/runtime/exchange/rumor-frame-format.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { Flooder } from '../../../../src/extensions/groups/broadcast/flooder.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (from: Uint8Array): string => new TextDecoder().decode(from);
/** An id of 16 bytes. */
const idOf = (message: string): Uint8Array => bytes(message.padEnd(16, '.'));

interface Member {
  readonly id: PeerId;
  readonly heard: string[];
  say(message: string, hops?: number): void;
  setTold(peer: PeerId, isTold: boolean): void;
  setHeard(peer: PeerId, isHeard: boolean): void;
  news(from: PeerId, frame: Uint8Array): void;
  answers(from: PeerId, frame: Uint8Array): void;
  serve(nowMs: number): number;
}

class Neighbourhood {
  nowMs = 1_000_000;
  /** Bytes in all frames so far. */
  traffic = 0;
  readonly members = new Map<PeerId, Member>();
  readonly #links = new Set<string>();
  #line: (() => void)[] = [];

  add(name: string, make: typeof spread | typeof exchange = spread): Member {
    const member = make(name as PeerId, (to, frame, isNews) => {
      const copy = frame.slice();
      this.traffic += copy.length;
      if (!this.#links.has([name, to].sort().join())) return;
      const there = this.members.get(to)!;
      this.#line.push(() => (isNews ? there.news(name as PeerId, copy) : there.answers(name as PeerId, copy)));
    });
    this.members.set(member.id, member);
    return member;
  }

  link(one: Member, other: Member, isUp = true): void {
    const key = [one.id, other.id].sort().join();
    if (isUp) this.#links.add(key);
    else this.#links.delete(key);
    for (const [a, b] of [
      [one, other],
      [other, one],
    ] as const) {
      a.setTold(b.id, isUp);
      a.setHeard(b.id, isUp);
    }
  }

  /** Time goes by until nothing is left to do. */
  pass(ms = 0): void {
    const untilMs = this.nowMs + ms;
    for (;;) {
      let dueMs = Infinity;
      for (const member of this.members.values()) dueMs = Math.min(dueMs, this.nowMs + member.serve(this.nowMs));
      if (this.#line.length > 0) for (const deliver of this.#line.splice(0)) deliver();
      else if (dueMs > untilMs) return void (this.nowMs = untilMs);
      else this.nowMs = Math.max(dueMs, this.nowMs + 1);
    }
  }
}

type Send = (to: PeerId, frame: Uint8Array, isNews: boolean) => void;

function spread(id: PeerId, send: Send): Member {
  const heard: string[] = [];
  const core = new Flooder({
    read: (_id, body) => heard.push(text(body)) > 0,
    send: (to, frame) => {
      send(to, frame, true);
      return true;
    },
    reply: (to, frame) => send(to, frame, false),
  });
  let nowMs = 0;
  return {
    id,
    heard,
    say: (message, hops = 14) => core.publish(idOf(message), bytes(message), hops),
    setTold: (peer, isTold) => core.setSubscriber(peer, isTold),
    setHeard: (peer, isHeard) => core.setSubscribedTo(peer, isHeard),
    news: (from, frame) => core.receive(from, frame, nowMs),
    answers: (from, frame) => core.receiveReply(from, frame),
    serve: (now) => core.serve((nowMs = now)),
  };
}

/** A member as nodes of the first version have it. */
function exchange(id: PeerId, send: Send): Member {
  const heard: string[] = [];
  let nowMs = 0;
  const core: Exchange<RelayTerms> = new Exchange<RelayTerms>(
    { maxRumors: 64, maxBytes: 2 ** 20, offerFromBytes: 0, maxAnswerBytes: 0 },
    [1, 3],
    {
      remembers: () => false,
      read: (frame, _idAt, bodyAt, end) => {
        heard.push(text(frame.subarray(bodyAt, end)));
        return { delayMs: 0, leastReach: 0 };
      },
      send: (to, frame) => {
        send(to.id as PeerId, frame, true);
        return true;
      },
      reply: (to, frame) => send(to.id as PeerId, frame, false),
      deliver: () => true,
      load: (number) => core.loaded(number, undefined),
      lost: () => undefined,
      missed: () => undefined,
      lagged: () => undefined,
      confirmedNow: () => 0 as ConfirmedTime,
      tooManyOffers: () => undefined,
    },
  );
  const peer = (other: PeerId): Peer => core.peer(other, false);
  return {
    id,
    heard,
    say: (message, hops = 14) => core.publish(idOf(message), bytes(message), hops + 1, 'us', false, nowMs),
    setTold: (other, isTold) => (isTold ? core.startSending(peer(other), nowMs) : core.stopSending(peer(other), nowMs)),
    setHeard: (other, isHeard) =>
      isHeard ? core.startReceiving(peer(other), nowMs) : core.stopReceiving(peer(other), nowMs),
    news: (from, frame) => core.receive(peer(from), frame, nowMs),
    answers: (from, frame) => core.receiveReply(peer(from), frame),
    serve: (now) => {
      nowMs = now;
      core.record();
      core.wrote(0);
      return core.serve(now, true);
    },
  };
}

test.each([
  ['spread', spread, spread],
  ['spread, and others of the first version', spread, exchange],
  ['the first version, and others spread', exchange, spread],
])('a message reaches everybody in a ring of nine exactly once, if members %s', (_name, even, odd) => {
  const world = new Neighbourhood();
  const ring = Array.from({ length: 9 }, (_, i) => world.add(`n${i}`, i % 2 === 0 ? even : odd));
  ring.forEach((member, i) => world.link(member, ring[(i + 1) % ring.length]!));
  for (const [i, member] of ring.entries()) {
    member.say(`from ${i}`);
    world.pass();
  }
  for (const [i, { heard }] of ring.entries())
    expect([...heard].sort()).toEqual(ring.flatMap((_, from) => (from === i ? [] : [`from ${from}`])));
  // Thousands more get through only if receipts come.
  for (let i = 0; i < 3_000; i += 1) {
    ring[0]!.say(`${i}`);
    if (i % 100 === 0) world.pass(2_000);
  }
  world.pass(10_000);
  expect(ring[1]!.heard).toContain('2999');
  expect(ring[5]!.heard).toContain('2999');
});

test('a message goes as far as its hops say', () => {
  const world = new Neighbourhood();
  const line = Array.from({ length: 5 }, (_, i) => world.add(`n${i}`));
  line.slice(1).forEach((member, i) => world.link(line[i]!, member));
  line[0]!.say('near', 1);
  world.pass();
  expect(line.map(({ heard }) => heard.length)).toEqual([0, 1, 1, 0, 0]);
});

test('among members who all hear the author, each copy costs an offer at most', () => {
  const world = new Neighbourhood();
  const all = Array.from({ length: 6 }, (_, i) => world.add(`n${i}`));
  for (const [i, one] of all.entries()) for (const other of all.slice(i + 1)) world.link(one, other);
  const message = 'x'.repeat(1_000);
  all[0]!.say(message);
  world.pass();
  expect(all.slice(1).map(({ heard }) => heard)).toEqual(Array(5).fill([message]));
  expect(world.traffic).toBeLessThan(5 * 1_100 + 20 * 24 + 1);
});

test('we ask the next neighbour for a message that the first one offered and does not give', () => {
  const [first, next] = ['first', 'next'] as PeerId[];
  const answers: string[] = [];
  const core = new Flooder({
    read: () => true,
    send: () => true,
    reply: (to, frame) => {
      const reader = new RumorFrameReader();
      for (reader.open(frame); reader.next();) answers.push(`${to}: ${reader.kind === WANT ? 'want' : 'ack'}`);
    },
  });
  const writer = new RumorFrameWriter();
  const offer = (message: string): void => {
    for (const peer of [first!, next!]) {
      writer.head(OFFER, 3, 100, idOf(message));
      core.receive(peer, writer.take(), 0);
    }
  };
  for (const peer of [first!, next!]) core.setSubscribedTo(peer, true);
  offer('silence');
  core.serve(0);
  // Whoever gets a receipt for an offer need not give the message any more.
  core.serve(1_000);
  expect(answers.splice(0)).toEqual(['first: want']);
  core.serve(2_000);
  expect(answers.splice(0)).toEqual(['next: want']);
  offer('it is gone');
  core.serve(2_001);
  writer.head(RUMOR, 0, 0, idOf('it is gone'));
  core.receive(first!, writer.take(), 2_002);
  core.serve(2_002);
  expect(answers.splice(0)).toEqual(['first: want', 'next: want']);
  // Nobody has them.
  for (let ms = 3_000; ms < 10_000; ms += 1_000) core.serve(ms);
  expect(answers.sort()).toEqual(['first: ack', 'next: ack']);
});

test('a message that may not travel on is not kept for others', () => {
  const [from, curious] = ['from', 'curious'] as PeerId[];
  const given: number[] = [];
  const core = new Flooder({
    read: (_id, body) => text(body) !== 'stays',
    send: (_to, frame) => {
      const reader = new RumorFrameReader();
      for (reader.open(frame); reader.next();) if (reader.kind === RUMOR) given.push(reader.length);
      return true;
    },
    reply: () => undefined,
  });
  core.setSubscribedTo(from!, true);
  core.setSubscriber(curious!, true);
  const writer = new RumorFrameWriter();
  for (const message of ['stays', 'travels']) {
    writer.rumor(recordOf(idOf(message), bytes(message)), 3);
    core.receive(from!, writer.take(), 0);
    writer.head(WANT, 0, 0, idOf(message));
    core.receiveReply(curious!, writer.take());
  }
  core.serve(0);
  expect(given.map((length) => length > 0)).toEqual([false, true]);
});

test('a member that does not listen any more gets nothing, and one that comes later gets what is new', () => {
  const world = new Neighbourhood();
  const [ann, bob] = [world.add('ann'), world.add('bob')];
  world.link(ann, bob);
  world.link(ann, bob, false);
  ann.say('to nobody');
  world.pass();
  world.link(ann, bob);
  ann.say('to bob');
  world.pass();
  expect(bob.heard).toEqual(['to bob']);
});

test('a link that gets room again after its peer has left is not remembered', () => {
  const core = new Flooder({ read: () => true, send: () => true, reply: () => undefined });
  core.setSubscriber('a'.repeat(64) as PeerId, true);
  core.setSubscriber('a'.repeat(64) as PeerId, false);
  core.drained('a'.repeat(64) as PeerId);
  expect(core.metrics).toEqual([]);
});

/** Members who are all linked. Each has learnt from a first message that the others hear the author. */
function clique(size: number, make: (i: number) => typeof spread = () => spread): [Neighbourhood, Member[]] {
  const world = new Neighbourhood();
  const all = Array.from({ length: size }, (_, i) => world.add(`n${i}`, make(i)));
  for (const [i, one] of all.entries()) for (const other of all.slice(i + 1)) world.link(one, other);
  all[0]!.say('first');
  world.pass(5_000);
  return [world, all];
}

describe('lazy offers', () => {
  test('a message among members who all hear its author costs only its copies at first', () => {
    const [world, [ann]] = clique(4);
    const { traffic } = world;
    ann!.say('second');
    world.pass(999);
    expect(world.traffic - traffic).toBe(3 * recordOf(idOf('second'), bytes('second')).length);
  });

  test('a member whose link to the author breaks gets one message a second late, and the next at once', () => {
    const [world, [ann, , cat]] = clique(3);
    world.link(ann!, cat!, false);
    ann!.say('late');
    world.pass(999);
    expect(cat!.heard).toEqual(['first']);
    world.pass(1);
    ann!.say('at once');
    world.pass();
    expect(cat!.heard).toEqual(['first', 'late', 'at once']);
  });

  test('offers that wait leave at once when the relay loses the author', () => {
    const [world, [ann, bob, cat]] = clique(3);
    world.link(ann!, cat!, false);
    ann!.say('last words');
    world.pass();
    world.link(ann!, bob!, false);
    world.pass();
    expect(cat!.heard).toEqual(['first', 'last words']);
  });

  test('offers that wait for a link that breaks are dropped, and another relay delivers', () => {
    const [world, [ann, bob, cat]] = clique(4);
    world.link(ann!, cat!, false);
    ann!.say('second');
    world.pass(500);
    world.link(bob!, cat!, false);
    world.pass(500);
    expect(cat!.heard).toEqual(['first', 'second']);
    world.pass(5_000);
    expect(bob!.serve(world.nowMs)).toBe(Infinity);
  });

  test('an offer that arrives after its author has left does not make later offers lazy', () => {
    const [world, [ann, bob, cat]] = clique(3);
    ann!.say('second');
    world.pass();
    world.link(ann!, bob!, false);
    world.pass(5_000);
    // An offer of Cat's that was slow on its way.
    const writer = new RumorFrameWriter();
    writer.head(OFFER, 13, 100, idOf('second'));
    bob!.news(cat!.id, writer.take());
    world.link(ann!, bob!);
    world.link(ann!, cat!, false);
    ann!.say('third');
    world.pass();
    expect(cat!.heard).toContain('third');
  });
});

test.each([
  ['no Acks from a member that needs none', spread, 0],
  ['Acks on to a member that runs the exchange', exchange, 8],
])('after the first Ack, a member sends %s', (_name, author, ackBytes) => {
  const [world, [ann, bob]] = clique(2, (i) => (i === 0 ? author : spread));
  bob!.say('answer');
  world.pass(5_000);
  const { traffic } = world;
  ann!.say('second');
  world.pass(5_000);
  expect(bob!.heard).toEqual(['first', 'second']);
  expect(world.traffic - traffic).toBe(recordOf(idOf('second'), bytes('second')).length + ackBytes);
});

test('1,000 messages of one turn reach a neighbour and its neighbour in order, without any timer', () => {
  const world = new Neighbourhood();
  const [ann, bob, cat] = [world.add('ann'), world.add('bob'), world.add('cat')];
  world.link(ann, bob);
  world.link(bob, cat);
  const burst = Array.from({ length: 1_000 }, (_, i) => `${i}`);
  for (const message of burst) ann.say(message);
  world.pass();
  expect([bob.heard, cat.heard]).toEqual([burst, burst]);
});

test.each([
  { count: 3_000, size: 10, kept: 2_048 },
  { count: 1_000, size: 2_024, kept: 512 },
  { count: 300, size: 10_000, kept: 256 },
])('of $count messages of $size bytes, the newest $kept can still be asked for', ({ count, size, kept }) => {
  const peer = 'peer' as PeerId;
  const given: boolean[] = [];
  const core = new Flooder({
    read: () => true,
    send: (_to, frame) => {
      const reader = new RumorFrameReader();
      for (reader.open(frame); reader.next();) given.push(reader.length > 0);
      return true;
    },
    reply: () => undefined,
  });
  for (let i = 0; i < count; i += 1) core.publish(idOf(`${i}`), new Uint8Array(size), 3);
  core.serve(0);
  core.setSubscriber(peer, true);
  const writer = new RumorFrameWriter();
  for (const i of [count - kept - 1, count - kept]) writer.head(WANT, 0, 0, idOf(`${i}`));
  core.receiveReply(peer, writer.take());
  core.serve(0);
  expect(given).toEqual([false, true]);
});
