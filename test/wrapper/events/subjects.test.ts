/** A plain Subject drops what nobody observes, so hearsay keeps such events, as for an emitter. */
import { expect, test } from '@jest/globals';
import { ReplaySubject, Subject } from 'rxjs';
import * as z from 'zod';
import { withGossip } from '../../../src/gossip.ts';
import { room, row, share } from './rooms.ts';

async function helloTo(bus: Subject<{ mark: string; data: string }>, prepare = (): unknown => undefined) {
  const { nodes, settle, people } = await row(2);
  const [ann, bob] = [await room(nodes[0]), await share(nodes[1], bus)];
  await nodes[1].run('other', withGossip(bus as never, { events: { other: z.string() } }));
  await settle();
  prepare();
  ann.emitter.emit('chat', 'hello');
  await settle();
  const got: string[] = [];
  const subscribe = () => bus.subscribe({ next: ({ data }) => got.push(data), error: () => undefined });
  const handedBack = async (): Promise<unknown[]> => {
    await settle();
    await people.until(bob.app.close());
    return bob.reported('unheard').flatMap(({ value }) => (value as { data: string }[]).map(({ data }) => data));
  };
  const atNextStart = async (): Promise<unknown[]> => {
    const next = await room(nodes[1]);
    await settle();
    return next.got;
  };
  return { got, subscribe, handedBack, atNextStart };
}

test('the first subscriber of a Subject that two apps share gets the events that came before it', async () => {
  const { got, subscribe, handedBack } = await helloTo(new Subject());
  subscribe();
  expect([await handedBack(), got]).toEqual([[], ['hello']]);
});

test('an event for a Subject that has failed waits for the next start', async () => {
  const bus = new Subject<{ mark: string; data: string }>();
  bus.subscribe({ error: () => undefined });
  const { handedBack, atNextStart } = await helloTo(bus, () => bus.error(new Error('a fault of the app')));
  expect([await handedBack(), await atNextStart()]).toEqual([[], ['hello']]);
});

test('a ReplaySubject gets each event at once, since it keeps them itself', async () => {
  const { got, subscribe } = await helloTo(new ReplaySubject());
  subscribe();
  expect(got).toEqual(['hello']);
});

test('a received event that the app puts on its Subject again is shared', async () => {
  const { nodes, settle } = await row(2);
  const [bus, got] = [new Subject<{ mark: string; data: string }>(), [] as { mark: string; data: string }[]];
  const [ann] = [await room(nodes[0]), await share(nodes[1], bus)];
  bus.subscribe((event) => got.push(event));
  await settle();
  ann.emitter.emit('chat', 'hello');
  await settle();
  const before = ann.got.length;
  bus.next(got[0]!);
  await settle();
  expect(ann.got.slice(before)).toEqual(['hello']);
});
