/**
 * What the user of a node is called. Apps give a name at each start, and it can change while the node runs. The new
 * name stays until the app gives another one than before.
 */
import { isPersonName } from '../../marks/names.ts';
import { dataIn, encodePayload } from '../../marks/payload.ts';
import type { Store } from '../../store/store.ts';

const KEY = 'name';

/** @param given by the app @returns `undefined` if nobody has said one */
export async function readName(store: Pick<Store, 'readMeta'>, given: string | undefined): Promise<string | undefined> {
  const saved = dataIn(await store.readMeta(KEY));
  const [name, before] = Array.isArray(saved) ? (saved as unknown[]) : [];
  return isPersonName(name) && before === (given ?? null) ? name : given;
}

/** @param given by the app at this start */
export function writeName(store: Pick<Store, 'writeMeta'>, name: string, given: string | undefined): void {
  store.writeMeta(KEY, encodePayload([name, given ?? null]));
}
