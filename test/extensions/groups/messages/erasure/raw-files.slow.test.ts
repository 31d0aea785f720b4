/** Whole nodes with real directories: after a take-back, a search of their raw files finds nothing of the message. */
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import { Joining } from '../../../../../src/extensions/groups/api/joining.ts';
import { idOf } from '../../../../../src/extensions/groups/messages/message-log.ts';
import { createNode, MemoryNetwork, type Group, type HearsayNode, type NodeOptions } from '../../../../../src/index.ts';
import { keeperDisk } from '../../../../../src/extensions/keepers/server/keeper-database-adapter.ts';
import { nodeLimits } from '../../../../../src/base/limits.ts';
import { openStore } from '../../../../../src/store/open-store.ts';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { befriend, next } from '../../../../support/nodes.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-erasure-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const nodes: HearsayNode[] = [];
afterEach(async () => void (await Promise.all(nodes.splice(0).map((node) => node.close()))));

/** A text without repeats, so that LevelDB's compression cannot hide it from a search. */
const noise = (seed: string, bytes = 24): string =>
  createHash('shake256', { outputLength: bytes }).update(seed).digest('base64url');

class Devices {
  readonly #network = new MemoryNetwork();
  readonly #root = mkdtempSync(join(root, 'devices-'));

  async start(name: string, options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
    const where = { dir: join(this.#root, name), transports: [this.#network.transport(name)] };
    nodes.push(await createNode({ ...where, listen: `memory://${name}`, name, ...options }));
    return nodes.at(-1)!;
  }

  /** The devices that have any of these in any file. */
  holding(...needles: readonly (string | Uint8Array)[]): readonly string[] {
    const has = (name: string): boolean =>
      readdirSync(join(this.#root, name), { recursive: true, withFileTypes: true })
        .filter((file) => file.isFile())
        .map((file) => readFileSync(join(file.parentPath, file.name)))
        .some((bytes) => needles.some((needle) => bytes.includes(Buffer.from(needle))));
    return readdirSync(this.#root).filter(has).sort();
  }

  /** Bytes from the middle of the largest encrypted item of a keeper that does not run. */
  async ciphertextAt(name: string): Promise<Uint8Array> {
    const store = await openStore({ dir: join(this.#root, name) }, nodeLimits(), Date.now);
    const disk = keeperDisk(store);
    const [largest] = (await disk.load()).toSorted((a, b) => b.bytes - a.bytes);
    const [item] = (await disk.read([largest!.key])) as readonly Uint8Array[];
    await store.close();
    return item!.slice(item!.length / 2, item!.length / 2 + 32);
  }
}

const closeAll = (...all: readonly HearsayNode[]): Promise<unknown> => Promise.all(all.map((node) => node.close()));
const shows = (group: Group, ...texts: readonly unknown[]): Promise<unknown> =>
  next(group.history$, (messages) => JSON.stringify(messages.map(({ data }) => data)) === JSON.stringify(texts));
const isKept = (group: Group): Promise<unknown> => next(group.keepers$, ([keeper]) => keeper?.hasAll === true);

test('a text and its edit are at no member, newcomer or restored backup after a take-back', async () => {
  const devices = new Devices();
  const [text, edited, stays] = [noise('text'), noise('edit'), noise('stays')];
  let [ann, bob] = [await devices.start('ann'), await devices.start('bob')];
  const away = await devices.start('away');
  let hers = await ann.group('trip');
  const others = [await bob.accept(await hers.invite()), await away.accept(await hers.invite())];
  await hers.send(text);
  await hers.edit(hers.history[0]!.id, edited);
  await hers.send(stays);
  for (const group of others) await shows(group, edited, stays);
  const earlierBackup = await bob.me.backup();
  await closeAll(ann, bob, away);
  expect([devices.holding(text), devices.holding(edited)]).toEqual(Array(2).fill(['ann', 'away', 'bob']));

  [ann, bob] = [await devices.start('ann'), await devices.start('bob')];
  hers = await ann.group('trip');
  await hers.takeBack(hers.history[0]!.id);
  await shows(await bob.group('trip'), stays);
  const late = [await devices.start('away'), await devices.start('earlier', { backup: earlierBackup })];
  for (const node of late) await shows(await node.group('trip'), stays);
  const newcomer = await devices.start('newcomer');
  await shows(await newcomer.accept(await hers.invite()), stays);
  const backup = await ann.me.backup();
  await closeAll(ann, bob, newcomer, ...late);
  // Alone, so that it has nothing but the backup.
  await closeAll(await devices.start('restored', { backup }));
  expect(devices.holding(text, edited)).toEqual([]);
  expect(devices.holding(stays)).toEqual(['ann', 'away', 'bob', 'earlier', 'newcomer', 'restored']);
});

test('the name, the hash and the key of an attachment go with its message, and the file is still refused', async () => {
  const devices = new Devices();
  let [ann, bob] = [await devices.start('ann'), await devices.start('bob')];
  const hers = await ann.group('trip');
  const his = await bob.accept(await hers.invite());
  const photo = await hers.attach(Buffer.from(noise('pixels', 3_000)), { name: `${noise('name')}.jpg` });
  await hers.send(photo);
  await next(his.messages$);
  await his.file(photo).blob();
  await hers.takeBack(hers.history[0]!.id);
  await shows(his);
  await closeAll(ann, bob);
  expect(devices.holding(photo.name, noise('pixels', 3_000))).toEqual([]);
  expect(devices.holding(photo.key, photo.file)).toEqual([]);
  [ann, bob] = [await devices.start('ann'), await devices.start('bob')];
  for (const node of [ann, bob])
    await expect((await node.group('trip')).file(photo).blob()).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
});

test('a text that came along from a private group leaves that group, too', async () => {
  const devices = new Devices();
  const text = noise('brought along');
  const [ann, bob] = [await devices.start('ann'), await devices.start('bob')];
  const [hers, his] = [await ann.group('trip'), await bob.group('trip')];
  await his.send(text);
  await bob.accept(await hers.invite(), { as: 'trip', bring: true });
  await shows(hers, text);
  await his.takeBack(his.history[0]!.id);
  await shows(hers);
  await closeAll(ann, bob);
  expect(devices.holding(text)).toEqual([]);
});

test('a merge deletes the files that only an earlier version of a message had', async () => {
  const devices = new Devices();
  const [ann, bob] = [await devices.start('ann'), await devices.start('bob')];
  const [hers, his] = [await ann.group('trip'), await bob.group('trip')];
  const attach = (seed: string) => his.attach(Buffer.from(noise(seed)));
  const [dropped, ...others] = await Promise.all(['dropped', 'sent again', 'in a document', 'unsent'].map(attach));
  await his.send([dropped, others[0], others[1]]);
  await his.edit(his.history[0]!.id, 'no photos');
  await his.send(others[0]);
  openDoc(his).getArray('album').push([others[1]]);
  await bob.accept(await hers.invite(), { as: 'trip', bring: true });
  await next(hers.history$, ({ length }) => length === 2);
  await his.takeBack(his.history[0]!.id);
  await expect(his.send(dropped)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
  for (const one of others) expect((await his.file(one).blob()).size).toBe(one.size);
  await closeAll(ann, bob);
  expect(devices.holding(noise('dropped'), dropped!.key)).toEqual([]);
});

test('a take-back deletes the file of a merged message that still waits to be said', async () => {
  const devices = new Devices();
  const [ann, bob] = [await devices.start('ann'), await devices.start('bob')];
  const [hers, his] = [await ann.group('trip'), await bob.group('trip')];
  const photo = await his.attach(Buffer.from(noise('pixels')));
  const path = await his.file(photo).path();
  await his.send(photo);
  // As if no member had brought Bob up to date yet.
  const { sendPending: sendPendingCopies } = Joining.prototype;
  Joining.prototype.sendPending = () => Promise.resolve();
  try {
    await bob.accept(await hers.invite(), { as: 'trip', bring: true });
    await his.takeBack(his.history[0]!.id);
  } finally {
    Joining.prototype.sendPending = sendPendingCopies;
  }
  expect([existsSync(path), his.history]).toEqual([false, []]);
});

test('the files of a message are gone when its take-back resolves', async () => {
  const devices = new Devices();
  const ann = await devices.start('ann');
  let hers = await ann.group('trip');
  const photo = await hers.attach(Buffer.from(noise('pixels')));
  const path = await hers.file(photo).path();
  await hers.send(photo);
  await ann.close();
  hers = await (await devices.start('ann')).group('trip');
  await hers.takeBack(hers.history[0]!.id);
  expect(existsSync(path)).toBe(false);
});

test('an author edits and takes back messages beyond `latest`, and takes back pruned ones', async () => {
  const devices = new Devices();
  let ann = await devices.start('ann');
  const bob = await devices.start('bob');
  let hers = await ann.group('trip');
  const his = await bob.accept(await hers.invite());
  const texts = [noise('pruned'), noise('stored'), 'typo', 'last'];
  for (const text of texts) await hers.send(text);
  await shows(his, ...texts);
  await his.send('his');
  await shows(hers, ...texts, 'his');
  const [pruned, stored, typo, , ofBob] = hers.history.map(({ id }) => id) as [string, string, string, string, string];
  await hers.send('latest');
  // Retention evicts only a message that Bob has confirmed.
  await firstValueFrom(hers.history$.pipe(filter(([first]) => first?.reached?.length === 1)));
  await ann.close();
  ann = await devices.start('ann');
  hers = await ann.group('trip', { latest: 1 });
  const refused = { code: 'HEARSAY_REFUSED' };
  await hers.edit(typo, 'mended');
  await hers.takeBack(stored);
  const [ofEdit, unused] = [6, 99].map((number) => idOf(ann.id, number));
  for (const id of [stored, ofBob, ofEdit!, unused!, `${ann.id}/1`, undefined as never])
    await expect(hers.takeBack(id)).rejects.toMatchObject(refused);
  await shows(his, texts[0], 'mended', 'last', 'his', 'latest');

  hers = await ann.group('trip', { retention: { messages: 7 } });
  await expect(hers.edit(pruned, 'too late')).rejects.toMatchObject(refused);
  await hers.takeBack(pruned);
  await expect(hers.takeBack(pruned)).rejects.toMatchObject(refused);
  await shows(his, 'mended', 'last', 'his', 'latest');
  await closeAll(ann, bob);
  expect(devices.holding(texts[0]!, texts[1]!)).toEqual([]);
});

test('a keeper loses the ciphertext, and a member who only reaches the keeper never stores the text', async () => {
  const devices = new Devices();
  const text = noise('kept', 9_000);
  let [ann, bob, keeper] = [await devices.start('ann'), await devices.start('bob'), await devices.start('keeper')];
  let hers = await ann.group('trip');
  await bob.accept(await hers.invite());
  for (const node of [ann, bob]) await befriend(keeper, node);
  await isKept(await bob.group('trip'));
  await bob.close();
  await hers.send(text);
  await hers.send('stays');
  await isKept(hers);
  await closeAll(ann, keeper);
  const ciphertext = await devices.ciphertextAt('keeper');
  expect(devices.holding(ciphertext)).toEqual(['keeper']);

  [keeper, ann] = [await devices.start('keeper'), await devices.start('ann')];
  hers = await ann.group('trip');
  await hers.takeBack(hers.history[0]!.id);
  await isKept(hers);
  await ann.close();
  bob = await devices.start('bob');
  await shows(await bob.group('trip'), 'stays');
  await closeAll(bob, keeper);
  expect(devices.holding(ciphertext, text.slice(0, 32))).toEqual([]);
});
