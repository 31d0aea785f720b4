import { expect, test } from '@jest/globals';
import { EventEmitter } from 'node:events';
import {
  defineMarks,
  withGossip,
  type EventMarks,
  type EventSchemas,
  type GossipEvents,
  type MarkSchemas,
  type Marks,
  type GossipApp,
  type Item,
} from '../../../src/index.ts';
import { marks, schemas, Town } from './lenders.ts';

test('items and replies have the types of their schemas, in both forms', async () => {
  const node = await new Town().node('Ann');
  const byMarks = await node.run('marks', withGossip({}, { marks }));
  const byEvents = await node.run('events', withGossip(new EventEmitter(), { events: schemas }));
  for (const app of [byMarks, byEvents]) await app.publish('offer', { id: 'a', what: 'Rake' });
  const all: readonly Item<{ what: string }>[] = [...byMarks.items('offer'), ...byEvents.items('offer')];
  const texts: readonly string[] = byEvents.replies().map(({ data }) => data);
  expect([all.map(({ data }) => data.what), texts]).toEqual([['Rake', 'Rake'], []]);
  // @ts-expect-error -- The mark has no key.
  expect(() => byEvents.items('answer')).toThrow();
  // @ts-expect-error -- An answer is text.
  await expect(byMarks.reply(all[0]!.address, 'answer', 1)).rejects.toThrow();
});

test('an app with or without keyed marks is still a `GossipApp`', async () => {
  const node = await new Town().node('Ann');
  const apps: GossipApp[] = [
    await node.run('keyed', withGossip({}, { marks })),
    await node.run('plain', withGossip({}, { marks: defineMarks({ line: String }) })),
  ];
  expect(apps.map(({ name }) => name)).toEqual(['keyed', 'plain']);
});

test('`audience` takes the type of its schema beside plain schemas, and leaves the other types as they are', async () => {
  const node = await new Town().node('Ann');
  const { offer, answer } = schemas;
  const given = defineMarks({ answer, offer: { ...offer, audience: ({ what }) => ({ hops: what.length }) } });
  const byMarks = await node.run('marks', withGossip({}, { marks: given }));
  const byEvents = await node.run(
    'events',
    withGossip(new EventEmitter(), {
      events: { answer, offer: { ...offer, audience: ({ what }) => ({ hops: what.length }) } },
    }),
  );
  const all: readonly Item<{ what: string }>[] = [...byMarks.items('offer'), ...byEvents.items('offer')];
  expect(all).toEqual([]);
});

test('tables whose types are generic or unknown are still accepted', () => {
  const define = <S extends MarkSchemas>(given: S): Marks<S> => defineMarks(given);
  const wrap = (events: EventSchemas): GossipEvents<EventMarks<EventSchemas>> =>
    withGossip(new EventEmitter(), { events });
  const share = <E extends EventSchemas>(events: E): GossipEvents<EventMarks<E>> =>
    withGossip(new EventEmitter() as never, { events });
  expect(share(schemas)).toBeDefined();
  expect([define(schemas).names.length, typeof wrap(schemas)]).toEqual([3, 'object']);
});
