/** `withGossip({}, { events })`: an app that uses only `publish` and `received$`. */
import { expect, test } from '@jest/globals';
import { firstValueFrom, map } from 'rxjs';
import { IDLE_MS } from '../../../src/wrapper/inbox/inbox.ts';
import type { MarkedData } from '../../../src/gossip.ts';
import { room, row, share } from './rooms.ts';

test('an app without an object talks with an emitter in both directions', async () => {
  const { nodes, settle } = await row(2);
  const [ann, bob, got] = [await share(nodes[0], {}), await room(nodes[1]), [] as unknown[]];
  ann.app.received$.subscribe(({ mark, data, src }) => got.push([mark, data, src]));
  await ann.app.publish('chat', 'hi');
  await ann.app.publish('chat', 'hi');
  bob.emitter.emit('move', 'rook', 4);
  await settle();
  expect([bob.got, got, ann.reported('unheard')]).toEqual([['hi', 'hi'], [['move', ['rook', 4], nodes[1].id]], []]);
});

test('its first subscriber gets the events so far, after `incoming`, and none of an unknown name', async () => {
  const { nodes, settle } = await row(2);
  const incoming = map((event: MarkedData) => ({ ...event, data: `${String(event.data)}!` }));
  const [ann, got] = [await room(nodes[0]), [] as unknown[]];
  const bob = await share(nodes[1], {}, { events: { chat: String }, incoming });
  ann.emitter.emit('chat', 'a');
  ann.emitter.emit('ping');
  ann.emitter.emit('chat', 'b');
  await settle();
  bob.app.received$.subscribe(({ data }) => got.push(data));
  await settle();
  expect([got, bob.reported('unknown-mark').length]).toEqual([['a!', 'b!'], 1]);
});

test('an event waits for a subscriber, however late that is', async () => {
  const { people, nodes, settle } = await row(2);
  const [ann, bob] = [await room(nodes[0]), await share(nodes[1], {})];
  await people.pass(IDLE_MS + 1);
  ann.emitter.emit('chat', 'a');
  await settle();
  expect([(await firstValueFrom(bob.app.received$)).data, bob.reported('unheard')]).toEqual(['a', []]);
});
