/** A node of the first version in a group whose others send files. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import { createNode, MemoryNetwork, type Attachment, type Group, type HearsayNode } from '../../../../src/index.ts';
import { FIRST, versionOf } from '../../../support/version.ts';

interface Post {
  readonly text: string;
  readonly photo?: Attachment;
}

const { createNode: createOld } = await versionOf(FIRST);
const root = mkdtempSync(join(tmpdir(), 'hearsay-old-files-'));
const nodes: HearsayNode[] = [];
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.close()));
  rmSync(root, { recursive: true, force: true });
});

const post = (group: Group<Post>, text: string): Promise<{ readonly data: Post }> =>
  firstValueFrom(group.messages$.pipe(filter(({ data }) => data.text === text)));

test('it shows what describes a file, goes on talking, and a friend whom it invites gets the file', async () => {
  const network = new MemoryNetwork();
  const open = async (create: typeof createNode, name: string): Promise<HearsayNode> => {
    const transports = [network.transport(name)];
    nodes.push(await create({ dir: join(root, name), name, transports, listen: `memory://${name}` }));
    return nodes.at(-1)!;
  };
  const old = await (await open(createOld, 'old')).group<Post>('trip');
  const ann = await (await open(createNode, 'ann')).accept<Post>(await old.invite());
  const photo = await ann.attach(new Uint8Array(300_000), { name: 'view.jpg', type: 'image/jpeg' });
  await ann.send({ text: 'the view', photo });
  expect((await post(old, 'the view')).data).toEqual({ text: 'the view', photo });
  await old.send({ text: 'nice' });
  await post(ann, 'nice');

  const bob = await (await open(createNode, 'bob')).accept<Post>(await old.invite());
  const { data } = await post(bob, 'the view');
  const file = bob.file(data.photo!);
  expect([(await file.blob()).size, file.name]).toEqual([300_000, 'view.jpg']);
  await bob.send({ text: 'thanks' });
  await post(old, 'thanks');
});
