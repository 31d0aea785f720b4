/** Which files a member uploads to keepers, and what the app hears of it. */
import { expect, test } from '@jest/globals';
import type { Keeper } from '../../src/groups/group.ts';
import { KeptFiles } from '../../src/groups/kept-files.ts';
import type { KeptFilesPort, SentFile } from '../../src/groups/kept-files.ts';
import type { PeerId } from '../../src/ids.ts';
import { SHELF_LIMITS } from '../../src/keep/keeper-agent.ts';
import { Shelves } from '../../src/keep/shelves.ts';
import { tipOf } from '../../src/keep/tip.ts';
import { ManualClock } from '../support/clock.ts';

const [ANN, CAT, DAN] = ['a', 'c', 'd'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];
const MIB = 2 ** 20;

/** Ann's files, and keepers who answer at once unless they are silent. */
class Uploads {
  readonly clock = new ManualClock();
  readonly shelves: Shelves;
  readonly silent = new Set<PeerId>();
  readonly absent = new Set<string>();
  readonly kept: KeptFiles;
  keepers: readonly Keeper[] = [];
  /** The keepers do not know the poke `release`. */
  isOld = false;
  releases = 0;
  #takenBack: readonly SentFile[] = [];
  readonly #sent: SentFile[] = [];

  constructor(maxBytes: number = SHELF_LIMITS.maxBytes) {
    const shelves = (this.shelves = new Shelves({ ...SHELF_LIMITS, maxBytes }));
    const links: KeptFilesPort['links'] = {
      follow: (keeper, shelf, on) => {
        if (this.silent.has(keeper)) on.lost();
        else on.told(shelves.state(shelf));
        return () => undefined;
      },
      put: (_keeper, put, done) => {
        const outcome = shelves.put(ANN, () => true, put, tipOf(put.item), this.clock.now());
        done(typeof outcome === 'string' ? outcome : undefined);
      },
      close: (_keeper, shelf) => void shelves.close(shelf),
      read: () => () => undefined,
      release: (_keeper, shelf, done) => {
        this.releases += 1;
        const changes = this.isOld ? 'forbidden' : shelves.release(ANN, shelf);
        done(typeof changes === 'string' ? changes : undefined);
      },
    };
    this.kept = new KeptFiles({
      links,
      clock: this.clock,
      shelfAt: () => undefined,
      sent: () => this.#sent,
      content: (file) => Promise.resolve(this.absent.has(file) ? undefined : new Uint8Array(Number(file.slice(65)))),
      takenBack: () =>
        this.#takenBack.length === 0
          ? undefined
          : { attachments: this.#takenBack.map(({ attachment }) => attachment), done: () => (this.#takenBack = []) },
      list: (keepers) => (this.keepers = keepers),
    });
    this.kept.use([{ id: CAT, hasAll: true }]);
  }

  send(name: string, size: number): string {
    const file = `${String(this.#sent.length).padStart(64, '0')}-${size}`;
    const attachment = { file, size, name, type: '', key: 'k'.repeat(43) };
    this.#sent.push({ attachment, atMs: this.clock.now(), isSentHere: true });
    this.kept.changed();
    return file;
  }

  takeAllBack(): void {
    this.#takenBack = this.#sent.splice(0);
    this.kept.changed();
  }

  /** For each keeper, once nothing is under way: `false`, or the names of the files that it will not keep. */
  async settled(): Promise<readonly (false | readonly string[])[]> {
    await new Promise((resolve) => setImmediate(resolve));
    return this.keepers.map(({ hasAll, notKept = [] }) => hasAll && notKept.map(({ name }) => name));
  }
}

test('a keeper does not have everything from the moment that a file is sent until it is there', async () => {
  const uploads = new Uploads();
  uploads.send('view.jpg', 100_000);
  expect(uploads.keepers).toEqual([{ id: CAT, hasAll: false }]);
  await uploads.settled();
  expect(uploads.keepers).toEqual([{ id: CAT, hasAll: true }]);
  expect(uploads.shelves.bytes).toBeGreaterThan(100_000);
});

test('the app hears for a day of files that are too large, or beyond the latest 8 MiB', async () => {
  const uploads = new Uploads();
  uploads.kept.use([]);
  for (const name of ['1.jpg', '2.jpg', '3.jpg']) uploads.send(name, 3 * MIB);
  uploads.send('film.mp4', 9 * MIB);
  uploads.kept.use([{ id: CAT, hasAll: true }]);
  expect(await uploads.settled()).toEqual([['1.jpg', 'film.mp4']]);
  uploads.clock.advance(24 * 60 * 60 * 1000);
  uploads.send('4.jpg', 9);
  expect(await uploads.settled()).toEqual([[]]);
});

test('the app hears of a file that a later one has pushed out, and of one that has no room', async () => {
  const uploads = new Uploads(250_000);
  uploads.send('1.jpg', 150_000);
  expect(await uploads.settled()).toEqual([[]]);
  uploads.send('2.jpg', 150_000);
  expect(await uploads.settled()).toEqual([['1.jpg']]);
  uploads.send('3.jpg', 400_000);
  await uploads.settled();
  uploads.clock.advance(1_000);
  expect(await uploads.settled()).toEqual([['1.jpg', '2.jpg', '3.jpg']]);
});

test('files go on to the next keeper when one does not answer, and to that one when it does', async () => {
  const uploads = new Uploads();
  uploads.silent.add(CAT);
  uploads.kept.use([CAT, DAN].map((id) => ({ id, hasAll: true })));
  for (const name of ['1.jpg', '2.jpg']) uploads.send(name, 9);
  expect(await uploads.settled()).toEqual([false, []]);
  uploads.silent.clear();
  uploads.clock.advance(1_000);
  expect(await uploads.settled()).toEqual([[], []]);
  expect(uploads.clock.timers).toBe(0);
});

test('a file that this device lacks is not kept, until it arrives here', async () => {
  const uploads = new Uploads();
  const file = uploads.send('view.jpg', 9);
  uploads.absent.add(file);
  expect(await uploads.settled()).toEqual([['view.jpg']]);
  uploads.absent.clear();
  uploads.kept.arrived(file);
  expect(await uploads.settled()).toEqual([[]]);
});

test('a keeper that refuses to delete a file is asked once, and again when it next connects', async () => {
  const uploads = new Uploads();
  uploads.isOld = true;
  uploads.send('view.jpg', 9);
  await uploads.settled();
  uploads.takeAllBack();
  uploads.send('other.jpg', 8);
  expect([await uploads.settled(), uploads.releases, uploads.shelves.count]).toEqual([[[]], 1, 2]);
  uploads.isOld = false;
  for (const keepers of [[], [{ id: CAT, hasAll: true }]]) uploads.kept.use(keepers);
  expect([await uploads.settled(), uploads.releases, uploads.shelves.count]).toEqual([[[]], 2, 1]);
});
