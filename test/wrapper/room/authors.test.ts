import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip, type Rumor, type SharingOptions } from '../../../src/gossip.ts';
import { signedBody, claimedAuthor } from '../../../src/marks/define-marks.ts';
import { RUMORS_PATH } from '../../../src/marks/reserved-paths.ts';
import { parseRumor, type WireRumor } from '../../../src/marks/rumor-format.ts';
import { RUMOR, RumorFrameReader, RumorFrameWriter, WANT } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { placeIn } from '../../../src/wrapper/room/event-place.ts';
import { SetClock } from '../../support/clock.ts';
import { befriend } from '../../support/core-nodes.ts';
import { HostilePeer } from '../../support/hostile-peer.ts';
import { inTime } from '../../support/in-time.ts';
import { OpenRoom, type Member } from './open-room.ts';

const MINUTE = 60_000;

/** The places and ages of the events that a new subscriber is sent. */
async function onWire(room: OpenRoom, { node }: Member) {
  const peer = new HostilePeer(room.network.memory.transport(), node.addresses[0]!);
  await peer.connect();
  peer.send({ type: 'Watch', sub: 1, topic: peer.topic('room'), path: RUMORS_PATH });
  await room.pass(0);
  const [reader, writer] = [new RumorFrameReader(), new RumorFrameWriter()];
  const events = [];
  for (let message = peer.inbox.shift(); message !== undefined; message = peer.inbox.shift()) {
    if (message.type !== 'Rumors') continue;
    for (reader.open(message.records); reader.next();) {
      if (reader.kind !== RUMOR) {
        writer.head(WANT, 0, 0, reader.id);
        continue;
      }
      const { payload } = parseRumor(reader.bytes.subarray(reader.bodyAt, reader.end), 1_000) as WireRumor;
      events.push({ place: placeIn(claimedAuthor(payload) ? signedBody(payload) : payload), age: reader.age });
    }
    if (!writer.isEmpty) peer.send({ type: 'Receipts', sub: 1, records: writer.take().slice() });
    await room.pass(0);
  }
  await peer.close();
  return events;
}

async function enterAt(room: OpenRoom, name: string, { node }: Member, options = {}): Promise<Member> {
  const member = await room.enter(name, { bootstrap: node.addresses, ...options });
  await room.pass(1_000);
  return member;
}

test('an age adds up the waits at all nodes, whatever their clocks say, and ends the offer after ten minutes', async () => {
  const room = new OpenRoom();
  const ann = await room.enter('ann');
  await ann.app.publish('line', 'early');
  await room.pass(8 * MINUTE, 5_000);
  await ann.app.publish('line', 'late');
  const clock = new SetClock(room.clock);
  clock.jump(-60 * MINUTE);
  const bob = await enterAt(room, 'bob', ann, { clock });
  await ann.close();
  await room.pass(3 * MINUTE, 5_000);
  const cat = await enterAt(room, 'cat', bob);
  const minutesAt = ({ ages }: Member) => [...ages].map(([text, ms]) => [text, Math.floor(ms! / MINUTE)]);
  expect(minutesAt(bob)).toEqual([
    ['early', 8],
    ['late', 0],
  ]);
  expect([minutesAt(cat), cat.events]).toEqual([[['late', 3]], []]);
});

test("an event's age grows while it waits for a subscriber of `received$`, also across a restart", async () => {
  const room = new OpenRoom();
  const ann = await room.enter('ann');
  await ann.app.publish('line', 'hello');
  const agent = () => withGossip({}, { events: { line: z.string() }, hear: 'anybody', tell: 'anybody' });
  const bob = await room.network.node('bob', { clock: room.clock, bootstrap: ann.node.addresses });
  const first = await bob.run('room', agent());
  await room.pass(5_000);
  await first.close();
  const got: Rumor[] = [];
  (await bob.run('room', agent())).received$.subscribe((rumor) => got.push(rumor));
  await room.pass(0);
  expect(got.map(({ ageMs }) => Math.round(ageMs! / 1_000))).toEqual([5]);
});

test('an author counts on after a restart, and a refused event leaves no gap', async () => {
  const room = new OpenRoom();
  const ann = await room.enter('ann');
  await ann.app.publish('line', 'a');
  await expect(ann.app.publish('line', 'x'.repeat(2 ** 21))).rejects.toThrow();
  await ann.app.publish('line', 'b');
  await ann.close();
  const again = await room.enter('ann', { remains: ann.node.remains });
  await again.app.publish('line', 'c');
  const places = (await onWire(room, again)).map(({ place }) => place!).sort((one, other) => one.count - other.count);
  expect(places.map(({ count }) => count)).toEqual([1, 2, 3]);
  expect(new Set(places.map(({ stream }) => stream)).size).toBe(1);
  expect(places.map(({ salt }) => salt === places[0]!.salt)).toEqual([true, true, false]);
});

test('signed and unsigned events share nothing that would name the author of the unsigned ones', async () => {
  const room = new OpenRoom();
  const ann = await room.enter('ann');
  await Promise.all([ann.app.publish('signed', 'a'), ann.app.publish('line', 'b')]);
  const [signed, plain] = (await onWire(room, ann)).map(({ place }) => place!);
  expect([signed!.count, plain!.count]).toEqual([1, 1]);
  expect([signed!.stream === plain!.stream, signed!.salt === plain!.salt]).toEqual([false, false]);
});

test('only an event that names readers or fewer hops has no place', async () => {
  const room = new OpenRoom();
  const [ann, bob] = [await room.enter('ann'), await room.enter('bob')];
  await inTime(room.clock, befriend(ann.node, bob.node));
  await ann.app.publish('aside', 'all');
  await ann.app.publish('aside', bob.node.id);
  await ann.app.publish('line', 'near', 2);
  await ann.app.publish('line', 'far');
  await room.pass(1_000);
  const counts = (await onWire(room, ann)).map(({ place }) => place?.count ?? 'none');
  expect([counts.toSorted(), bob.got]).toEqual([
    [1, 2, 'none'],
    ['all', bob.node.id, 'near', 'far'],
  ]);
});

test('under `pass`, an event has no place, and its age shows nothing within a minute', async () => {
  const room = new OpenRoom();
  const sharing: SharingOptions = { pass: true };
  const ann = await room.enter('ann', { sharing });
  await enterAt(room, 'bob', ann, { sharing });
  await ann.app.publish('line', 'a');
  await room.pass(40_000);
  expect(await onWire(room, ann)).toEqual([{ place: undefined, age: 0 }]);
});

test('among friends, an event has no age', async () => {
  const room = new OpenRoom();
  const sharing: SharingOptions = { hear: 'targets', tell: 'targets' };
  const [ann, bob] = [await room.enter('ann', { sharing }), await room.enter('bob', { sharing })];
  await inTime(room.clock, befriend(ann.node, bob.node));
  await ann.app.publish('cursor', 'a');
  await room.pass(0);
  expect([...bob.ages]).toEqual([['a', undefined]]);
});

test.each([
  [{ history: 'no' }, 'to be true or false'],
  [{ history: false, key: 'id', ttlMs: 1_000 }, 'to be left out beside `key`'],
])('the options %j of an event are refused', (options, rule) => {
  const events = { line: { schema: z.string(), ...options } } as never;
  expect(() => withGossip(new EventEmitter(), { events })).toThrow(`\`events.line.history\` ${rule}`);
});
