/** The work that a group spares for a message or a heartbeat, and the checks that it must not spare. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { primitives } from '../../../../src/base/crypto/index.ts';
import { HearsayError } from '../../../../src/base/errors.ts';
import { FailureDetector } from '../../../../src/extensions/groups/presence/failure-detector.ts';
import { Keyring, linkTo } from '../../../../src/extensions/groups/keys/keyring.ts';
import { SavedValuesView } from '../../../../src/runtime/common/saved-values-view.ts';
import { Broadcast } from '../../../../src/extensions/groups/broadcast/broadcast.ts';
import { DurableValues } from '../../../../src/extensions/groups/broadcast/durable-values.ts';
import { Circle, CircleOfV2, NOW, type Member } from '../support/circle.ts';
import { idOf } from '../support/members.ts';
import { Timed } from '../support/timed.ts';
import { LocalAuthor } from '../../../../src/extensions/groups/core/local-author.ts';
import { signedMessage } from '../support/signed-messages.ts';

afterEach(() => void jest.restoreAllMocks());

const outcomesOf = async (sends: readonly Promise<void>[]): Promise<unknown[]> =>
  (await Promise.allSettled(sends)).map((one) =>
    one.status === 'fulfilled' ? 'sent' : (one.reason as { code: string }).code,
  );

describe('the sends of one turn', () => {
  test('are one commit, and keep their position before a later call', async () => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob');
    const commit = jest.spyOn(DurableValues.prototype, 'commit');
    const texts = Array.from({ length: 100 }, (_, i) => `${i}`);
    const seen: unknown[] = [];
    ann.trip.messages$.subscribe(({ data }) => seen.push(data));
    await world.until(
      Promise.all([...texts.map((text) => ann.trip.send(text)), ann.trip.send('now', { ephemeral: true })]),
    );
    await world.settle(1_000);
    const stored = commit.mock.calls.filter(([changes]) => changes.some(({ key }) => key.startsWith('m/')));
    expect(stored.map(([changes]) => changes.length)).toEqual([100, 100]);
    expect([seen, bob.texts]).toEqual([[...texts, 'now'], texts]);
  });

  test('all reach `messages$` if they are more than the log holds', async () => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob');
    const texts = Array.from({ length: 30 }, (_, i) => `${i}`);
    const seen: unknown[][] = [[], []];
    for (const [i, { node, trip }] of [ann, bob].entries()) {
      await world.until(node.group('trip', { retention: { messages: 10 } }));
      trip.messages$.subscribe(({ data }) => seen[i]!.push(data));
    }
    await world.until(Promise.all(texts.map((text) => ann.trip.send(text))));
    await world.settle(1_000);
    expect([...seen, ann.texts, bob.texts]).toEqual([texts, texts, texts.slice(20), texts.slice(20)]);
  });

  test('keep their receipts if the node closes at once', async () => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob');
    await world.until(ann.trip.send('hello'));
    await world.settle(600);
    await bob.stop();
    await ann.stop();
    await ann.start();
    expect(ann.trip.history.map(({ reached }) => reached)).toEqual([[bob.id]]);
  });

  test('succeed or fail one by one if the disk has no room for one of them', async () => {
    const world = new Timed();
    const [ann, bob] = await world.group('Ann', 'Bob');
    const full = new HearsayError('HEARSAY_TOO_LARGE', { field: 'save', message: 'No room.' });
    jest.spyOn(SavedValuesView.prototype, 'check').mockImplementation((changes) => {
      if (changes.some(({ value }) => value !== undefined && value.length > 5_000)) throw full;
    });
    const sends = ['one', 'x'.repeat(5_000), 'two'].map((text) => ann.trip.send(text));
    expect(await world.until(outcomesOf(sends))).toEqual(['sent', 'HEARSAY_TOO_LARGE', 'sent']);
    await world.settle(1_000);
    expect([ann.texts, bob.texts, bob.eventNames]).toEqual([['one', 'two'], ['one', 'two'], []]);
  });

  test('count one by one against `limits.maxQueuedEvents`', async () => {
    const world = new Timed();
    const ann = await world.device('Ann', { limits: { maxQueuedEvents: 16 } });
    const trip = await ann.open();
    await world.settle(1_000);
    const outcomes = await world.until(outcomesOf(Array.from({ length: 18 }, (_, i) => trip.send(i))));
    expect(outcomes).toEqual([...Array<string>(16).fill('sent'), 'HEARSAY_OVERLOADED', 'HEARSAY_OVERLOADED']);
    await world.until(trip.send('later'));
  });
});

test('a receipt takes no poke between current members, and one that waits outlives the link', async () => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  await world.settle();
  const tell = jest.spyOn(Broadcast.prototype, 'unicast');
  await world.until(ann.trip.send('one'));
  await world.settle(200);
  expect([ann.trip.history[0]!.reached!.length, tell.mock.calls.length]).toEqual([2, 0]);
  // The second receipt waits for a frame, and the link ends first.
  await world.until(ann.trip.send('two'));
  await world.settle(100);
  expect(bob.texts).toEqual(['one', 'two']);
  const got = jest.spyOn(LocalAuthor.prototype, 'sendReceipts');
  world.network.cut('host-0', 'host-1');
  await world.settle(2_000);
  expect(got.mock.calls).toEqual([[[ann.id]]]);
  expect([...ann.trip.history[1]!.reached!].sort()).toEqual([bob.id, cat.id].sort());
});

test('a Receipt record counts only if it comes from a member', () => {
  const [ann, bob] = new Circle('Ann', 'Bob').members as [Member, Member];
  ann.act((core) => core.neighbours.receiveReceipt(idOf(9), [0, 50]));
  expect(ann.core.author.past.number).toBe(0);
  const { updates: news } = ann.core.during(NOW, () => ann.core.neighbours.receiveReceipt(bob.identity.id, [0, 50]));
  expect(news).toContainEqual({ type: 'now', message: expect.objectContaining({ kind: 'got' }) });
  expect(ann.core.author.past.number).toBe(50);
});

test.each([
  { mark: 'now', from: 'its author', isTaken: true },
  { mark: 'now', from: 'a relay', isTaken: false },
  { mark: 'said', from: 'its author', isTaken: false },
] as const)('a `$mark` with a wrong signature from $from is taken: $isTaken', ({ mark, from, isTaken }) => {
  const circle = new Circle('Ann', 'Bob', 'Cat');
  const [ann, bob, cat] = circle.members as [Member, Member, Member];
  const bytes =
    mark === 'now'
      ? bob.sign(['typing', circle.nowMs + 1, null], 'ephemeral')
      : signedMessage(bob.identity, bob.credentials, { number: 1, at: NOW, data: 'hi' });
  bytes[40]! ^= 1;
  const sealed = new Keyring(circle.secret, circle.rules).seal(mark, bytes)!;
  const { id } = (from === 'a relay' ? cat : bob).identity;
  const { updates: news } = ann.core.during(circle.nowMs, () => ann.core.broadcasts.receive(mark, sealed, id));
  expect(news.length > 0).toBe(isTaken);
});

test('a receiver hashes each message of a run once, and still notices a run that does not fit the one before', () => {
  const circle = new CircleOfV2('Ann', 'Bob');
  const [ann, bob] = circle.members as [Member, Member];
  const ring = new Keyring(circle.secret, circle.rules);
  const hear = (from: number, before: Uint8Array | undefined): readonly string[] => {
    const run = Array.from(
      { length: 10 },
      (_, i) => (before = bob.sign([from + i, NOW, 'hi', linkTo(before), from + i])),
    );
    const sealed = run.map((bytes) => ring.seal('said', bytes));
    const { updates: news } = ann.core.during(NOW, () => ann.core.broadcasts.receiveBatch(sealed));
    return news.flatMap((one) => (one.type === 'event' ? one.event.name : []));
  };
  const hash = jest.spyOn(primitives(), 'sha256Hex');
  expect([hear(1, undefined), hash.mock.calls.length]).toEqual([[], 9]);
  expect(hear(11, Uint8Array.of(1))).toEqual(['two-faced']);
});

describe('a routine heartbeat', () => {
  /** The hops of all heartbeats within some time. */
  async function hopsIn(world: Timed, run: () => Promise<unknown>): Promise<Set<number | undefined>> {
    const publish = jest.spyOn(Broadcast.prototype, 'publish');
    await world.until(run());
    const hops = new Set(publish.mock.calls.map(([, , given]) => given));
    publish.mockRestore();
    return hops;
  }

  test('is not relayed while all members are neighbours. A new status is, and so is all else', async () => {
    const world = new Timed();
    const [ann, , cat] = await world.group('Ann', 'Bob', 'Cat');
    const wait = (ms: number) => () => new Promise<void>((resolve) => world.time.clockOf(0).after(ms, resolve));
    await world.settle();
    expect(await hopsIn(world, wait(30_000))).toEqual(new Set([0]));
    for (let i = 0; i < 10; i += 1) {
      await world.settle(7_000);
      expect(await hopsIn(world, () => ann.trip.show(i))).toContain(undefined);
    }
    await cat.stop();
    await world.settle();
    expect(await hopsIn(world, wait(70_000))).toEqual(new Set([undefined]));
  });

  test('is no answer to a device that asks, however recent it is', () => {
    const [ann, bob] = [idOf(1), idOf(2)];
    const presence = new FailureDetector(ann);
    const asks = (nowMs: number): boolean => presence.receive(bob, { nextMs: 60_000, asks: [ann] }, nowMs);
    presence.next(true, NOW);
    expect(presence.next(false, NOW + 10_000).isRoutine).toBe(true);
    expect(asks(NOW + 10_100)).toBe(true);
    presence.next(false, NOW + 10_100);
    expect([asks(NOW + 10_200), asks(NOW + 19_000)]).toEqual([false, true]);
    expect(presence.next(false, NOW + 19_000).isRoutine).toBe(false);
  });
});
