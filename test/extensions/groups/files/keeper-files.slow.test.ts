/** A friend who is not in a group keeps its photos. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { createNode, MemoryNetwork, type Attachment, type Group, type HearsayNode } from '../../../../src/index.ts';
import { befriend, next } from '../../../support/nodes.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-kept-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const content = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => (i * i) >> 5);

interface Post {
  readonly photo: Attachment;
}

test('photos arrive although members are never online together, also those of somebody who does not know the keeper', async () => {
  const network = new MemoryNetwork();
  const open = (name: string): Promise<HearsayNode> =>
    createNode({ dir: join(root, name), name, transports: [network.transport(name)], listen: `memory://${name}` });
  const cat = await open('cat');
  let [ann, bob] = [await open('ann'), await open('bob')];
  const trip = await ann.group<Post>('trip');
  const his = await bob.accept<Post>(await trip.invite(), { as: 'trip' });
  await befriend(cat, ann);
  await trip.send({ photo: await trip.attach(content(1_000)) });
  await next(his.keepers$, (keepers) => keepers.length === 1);
  await bob.close();

  /** Sends a photo, and leaves as soon as hearsay says that one can. */
  const leaveWith = async (node: HearsayNode, group: Group<Post>, size: number): Promise<void> => {
    await group.send({ photo: await group.attach(content(size)) });
    await next(group.keepers$, () => node.reach.offline?.endsWith('You can go offline.') === true);
    await node.close();
  };
  /** Waits for a photo of that size. */
  const sees = async (group: Group<Post>, size: number): Promise<void> => {
    const { data } = await next(group.messages$, (message) => message.data.photo.size === size);
    const blob = await group.file(data.photo).blob();
    expect(Buffer.from(await blob.arrayBuffer()).equals(content(size))).toBe(true);
  };
  await leaveWith(ann, trip, 3_000_000);
  bob = await open('bob');
  const again = await bob.group<Post>('trip');
  await sees(again, 3_000_000);
  await leaveWith(bob, again, 200_000);
  ann = await open('ann');
  await sees(await ann.group<Post>('trip'), 200_000);
  await Promise.all([ann.close(), cat.close()]);
});
