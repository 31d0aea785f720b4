/** Files among friends, with real folders, on a network in memory. */
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import { filter, firstValueFrom, lastValueFrom, toArray } from 'rxjs';
import { z } from 'zod';
import {
  createNode,
  MemoryNetwork,
  withGossip,
  type Attachment,
  type Group,
  type GroupOptions,
  type HearsayNode,
} from '../../../../src/index.ts';
import { serveFile } from '../../../../src/extensions/groups/files/streaming/http-file-handler.ts';

interface Post {
  readonly text: string;
  readonly photo?: Attachment;
}

const root = mkdtempSync(join(tmpdir(), 'hearsay-files-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const nodes: HearsayNode[] = [];
afterEach(async () => void (await Promise.all(nodes.splice(0).map((node) => node.close()))));

let made = 0;

class Friends {
  readonly #network = new MemoryNetwork();
  readonly #options: GroupOptions<Post>;

  constructor(options: GroupOptions<Post> = {}) {
    this.#options = options;
  }

  async join(link?: string, dir: string = join(root, String((made += 1)))): Promise<Friend> {
    const name = `host-${(made += 1)}`;
    const transports = [this.#network.transport(name)];
    const node = await createNode({ dir, transports, listen: `memory://${name}` });
    nodes.push(node);
    const group = await (link === undefined ? node.group('trip', this.#options) : node.accept(link, this.#options));
    return { node, group, dir };
  }
}

interface Friend {
  readonly node: HearsayNode;
  readonly group: Group<Post>;
  readonly dir: string;
}

/** Bytes that depend on their offset. */
const content = (length: number): Uint8Array => Uint8Array.from({ length }, (_, i) => (i * i) >> 5);
const bytesOf = async (blob: Blob): Promise<Buffer> => Buffer.from(await blob.arrayBuffer());
const post = (group: Group<Post>, text: string): Promise<{ readonly data: Post }> =>
  firstValueFrom(group.messages$.pipe(filter(({ data }) => data.text === text)));
/** The names of the files on a friend's disk, without those that describe them. */
const filesAt = ({ dir }: Friend): string[] =>
  readdirSync(join(dir, 'files'), { recursive: true, encoding: 'utf8' })
    .map((path) => path.split('/').at(-1)!)
    .filter((name) => /-\d+$/.test(name));

test('a photo comes by itself, and a friend has it for a newcomer when its author is gone', async () => {
  const friends = new Friends();
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const photo = await ann.group.attach(content(700_000), { name: '../view.jpg', type: 'image/jpeg' });
  await ann.group.send({ text: 'the view', photo });
  const { data } = await post(bob.group, 'the view');
  expect(await lastValueFrom(bob.group.file(data.photo!).progress$)).toEqual({ loadedBytes: 700_000, from: 1 });
  await ann.node.close();

  const cat = await friends.join(await bob.group.invite());
  const [message] = cat.group.history;
  const file = cat.group.file(message!.data.photo!);
  const blob = await file.blob();
  expect([file.name, file.size, blob.type]).toEqual(['_view.jpg', 700_000, 'image/jpeg']);
  expect((await bytesOf(blob)).equals(content(700_000))).toBe(true);
});

test('the author leaves in the middle, and the rest comes from somebody else', async () => {
  const friends = new Friends({ files: { load: 0 } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const film = content(6_000_000);
  const attachment = await ann.group.attach(film);
  await bob.group.attach(film);
  const cat = await friends.join(await ann.group.invite());
  const file = cat.group.file(attachment);
  const loading = file.blob();
  await firstValueFrom(file.progress$.pipe(filter(({ loadedBytes }) => loadedBytes > film.length / 3)));
  await ann.node.close();
  expect((await bytesOf(await loading)).equals(film)).toBe(true);
});

test('a film waits until somebody asks, and one can jump ahead while it comes', async () => {
  const friends = new Friends({ files: { load: 1_000_000 } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const film = content(3_000_000);
  writeFileSync(join(root, 'film.mp4'), film);
  const attachment = await ann.group.attach(join(root, 'film.mp4'));
  expect(attachment).toMatchObject({ name: 'film.mp4', type: 'video/mp4', size: 3_000_000 });
  await ann.group.send({ text: 'a film', photo: attachment });
  await post(bob.group, 'a film');
  const file = bob.group.file(attachment);
  const pieces: Uint8Array[] = [];
  for await (const piece of file.stream({ from: 2_000_001 })) pieces.push(piece);
  expect(Buffer.concat(pieces).equals(film.subarray(2_000_001))).toBe(true);
  expect(readFileSync(await file.path()).equals(film)).toBe(true);
  expect(() => file.stream({ from: 3_000_001 })).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG' }));
});

test('a browser gets a film over HTTP, all of it or a part', async () => {
  const ann = await new Friends().join();
  const film = content(600_000);
  const file = ann.group.file(await ann.group.attach(film, { type: 'video/mp4' }));
  const server = createServer((request, response) => void serveFile(file, request, response, { 'X-Ours': 'yes' }));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const ask = async (range?: string): Promise<readonly [number, string | null, boolean]> => {
    const { port } = server.address() as AddressInfo;
    const response = await fetch(`http://127.0.0.1:${port}/`, { headers: range === undefined ? {} : { range } });
    expect(response.headers.get('x-ours') ?? response.status).toBe(response.status === 416 ? 416 : 'yes');
    const found = response.headers.get('content-range');
    const [first = 0, last = film.length - 1] = (found?.match(/\d+/g) ?? []).map(Number);
    const body = Buffer.from(await response.arrayBuffer());
    return [response.status, found, body.equals(film.subarray(first, last + 1))];
  };
  expect(await ask()).toEqual([200, null, true]);
  expect(await ask('bytes=0-1')).toEqual([206, 'bytes 0-1/600000', true]);
  expect(await ask('bytes=300000-')).toEqual([206, 'bytes 300000-599999/600000', true]);
  expect(await ask('bytes=-5')).toEqual([206, 'bytes 599995-599999/600000', true]);
  expect((await ask('bytes=600000-'))[0]).toBe(416);
  server.close();
});

test('bytes, Blobs, Files and streams of both kinds can be attached, and the same content is there once', async () => {
  const ann = await new Friends().join();
  const bytes = Uint8Array.from(content(600_000));
  const sources = [
    bytes,
    new File([bytes], 'a.png', { type: 'image/png' }),
    new Blob([bytes]).stream(),
    Readable.from([bytes.subarray(0, 5), bytes.subarray(5)]),
  ];
  const attached: Attachment[] = [];
  for (const source of sources) attached.push(await ann.group.attach(source));
  expect(new Set(attached.map(({ file }) => file)).size).toBe(1);
  expect(new Set(attached.map(({ key }) => key)).size).toBe(4);
  expect(attached[1]).toMatchObject({ name: 'a.png', type: 'image/png' });
  expect(filesAt(ann)).toEqual([attached[0]!.file]);
  expect(await ann.group.attach(new Uint8Array(0))).toMatchObject({ size: 0 });
  await expect(ann.group.attach(join(root, 'nothing'))).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
});

test('attaching a stream that has paused fails when the group closes', async () => {
  const ann = await new Friends().join();
  let paused = (): void => undefined;
  const isPaused = new Promise<void>((resolve) => (paused = resolve));
  const attaching = ann.group.attach(new ReadableStream<Uint8Array>({ pull: () => paused() }, { highWaterMark: 0 }));
  const failed = expect(attaching).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  await isPaused;
  await ann.group.close();
  await failed;
});

test('what a crash left is looked at again, and only the rest comes', async () => {
  const friends = new Friends({ files: { load: 0 } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const film = content(2_500_000);
  const attachment = await ann.group.attach(film);
  const path = await bob.group.file(attachment).path();
  await bob.node.close();
  // As after a crash: nobody said that the file is whole, and one chunk is garbage.
  const about = readdirSync(join(path, '..')).find((name) => name.endsWith('.whole'))!;
  writeFileSync(join(path, '..', about.replace('.whole', '.part')), readFileSync(join(path, '..', about)));
  rmSync(join(path, '..', about));
  const damaged = readFileSync(path);
  damaged[300_000]! ^= 1;
  chmodSync(path, 0o600);
  writeFileSync(path, damaged);

  const again = await friends.join(undefined, bob.dir);
  const file = again.group.file(attachment);
  const progress = firstValueFrom(file.progress$.pipe(toArray()));
  expect((await bytesOf(await file.blob())).equals(film)).toBe(true);
  const [first] = await progress;
  expect(first!.loadedBytes).toBeGreaterThan(2_000_000);
  expect(again.node.links()[0]!.receivedBytes).toBeLessThan(400_000);
});

test('a photo that was loading when the node ended goes on by itself', async () => {
  const friends = new Friends();
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const photo = await ann.group.attach(content(700_000));
  await ann.group.send({ text: 'the view', photo });
  await post(bob.group, 'the view');
  const path = await bob.group.file(photo).path();
  await bob.node.close();
  renameSync(`${path}.whole`, `${path}.part`);
  chmodSync(path, 0o600);
  writeFileSync(path, readFileSync(path).subarray(0, 300_000));

  await friends.join(undefined, bob.dir);
  while (!existsSync(`${path}.whole`)) await new Promise((resolve) => setImmediate(resolve));
  expect(readFileSync(path).equals(content(700_000))).toBe(true);
});

test('a damaged copy harms nobody: the file comes from somebody else, and the app hears of it', async () => {
  const friends = new Friends({ files: { load: 0 } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const attachment = await ann.group.attach(content(900_000));
  const path = await bob.group.file(attachment).path();
  const damaged = readFileSync(path);
  damaged[300_000]! ^= 1;
  // The disk does it, so the time of the last change stays.
  const { mtime } = statSync(path);
  chmodSync(path, 0o600);
  writeFileSync(path, damaged);
  utimesSync(path, mtime, mtime);
  await ann.node.close();
  const cat = await friends.join(await bob.group.invite());
  const warned = firstValueFrom(cat.group.events$);
  const blob = cat.group.file(attachment).blob();
  expect(await warned).toMatchObject({ name: 'bad-file', person: bob.node.id });
  await friends.join(undefined, ann.dir);
  expect((await bytesOf(await blob)).equals(content(900_000))).toBe(true);
});

test('past the limit files of others go, but none that we attached. Leaving deletes everything', async () => {
  const friends = new Friends({ files: { load: 0, quota: 500_000 } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const ours = await bob.group.attach(content(600_000));
  const [first, second] = [await ann.group.attach(content(300_000)), await ann.group.attach(content(300_001))];
  await bob.group.file(first).blob();
  await bob.group.file(second).blob();
  while (filesAt(bob).length > 2) await new Promise((resolve) => setImmediate(resolve));
  expect(filesAt(bob).sort()).toEqual([ours.file, second.file].sort());
  await bob.group.leave();
  expect(filesAt(bob)).toEqual([]);
});

test('a disk that takes nothing more says so, the chat goes on, and later the file comes', async () => {
  const friends = new Friends({ files: { load: 0 } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  await bob.group.attach(content(10));
  const [group] = readdirSync(join(bob.dir, 'files'));
  const folder = join(bob.dir, 'files', group!);
  renameSync(folder, `${folder}-away`);
  writeFileSync(folder, '');
  const photo = await ann.group.attach(content(900_000));
  const warned = firstValueFrom(bob.group.events$);
  await expect(bob.group.file(photo).blob()).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  expect(await warned).toMatchObject({ name: 'not-saved' });
  await expect(bob.group.attach(content(20))).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  await ann.group.send({ text: 'still here?', photo });
  await post(bob.group, 'still here?');
  rmSync(folder);
  renameSync(`${folder}-away`, folder);
  expect((await bytesOf(await bob.group.file(photo).blob())).equals(content(900_000))).toBe(true);
});

test('somebody who was removed gets no more files, and a stranger cannot name one outside of the group', async () => {
  const friends = new Friends({ files: { load: 0 } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const [before, after] = [await ann.group.attach(content(5_000)), await ann.group.attach(content(5_001))];
  await bob.group.file(before).blob();
  await ann.group.remove(bob.node.id);
  const file = bob.group.file(after);
  const loading = file.blob();
  expect(await firstValueFrom(file.progress$)).toEqual({ loadedBytes: 0, from: 0 });
  file.stop();
  await expect(loading).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  expect(() => ann.group.file({ ...after, file: '../../identity' })).toThrow(
    expect.objectContaining({ code: 'HEARSAY_BAD_DATA' }),
  );
});

test('a file goes at the next start if a crash came before we knew whose it is', async () => {
  const friends = new Friends();
  const ann = await friends.join();
  await ann.group.attach(content(1_000));
  await ann.node.close();
  const folder = join(ann.dir, 'files');
  for (const place of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
    if (place.endsWith('.whole')) rmSync(join(folder, place));
  const again = await friends.join(undefined, ann.dir);
  const { file } = await again.group.attach(content(2_000));
  expect(filesAt(again)).toEqual([file]);
});

test('a source that is no file is refused as bad data, and leaves nothing behind', async () => {
  const ann = await new Friends().join();
  const failing = new ReadableStream({ pull: (controller) => controller.error(new Error('the camera is gone')) });
  const sources = [
    undefined,
    null,
    5,
    {},
    new URL('file:///a'),
    join(root, 'nothing'),
    root,
    Readable.from(['text']),
    failing,
  ];
  for (const source of sources)
    await expect(ann.group.attach(source as never)).rejects.toMatchObject({
      code: 'HEARSAY_BAD_DATA',
      field: 'source',
    });
  await expect(ann.group.attach(content(9), { name: 5 as never })).rejects.toMatchObject({ field: 'name' });
  expect(readdirSync(join(ann.dir, 'files'), { recursive: true })).toHaveLength(1);
});

test('attach takes an ArrayBuffer, and the content as it was given, whatever happens to its memory', async () => {
  const { group } = await new Friends().join();
  const buffer = Uint8Array.of(1, 2, 3);
  function* reusing(): Generator<Uint8Array> {
    const piece = new Uint8Array(1);
    for (const byte of [1, 2, 3]) yield piece.fill(byte);
  }
  const attaching = [buffer, buffer.buffer, reusing()].map((source) => group.attach(source as never));
  buffer.fill(0);
  for (const attachment of await Promise.all(attaching))
    expect([...(await bytesOf(await group.file(attachment).blob()))]).toEqual([1, 2, 3]);
});

test.each<[string, (path: string) => void]>([
  ['edited', (path) => writeFileSync(path, content(300_000).fill(7, 0, 9))],
  ['made longer', (path) => writeFileSync(path, 'more', { flag: 'a' })],
  ['moved away', (path) => renameSync(path, join(root, 'view.jpg'))],
  ['cleaned up with its folder', (path) => rmSync(join(path, '..', '..'), { recursive: true })],
])('the file at path() is read-only, and loads again after it was %s', async (_how, spoil) => {
  const friends = new Friends();
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const file = bob.group.file(await ann.group.attach(content(300_000)));
  await file.blob();
  const path = await file.path();
  expect(statSync(path).mode & 0o777).toBe(0o400);
  chmodSync(path, 0o600);
  spoil(path);
  expect((await bytesOf(await file.blob())).equals(content(300_000))).toBe(true);
  expect(readFileSync(await file.path()).equals(content(300_000))).toBe(true);
});

test('a file that was only touched, as in a copy of the directory, is used with nobody online', async () => {
  const { group } = await new Friends().join();
  const file = group.file(await group.attach(content(300_000)));
  utimesSync(await file.path(), 1, 1);
  expect((await bytesOf(await file.blob())).equals(content(300_000))).toBe(true);
});

/** Resolves once a file has loaded that nobody asks for. */
const comes = (group: Group<Post>, photo: Attachment): Promise<unknown> => lastValueFrom(group.file(photo).progress$);

test('the photo of an edit loads by itself, at a friend and on another device of its sender', async () => {
  const friends = new Friends();
  const ann = await friends.join();
  const others = [
    await friends.join(await ann.group.invite({ device: true })),
    await friends.join(await ann.group.invite()),
  ];
  const [first, second] = [await ann.group.attach(content(1_000)), await ann.group.attach(content(2_000))];
  await ann.group.send({ text: 'the view', photo: first });
  for (const { group } of others) await comes(group, first);
  await ann.group.edit(ann.group.history[0]!.id, { text: 'the right one', photo: second });
  for (const { group } of others) await comes(group, second);
  for (const friend of others) expect(filesAt(friend).sort()).toEqual([first.file, second.file].sort());
});

test.each([
  { how: 'has it', load: 2 ** 20 },
  { how: 'has yet to load it', load: 0 },
])('a photo that somebody forwards to another group arrives there, if that member $how', async ({ load }) => {
  const friends = new Friends({ files: { load } });
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const family = await bob.node.group<Post>('family');
  const cat = await friends.join(await family.invite());
  const photo = await ann.group.attach(content(300_000));
  await ann.group.send({ text: 'the view', photo });
  const { data } = await post(bob.group, 'the view');
  if (load > 0) await comes(bob.group, photo);
  await family.send(data);
  if (load === 0) await comes(family, photo);
  await post(cat.group, 'the view');
  expect((await bytesOf(await cat.group.file(photo).blob())).equals(content(300_000))).toBe(true);
});

test.each<[string, (group: Group<Post>, data: Post) => Promise<void>]>([
  ['send', (group, data) => group.send(data)],
  ['an ephemeral send', (group, data) => group.send(data, { ephemeral: true })],
  ['edit', (group, data) => group.edit(group.history[0]!.id, data)],
])('%s of a photo of another group resolves with a copy, so the original may go', async (_how, forward) => {
  const ann = await new Friends().join();
  const family = await ann.node.group<Post>('family');
  await family.send({ text: 'soon' });
  const photo = await ann.group.attach(content(900_000));
  await ann.group.send({ text: 'wrong group', photo });
  await forward(family, { text: 'the view', photo });
  expect(filesAt(ann)).toEqual([photo.file, photo.file]);
  await ann.group.leave();
  expect((await bytesOf(await family.file(photo).blob())).equals(content(900_000))).toBe(true);
});

test('a photo that was taken back is refused in another group, and after its message is dropped and a restart', async () => {
  const friends = new Friends({ retention: { messages: 5 } });
  const ann = await friends.join();
  const family = await ann.node.group<Post>('family');
  const data = { text: 'oops', photo: await ann.group.attach(content(1_000)) };
  await ann.group.send(data);
  await ann.group.takeBack(ann.group.history[0]!.id);
  await expect(family.send(data)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
  while (filesAt(ann).length > 0) await new Promise(setImmediate);
  for (let i = 0; i < 40; i += 1) await ann.group.send({ text: String(i) });
  await ann.node.close();
  const { group } = await friends.join(undefined, ann.dir);
  await expect(group.send(data)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
  await group.send({ text: 'again', photo: await group.attach(content(1_000)) });
});

test('the call of an app with a photo of another group resolves with a copy', async () => {
  const ann = await new Friends().join();
  const family = await ann.node.group('family');
  const photos: unknown[] = [];
  const album = { add: (photo: unknown) => void photos.push(photo) };
  const shared = withGossip(album, {
    methods: { add: z.unknown() },
    reset: () => void photos.splice(0),
    adopt: () => [],
  });
  const app = await ann.node.run('album', shared, { in: family });
  const photo = await ann.group.attach(content(900_000));
  await app.call.add(photo);
  expect(filesAt(ann)).toEqual([photo.file, photo.file]);
});

test('a forward is not overtaken by the next message', async () => {
  const ann = await new Friends().join();
  const family = await ann.node.group<Post>('family');
  const photo = await ann.group.attach(content(900_000));
  await Promise.all([family.send({ text: 'first', photo }), family.send({ text: 'second' })]);
  expect(family.history.map(({ data }) => data.text)).toEqual(['first', 'second']);
});

test('a member who names a file of another group does not get it, and hears that nobody has it', async () => {
  const friends = new Friends();
  const bob = await friends.join();
  const secret = await (await bob.node.group('notes')).attach(content(1_000));
  const cat = await friends.join(await bob.group.invite());
  await cat.group.send({ text: 'give it to me', photo: secret });
  await post(bob.group, 'give it to me');
  const file = cat.group.file(secret);
  file.blob().catch(() => undefined);
  const progress = await firstValueFrom(file.progress$.pipe(filter(({ isUnavailable }) => isUnavailable === true)));
  expect(progress).toEqual({ loadedBytes: 0, from: 0, isUnavailable: true });
  expect(filesAt(bob)).toEqual([secret.file]);
});

test('an aborted call ends alone, and loading stops with the last one', async () => {
  const { group } = await new Friends().join();
  const file = group.file({ file: `${'0'.repeat(64)}-9`, size: 9, name: 'a', type: '', key: 'k'.repeat(43) });
  const [first, second] = [new AbortController(), new AbortController()];
  const [blob, path] = [file.blob({ signal: first.signal }), file.path({ signal: second.signal })];
  await firstValueFrom(file.progress$);
  const ended = lastValueFrom(file.progress$);
  first.abort('first');
  await expect(blob).rejects.toBe('first');
  second.abort('second');
  await expect(path).rejects.toBe('second');
  await ended;
  await expect(file.url({ signal: first.signal })).rejects.toBe('first');
  await expect(file.blob({ signal: 5 as never })).rejects.toMatchObject({ field: 'signal' });
});

test('delete frees the storage of a file, also of an unsent one, and a file that somebody has loads again', async () => {
  const friends = new Friends();
  const ann = await friends.join();
  const bob = await friends.join(await ann.group.invite());
  const [hers, draft] = [
    bob.group.file(await ann.group.attach(content(1_000))),
    bob.group.file(await bob.group.attach(content(9))),
  ];
  await hers.blob();
  await Promise.all([hers.delete(), draft.delete()]);
  expect(filesAt(bob)).toEqual([]);
  expect((await hers.blob()).size).toBe(1_000);
});

test.each(['close', 'leave'] as const)('attach is refused after %s', async (end) => {
  const { group } = await new Friends().join();
  await group[end]();
  await expect(group.attach(content(10))).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
});

test.each(['takeBack', 'delete'])('a forward that a %s of the original overtakes says so', async (how) => {
  const { node, group } = await new Friends().join();
  const family = await node.group<Post>('family');
  const photo = await group.attach(content(700_000));
  await group.send({ text: 'the view', photo });
  const outcome = family.send({ text: 'the view', photo }).catch((error: unknown) => error);
  await (how === 'delete' ? group.file(photo).delete() : group.takeBack(group.history[0]!.id));
  expect(await outcome).toMatchObject({ code: 'HEARSAY_BAD_DATA', value: photo.file });
});

test('a forward that the closing node interrupts says that its file was not copied', async () => {
  const { node, group } = await new Friends().join();
  const family = await node.group<Post>('family');
  const photo = await group.attach(content(700_000));
  await group.send({ text: 'the view', photo });
  const outcome = family.send({ text: 'the view', photo }).catch((error: unknown) => error);
  await node.close();
  expect(await outcome).toMatchObject({ code: 'HEARSAY_CLOSED', value: photo.file });
});
