/** Messages for a friend who is away outlast everything else that the node stores meanwhile. */
import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineMarks, withGossip, type Agent, type HearsayNode } from '../../src/index.ts';
import { befriend, newRemains, next, TestNetwork, type Remains } from '../support/nodes.ts';

const marks = defineMarks({ text: z.string() });
const says: Agent = { onPoke: ({ data }) => marks.invent('text', data as string) };
const NOTES = Array.from({ length: 20 }, (_, i) => `note ${i}`);
const WINDOW_BYTES = 2 ** 20;
const PHOTO_BYTES = 50_000;

const dirs: string[] = [];
afterEach(() => Promise.all(dirs.splice(0).map((dir) => rm(dir, { recursive: true, force: true }))));

test.each([
  ['in memory', false],
  ['on disk', true],
])(
  'twenty notes reach a friend who was away, though another app filled the log twice meanwhile: %s',
  async (_where, isOnDisk) => {
    const network = new TestNetwork();
    const limits = { maxPayloadWindowBytes: WINDOW_BYTES };
    const remains = newRemains('ann');
    const dir = await mkdtemp(join(tmpdir(), 'hearsay-absence-'));
    dirs.push(dir);
    const { store: _store, ...rest } = remains;
    const start = (): Promise<HearsayNode> =>
      network.node('ann', { limits }, (isOnDisk ? { ...rest, dir } : remains) as Remains);
    const ann = await start();
    const bob = await network.node('bob');
    const notes = await ann.run('notes', withGossip(says, { marks }));
    const photos = await ann.run('photos', withGossip(says, { marks }));
    const atBob = await bob.run('notes', withGossip({}, { marks }));
    await befriend(ann, bob);
    const before = next(atBob.received$);
    await notes.poke('say', 'before');
    await before;
    await bob.close();

    for (const note of NOTES) await notes.poke('say', note);
    for (let bytes = 0; bytes < 2 * WINDOW_BYTES; bytes += PHOTO_BYTES)
      await photos.poke('say', `${bytes} `.padEnd(PHOTO_BYTES, 'x'));

    // Now only the disk has them.
    await ann.close();
    await (await start()).run('notes', withGossip(says, { marks }));
    const back = await network.node('bob', {}, bob.remains);
    const heard: unknown[] = [];
    const app = await back.run('notes', withGossip({}, { marks }));
    await new Promise<void>((resolve) =>
      app.received$.subscribe(({ data }) => heard.push(data) === NOTES.length && resolve()),
    );
    expect(heard).toEqual(NOTES);
  },
);

test('the disk of a node that publishes without a pause stays near `maxPayloadWindowBytes`, also after a restart', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-busy-'));
  dirs.push(dir);
  const { store: _store, ...rest } = newRemains('ann');
  const start = (): Promise<HearsayNode> =>
    new TestNetwork().node('ann', { limits: { maxPayloadWindowBytes: 8 * WINDOW_BYTES } }, {
      ...rest,
      dir,
    } as unknown as Remains);
  const sizeOf = async (prefix = ''): Promise<number> => {
    const files = (await readdir(join(dir, 'db'))).filter((name) => name.startsWith(prefix));
    const sizes = await Promise.all(
      files.map((name) =>
        stat(join(dir, 'db', name)).then(
          ({ size }) => size,
          () => 0,
        ),
      ),
    );
    return sizes.reduce((sum, size) => sum + size, 0);
  };
  const node = await start();
  const photos = await node.run('photos', withGossip(says, { marks }));
  // They do not compress.
  const publish = async (name: string): Promise<void> => {
    for (let i = 0; i < 400; i += 1)
      await photos.poke('say', `${name} ${i} ${randomBytes((PHOTO_BYTES * 3) / 4).toString('base64')}`);
  };
  // Together they keep the disk busy, so that it never rests between two writes.
  await Promise.all(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map(publish));
  expect(await sizeOf('journal-')).toBeLessThan(80 * WINDOW_BYTES);
  await node.close();
  await (await start()).run('photos', withGossip(says, { marks }));
  expect(await sizeOf()).toBeLessThan(3 * 8 * WINDOW_BYTES);
});
