/**
 * Saves the user's name. The app passes a name at each start, and the user can be renamed while the node runs. Such a
 * rename survives restarts, until the app itself starts to pass a different name.
 */
import { isPersonName } from '../../marks/name-validation.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { Store } from '../../store/store.ts';

const KEY = 'name';

/**
 * Reads the user's name. A name that was saved by a rename wins, as long as the app passes the same name as it did at
 * the time of that rename. Otherwise the app's name wins.
 * @param given the user's name that the app passed at this start
 * @returns `undefined` if there is none
 */
export async function readName(store: Pick<Store, 'readMeta'>, given: string | undefined): Promise<string | undefined> {
  const saved = dataIn(await store.readMeta(KEY));
  const [name, before] = Array.isArray(saved) ? (saved as unknown[]) : [];
  return isPersonName(name) && before === (given ?? null) ? name : given;
}

/**
 * Saves the user's new name after a rename.
 * @param given the name that the app passed when it started the node. It is saved, too: at later starts, the new name
 *   applies only while the app still passes this one
 */
export function writeName(store: Pick<Store, 'writeMeta'>, name: string, given: string | undefined): void {
  store.writeMeta(KEY, encodePayload([name, given ?? null]));
}
