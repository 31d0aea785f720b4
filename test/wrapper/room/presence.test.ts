import { describe, expect, jest, test } from '@jest/globals';
import { firstValueFrom } from 'rxjs';
import * as z from 'zod';
import { withGossip } from '../../../src/gossip.ts';
import { Presence } from '../../../src/wrapper/room/presence.ts';
import { SetClock } from '../../support/clock.ts';
import { befriend, newRemains } from '../../support/core-nodes.ts';
import { AMONG_FRIENDS, farFrom, Venue } from './guests.ts';

describe('in a room', () => {
  test('all list a newcomer within two seconds, and only the one who has gone leaves', async () => {
    const venue = new Venue();
    const guests = await venue.fill(9);
    for (const { changes } of guests) changes.length = 0;
    const cat = await venue.enter('cat');
    await venue.pass(2_000);
    expect(cat.names()).toBe('cat m0 m1 m2 m3 m4 m5 m6 m7 m8');
    expect(cat.all[0]).toEqual({ id: cat.id, value: { name: 'cat' }, isMe: true });
    expect(guests.map(({ changes }) => changes.join())).toEqual(Array(9).fill('+cat'));
    await cat.close();
    await venue.pass(8_000);
    expect(guests.map(({ changes }) => changes.join())).toEqual(Array(9).fill('+cat,-cat'));
  });

  test('the last of a burst of values arrives, without the fields that the schema lacks', async () => {
    const venue = new Venue();
    const [ann, bob] = await venue.fill(2);
    for (let x = 1; x <= 100; x += 1) await ann!.app.present({ name: 'ann', x, secret: 1 } as never);
    expect(ann!.all[0]!.value).toEqual({ name: 'ann', x: 100 });
    await venue.pass(250);
    expect(bob!.all[1]).toEqual({ id: ann!.id, value: { name: 'ann', x: 100 } });
  });

  test('clocks that are hours apart, and one that jumps, change no list', async () => {
    const venue = new Venue();
    const clocks = [-3_600_000, 3_600_000].map((ms) => Object.assign(new SetClock(venue.clock), { ms }));
    for (const clock of clocks) clock.jump(clock.ms);
    const ann = await venue.enter('ann', { node: { clock: clocks[0]! } });
    const bob = await venue.enter('bob', { node: { clock: clocks[1]! } });
    await venue.pass(3_000);
    clocks[1]!.jump(-600_000);
    await bob.app.present({ name: 'rob' });
    await venue.pass(8_000);
    expect([ann.names(), ann.changes, bob.names()]).toEqual(['ann rob', ['+ann', '+bob'], 'ann rob']);
    await Promise.all([ann.close(), bob.close()]);
  });

  test('a quick restart is no leaving', async () => {
    const venue = new Venue();
    const [ann, bob] = await venue.fill(2);
    await bob!.close();
    await venue.enter('bob', { remains: bob!.node.remains });
    await venue.pass(10_000);
    expect([ann!.names(), ann!.changes]).toEqual(['bob m0', ['+m0', '+m1']]);
  });

  test('a member who has lost its disk, but not its key, is listed with its new value', async () => {
    const venue = new Venue();
    const [ann] = await venue.fill(1);
    let { remains } = (await venue.enter('old')).node;
    for (const name of ['first', 'second', 'third', 'fourth', 'new']) {
      if (name === 'new') remains = { ...remains, store: newRemains(name).store };
      const cat = await venue.enter(name, name === 'first' ? {} : { remains });
      remains = cat.node.remains;
      await venue.pass(3_000);
      expect(ann!.names()).toBe(['m0', name, 'old'].sort().join(' '));
      await cat.close();
    }
  });

  test('a blocked member leaves the list at once, and others go on seeing her', async () => {
    const venue = new Venue();
    const guests = await venue.fill(9);
    const [ann, far] = [guests[0]!, farFrom(guests[0]!, guests)];
    await ann.node.pals.block(far.id);
    await venue.pass(0);
    expect(ann.all.map(({ id }) => id)).not.toContain(far.id);
    await venue.pass(8_000);
    expect(guests.map(({ all }) => all.length)).toEqual([8, 9, 9, 9, 9, 9, 9, 9, 9]);
  });

  test('a member with `hops: 0` is not listed, until she sends again', async () => {
    const venue = new Venue();
    const [ann, bob] = await venue.fill(2);
    await bob!.app.configure({ hops: 0 });
    await bob!.app.present({ name: 'paused' });
    await venue.pass(7_000);
    expect([ann!.names(), ann!.changes]).toEqual(['m0', ['+m0', '+m1', '-m1']]);
    await bob!.app.configure({ hops: 15 });
    await venue.pass(2_000);
    expect(ann!.names()).toBe('m0 paused');
  });
});

describe('among friends', () => {
  test('each lists its own friends alone, whatever `hops` says, and a block ends that on both sides', async () => {
    const venue = new Venue();
    const [ann, bob, cat] = [await venue.friend('ann'), await venue.friend('bob'), await venue.friend('cat')];
    for (const one of [ann, cat]) await befriend(bob.node, one.node);
    await venue.pass(1_000);
    expect([ann, bob, cat].map((one) => one.names())).toEqual(['ann bob', 'ann bob cat', 'bob cat']);
    await bob.node.pals.block(cat.id);
    await venue.pass(6_000);
    expect([bob.names(), cat.names()]).toEqual(['ann bob', 'cat']);
  });

  test('a friend in a room shows no stranger the friend who is not, and the room sees her once she opens her app', async () => {
    const venue = new Venue();
    const [stranger, bob] = await venue.fill(2);
    const ann = await venue.friend('ann');
    await befriend(ann.node, bob!.node);
    await venue.pass(3_000);
    expect([stranger!.names(), bob!.names(), ann.names()]).toEqual(['m0 m1', 'ann m0 m1', 'ann m1']);
    await ann.app.configure({ hear: 'anybody', tell: 'anybody' });
    await venue.pass(3_000);
    expect([stranger!.names(), ann.names()]).toEqual(['ann m0 m1', 'ann m0 m1']);
    await ann.app.configure(AMONG_FRIENDS);
    await ann.app.present({ name: 'private' });
    await venue.pass(7_000);
    expect([stranger!.changes, bob!.names()]).toEqual([['+m0', '+m1', '+ann', '-ann'], 'm0 m1 private']);
  });

  test('a friend whom `tell` admits later is listed then', async () => {
    const venue = new Venue();
    const [ann, bob] = [await venue.friend('ann', { app: { tell: { label: 'close' } } }), await venue.friend('bob')];
    await befriend(ann.node, bob.node);
    await venue.pass(1_000);
    expect([ann.names(), bob.names()]).toEqual(['ann', 'bob']);
    await ann.app.configure({ tell: 'mutuals' });
    await venue.pass(1_000);
    expect([ann.names(), bob.names()]).toEqual(['ann bob', 'ann bob']);
  });
});

describe('mistakes', () => {
  test('a value that does not fit, or is too large, is refused, and the last one stays', async () => {
    const ann = await new Venue().enter('ann');
    await expect(ann.app.present({ name: 1 } as never)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
    await expect(ann.app.present({ name: 'a'.repeat(1_024) })).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
    expect(ann.names()).toBe('ann');
  });

  test('a member whose value the schema refuses is reported, and not listed', async () => {
    const venue = new Venue();
    const [ann, bob] = await venue.fill(2);
    await bob!.app.close();
    const options = { events: { other: z.string() }, presence: z.number(), hear: 'anybody', tell: 'anybody' } as const;
    await (await bob!.node.run('room', withGossip({}, options))).present(5);
    await venue.pass(17_000);
    expect(ann!.names()).toBe('m0');
    expect(ann!.events).toContainEqual(expect.objectContaining({ name: 'invalid-data', peer: bob!.id }));
  });

  test('`present` and `members$` name the missing option', async () => {
    const { node } = await new Venue().enter('ann');
    const app = await node.run('plain', withGossip({}, { events: { line: z.string() } }));
    const error = { code: 'HEARSAY_BAD_CONFIG', field: 'presence' };
    await expect(app.present({} as never)).rejects.toMatchObject(error);
    await expect(firstValueFrom(app.members$)).rejects.toMatchObject(error);
    expect(() => withGossip({}, { events: { line: z.string() }, presence: true as never })).toThrow(/`presence`/);
  });
});

test('while several members move, each link carries one message in 50 ms, and the last values arrive', async () => {
  const venue = new Venue();
  const guests = await venue.fill(5);
  const move = async (steps: number): Promise<void> => {
    for (let x = 0; x < steps; x += 1) {
      await guests[x % 5]!.app.present({ name: 'mover', x });
      await venue.pass(10, 10);
    }
  };
  await move(10);
  const heard = jest.spyOn(Presence.prototype, 'heard');
  await move(100);
  const links = guests.flatMap(({ app }) => app.status.online).length;
  expect(heard.mock.calls.length).toBeLessThanOrEqual(links * 21);
  heard.mockRestore();
  await venue.pass(300, 50);
  for (const { all } of guests) expect(all.map(({ value }) => value.x).sort()).toEqual([95, 96, 97, 98, 99]);
});
