/** The files of one group, with folders on the disk, and members who answer as a test says. */
import { mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, jest, test } from '@jest/globals';
import { firstValueFrom } from 'rxjs';
import { concat } from '../../../../src/base/util/concat.ts';
import type { Attachment } from '../../../../src/extensions/groups/files/attachment.ts';
import { CHUNK_BYTES, HASHES, lengthOf } from '../../../../src/extensions/groups/files/chunk-layout.ts';
import { Files } from '../../../../src/extensions/groups/files/files.ts';
import { openFileStore } from '../../../../src/extensions/groups/files/storage/folder-store.ts';
import { LazyGroupFiles } from '../../../../src/extensions/groups/files/lazy-group-files.ts';
import type {
  FileProgress,
  FilesPort,
  GroupFile,
} from '../../../../src/extensions/groups/files/file-api-interfaces.ts';
import { BUSY, readChunkRequest } from '../../../../src/extensions/groups/files/chunk-request.ts';
import { RemoteCopyProbe } from '../../../../src/extensions/groups/files/remote-copy-probe.ts';
import { serveFile } from '../../../../src/extensions/groups/files/streaming/http-file-handler.ts';
import type { FileStore } from '../../../../src/extensions/groups/files/storage/file-store.ts';
import type { PeerId } from '../../../../src/base/ids.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-store-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
let made = 0;
const store = (group: string = String((made += 1))): Promise<FileStore> => openFileStore(root, group);
const ANN = 'a'.repeat(64) as PeerId;
const LARGE = `${'0'.repeat(64)}-5000000`;

class Member {
  readonly awaited = new Set<number>();
  online: readonly PeerId[] = [ANN];
  tick: () => void = () => undefined;
  #last = 0;
  readonly port: FilesPort = {
    clock: { now: () => 0, after: (_delayMs, run) => ((this.tick = run), () => (this.tick = () => undefined)) },
    bulkTransfers: {
      expect: () => (this.awaited.add((this.#last += 1)), this.#last),
      forget: (number) => void this.awaited.delete(number),
      isFull: () => false,
      send: () => undefined,
      isRelayed: () => false,
    },
    online: () => this.online,
    mayAsk: () => true,
    // Says yes, and then nothing comes.
    tell: (_to, _question, answer) => answer(undefined),
    ownerOf: () => undefined,
    kept: () => Promise.resolve(undefined),
    copy: () => Promise.resolve(false),
    arrived: () => undefined,
    keptBytes: () => undefined,
    warn: () => undefined,
  };
}

test('a file that is here is not read again for each Blob of it', async () => {
  const fileStore = await store();
  const files = new Files(fileStore, new Member().port);
  const { file } = await files.attach(new Uint8Array(1_000), {});
  let finds = 0;
  fileStore.find = () => Promise.resolve(void (finds += 1));
  await files.whole(file);
  files.spread([{ file, size: 1_000, name: '', type: '', key: '' }], ANN);
  expect(finds).toBe(0);
  await files.close();
});

test('nobody waits for the answers of a member who left, or after the end', async () => {
  const member = new Member();
  const files = new Files(await store(), member.port);
  files.load(LARGE).subscribe({ error: () => undefined });
  await Promise.resolve();
  expect(member.awaited.size).toBe(1);
  member.online = [];
  member.tick();
  expect(member.awaited.size).toBe(0);
  member.online = [ANN];
  member.tick();
  expect(member.awaited.size).toBe(1);
  await files.close();
  expect(member.awaited.size).toBe(0);
});

test('an app hears of progress only when there is some', async () => {
  const member = new Member();
  const files = new LazyGroupFiles({
    ...member.port,
    dir: root,
    group: 'progress',
    hasFiles: () => false,
    erasures: () => ({ files: [], done: () => undefined }),
    isTakenBack: () => false,
    opened: () => undefined,
    asked: () => undefined,
    deleted: () => undefined,
  });
  const film = files.file({ file: LARGE, size: 5_000_000, name: 'film', type: 'video/mp4', key: 'k'.repeat(43) });
  const told: FileProgress[] = [];
  film.progress$.subscribe((progress) => told.push(progress));
  film.blob().catch(() => undefined);
  await firstValueFrom(film.progress$);
  member.tick();
  member.tick();
  expect(told).toEqual([{ loadedBytes: 0, from: 0 }]);
  await files.close();
});

test('a member whose link broke is asked again a moment later', async () => {
  let nowMs = 0;
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const member = new Member();
  const refusals = ['unreachable'];
  let asked = 0;
  const tell: FilesPort['tell'] = (_to, _question, answer) => {
    asked += 1;
    answer(refusals.pop());
  };
  const files = new Files(await store(), { ...member.port, tell });
  files.load(LARGE).subscribe({ error: () => undefined });
  await new Promise((resolve) => setImmediate(resolve));
  expect(asked).toBe(1);
  nowMs = 1_000;
  member.tick();
  expect(asked).toBe(2);
  await files.close();
  clock.mockRestore();
});

test('files that load by themselves and never end get the same quota as others, and the app can ask for one', async () => {
  const takes: Parameters<FilesPort['bulkTransfers']['expect']>[1][] = [];
  const [giver, member] = [new Member(), new Member()];
  const send: FilesPort['bulkTransfers']['send'] = (_to, number, form, parts) =>
    takes[number - 1]!(concat(parts), 0, form);
  const ann = new Files(await store(), { ...giver.port, bulkTransfers: { ...giver.port.bulkTransfers, send } });
  const photos: Attachment[] = [];
  for (const size of [300_000, 300_001, 300_002, 300_003]) photos.push(await ann.attach(new Uint8Array(size), {}));
  let givesAll = false;
  const warned: string[] = [];
  const fileStore = await store();
  const begun = new Set<string>();
  const begin = fileStore.begin.bind(fileStore);
  fileStore.begin = (file, ...about) => begin(file, ...about).finally(() => begun.add(file));
  const files = new Files(fileStore, {
    ...member.port,
    bulkTransfers: { ...member.port.bulkTransfers, expect: (_from, take) => takes.push(take) },
    tell: (_to, question, answer) =>
      givesAll || readChunkRequest(question)!.chunk === HASHES ? void ann.asked(ANN, question, answer) : answer(BUSY),
    keptBytes: () => 700_000,
    warn: (name) => warned.push(name),
  });
  files.spread(photos, ANN);
  while (begun.size < photos.length || fileStore.files.size > 2) await new Promise((resolve) => setImmediate(resolve));
  expect(warned).toEqual(['not-saved']);
  givesAll = true;
  const { file } = photos.find((photo) => !fileStore.files.has(photo.file))!;
  await files.whole(file);
  expect(fileStore.files.get(file)).toMatchObject({ isWhole: true });
  await Promise.all([ann.close(), files.close()]);
});

test.each([
  ['ENOSPC', false],
  ['EIO', true],
])('after the error %s, the part of a download stays on disk: %s', async (code, stays) => {
  const content = new Uint8Array(2 * CHUNK_BYTES);
  const file = await (await store()).add(content);
  const [fileStore, member] = [await store(), new Member()];
  const write = fileStore.write.bind(fileStore);
  fileStore.write = (...given) =>
    given[1] === 0 ? write(...given) : Promise.reject(Object.assign(new Error(), { code }));
  member.online = [];
  const files = new Files(fileStore, { ...member.port, kept: () => Promise.resolve(content) });
  const failed = files.whole(file).catch((error: unknown) => error);
  const clock = jest.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000);
  member.tick();
  clock.mockRestore();
  expect(await failed).toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  await files.close();
  expect((await store(String(made))).files.has(file)).toBe(stays);
});

test('a large file is taken in while many others are open', async () => {
  const fileStore = await store();
  const others: string[] = [];
  for (let i = 1; i < 10; i += 1) others.push(await fileStore.add(new Uint8Array(i)));
  const film = join(root, 'film');
  writeFileSync(film, new Uint8Array(40 * CHUNK_BYTES));
  let isDone = false;
  const added = fileStore.add(film).finally(() => (isDone = true));
  for (let i = 0; !isDone; i += 1) await fileStore.read(others[i % others.length]!, 0, 0, 1);
  expect(await added).toMatch(/-10485760$/);
  await fileStore.close();
});

test('attaching a file again leaves the Blobs of it as they are', async () => {
  const fileStore = await store();
  const file = await fileStore.add(new Uint8Array(9));
  const blob = await fileStore.blob(file, '');
  await fileStore.add(new Uint8Array(9));
  expect((await blob.arrayBuffer()).byteLength).toBe(9);
  await fileStore.close();
});

test('a file whose hashes a power cut took is not whole', async () => {
  const fileStore = await store('cut');
  const file = await fileStore.add(new Uint8Array(9));
  await fileStore.close();
  const path = join(root, 'files', 'cut');
  truncateSync(
    join(
      path,
      readdirSync(path).find((name) => name.endsWith('.whole'))!,
    ),
    0,
  );
  expect((await store('cut')).files.get(file)).toMatchObject({ isWhole: false });
});

test('a crash while a file is removed leaves nothing that counts as whole', async () => {
  const fileStore = await store('torn');
  const file = await fileStore.add(new Uint8Array(9));
  await fileStore.close();
  rmSync(join(root, 'files', 'torn', file));
  expect([...(await store('torn')).files.keys()]).toEqual([]);
  expect(readdirSync(join(root, 'files', 'torn'))).toEqual([]);
});

test('a file that is too large is refused before it is copied', async () => {
  const disk = join(root, 'disk.img');
  writeFileSync(disk, '');
  truncateSync(disk, 4 * 2 ** 30 + 1);
  await expect((await store()).add(disk)).rejects.toMatchObject({ code: 'HEARSAY_TOO_LARGE' });
});

test('whoever only asks for the headers of a film loads none of it', async () => {
  const streamed: string[] = [];
  const stream = (): ReadableStream => (streamed.push('all of it'), new Blob(['film']).stream());
  const film = { size: 600_000, type: 'video/mp4', stream } as unknown as GroupFile;
  const server = createServer((request, response) => void serveFile(film, request, response));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const { headers } = await fetch(`http://127.0.0.1:${port}/`, { method: 'HEAD' });
  expect([headers.get('content-length'), streamed]).toEqual(['600000', []]);
  server.close();
});

test('of two files that end at the same time, one goes if there is no room for both', async () => {
  const fileStore = await store();
  const sizes = [300_000, 300_001];
  const whole: string[] = [];
  for (const size of sizes) {
    const file = await fileStore.add(new Uint8Array(size));
    // As if it had come from Ann, and a crash had been faster than `finish`.
    const hashes = (await fileStore.read(file, HASHES, 0, lengthOf(file, HASHES)))!;
    await fileStore.remove(file);
    await fileStore.begin(file, ANN, hashes);
    for (const chunk of [0, 1]) await fileStore.write(file, chunk, [new Uint8Array(lengthOf(file, chunk))]);
    whole.push(file);
  }
  const removed: (string | undefined)[] = [];
  fileStore.remove = (file) => Promise.resolve(void removed.push(file));
  const finish = fileStore.finish.bind(fileStore);
  let ended = 0;
  fileStore.finish = async (file) => {
    await finish(file);
    ended += 1;
    while (ended < sizes.length) await new Promise((resolve) => setImmediate(resolve));
  };
  const files = new Files(fileStore, { ...new Member().port, keptBytes: () => 500_000 });
  await Promise.all(whole.map((file) => files.whole(file)));
  while (removed.length < sizes.length) await new Promise((resolve) => setImmediate(resolve));
  expect(new Set(removed).size).toBe(1);
  await files.close();
});

test('whoever still reads a file when the group closes, leaves none open', async () => {
  const fileStore = await store();
  const file = await fileStore.add(new Uint8Array(3 * CHUNK_BYTES));
  const finding = expect(fileStore.find(file)).rejects.toThrow('closed');
  await fileStore.close();
  await finding;
});

test('a stream of a file that the disk cannot read fails as the store, and not as a file that is gone', async () => {
  const fileStore = await store();
  const files = new Files(fileStore, new Member().port);
  const { file } = await files.attach(new Uint8Array(9), {});
  fileStore.read = () => Promise.reject(new Error('EIO'));
  await expect(files.read(file, 0)).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  await files.close();
});

test("a leaver's probe finds a downloaded file whole only once it is synced", async () => {
  const takes: Parameters<FilesPort['bulkTransfers']['expect']>[1][] = [];
  const [{ port }, fileStore] = [new Member(), await store()];
  const send: FilesPort['bulkTransfers']['send'] = (_to, number, form, parts) =>
    takes[number - 1]!(concat(parts), 0, form);
  const ann = new Files(await store(), { ...port, bulkTransfers: { ...port.bulkTransfers, send } });
  const bob = new Files(fileStore, {
    ...port,
    bulkTransfers: { ...port.bulkTransfers, expect: (_from, take) => takes.push(take) },
    tell: (_to, question, answer) => void ann.asked(ANN, question, answer),
  });
  const finish = fileStore.finish.bind(fileStore);
  let endSync = (): void => undefined;
  const sync = new Promise<void>((resolve) => (endSync = resolve));
  fileStore.finish = (name) => finish(name).then(() => sync);
  const { file } = await ann.attach(new Uint8Array(1_000), {});
  await bob.whole(file);

  const reads = jest.spyOn(fileStore, 'read');
  const tell: FilesPort['tell'] = (_to, request, answer) => void bob.asked(ANN, request, answer);
  const probed = new RemoteCopyProbe({ ...port, tell }, ANN).next(file);
  await new Promise(setImmediate);
  expect(reads).not.toHaveBeenCalled();
  endSync();
  expect(await probed).toBe('whole');
  await Promise.all([ann.close(), bob.close()]);
});
