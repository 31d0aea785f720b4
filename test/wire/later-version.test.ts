/** A node of today understands a later one as far as it can. */
import { expect, test } from '@jest/globals';
import { sign } from 'node:crypto';
import { firstValueFrom } from 'rxjs';
import * as today from '../../src/gossip.ts';
import type { PeerId } from '../../src/gossip.ts';
import { message, rumor, TOPIC_BYTES, u32 } from '../hostile/client/messages.ts';
import { decode, encode } from '../hostile/client/payload.ts';
import { Peer, recordOf } from '../hostile/client/peer.ts';
import { inApp, inTopic, start } from './talkers.ts';

test('a node of the future may say more than we know in every layer, and we understand the rest', async () => {
  const ann = await start(today, 'Ann');
  const faults: unknown[] = [];
  ann.events$.subscribe((event) => event.type === 'misbehaved' && faults.push(event));
  const app = await inApp(today, ann);
  await inTopic(ann);
  const more = Buffer.of(99, 1, 2);
  const peer = await Peer.dial(ann.addresses[0] ?? '', { version: { speaks: [2, 3, 99], more } });
  await ann.pals.meet(peer.keys.id.toString('hex') as PeerId);
  expect(ann.links()).toMatchObject([{ version: 99 }]);

  const [control, unknown] = [2, 3];
  peer.frame(Buffer.concat([recordOf(unknown, more), recordOf(control, more), recordOf(control, Buffer.of(0, 9))]));
  const stated = encode([1, Date.now() + 3_600_000, false, [], 'more']);
  const signature = sign(null, Buffer.concat([Buffer.from('hearsay/1 address record'), stated]), peer.keys.secret);
  await peer.send(more, message('Record', peer.keys.id, signature, stated));
  const gesture = { kind: 'hey', seq: Date.now(), incarnation: '0'.repeat(32), more: 1 };
  expect(await peer.ask('pals', 'pals-gesture', gesture)).toBe('');

  const join = { type: 'Join', generation: 1, leaf: true, record: null, more: 1 };
  for (const said of [{ ...join, type: 'Greet' }, join])
    await peer.send(message('Overlay', peer.topic('news'), encode(said)));
  const reply = await peer.next('Overlay');
  expect(decode(reply.rest.subarray(TOPIC_BYTES))).toMatchObject({ type: 'JoinReply', accepted: true });

  const sub = u32(await peer.heardOn('notes'));
  const heard = firstValueFrom(app.heard$);
  const record = Buffer.concat([Buffer.of(6, 9, 9, 9, 3, 0, 0, 0), more]);
  await peer.send(message('Rumors', sub, record, rumor('notes', 'note', encode('from the future'), 1)));
  expect(await heard).toBe('from the future');
  expect(faults).toEqual([]);
  await peer.close();
});
