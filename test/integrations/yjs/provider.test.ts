import { describe, expect, jest, test } from '@jest/globals';
import { firstValueFrom } from 'rxjs';
import * as Y from 'yjs';
import { implementationOf } from '../../../src/base/util/public-api-facade.ts';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import { HearsayProvider, openDoc } from '../../../src/integrations/yjs/index.ts';
import { Friends } from '../../extensions/groups/support/friends.ts';

/** The next event of that name. */
const next = (provider: HearsayProvider, name: 'status' | 'sync' | 'synced'): Promise<unknown> =>
  new Promise((resolve) => provider.once(name, resolve));

/** Resolves when a document has such a text. */
function reads({ doc }: HearsayProvider, fits: (text: string) => boolean): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (!fits(doc.getText('notes').toString())) return;
      doc.off('update', check);
      resolve();
    };
    doc.on('update', check);
    check();
  });
}

describe('the provider, as editors use it', () => {
  test('tells everybody who listens at once that it is connected and synced', async () => {
    const provider = new HearsayProvider(await (await new Friends().node('Ann')).group('trip'), new Y.Doc());
    const heard = Promise.all([next(provider, 'status'), next(provider, 'sync'), next(provider, 'synced')]);
    expect(provider).toMatchObject({ synced: false, connected: true, shouldConnect: true, roomName: 'doc' });
    expect(await heard).toEqual([{ status: 'connected', connected: true }, true, { synced: true }]);
    expect(provider.synced).toBe(true);
  });

  test('`connect` tells an editor that came late that the document is synced', async () => {
    const provider = new HearsayProvider(await (await new Friends().node('Ann')).group('trip'), new Y.Doc());
    await provider.whenSynced;
    const heard: unknown[] = [];
    const unheard = (): unknown => heard.push('removed');
    provider.on('sync', unheard);
    provider.on('sync', (isSynced) => heard.push(isSynced));
    provider.on('status', ({ status }) => heard.push(status));
    provider.off('sync', unheard);
    // React mounts a component twice, and cleans up in between.
    provider.connect();
    provider.disconnect();
    provider.connect();
    await next(provider, 'synced');
    expect(heard).toEqual(['connected', true]);
  });

  test('a disconnected provider neither sends nor gets anything, and `connect` brings both sides together', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const [atAnn, atBob] = [new HearsayProvider(ann, new Y.Doc()), new HearsayProvider(bob, new Y.Doc())];
    await Promise.all([atAnn.whenSynced, atBob.whenSynced]);
    const sees = (fits: (states: unknown[]) => boolean): Promise<void> =>
      new Promise((resolve) => {
        const check = (): void => {
          if (fits([...atBob.awareness.getStates().values()])) resolve();
        };
        atBob.awareness.on('change', check);
        check();
      });
    atAnn.awareness.setLocalState({ name: 'Ann' });
    await sees((states) => JSON.stringify(states).includes('Ann'));
    atAnn.disconnect();
    expect(await next(atAnn, 'status')).toEqual({ status: 'disconnected', connected: false });
    await sees((states) => !JSON.stringify(states).includes('Ann'));
    atAnn.doc.getText('notes').insert(0, 'milk ');
    await atAnn.whenSaved;
    const heard = firstValueFrom((implementationOf(ann) as GroupHandle).ephemeral$);
    atBob.doc.getText('notes').insert(0, 'tea ');
    await heard;
    expect([atAnn, atBob].map(({ doc }) => doc.getText('notes').toString())).toEqual(['milk ', 'tea ']);
    const synced = next(atAnn, 'sync');
    atAnn.connect();
    await Promise.all([synced, sees((states) => JSON.stringify(states).includes('Ann'))]);
    atBob.doc.getText('notes').insert(0, 'bread ');
    const all = (text: string): boolean => ['milk ', 'tea ', 'bread '].every((word) => text.includes(word));
    await Promise.all([reads(atAnn, all), reads(atBob, all)]);
  });

  test('what somebody writes while disconnected survives a restart', async () => {
    const friends = new Friends();
    const ann = await friends.node('Ann');
    const provider = new HearsayProvider(await ann.group('trip'), new Y.Doc());
    await provider.whenSynced;
    provider.doc.getText('notes').insert(0, 'tea');
    provider.disconnect();
    await next(provider, 'status');
    for (const letter of ', milk') provider.doc.getText('notes').insert(provider.doc.getText('notes').length, letter);
    await ann.close();
    const again = new HearsayProvider(await (await friends.again(ann, 'Ann')).group('trip'), new Y.Doc());
    await again.whenSynced;
    expect(again.doc.getText('notes').toString()).toBe('tea, milk');
  });

  test.each([
    { when: 'after they are saved', isSaved: true, hasOther: false },
    { when: 'while they are being saved', isSaved: false, hasOther: false },
    { when: 'while another provider is connected', isSaved: true, hasOther: true },
  ])('a document reopened $when has the offline edits, and shares them', async ({ isSaved, hasOther }) => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const offline = new HearsayProvider(ann, new Y.Doc());
    const others = (hasOther ? [bob, ann] : [bob]).map((group) => new HearsayProvider(group, new Y.Doc()));
    await Promise.all([offline, ...others].map(({ whenSynced }) => whenSynced));
    offline.disconnect();
    await next(offline, 'status');
    offline.doc.getText('notes').insert(0, 'tea');
    await offline.whenSaved;
    offline.doc.getText('notes').insert(3, ', milk');
    if (isSaved) await offline.whenSaved;
    offline.destroy();
    if (isSaved) await ann.send('The provider is gone.');
    const again = new HearsayProvider(ann, new Y.Doc());
    await again.whenSynced;
    expect(again.doc.getText('notes').toString()).toBe('tea, milk');
    await Promise.all(others.map((other) => reads(other, (text) => text === 'tea, milk')));
  });

  test('a disconnected provider goes on saving after another provider has loaded its edits', async () => {
    const friends = new Friends();
    const ann = await friends.node('Ann');
    const trip = await ann.group('trip');
    const offline = new HearsayProvider(trip, new Y.Doc());
    await offline.whenSynced;
    offline.disconnect();
    await next(offline, 'status');
    offline.doc.getText('notes').insert(0, 'tea');
    const other = new HearsayProvider(trip, new Y.Doc());
    await other.whenSynced;
    await other.whenSaved;
    expect(other.doc.getText('notes').toString()).toBe('tea');
    offline.doc.getText('notes').insert(3, ', milk');
    await ann.close();
    const doc = openDoc(await (await friends.again(ann, 'Ann')).group('trip'));
    await doc.whenSynced;
    expect(doc.getText('notes').toString()).toBe('tea, milk');
  });

  test('`synced` is true when `whenSynced` resolves, unless the provider has disconnected', async () => {
    const trip = await (await new Friends().node('Ann')).group('trip');
    const provider = new HearsayProvider(trip, new Y.Doc());
    await provider.whenSynced;
    expect(provider.synced).toBe(true);
    const offline = new HearsayProvider(trip, new Y.Doc());
    offline.disconnect();
    await offline.whenSynced;
    expect(offline.synced).toBe(false);
  });

  test('`doc.whenSynced` rejects on a closed group, and need not be awaited', async () => {
    const trip = await (await new Friends().node('Ann')).group('trip');
    await trip.close();
    openDoc(trip, 'never awaited');
    await expect(openDoc(trip).whenSynced).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  });

  test('a cursor stays ours when Yjs gives the document another client', async () => {
    const group = await (await new Friends().node('Ann')).group('trip');
    const open = (): HearsayProvider => {
      const doc = new Y.Doc();
      // Some apps have an id for each user.
      doc.clientID = 4711;
      const provider = new HearsayProvider(group, doc);
      provider.awareness.setLocalState({ name: 'Ann' });
      return provider;
    };
    using log = jest.spyOn(console, 'log').mockImplementation(() => undefined);
    const first = open();
    first.doc.getText('notes').insert(0, 'tea');
    first.doc.destroy();
    const { doc, awareness, whenSynced } = open();
    await whenSynced;
    expect(doc.clientID).not.toBe(4711);
    expect(String(log.mock.calls)).toContain('Changed the client-id');
    expect([...awareness.getStates()]).toEqual([[doc.clientID, { name: 'Ann' }]]);
    expect(awareness.getLocalState()).toEqual({ name: 'Ann' });
  });

  test('a document that shows no cursors costs no messages about them', async () => {
    const [[, ann], [, bob]] = await new Friends().group('Ann', 'Bob');
    const heard = firstValueFrom((implementationOf(bob) as GroupHandle).ephemeral$);
    openDoc(bob, 'list');
    const list = openDoc(ann, 'list');
    await new Promise<unknown>((resolve) => list.once('sync', resolve));
    list.getArray('shopping').push(['milk']);
    expect(await heard).toMatchObject({ kind: 'doc/list' });
  });
});
