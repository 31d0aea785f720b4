/** The rules of Web Push, on two instances with one database. */
import { beforeEach, expect, jest, test } from '@jest/globals';
import type { PeerId } from '../../../../../src/base/ids.ts';
import { copyDatabase } from '../../../../../src/extensions/keepers/server/open/copy-database.ts';
import { MAX_SENDING } from '../../../../../src/extensions/keepers/server/open/push/push-queue.ts';
import { ALWAYS, entriesUnder } from './storage/compliance.ts';
import { openEmbedded } from './storage/embedded.ts';
import { turn, until } from '../../../../support/until.ts';
import { FakePush, targetOf } from './fake-push.ts';
import { ANN, BOB, Instance, NONE, peer, SIZES } from './harness.ts';

let push: FakePush;
let keeper: Instance;
let other: Instance;

const HIDDEN = { target: targetOf('ann'), isVisible: false, hasSeen: false, blocked: [], unheard: [] };
const register = (given = {}, src = ANN, at = keeper) => at.poke(src, 'push-register', { ...HIDDEN, ...given });
const ring = (to: readonly PeerId[] = [ANN], at = keeper) => at.poke(BOB, 'push-ring', { to, isRumor: true });
const never = () => new Promise<never>(() => undefined);

/** Runs the timers that are due, until this many pushes are sent and recorded. No time passes. */
function sent(count: number): Promise<void> {
  const isIdle = ({ running }: Instance): boolean => running.gauges.push!.sending === 0;
  return until(
    () => push.sent.length >= count && [keeper, other].every(isIdle),
    () => {
      advance(0);
      return turn();
    },
  );
}

/** Runs only the timers that are due. If time passed, a claim could expire during a slow query. */
function atOnce({ timers }: Instance, holds: () => boolean): Promise<void> {
  return until(holds, () => {
    timers.advance(0);
    return turn();
  });
}

function advance(ms: number): void {
  for (const { timers } of [keeper, other]) timers.advance(ms);
}

export function pushes(instances: () => readonly [Instance, Instance]): void {
  beforeEach(async () => {
    push = new FakePush();
    [keeper, other] = instances();
    for (const one of instances()) await one.start(SIZES, push);
  });
  sending();
  registrations();
}

function sending(): void {
  test('requests at two instances make one push, and later ones another after the pause', async () => {
    await register();
    await Promise.all([ring([ANN, peer(7)]), ring([ANN], other)]);
    await sent(1);
    await Promise.all([ring(), ring([ANN], other)]);
    advance(600_000);
    await sent(2);
    expect(push.sent.map(({ atMs }) => atMs - push.sent[0]!.atMs)).toEqual([0, 600_000]);
    expect(await entriesUnder(keeper.database, 'q/')).toEqual([]);
  });

  test('a request that names one device many times reads its registration once', async () => {
    await register({ blocked: [BOB.slice(0, 10)] });
    const get = jest.spyOn(keeper.database, 'get');
    await ring(Array<PeerId>(256).fill(ANN));
    expect(get.mock.calls.flat(2).filter((key) => key === `p/${ANN}`)).toHaveLength(1);
  });

  test('another instance repeats the push of one that died', async () => {
    push.answer = never;
    await register();
    await ring();
    await atOnce(keeper, () => push.sent.length === 1);
    keeper.running.close();
    other.timers.advance(15_000);
    await atOnce(other, () => push.sent.length === 2);
    expect(push.take()).toEqual(['ann', 'ann']);
  });

  test('a service that never answers gets a bounded number of requests, and holds up nothing else', async () => {
    push.answer = (to) => (to === 'slow' ? never() : { outcome: 'sent' });
    const slow = Array.from({ length: MAX_SENDING + 8 }, (_, at) => peer(3, at));
    await Promise.all([register(), ...slow.map((device) => register({ target: targetOf('slow', 'b') }, device))]);
    await ring(slow);
    await atOnce(keeper, () => push.sent.length >= MAX_SENDING);
    expect([await ring(), await keeper.put(BOB)]).toEqual([undefined, undefined]);
    await atOnce(
      keeper,
      () => push.sent.some(({ to }) => to === 'ann') && keeper.running.gauges.push!.outcomes.sent > 0,
    );
    expect(push.sent).toHaveLength(MAX_SENDING + 1);
  });

  test('an endpoint that is gone is refused at the next visit, and a new one is taken', async () => {
    push.answer = () => ({ outcome: 'gone' });
    await register();
    await ring();
    await sent(1);
    expect([await register({ hasSeen: true }), await register({ target: targetOf('new') })]).toEqual([
      'gone',
      undefined,
    ]);
  });

  test('a push survives a failure of the database, and an entry of the index without a record goes', async () => {
    await keeper.database.commit({ ...ALWAYS, puts: [[`q/a/${'0'.repeat(16)}/${BOB}`, NONE]] });
    await register();
    await ring();
    jest.spyOn(keeper.database, 'range').mockRejectedValueOnce(new Error('away'));
    await atOnce(keeper, () => keeper.running.gauges.failures > 0);
    keeper.timers.advance(5_000);
    await atOnce(keeper, () => push.sent.length > 0 && keeper.running.gauges.push!.sending === 0);
    expect(await entriesUnder(keeper.database, 'q/')).toEqual([]);
  });
}

function registrations(): void {
  test('a bad registration or request is refused', async () => {
    const bad = [
      { target: targetOf('x'.repeat(2_048)) },
      { target: { ...HIDDEN.target, auth: '' } },
      { blocked: [ANN] },
    ];
    for (const given of bad) expect(await register(given)).toBe('bad-form');
    expect(await ring(Array<PeerId>(257).fill(ANN))).toBe('bad-form');
    expect(await register({ target: targetOf('ann', 'c') })).toBe('unknown-service');
    expect([keeper.bytes, ...keeper.reported]).toEqual([0, 'unknown-push-service']);
  });

  test('registrations count against the store, and a full one still renews them', async () => {
    await keeper.start({ ...SIZES, maxBytes: 1_000 }, push);
    expect([await register(), await register({}, BOB), await register()]).toEqual([undefined, 'full', undefined]);
  });

  test.each([
    [64, undefined, 1],
    [65, 'full', 0],
  ])('a full store never rings for a device among %i newly blocked ones', async (length, refusal, left) => {
    await keeper.start({ ...SIZES, maxBytes: 1_000 }, push);
    await register();
    const blocked = Array.from({ length }, (_, at) => (at === 0 ? BOB.slice(0, 10) : `${at}`.padStart(10, 'f')));
    const answer = await register({ blocked });
    await ring();
    expect(await entriesUnder(keeper.database, 'q/')).toEqual([]);
    expect([answer, (await entriesUnder(keeper.database, 'p/')).length]).toEqual([refusal, left]);
  });

  test('a registration expires, goes with `forget`, and can be deleted, also at a keeper without push', async () => {
    await register({}, peer(3));
    await keeper.passDays(300);
    for (const device of [ANN, BOB]) await register({}, device);
    await keeper.start();
    expect([await register(), await ring()]).toEqual(['forbidden', 'forbidden']);
    await keeper.passDays(101);
    expect(keeper.running.gauges.registrations).toBe(2);
    expect((await keeper.running.forget(ANN)).bytes).toBeGreaterThan(512);
    await keeper.poke(BOB, 'push-register', null);
    expect(keeper.running.gauges).toMatchObject({ registrations: 0, bytes: 0 });
  });

  test('registrations move with the store to another database', async () => {
    const source = await new Instance((await openEmbedded()).database).start(SIZES, push);
    await register({}, ANN, source);
    source.running.close();
    await copyDatabase(source.database, 'source', keeper.database, {});
    await ring();
    await sent(1);
    expect(push.take()).toEqual(['ann']);
  });
}
