/** The messages that a release has left waiting for a listener, a proxy or a member of a room. */
import { describe, expect, test } from '@jest/globals';
import type { Nodes } from '../../scripts/freeze/nodes.ts';
import { enterRoom, room, runNotes, waiting } from '../../scripts/freeze/scenes/waiting.ts';
import type { HearsayNode } from '../../src/index.ts';
import { expectSoon, openFixture, releasesOf } from './open-fixture.ts';

/** @returns the app's messages, as they arrive */
async function listen({ library }: Nodes, node: HearsayNode, name: 'notes' | 'secrets'): Promise<readonly string[]> {
  const heard: string[] = [];
  (await runNotes(library, node, name)).received$.subscribe(({ data }) => heard.push(data));
  return heard;
}

describe.each(releasesOf(waiting))('the waiting messages of $name', ({ name }) => {
  test('reach a listener without their sender, in order and once', async () => {
    const { nodes } = openFixture(name, 'waiting');
    const bob = await nodes.start('bob');
    const heard = [await listen(nodes, bob, 'notes'), await listen(nodes, bob, 'secrets')];
    await expectSoon(() => heard, [['one', 'two'], ['unread']]);
    await nodes.stopAll();

    const again = await listen(nodes, await nodes.start('bob'), 'notes');
    await (await runNotes(nodes.library, await nodes.start('ann'), 'notes')).publish('note', 'three');
    await expectSoon(() => again, ['three']);
  });

  test('under pass, the held one finds its proxy, and a later block drops the unread one', async () => {
    const { nodes } = openFixture(name, 'waiting');
    const bob = await nodes.start('bob');
    await bob.pals.block('b'.repeat(64));
    const heard = await listen(nodes, bob, 'secrets');
    await runNotes(nodes.library, await nodes.start('ann'), 'secrets');
    await expectSoon(() => heard.includes('held'), true);
    expect(heard).toEqual(['held']);
  });
});

test.each(releasesOf(room))('a private line of $name reaches its reader, and the room goes on', async ({ name }) => {
  const { nodes } = openFixture(name, 'room');
  const bob = await enterRoom(nodes, 'bob');
  const ann = await enterRoom(nodes, 'ann', { bootstrap: bob.node.addresses });
  await expectSoon(() => bob.heard, ['psst']);
  await ann.app.publish('line', 'again');
  await expectSoon(() => [bob.heard, bob.present], [['psst', 'again'], 2]);
});
