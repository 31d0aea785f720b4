/** Each rumor that the log drops before a pal has it is counted, until the pal is known to be told. */
import { expect, test } from '@jest/globals';
import { MAX_RESERVE, type SavedLosses } from '../../../src/runtime/exchange/loss-ledger.ts';
import { apart, settle, type TestPeer } from './support/pair.ts';

const LOG = 256;

function say(peer: TestPeer, name: string, count: number): void {
  for (let i = 0; i < count; i += 1) peer.publish(`${name} ${i}`.padEnd(100));
  peer.turn();
}

const missedBy = ({ events }: TestPeer): number =>
  events.reduce((sum, event) => sum + Number(/^missed (\d+)/.exec(event)?.[1] ?? 0), 0);

test('the saved count covers each eviction, stays near it, and takes few writes', () => {
  const [ann] = apart();
  const saves: (SavedLosses | undefined)[] = [];
  const surplus: number[] = [];
  say(ann, 'fits', LOG);
  for (let lost = 1; lost <= 2_000; lost += 1) {
    say(ann, `${lost}`, 1);
    if (ann.exchange.losses.isDue) saves.push(ann.exchange.losses.snapshot(false));
    surplus.push(saves.at(-1)!.peers['bob']!.lost - lost);
  }
  expect([Math.min(...surplus), Math.max(...surplus), saves.length]).toEqual([0, MAX_RESERVE, 14]);
  expect(ann.exchange.losses.snapshot(true)?.peers).toEqual({ bob: { lost: 2_000, inOutbox: 0 } });
});

test('a count stays saved until the pal acknowledges it, and is repeated after a lost link', () => {
  const [ann, bob] = apart();
  say(ann, 'line', LOG + 10);
  ann.link(bob);
  ann.turn();
  expect(ann.exchange.losses.snapshot(true)?.peers).toMatchObject({ bob: { lost: 10 } });
  bob.restart();
  ann.link(bob);
  settle(ann, bob);
  expect(bob.events).toEqual(['missed 10 of ann', 'missed 10 of ann']);
  expect([ann.exchange.losses.isDue, ann.exchange.losses.snapshot(false)]).toEqual([true, undefined]);
});

test.each([
  ['counts them once, though no rumor follows', true, 0, ['missed 5 of ann']],
  ['does not count those that the journal still has', false, 5, []],
])('a start after the rumors of a truncation were counted %s', (_, isDropped, heard, events) => {
  const [ann, bob] = apart();
  say(ann, 'line', 5);
  ann.exchange.losses.truncate(1e6);
  const saved = ann.exchange.losses.snapshot(true)!;
  if (isDropped) ann.keepParts(0);
  ann.restart();
  ann.exchange.losses.restore(saved);
  for (let meeting = 0; meeting < 2; meeting += 1) {
    ann.link(bob);
    settle(ann, bob);
    ann.cut(bob);
  }
  expect([bob.heard.length, bob.events]).toEqual([heard, events]);
});

test.each(['asks afterwards', 'has asked', 'loses its link'])(
  'rumors that are evicted while their Offers are in flight are counted, if the pal %s',
  (then) => {
    const [ann, bob] = apart();
    say(ann, 'old', LOG);
    ann.restart();
    ann.link(bob);
    ann.turn();
    if (then === 'has asked') bob.turn();
    say(ann, 'new', 10);
    if (then === 'loses its link') {
      ann.cut(bob);
      ann.link(bob);
    }
    settle(ann, bob);
    expect([bob.heard.length, missedBy(bob)]).toEqual([LOG, 10]);
  },
);

test('a pushed rumor that is evicted before its Ack is not counted', () => {
  const [ann, bob] = apart({ maxRumors: 2 * LOG });
  ann.restart({ config: { maxRumors: LOG } });
  ann.link(bob);
  say(ann, 'old', LOG);
  say(ann, 'new', 10);
  settle(ann, bob);
  expect([bob.heard.length, bob.events, ann.exchange.losses.snapshot(true)]).toEqual([LOG + 10, [], undefined]);
});
