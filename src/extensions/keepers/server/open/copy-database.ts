/** Copies one keeper's database into another, once. The source stays as it is, and the target has the cursor. */
import {
  bytesOf,
  only,
  pagesOf,
  textOf,
  under,
  type Entry,
  type KeeperDatabase,
} from '../../../../store/keeper/keeper-database.ts';
import { Heads } from './heads.ts';
import { Importer, type ImportOptions } from './importer.ts';
import { Registrations } from './push/registrations.ts';
import { asMailbox, asStore, boxKey, contentOf, headIn, HEADS, lastPartOf } from './records.ts';

/** The prefix of the cursors of unfinished copies. */
const COPYING = 'k/copying/';
/** The prefix of the records of finished copies, which guard each move of a cursor. */
export const COPIED = 'k/copied/';
/** Hides the round trips to a remote database (our choice). */
const AT_ONCE = 8;

export async function isBeingFilled(database: KeeperDatabase): Promise<boolean> {
  return (await database.range(...under(COPYING))).length > 0;
}

/** @param name identifies the source */
export async function copyDatabase(
  source: KeeperDatabase,
  name: string,
  target: KeeperDatabase,
  options: ImportOptions,
): Promise<void> {
  const cursorKey = COPYING + name;
  const doneKey = COPIED + name;
  const [cursor = bytesOf(HEADS[0]), done] = await target.get([cursorKey, doneKey]);
  if (done !== undefined) return;
  const registrations = await new Registrations(new Heads(target)).copyFrom(source, options.signal);
  if (registrations === 0 && (await source.range(...HEADS)).length === 0) return;
  const unlessDone = { guard: doneKey, was: undefined };
  const importer = new Importer(target, 'copy', options);
  importer.report(false);
  for await (const page of pagesOf(source, [textOf(cursor), HEADS[1]]))
    for (const [at, [path]] of page.entries()) {
      if (at % AT_ONCE !== 0) continue;
      // Another instance with a copy of the same directory may have finished.
      if (!(await target.commit({ ...unlessDone, puts: [[cursorKey, bytesOf(path)]] }))) return importer.report(true);
      const copies = page.slice(at, at + AT_ONCE).map((entry) => copyHead(source, importer, entry));
      await Promise.all(copies).finally(() => Promise.allSettled(copies));
    }
  await target.commit({ ...unlessDone, clears: [only(cursorKey)], puts: [[doneKey, bytesOf('')]] });
  importer.report(true);
}

async function copyHead(source: KeeperDatabase, importer: Importer, [path, record]: Entry): Promise<void> {
  const head = headIn(record);
  const store = asStore(head);
  if (store !== undefined) return importer.addStore(path, pagesOf(source, contentOf(path)), () => store);
  const { boxes } = asMailbox(head);
  const contents = await source.get(boxes.map(({ number }) => boxKey(path, number)));
  const items = boxes.flatMap((box, i) => (contents[i] === undefined ? [] : { ...box, bytes: contents[i] }));
  await importer.addBoxes(lastPartOf(path), items);
}
