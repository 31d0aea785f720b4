import { describe, expect, test } from '@jest/globals';
import { whenSaved } from '../../src/integrations/yjs/index.ts';
import { hasPhoto, linesIn, namesIn, sendPhoto, textOf, type Post } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, today } from './mixed-network.ts';

describe.each(BOTH_ROLES)('a group that Ann founds on %s, with members on the other', (_, one, other) => {
  /** Ann has invited Bob, and Bob has invited Cat, who runs Ann's release. */
  async function trip(network = new MixedNetwork()) {
    const ann = await network.device(one, 'Ann');
    const bob = await network.device(other, 'Bob');
    const cat = await network.device(one, 'Cat');
    const atAnn = await ann.group<Post>('trip');
    await network.settle(atAnn.send('tickets'));
    const atBob = await bob.accept<Post>(await network.until(atAnn.invite()));
    const atCat = await cat.accept<Post>(await network.until(atBob.invite()));
    await network.settle();
    return { network, ann, bob, cat, atAnn, atBob, atCat };
  }

  test('all see the same people and messages, with edits, take-backs and receipts', async () => {
    const { network, ann, bob, cat, atAnn, atBob, atCat } = await trip();
    for (const text of ['hotle', 'oops']) await network.settle(atBob.send(text));
    await network.settle(atBob.edit(atBob.history[1]!.id, 'hotel'), atBob.takeBack(atBob.history[2]!.id));
    await network.settle(atCat.show('packing'));
    for (const group of [atAnn, atBob, atCat]) {
      expect(linesIn(group)).toEqual(['Ann: tickets', 'Bob: hotel']);
      expect(group.people.map(({ name, role, online }) => `${name} ${role} ${online}`).sort()).toEqual([
        'Ann owner true',
        'Bob member true',
        'Cat member true',
      ]);
    }
    expect(atBob.people.find(({ name }) => name === 'Cat')?.status).toBe('packing');
    expect(atAnn.history[0]?.reached?.toSorted()).toEqual([bob.id, cat.id].sort());
    expect(atBob.history[1]?.reached?.toSorted()).toEqual([ann.id, cat.id].sort());
  });

  test('a member who was away gets the messages, the file and the changes of a document', async () => {
    const { network, ann, bob, atAnn, atBob } = await trip(new MixedNetwork({ isOnDisk: true }));
    const [annsText, bobsText] = [textOf(ann, atAnn), textOf(bob, atBob)];
    annsText.insert(0, 'tent');
    await network.settle();
    bobsText.insert(4, ', map');
    await network.settle();
    await bob.stop();
    annsText.insert(0, 'Pack: ');
    await network.settle(sendPhoto(atAnn));

    const back = await (await bob.start()).group<Post>('trip');
    const text = textOf(bob, back);
    await network.settle();
    expect([linesIn(back), String(text)]).toEqual([['Ann: tickets', 'Ann: photo'], 'Pack: tent, map']);
    expect(await network.until(hasPhoto(back))).toBe(true);
  });

  test('an object in the group converges', async () => {
    const { network, ann, bob, atAnn, atBob } = await trip();
    const lists = [];
    for (const [{ node, release }, group] of [[ann, atAnn] as const, [bob, atBob] as const]) {
      const list = { items: [] as string[], add: (item: string) => void list.items.push(item) };
      const wrapped = release.withGossip(list, {
        methods: { add: String },
        reset: () => void (list.items = []),
        adopt: () => [],
      });
      const app = await network.until(node.run('list', wrapped, { in: group }));
      await network.settle(app.call.add(`from ${node.name}`));
      lists.push(list);
    }
    for (const { items } of lists) expect(items).toEqual(['from Ann', 'from Bob']);
  });

  test.each(['Bob', 'Cat'])('after her removal of %s, the other goes on under the new key', async (name) => {
    const { network, bob, cat, atAnn, atBob, atCat } = await trip();
    const [removed, gone, staying] = name === 'Bob' ? [bob, atBob, atCat] : [cat, atCat, atBob];
    await network.settle(atAnn.remove(removed.id));
    await network.settle(atAnn.send('after'));
    await network.settle(staying.send('indeed'));
    const stayer = name === 'Bob' ? 'Cat' : 'Bob';
    for (const group of [atAnn, staying]) {
      expect(namesIn(group)).toEqual(['Ann', stayer]);
      expect(linesIn(group)).toEqual(['Ann: tickets', 'Ann: after', `${stayer}: indeed`]);
    }
    expect(linesIn(gone)).not.toContain('Ann: after');
    expect(removed.problems.splice(0)).toMatchObject([{ name: 'removed' }]);
  });

  test.each(BOTH_ROLES)(
    'a relay on %s passes a new key, a message and a file to an absent member',
    async (_, atRelay) => {
      const network = new MixedNetwork({ isOnDisk: true });
      await network.relay(atRelay);
      const ann = await network.page(one, 'Ann');
      const atAnn = await ann.group<Post>('trip');
      const [bob, cat] = [await network.page(other, 'Bob'), await network.page(other, 'Cat')];
      for (const member of [bob, cat]) {
        await member.accept(await network.until(atAnn.invite()));
        await network.settle();
        await member.stop();
      }
      await network.settle(atAnn.remove(cat.id));
      await network.settle(sendPhoto(atAnn));
      await ann.stop();
      expect(ann.problems.splice(0)).toMatchObject(one === today ? [] : [{ name: 'unheard' }]);

      const atBob = await (await bob.start()).group<Post>('trip');
      await network.settle();
      expect([namesIn(atBob), linesIn(atBob)]).toEqual([['Ann', 'Bob'], ['Ann: photo']]);
      expect(await network.until(hasPhoto(atBob))).toBe(true);
    },
  );
});

test('members on the previous release end with the same document after undone edits', async () => {
  const network = new MixedNetwork();
  const [ann, bob] = [await network.device(BOTH_ROLES[0]![2], 'Ann'), await network.device(today, 'Bob')];
  const atAnn = await ann.group('trip');
  const atBob = await bob.accept(await network.until(atAnn.invite()));
  const [hers, his] = [ann.release.openDoc(atAnn), today.openDoc(atBob)];
  hers.getArray('list').push(['milk']);
  hers.getMap('map').set('cover', 'none');
  await network.settle();
  await network.settle(atAnn.setRole(bob.id, 'reader'));
  his.getArray('list').delete(0);
  his.getArray('list').push(['typed as a reader']);
  his.getMap('map').set('cover', 'of a reader');
  await network.settle();
  await network.settle(atAnn.setRole(bob.id, 'member'));
  const picture = new Uint8Array(4_000_000);
  his.getMap('map').set('cover', picture);
  his.getArray('list').push([picture]);
  his.getArray('list').push(['tea']);
  await expect(network.until(whenSaved(his))).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
  await network.settle();
  his.getArray('list').push(['jam']);
  await network.settle(whenSaved(his));
  const events = bob.problems.splice(0).map((event) => [event.name, (event as { value?: Uint8Array }).value?.length]);
  expect(events).toEqual([
    ['not-saved', undefined],
    ['too-large', picture.length],
    ['too-large', picture.length],
  ]);
  await ann.stop();
  await bob.stop();
  const again = today.openDoc(await (await bob.start()).group('trip'));
  await network.settle();
  for (const doc of [hers, his, again])
    expect([doc.getArray('list').toJSON(), doc.getMap('map').toJSON()]).toEqual([
      ['milk', 'tea', 'jam'],
      { cover: 'none' },
    ]);
});
