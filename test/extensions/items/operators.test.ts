/** Items that wait in `outgoing` and `incoming`. */
import { describe, expect, test } from '@jest/globals';
import { EventEmitter } from 'node:events';
import { delayWhen, identity, map, mergeMap, NEVER, Subject, take } from 'rxjs';
import { withGossip, type Agent } from '../../../src/index.ts';
import { MAX_WITHDRAWALS } from '../../../src/wrapper/intercept/withdrawals.ts';
import { Circles, eventsOf } from './circles.ts';
import { marks, schemas, type Setup } from './lenders.ts';

describe('a withdrawal beats the earlier edits in `outgoing`, and no later one', () => {
  const gate = new Subject<void>();
  const waiting: NonNullable<Setup['outgoing']> = delayWhen(() => gate);
  const untraced: NonNullable<Setup['outgoing']> = mergeMap(({ mark, data }) =>
    gate.pipe(
      take(1),
      map(() => ({ mark, data }) as never),
    ),
  );

  test.each([
    ['of known origin', waiting],
    ['of unknown origin', untraced],
  ])('for outputs %s', async (_, outgoing) => {
    const town = new Circles();
    const agent: Agent = {
      onPoke: () => [marks.invent('offer', { id: 'd', what: 'd' }), marks.withdraw('offer', 'd')],
    };
    const ann = await town.lender('Ann', { outgoing, agent });
    for (const id of 'abc') await ann.post(id);
    for (const id of 'ab') await ann.app.withdraw('offer', id);
    await ann.post('b', 'again');
    await ann.app.poke('both', null);
    gate.next();
    await town.settle();
    expect(ann.shown).toEqual(['again', 'c']);
  });

  test.each([
    ['known', waiting],
    ['unknown', untraced],
  ])('once it is forgotten, for outputs of %s origin', async (_, outgoing) => {
    const town = new Circles();
    const onPoke = () => Array.from({ length: MAX_WITHDRAWALS }, (_, key) => marks.withdraw('offer', String(key)));
    const ann = await town.lender('Ann', { outgoing, agent: { onPoke } });
    await ann.post('early');
    await ann.app.withdraw('offer', 'early');
    await ann.app.poke('many', null);
    await ann.post('late');
    gate.next();
    await town.settle();
    expect([ann.shown, eventsOf(ann, 'operator-dropped')]).toMatchObject([
      ['late'],
      [{ value: [{ data: { id: 'early' } }] }],
    ]);
  });

  test('for the events of a target, when nothing is awaited', async () => {
    const [town, shop] = [new Circles(), new EventEmitter()];
    const app = await (
      await town.node('Ann')
    ).run('lend', withGossip(shop, { events: schemas, outgoing: delayWhen(() => gate) }));
    shop.emit('offer', { id: 'a', what: 'before' });
    for (const id of 'ab') void app.withdraw('offer', id);
    shop.emit('offer', { id: 'b', what: 'after' });
    gate.next();
    await town.settle();
    expect(app.items('offer').map(({ data }) => data.what)).toEqual(['after']);
  });
});

test('events and calls of `publish` enter `outgoing` in their order, when nothing is awaited', async () => {
  const [town, shop, gate] = [new Circles(), new EventEmitter(), new Subject<void>()];
  const node = await town.node('Ann');
  const app = await node.run('lend', withGossip(shop, { events: { line: String }, outgoing: delayWhen(() => gate) }));
  const lines: unknown[] = [];
  app.published$.subscribe(({ data }) => lines.push(data));
  for (const text of 'aBcdEf') void (text < 'a' ? app.publish('line', text) : shop.emit('line', text));
  await town.settle();
  gate.next();
  await town.settle();
  expect(lines.join('')).toBe('aBcdEf');
});

async function withIncoming(incoming: NonNullable<Setup['incoming']>) {
  const town = new Circles();
  const handled: string[] = [];
  const agent: Agent = { onAgent: (_, sign) => void (sign.type === 'fact' && handled.push(sign.mark)) };
  const [ann, bob] = [await town.lender('Ann'), await town.lender('Bob', { incoming, agent })];
  await town.befriend(ann, bob);
  for (const one of [ann, bob]) await one.post(one.name);
  await town.settle();
  await ann.app.reply(ann.item('Bob').address, 'answer', 'Mine?');
  await town.settle();
  await town.stop(ann);
  return { town, bob, handled };
}

test('an item and a reply that waited in `incoming` at a close enter it again, and are handled once', async () => {
  const { town, bob, handled } = await withIncoming(delayWhen(() => NEVER));
  for (let starts = 0; starts < 2; starts += 1) await town.update(bob, { incoming: identity });
  expect([bob.shown, bob.letters, handled]).toEqual([['Ann', 'Bob'], ['Mine?'], ['offer', 'answer']]);
});

test('`incoming` may emit an instance of a class, which is listed after a restart, and handled once', async () => {
  class Card {
    readonly id = 'card';
    readonly at = new Date(0);
  }
  const { town, bob, handled } = await withIncoming(map((message) => ({ ...message, data: new Card() as never })));
  const listed = () => [bob.item('card').data, ...bob.letters];
  expect(listed()).toStrictEqual([new Card(), new Card()]);
  await town.update(bob, {});
  expect([listed(), handled]).toStrictEqual([
    [new Card(), new Card()],
    ['offer', 'answer'],
  ]);
});
