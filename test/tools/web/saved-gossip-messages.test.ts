/** What a page still knows after a restart. */
import { expect, test } from '@jest/globals';
import { firstValueFrom, Subject } from 'rxjs';
import { SavedGossipMessages, type ArchivedMessage } from '../../../src/tools/web/saved-gossip-messages.ts';
import { DisplayNames } from '../../../src/tools/web/display-names.ts';
import { befriend, newRemains, TestNetwork } from '../../support/nodes.ts';

const message = (number: number): ArchivedMessage => ({
  id: `${number}`,
  at: number,
  text: 'hello',
  mine: true,
  hops: 3,
});

test('after each restart, a diary has the latest 150 messages in order', async () => {
  const network = new TestNetwork();
  const remains = newRemains('ann');
  let written = 0;
  for (const more of [160, 1, 0]) {
    const node = await network.node('ann', {}, remains);
    const diary = await SavedGossipMessages.open(node, 'talk');
    const kept = Math.min(150, written);
    expect(diary.entries).toEqual(Array.from({ length: kept }, (_, i) => message(written - kept + i)));
    for (const end = written + more; written < end; written += 1) diary.append({ ...message(written), fates: [] });
    await node.close();
  }
});

test('friends learn a new name at once, and still know it after a restart', async () => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann', { name: 'Ann' }), await network.node('bob')];
  const own = new DisplayNames(ann);
  await own.start(() => undefined);
  const names = new DisplayNames(bob);
  const told$ = new Subject<void>();
  await names.start(() => told$.next());
  const first = firstValueFrom(told$);
  await befriend(ann, bob);
  await first;
  expect(names.of(ann.id)).toBe('Ann');
  const second = firstValueFrom(told$);
  await ann.rename('Annie');
  await own.renamed();
  await second;
  await Promise.all([ann.close(), bob.close()]);
  const later = new DisplayNames(await network.node('bob', {}, bob.remains));
  await later.start(() => undefined);
  expect(later.of(ann.id)).toBe('Annie');
});
