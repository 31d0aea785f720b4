/** Nodes of the past, of today and of the future get on with each other. */
import { describe, expect, test } from '@jest/globals';
import * as Y from 'yjs';
import { filter, firstValueFrom, mergeMap, fromEvent } from 'rxjs';
import * as today from '../../src/index.ts';
import * as todaysYjs from '../../src/integrations/yjs/index.ts';
import type { Group, PeerId } from '../../src/index.ts';
import { TOPIC_BYTES } from '../hostile/client/messages.ts';
import { Peer } from '../hostile/client/peer.ts';
import { FIRST, versionOf } from '../support/version.ts';
import { until } from '../support/until.ts';
import { inApp, inTopic, start, type Library, type Talker } from './talkers.ts';

const first: Library = await versionOf(FIRST);
const firstYjs = await versionOf(FIRST, 'yjs');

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

test('without the history of git, the error says how to get it', async () => {
  await expect(versionOf('0000000')).rejects.toThrow('run "git fetch --unshallow"');
});
