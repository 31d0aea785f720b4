/**
 * Saves the user's name. The app passes a name at each start, and the user can be renamed while the node runs. Such a
 * rename survives restarts, until the app itself starts to pass a different name.
 */
import { isPersonName } from '../../marks/name-validation.ts';
import { dataIn, encodePayload } from '../../marks/payload.ts';
import type { Store } from '../../store/store.ts';

const KEY = 'name';

/**
 * Reads the user's name: the saved one, unless the app now gives another name than when that one was saved.
 * @param given the name from the app
 * @returns `undefined` if there is none
 */
export async function readName(store: Pick<Store, 'readMeta'>, given: string | undefined): Promise<string | undefined> {
  const saved = dataIn(await store.readMeta(KEY));
  const [name, before] = Array.isArray(saved) ? (saved as unknown[]) : [];
  return isPersonName(name) && before === (given ?? null) ? name : given;
}

/**
 * Saves a changed name.
 * @param given the name that the app gave at this start
 */
export function writeName(store: Pick<Store, 'writeMeta'>, name: string, given: string | undefined): void {
  store.writeMeta(KEY, encodePayload([name, given ?? null]));
}
