/** A start from a checkpoint gives the exchange that a replay of the whole journal gives, and reads less. */
import { describe, expect, test } from '@jest/globals';
import { checkpointBytes, decodeCheckpoint } from '../../../src/runtime/exchange/checkpoint.ts';
import { checkpointIn } from '../../../src/runtime/exchange/journal-entries.ts';
import { FRIEND } from '../../../src/runtime/exchange/peer-table.ts';
import { metricsOf } from '../../../src/runtime/exchange/delivery-diagnostics.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { isCheckpoint } from './support/disk.ts';
import { idOf, settle, TestPeer } from './support/pair.ts';

function texts(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${name} ${i}`);
}

/** Each rumor gets a part of its own. */
function say(peer: TestPeer, all: readonly string[], hops = 1): void {
  for (const text of all) {
    peer.publish(text, hops);
    peer.turn();
  }
}

function checkpoint(peer: TestPeer): void {
  peer.turn();
  expect(peer.exchange.checkpoint(1, Infinity)).toBe(true);
  peer.turn();
}

/** Ann, and her pal Bob, who is away. */
function apart(): readonly [TestPeer, TestPeer] {
  const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
  ann.link(bob);
  settle(ann, bob);
  ann.cut(bob);
  return [ann, bob];
}

function meet(ann: TestPeer, bob: TestPeer): void {
  ann.link(bob);
  settle(ann, bob);
}

describe('a start from a checkpoint', () => {
  test('reads no earlier part, and an absent pal gets the rumors from before and behind it', () => {
    const [ann, bob] = apart();
    say(ann, texts('before', 150));
    checkpoint(ann);
    say(ann, texts('behind', 3));
    expect(ann.restart()).toBe(4);
    meet(ann, bob);
    expect(bob.heard).toEqual([...texts('before', 150), ...texts('behind', 3)]);
  });

  test('knows the earlier rumors, and hands the app only those that it has not had', () => {
    const [ann, bob, cat] = [new TestPeer('ann'), new TestPeer('bob'), new TestPeer('cat')];
    ann.link(bob);
    say(bob, ['had']);
    settle(ann, bob);
    const deliver = ann.deliver.bind(ann);
    ann.deliver = () => false;
    say(bob, ['waits']);
    settle(ann, bob);
    checkpoint(ann);
    ann.restart();
    ann.deliver = deliver;
    ann.link(cat);
    say(cat, ['had', 'waits', 'new']);
    settle(ann, cat);
    expect(ann.heard).toEqual(['had', 'waits', 'new']);
  });

  test.each(['before', 'behind'])('owes an absent pal a reach that grew %s it', (when) => {
    const [ann, bob] = apart();
    ann.link(bob);
    say(ann, ['far']);
    settle(ann, bob);
    ann.cut(bob);
    if (when === 'before') say(ann, ['far'], 5);
    checkpoint(ann);
    if (when === 'behind') say(ann, ['far'], 5);
    ann.restart();
    meet(ann, bob);
    expect([ann.exchange.reachOf(idOf('far')), bob.exchange.reachOf(idOf('far'))]).toEqual([5, 4]);
  });

  test('sends a rumor that was still delayed', () => {
    const [ann, bob] = apart();
    ann.nowMs += 60_000;
    ann.publish('hidden', 1, true);
    ann.nowMs -= 60_000;
    checkpoint(ann);
    ann.restart();
    meet(ann, bob);
    expect(bob.heard).toEqual(['hidden']);
  });

  test.each([1, 250, 599])(
    'has the old rumors that were kept for a pal, if %i of 600 of a stranger came before it',
    (at) => {
      const [ann, bob] = apart();
      const stranger = new TestPeer('stranger');
      say(ann, texts('kept', 3));
      ann.link(stranger, { isPal: false });
      for (const text of texts('noise', 600)) {
        say(stranger, [text]);
        ann.turn();
        if (text === `noise ${at}`) checkpoint(ann);
      }
      ann.restart();
      meet(ann, bob);
      expect(bob.heard.slice(0, 3)).toEqual(texts('kept', 3));
    },
  );

  test('offers strangers no rumor from a time when they could not hear us', () => {
    const [ann, stranger] = [new TestPeer('ann'), new TestPeer('stranger')];
    say(ann, ['private']);
    ann.exchange.isPublic = true;
    say(ann, ['public']);
    checkpoint(ann);
    ann.restart();
    ann.exchange.isPublic = true;
    ann.link(stranger, { isPal: false });
    settle(ann, stranger);
    expect(stranger.heard).toEqual(['public']);
  });

  test.each([
    ['has dropped', [0, 1]],
    ['has lost to damage', [2]],
  ])('forgets the rumors that the journal %s, so that a peer can bring them again', (_how, gone) => {
    const ann = new TestPeer('ann');
    const all = texts('note', 5);
    say(ann, all);
    checkpoint(ann);
    ann.disk = ann.disk.filter((_, at) => !gone.includes(at));
    for (let start = 0; start < 2; start += 1) {
      expect(ann.restart()).toBe(1);
      expect(all.map((text) => ann.exchange.reachOf(idOf(text)))).toEqual(
        all.map((_, at) => (gone.includes(at) ? -1 : 1)),
      );
      if (start === 0) checkpoint(ann);
    }
  });

  test('replays the journal instead if the table is larger than this version allows', () => {
    const [ann, bob] = apart();
    say(ann, texts('note', 200));
    checkpoint(ann);
    expect(ann.restart({ config: { maxRumors: 128 } })).toBe(ann.disk.length);
    meet(ann, bob);
    expect(bob.heard).toEqual(texts('note', 200).slice(-128));
  });

  test.each([1, 2, 3, 4, 5, 6, 7, 8])('tells of each rumor what a replay tells, seed %i', (seed) => {
    const random = seededRandom(seed);
    const [ann, ...others] = ['ann', 'bob', 'cat', 'stranger'].map((name) => new TestPeer(name)) as [
      TestPeer,
      ...TestPeer[],
    ];
    const all = [...texts('note', 380), ...texts('invalid', 20)];
    const linked = new Set<TestPeer>();
    const link = (other: TestPeer): void => ann.link(other, { isPal: other.name !== 'stranger' });
    for (const other of others) link(other);
    for (const other of others) linked.add(other);
    for (let step = 0; step < 900; step += 1) {
      const [other, what] = [others[random.below(3)]!, random.below(100)];
      if (what < 3 && linked.delete(other)) ann.cut(other);
      else if (what < 6 && !linked.has(other) && linked.add(other).size > 0) link(other);
      else if (what < 9) ann.exchange.checkpoint(1, Infinity);
      else (what < 40 ? ann : other).publish(all[random.below(all.length)]!, 1 + random.below(5));
      for (const peer of [...others, ann]) {
        peer.nowMs += 400;
        peer.turn();
      }
    }
    const after = (usesCheckpoint: boolean): unknown => {
      expect(ann.restart({ usesCheckpoint }) < ann.disk.length).toBe(usesCheckpoint);
      const { exchange } = ann;
      return [exchange.last, metricsOf(exchange.peers), all.map((text) => exchange.routeOf(idOf(text)))];
    };
    expect(after(true)).toEqual(after(false));
  });
});

describe('a checkpoint', () => {
  test('waits until all rumors are on disk, until it is worth it, and is not larger than allowed', () => {
    const ann = new TestPeer('ann');
    ann.publish('one');
    expect(ann.exchange.checkpoint(1, Infinity)).toBe(false);
    ann.isFull = true;
    ann.turn();
    expect(ann.exchange.checkpoint(1, Infinity)).toBe(false);
    ann.isFull = false;
    ann.turn();
    expect(ann.exchange.checkpoint(2, Infinity)).toBe(false);
    expect(ann.exchange.checkpoint(1, checkpointBytes(64) - 1)).toBe(false);
    expect(ann.exchange.checkpoint(1, checkpointBytes(64))).toBe(true);
    ann.turn();
    ann.restart();
    expect(ann.exchange.checkpoint(1, Infinity)).toBe(false);
  });

  test.each(['is', 'was'])('of a node that %s discreet tells neither who brought a rumor nor when', (when) => {
    const [ann, bob] = [new TestPeer('ann'), new TestPeer('bob')];
    ann.exchange.isDiscreet = true;
    ann.link(bob);
    ann.nowMs = 5_000_000;
    say(ann, ['ours']);
    say(bob, ['theirs']);
    settle(ann, bob);
    ann.exchange.isDiscreet = when === 'is';
    checkpoint(ann);
    const { source, seconds } = decodeCheckpoint(checkpointIn(ann.disk.findLast(isCheckpoint)!.part), 64)!.table;
    expect([new Set(source), new Set(seconds)]).toEqual([new Set([0, FRIEND]), new Set([0, 3_600])]);
    expect([source[1], source[2]]).toEqual([FRIEND, FRIEND]);
  });

  test('has no trace of a rumor that was withdrawn', () => {
    const ann = new TestPeer('ann');
    ann.publish('never said');
    ann.exchange.withdraw(idOf('never said'));
    checkpoint(ann);
    const { ids } = decodeCheckpoint(checkpointIn(ann.disk.findLast(isCheckpoint)!.part), 64)!.table;
    expect(new Set(ids)).toEqual(new Set([0]));
  });
});
