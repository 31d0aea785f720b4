/** Reads a device's stores from its index. One page of each kind bounds the work that an upload causes. */
import { countIn, under, type KeeperDatabase, type KeyRange } from '../../../../store/keeper/keeper-database.ts';
import { UNUSED_STORE_MS } from '../../wire.ts';
import type { Holdings, Spare } from './evictions.ts';
import { headIn, lastPartOf, ownerIndex, padded, sizeOf, storePath, sum } from './records.ts';

export async function heldBytesOf(database: KeeperDatabase, owner: string): Promise<number> {
  const held = await database.range(...under(`${ownerIndex(owner)}held/`));
  return sum(held.map(([, bytes]) => countIn(bytes)));
}

/** @param storeId the store that takes the upload, which is left out */
export async function holdingsOf(
  database: KeeperDatabase,
  owner: string,
  storeId: string,
  nowMs: number,
): Promise<Holdings> {
  const index = ownerIndex(owner);
  const storesIn = async (range: KeyRange): Promise<readonly Spare[]> => {
    const entries = await database.range(...range);
    return entries.flatMap(([key, freed]) => (lastPartOf(key) === storeId ? [] : { key, bytes: countIn(freed) }));
  };
  const staleMs = Math.max(0, Math.floor(nowMs - UNUSED_STORE_MS));
  // The index has no size of an open store, which would cost a further write with each upload.
  const open = await storesIn(under(`${index}open/`));
  const heads = open.length === 0 ? [] : await database.get(open.map(({ key }) => storePath(lastPartOf(key))));
  return {
    staleFiles: await storesIn([`${index}file/`, `${index}file/${padded(staleMs)}`]),
    closed: await storesIn(under(`${index}closed/`)),
    continued: await storesIn(under(`${index}continued/`)),
    heldBytes: await heldBytesOf(database, owner),
    openSizes: heads.map((record) => sizeOf(headIn(record))),
  };
}
