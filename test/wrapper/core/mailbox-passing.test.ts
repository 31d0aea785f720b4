/** The decisions of proxy passing with `passWaitMs`. Whole nodes are in test/extensions/outbox/stems.slow.test.ts. */
import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { gossipConfig } from '../../../src/wrapper/config.ts';
import { GossipCore, type CoreSetup } from '../../../src/wrapper/core/gossip-core.ts';
import type { GossipEffect, Input } from '../../../src/wrapper/core/inputs-and-effects.ts';
import { MailboxPassing } from '../../../src/wrapper/core/mailbox-passing.ts';
import { ANN, BOB, BOUNDS, CAT, DAN, rumorOf } from './names.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const START = 20_000 * DAY;
const ID = rumorOf(0);
const makeStems: CoreSetup<string>['makeStems'] = (context, setup) =>
  new MailboxPassing(context, setup, setup.held, 3 * DAY);

/** Ann's core. Bob, Cat and Dan are her mutuals. */
class Holder {
  nowMs = START;
  uploads = new Map([BOB, CAT, DAN].map((peer) => [peer, START]));
  readonly core: GossipCore<string>;
  readonly #effects: GossipEffect<string>[] = [];

  constructor(pass: true | 'stem' = 'stem', setup: Partial<CoreSetup<string>> = {}) {
    const given = gossipConfig({ hops: 2, pass }, 15);
    const code = { given, maxHops: 15, maxHeld: 4_000, maxHeldBytes: 1e6, makeStems };
    this.core = new GossipCore({ ...BOUNDS, ...code, our: ANN, persisted: given, random: seededRandom(1), ...setup });
    for (const peer of [BOB, CAT, DAN])
      for (const change of ['meet', 'near'] as const) this.step({ type: 'PalChanged', change, peer });
    this.step({ type: 'Started' });
  }

  step(input: Input<string>): this {
    this.#effects.push(...this.core.step(input, this.nowMs));
    return this;
  }

  /** Own rumors, or those that a peer passes. */
  take(count = 1, from?: PeerId): this {
    for (let at = 0; at < count; at += 1) {
      const rumor = { id: rumorOf(at), body: 'news', bytes: 4 };
      if (from === undefined) this.step({ type: 'Published', ...rumor });
      else this.step({ type: 'RumorPoked', ...rumor, from, hops: 1, seen: undefined, verdict: { type: 'valid' } });
    }
    return this.survey();
  }

  survey(laterMs = 0, isRead = true): this {
    this.nowMs += laterMs;
    return this.step({ type: 'OutboxSurveyed', survey: { isRead, uploads: this.uploads }, known: [] });
  }

  all<Type extends GossipEffect<string>['type']>(type: Type) {
    return this.#effects.filter((one): one is Extract<GossipEffect<string>, { type: Type }> => one.type === type);
  }

  get events(): string[] {
    return this.all('Notice').map(({ event }) => event.name);
  }

  get proxies(): (PeerId | undefined)[] {
    return this.core.held.map(({ id }) => this.core.heldRoute(id)?.proxy);
  }
}

describe('the draw of a proxy', () => {
  test.each([
    ['stem', undefined, 0],
    [true, undefined, 0.5],
    ['stem', BOB, 0.5],
  ] as const)('under %s, for a rumor from %s, is skipped with a chance of %d', (pass, from, chance) => {
    const holder = new Holder(pass).take(400, from);
    expect(holder.all('Publish').length / 400).toBeCloseTo(chance, 1);
    expect([holder.proxies.includes(from), holder.events]).toEqual([false, []]);
  });

  test('favours neither a friend who is online, nor one with two devices', () => {
    const personOf = (peer: PeerId) => (peer === DAN ? BOB : peer);
    const holder = new Holder('stem', { trust: { isBlocked: () => false, hasLabel: () => false, personOf } });
    const { proxies } = holder.step({ type: 'WatchAsked', peer: BOB }).take(900);
    expect(new Set(proxies)).toEqual(new Set([BOB, CAT]));
    expect(holder.all('Pass').length / 900).toBeCloseTo(0.5, 1);
  });

  test('takes the uploaders of the last day, then of the last week, then any, after 6 to 18 hours each', () => {
    const holder = new Holder();
    holder.uploads.set(BOB, 0).set(CAT, START - 2 * DAY);
    holder.take(20);
    const rounds = [6 * HOUR - 1, 12 * HOUR + 1, 18 * HOUR].map((ms) => [...new Set(holder.survey(ms).proxies)]);
    expect(rounds).toEqual([[DAN], [CAT], [BOB]]);
  });

  test.each([true, 'stem'] as const)('under %s waits while there are only own devices, and says so', (pass) => {
    const personOf = (peer: PeerId) => (peer === DAN ? DAN : ANN);
    const holder = new Holder(pass, { trust: { isBlocked: () => false, hasLabel: () => false, personOf } });
    holder.uploads.delete(DAN);
    holder.take(20).survey(2 * DAY);
    expect([holder.all('Publish'), holder.events, holder.core.hasUnsent]).toEqual([[], ['no-proxy'], true]);
    holder.uploads.set(DAN, 0);
    expect([new Set(holder.survey().proxies), holder.core.hasUnsent]).toEqual([new Set([DAN]), false]);
  });
});

describe('a held rumor', () => {
  test('stays while the outboxes cannot be read, until twice the wait has passed and a friend is online', () => {
    const holder = new Holder().take().step({ type: 'WatchAsked', peer: BOB });
    const { proxies } = holder;
    expect(holder.survey(5 * DAY, false).proxies).toEqual(proxies);
    expect(holder.step({ type: 'SubscriberLeft', peer: BOB }).survey(DAY, false).proxies).toEqual(proxies);
    expect(holder.step({ type: 'WatchAsked', peer: BOB }).survey(0, false).events).toEqual(['pass-hides-nothing']);
  });

  test('goes to the mailbox if the link fails, or if the node restarts before the answer', () => {
    const holder = new Holder().step({ type: 'WatchAsked', peer: BOB });
    holder.uploads = new Map([[BOB, 0]]);
    expect(holder.take().core.hasUnsent).toBe(true);
    const held = holder.all('SaveHeld').map((saved) => ({ ...saved, bytes: 4 }));
    expect(new Holder('stem', { held: held.slice(-1) }).survey().core.stems?.mailed).toHaveLength(1);
    holder.step({ type: 'PassAnswered', id: ID, peer: BOB, refused: true }).survey();
    expect(holder.core.stems?.mailed).toMatchObject([{ to: BOB }]);
  });

  test('that circles is passed on by its author, once for each sender', () => {
    const holder = new Holder();
    for (const peer of [BOB, CAT, DAN]) holder.step({ type: 'WatchAsked', peer });
    holder.take();
    for (let round = 0; round < 5; round += 1) for (const peer of [BOB, CAT, DAN]) holder.take(1, peer);
    expect([holder.all('Pass').length, holder.all('Publish')]).toEqual([2, []]);
  });

  test('that has flooded before is only forwarded', () => {
    const holder = new Holder().step({ type: 'Published', id: ID, body: 'news', bytes: 4 });
    holder.step({ type: 'OutboxSurveyed', survey: { isRead: true, uploads: holder.uploads }, known: [ID] });
    expect(holder.all('Publish')).toMatchObject([{ hops: 0 }]);
  });

  test('rests at `hops: 0`, and stays hidden if `pass` is turned off', () => {
    const holder = new Holder().take().step({ type: 'Configured', change: { pass: false, hops: 0 } });
    expect(holder.survey(DAY).core.stems?.mailed).toEqual([]);
    expect(holder.step({ type: 'Configured', change: { hops: 2 } }).survey().core.stems?.mailed).toHaveLength(1);
  });

  test('waits no longer because the clock was set back', () => {
    const holder = new Holder().take().survey(-365 * DAY);
    holder.step({ type: 'TimerFired', timer: { of: 'embargo', id: ID } });
    expect(holder.survey(3 * DAY).events).toEqual(['pass-hides-nothing']);
  });
});
