/** The records that say which format a keeper's database has, and whose it is. */
import { HearsayError } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { bytesOf, textOf, type KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';

const FORMAT = 'k/format';
const KEEPER_ID = 'k/id';
/** Raise it when a key or value of records.ts changes. */
const FORMAT_VERSION = '1';

/** @throws HearsayError `HEARSAY_NEWER_SCHEMA` */
export async function expectFormat(database: KeeperDatabase): Promise<void> {
  const [record] = await database.get([FORMAT]);
  if (record === undefined || textOf(record) === FORMAT_VERSION) return;
  const message = `The relay's store has format ${textOf(record)}, and this version of hearsay knows ${FORMAT_VERSION}. Update hearsay.`;
  throw new HearsayError('HEARSAY_NEWER_SCHEMA', { field: 'store', message, value: Number(textOf(record)) });
}

export async function isClaimed(database: KeeperDatabase): Promise<boolean> {
  const [record] = await database.get([KEEPER_ID]);
  return record !== undefined;
}

/**
 * A store's id depends on its keeper's, so under another id no member would find it.
 * @returns the record of the id that the database belongs to
 * @throws HearsayError `HEARSAY_BAD_IDENTITY` with the id that the database belongs to, `HEARSAY_NEWER_SCHEMA`
 */
export async function expectClaimable(
  database: KeeperDatabase,
  our: PeerId,
  mayReplace: (id: string) => boolean,
): Promise<Uint8Array | undefined> {
  await expectFormat(database);
  const [was] = await database.get([KEEPER_ID]);
  const id = textOf(was);
  if (was === undefined || id === our || mayReplace(id)) return was;
  const message = `The store belongs to the relay ${id.slice(0, 8)}, and this seed is that of ${our.slice(0, 8)}. Use the first seed. If it is lost, start on an empty store: members upload their groups again.`;
  throw new HearsayError('HEARSAY_BAD_IDENTITY', { field: 'store', message, value: id });
}

/** Makes the database this keeper's. @throws HearsayError as {@link expectClaimable} */
export async function claim(database: KeeperDatabase, our: PeerId, mayReplace: (id: string) => boolean): Promise<void> {
  const was = await expectClaimable(database, our, mayReplace);
  if (textOf(was) === our) return;
  const puts = [[KEEPER_ID, bytesOf(our)] as const, [FORMAT, bytesOf(FORMAT_VERSION)] as const];
  // An instance that started at the same time may have been faster.
  if (!(await database.commit({ guard: KEEPER_ID, was, puts }))) await expectClaimable(database, our, () => false);
}
