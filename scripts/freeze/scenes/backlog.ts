/**
 * Ann's posts wait for Bob and Cat. So do Dan's for Eve, through truncations of
 * his journal that have dropped a large post.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeOptions } from '../../../src/index.ts';
import { runFeed } from '../apps.ts';
import { befriend, Nodes, settle } from '../nodes.ts';
import type { Scene } from '../scene.ts';
import { numbered } from '../views.ts';

/** A checkpoint follows 512 messages. Its form has not changed between the other releases. */
export const postsOf = (minor: number): string[] => numbered('post', [3, 9].includes(minor) || minor >= 12 ? 530 : 30);
/** From 0.10 on, Ann has then whispered this to Cat, behind Cat's id. */
export const WHISPER = ' psst';
/** From 0.8 on. */
export const KEPT_POSTS: readonly string[] = numbered('kept', 20);
const WINDOW_BYTES = 2 ** 19;
export const SMALL_WINDOW: NodeOptions = { limits: { maxPayloadWindowBytes: WINDOW_BYTES } };

async function truncate(nodes: Nodes): Promise<void> {
  const dan = await nodes.start('dan', SMALL_WINDOW);
  await befriend(dan, await nodes.start('eve'));
  const feed = await runFeed(nodes.library, dan);
  await feed.post('large'.padEnd(WINDOW_BYTES / 10), ...KEPT_POSTS.map((post, at) => post.padEnd(at % 2 ? 0 : 100)));
  const drafts = await dan.run('drafts', { onPoke: ({ data }) => nodes.library.save('draft', data) });
  for (let at = 0; existsSync(join(nodes.folder, 'dan/db/journal-0')); at += 1)
    await drafts.poke('save', `${at}`.padEnd(9_000));
}

export const backlog: Scene = {
  name: 'backlog',
  isFor: ({ minor }) => minor >= 1,
  async write({ release: { minor }, folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const [ann, bob, cat] = [await nodes.start('ann'), await nodes.start('bob'), await nodes.start('cat')];
    const feed = await runFeed(nodes.library, ann, minor >= 10);
    for (const friend of [bob, cat]) {
      await runFeed(nodes.library, friend, minor >= 10);
      await befriend(ann, friend);
    }
    await settle();
    await nodes.stop('bob', 'cat');
    await feed.post(...postsOf(minor));
    if (minor >= 10) await feed.app.publish('whisper', cat.id + WHISPER);
    if (minor >= 8) await truncate(nodes);
    await nodes.stopAll();
    return {};
  },
};
