/** The rules for outboxes, bodies and introductions, on two instances with one database. */
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../../src/base/ids.ts';
import {
  bodyIdOf,
  digestOf,
  MAX_FOLLOWED,
  MAX_INTRODUCTIONS,
  outboxIdOf,
  type OutboxWrite,
} from '../../../../../src/extensions/keepers/outbox-wire.ts';
import { FILE_CHAIN, type KeeperStoreState } from '../../../../../src/extensions/keepers/wire.ts';
import { fromHex } from '../../../../support/vectors.ts';
import { CHAIN } from '../fixtures/items.ts';
import { until } from '../../../../support/until.ts';
import { ANN, BOB, ITEM, NONE, peer, type Instance } from './harness.ts';

const proof = new Uint8Array(32);
const OUTBOX = outboxIdOf(ANN, proof);
const BODY = { shelf: bodyIdOf(new Uint8Array(16)), chain: FILE_CHAIN, proof: undefined };

function write(keeper: Instance, given: Partial<OutboxWrite>, src: PeerId = ANN): Promise<string | undefined> {
  const usual = { shelf: OUTBOX, proof, chain: CHAIN, after: null, mark: 'a', items: [[5, ITEM]] };
  return keeper.poke(src, 'outbox-write', { ...usual, ...given });
}

async function lengths(keeper: Instance, shelf = OUTBOX, chain = CHAIN): Promise<number[]> {
  const facts = await keeper.watch(`/shelf/${shelf}/${chain}/0`, BOB);
  await keeper.poke(BOB, 'took', []);
  return facts.flatMap(({ mark, data }) => (mark === 'item' ? (data as Uint8Array).length : []));
}

const introduce = (keeper: Instance, to: PeerId, length = 1, src = ANN) =>
  keeper.poke(src, 'outbox-introduce', { to, bytes: new Uint8Array(length) });

export function outboxes(instances: () => readonly [Instance, Instance]): void {
  ownership(instances);
  room(instances);
  following(instances);
}

function ownership(instances: () => readonly [Instance, Instance]): void {
  test('only its owner writes to an outbox, also before it exists, and no request of groups changes it', async () => {
    const [keeper] = instances();
    expect([await write(keeper, {}, BOB), await write(keeper, { proof: undefined })]).toEqual([
      'not-yours',
      'not-yours',
    ]);
    expect(await keeper.put(BOB, { shelf: OUTBOX })).toBe('not-yours');
    expect([await write(keeper, {}), await write(keeper, { items: [] }, BOB)]).toEqual([undefined, 'not-yours']);
    for (const mark of ['close', 'hold']) expect(await keeper.poke(BOB, mark, OUTBOX)).toBe('not-yours');
    await keeper.poke(BOB, 'release', OUTBOX);
    expect(await lengths(keeper)).toEqual([ITEM.length]);
  });

  test('only its uploader changes or releases a body', async () => {
    const [keeper] = instances();
    await write(keeper, { ...BODY, items: [[1, ITEM]] });
    expect(await write(keeper, { ...BODY, items: [] }, BOB)).toBe('not-yours');
    await keeper.poke(BOB, 'release', BODY.shelf);
    expect(await lengths(keeper, BODY.shelf, FILE_CHAIN)).toEqual([ITEM.length]);
    await keeper.poke(ANN, 'release', BODY.shelf);
    expect(keeper.bytes).toBe(0);
  });

  test('a write that does not follow the mark, or has its items out of order, changes nothing', async () => {
    const [keeper, other] = instances();
    await write(keeper, {});
    expect(await write(other, { after: 'b', items: [[5, NONE]] })).toBe('behind');
    expect(await write(other, { after: 'a', items: [6, 5].map((number) => [number, NONE]) })).toBe('bad-form');
    expect(await write(other, { shelf: 'a'.repeat(32) })).toBe('bad-form');
    expect(await lengths(other)).toEqual([ITEM.length]);
  });
}

function room(instances: () => readonly [Instance, Instance]): void {
  test('replaced and deleted items go at once, and so does an outbox with its last chain', async () => {
    const [keeper] = instances();
    await write(keeper, { items: [5, 7, 9].map((number) => [number, ITEM]) });
    const { bytes } = keeper;
    await write(keeper, {
      after: 'a',
      items: [
        [5, NONE],
        [7, new Uint8Array(10)],
      ],
    });
    expect([await lengths(keeper), bytes - keeper.bytes]).toEqual([[10, 9_000], 2 * 9_000 + 128 - 10]);
    expect(keeper.running.gauges).toMatchObject({ outboxes: 1, outboxBytes: keeper.bytes });
    await write(keeper, { mark: '', items: [] });
    expect(keeper.running.gauges).toMatchObject({ outboxes: 0, outboxBytes: 0, bytes: 0 });
  });

  test('an outbox warns at 80 % of the quota, is refused beyond it, and can always shrink', async () => {
    const [keeper] = instances();
    const add = (number: number, item: Uint8Array = ITEM) => write(keeper, { after: 'a', items: [[number, item]] });
    const nearLimit = async () => ((await keeper.watch(`/shelf/${OUTBOX}`))[0]!.data as KeeperStoreState).nearLimit;
    await write(keeper, { items: [] });
    for (let number = 1; number <= 8; number += 1) await add(number);
    expect(await nearLimit()).toBeUndefined();
    expect([await add(9), await nearLimit()]).toEqual([undefined, 100_000]);
    expect([await add(10), await add(11), await add(1, NONE), await add(11)]).toEqual([
      undefined,
      'full',
      undefined,
      undefined,
    ]);
  });

  test('the operator forgets an outbox with its bodies', async () => {
    const [keeper, other] = instances();
    await write(keeper, {});
    await write(keeper, { ...BODY, items: [[1, ITEM]] });
    expect(await other.running.forget(ANN)).toMatchObject({ stores: 2 });
    expect([await lengths(keeper), await lengths(keeper, BODY.shelf, FILE_CHAIN)]).toEqual([[], []]);
  });

  test('introductions have their own allowance, and displace no box of a group', async () => {
    const [keeper] = instances();
    await keeper.start({ maxBytes: 10_000_000, quotaBytes: 100_000, days: 400 });
    await keeper.post(ANN, BOB);
    for (let number = 0; number < MAX_INTRODUCTIONS; number += 1) await introduce(keeper, peer(2, number));
    expect([await introduce(keeper, peer(3)), await introduce(keeper, BOB, 2)]).toEqual(['full', undefined]);
    expect([await keeper.boxes(BOB), await keeper.count(`/letters/o${BOB}`, 'letter', BOB)]).toEqual([1, 1]);
    await expect(keeper.watch(`/letters/o${BOB}`, ANN)).rejects.toThrow('no-such-path');
  }, 120_000);
}

function following(instances: () => readonly [Instance, Instance]): void {
  const entry = (id: string, chains = {}) => fromHex(id + digestOf(chains));

  test('a follower hears only of what it does not know, also from another instance', async () => {
    const [keeper, other] = instances();
    await write(keeper, {});
    const facts = await other.watch('/outboxes', BOB);
    await other.poke(BOB, 'outbox-follow', Buffer.concat([entry(OUTBOX, { [CHAIN]: 5 }), entry('6f'.repeat(16))]));
    expect(facts.map(({ mark }) => mark)).toEqual(['waiting']);
    await write(keeper, { after: 'a', items: [[8, ITEM]] });
    other.hint(`/shelf/${OUTBOX}`);
    await until(() => facts.length > 1);
    expect(facts.slice(1)).toEqual([{ mark: 'outbox', data: { id: OUTBOX, chains: { [CHAIN]: 8 } } }]);
  });

  test('a device follows a bounded number of outboxes, and none without its subscription', async () => {
    const [keeper] = instances();
    const many = Array.from({ length: MAX_FOLLOWED }, (_, at) => entry(at.toString(16).padStart(32, '0')));
    expect(await keeper.poke(BOB, 'outbox-follow', entry(OUTBOX))).toBe('forbidden');
    await keeper.watch('/outboxes', BOB);
    expect(await keeper.poke(BOB, 'outbox-follow', Buffer.concat(many))).toBeUndefined();
    expect(await keeper.poke(BOB, 'outbox-follow', entry(OUTBOX))).toBe('full');
  });
}
