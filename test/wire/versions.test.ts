/** Nodes of the past, of today and of the future get on with each other. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { sign } from 'node:crypto';
import { MemoryLevel } from 'memory-level';
import * as Y from 'yjs';
import { filter, firstValueFrom, map, mergeMap, type Observable, fromEvent } from 'rxjs';
import * as today from '../../src/index.ts';
import * as todaysYjs from '../../src/integrations/yjs/index.ts';
import type { Agent, Group, HearsayNode, PeerId } from '../../src/index.ts';
import { message, rumor, TOPIC_BYTES, u32 } from '../hostile/client/messages.ts';
import { decode, encode } from '../hostile/client/payload.ts';
import { Peer, recordOf } from '../hostile/client/peer.ts';
import { FIRST, versionOf } from '../support/version.ts';
import { until } from '../support/until.ts';

type Library = typeof today;
/** Someone in an app, a topic or a group. */
interface Talker {
  readonly heard$: Observable<string>;
  say(text: string): Promise<unknown>;
}

const first: Library = await versionOf(FIRST);
const firstYjs = await versionOf(FIRST, 'yjs');
const open: HearsayNode[] = [];
afterEach(() => Promise.all(open.splice(0).map((node) => node.close())));

async function start({ createNode, createIdentity }: Library, name: string): Promise<HearsayNode> {
  const options = { name, identity: createIdentity(), store: new MemoryLevel(), listen: 'ws://127.0.0.1:0' };
  const node = await createNode(options);
  open.push(node);
  return node;
}

async function inApp({ defineMarks, withGossip }: Library, node: HearsayNode): Promise<Talker> {
  const marks = defineMarks({ note: String });
  const agent: Agent = { onPoke: ({ data }) => marks.invent('note', String(data)) };
  const app = await node.run('notes', withGossip(agent, { marks }));
  return { heard$: app.received$.pipe(map(({ data }) => String(data))), say: (text) => app.poke('say', text) };
}

async function inTopic(node: HearsayNode): Promise<Talker> {
  const topic = await node.join({ name: 'news' });
  return {
    heard$: topic.messages$.pipe(map((message) => Buffer.from(message).toString())),
    say: (text) => topic.gossip(Buffer.from(text)),
  };
}

function inGroup(group: Group<string>): Talker {
  return {
    heard$: group.history$.pipe(mergeMap((messages) => messages.map(({ data }) => data))),
    say: (text) => group.send(text),
  };
}

/** @returns what each of them hears of the other */
async function talk(...talkers: readonly [Talker, Talker]): Promise<string[]> {
  const [one, other] = talkers;
  const heard = [
    firstValueFrom(one.heard$.pipe(filter((text) => text.startsWith('from the other')))),
    firstValueFrom(other.heard$.pipe(filter((text) => text.startsWith('from the one')))),
  ];
  await Promise.all([one.say('from the one'), other.say('from the other')]);
  return Promise.all(heard);
}

describe.each([
  ['the new node dials', first, today],
  ['the old node dials', today, first],
])('a node of the first version and one of today, when %s,', (_who, dialled, dialling) => {
  test('edit one document, also a large one', async () => {
    const [ann, bob] = [await start(dialled, 'Ann'), await start(dialling, 'Bob')];
    await bob.pals.redeem(await ann.pals.invite());
    const [old, guest] = dialled === first ? [ann, bob] : [bob, ann];
    const home = await old.group('home');
    const one = new firstYjs.HearsayProvider(home, new Y.Doc(), 'list').doc;
    one.getArray('list').push(['milk', 'x'.repeat(200_000)]);
    const other = new todaysYjs.HearsayProvider(await guest.accept(await home.invite()), new Y.Doc(), 'list').doc;
    const hasLength = (doc: Y.Doc, length: number): Promise<void> =>
      until(() => doc.getArray('list').length === length, fromEvent(doc, 'update'));
    await hasLength(other, 2);
    other.getArray('list').push(['tea']);
    await hasLength(one, 3);
    one.getArray('list').delete(0);
    await hasLength(other, 2);
    expect(other.getArray('list').toArray()).toEqual(one.getArray('list').toArray());
  });

  test('are pals, gossip, share a topic, and write to each other in a group', async () => {
    const [ann, bob] = [await start(dialled, 'Ann'), await start(dialling, 'Bob')];
    const apps = [await inApp(dialled, ann), await inApp(dialling, bob)] as const;
    await bob.pals.redeem(await ann.pals.invite());
    const [old, guest] = dialled === first ? [ann, bob] : [bob, ann];
    expect(guest.links()).toMatchObject([{ version: 1 }]);
    const both = ['from the other', 'from the one'];
    expect(await talk(...apps)).toEqual(both);
    expect(await talk(await inTopic(ann), await inTopic(bob))).toEqual(both);
    // New nodes make groups that old ones cannot join.
    const trip = await old.group<string>('trip');
    expect(await talk(inGroup(trip), inGroup(await guest.accept<string>(await trip.invite())))).toEqual(both);
  });
});

test('a node of the first version keeps its link when one of today looks for strangers', async () => {
  const [ann, bob] = [await start(today, 'Ann'), await start(first, 'Bob')];
  const apps = [await inApp(today, ann), await inApp(first, bob)] as const;
  await bob.pals.redeem(await ann.pals.invite());
  const faults: unknown[] = [];
  bob.events$.subscribe((event) => event.type === 'misbehaved' && faults.push(event));
  const peer = await Peer.dial(ann.addresses[0] ?? '', { version: { speaks: [1, 2], more: Buffer.of() } });
  await ann.pals.meet(peer.keys.id.toString('hex') as PeerId);
  await inTopic(ann);
  // Ann asks all her friends at the same time, and about no topic.
  await peer.next('Overlay', ({ rest }) => rest.subarray(0, TOPIC_BYTES).equals(Buffer.alloc(TOPIC_BYTES)));
  expect(await talk(...apps)).toEqual(['from the other', 'from the one']);
  expect(faults).toEqual([]);
  await peer.close();
});

test('a node of the future may say more than we know in every layer, and we understand the rest', async () => {
  const ann = await start(today, 'Ann');
  const faults: unknown[] = [];
  ann.events$.subscribe((event) => event.type === 'misbehaved' && faults.push(event));
  const app = await inApp(today, ann);
  await inTopic(ann);
  const more = Buffer.of(99, 1, 2);
  const peer = await Peer.dial(ann.addresses[0] ?? '', { version: { speaks: [1, 2, 99], more } });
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

test('without the history of git, the error says how to get it', async () => {
  await expect(versionOf('0000000')).rejects.toThrow('run "git fetch --unshallow"');
});
