/**
 * Saves the user's name. The app passes a name at each start, and the user can be renamed while the node runs. Such a
 * rename survives restarts, until the app itself starts to pass a different name.
 */
import { isPersonName } from '../../marks/name-validation.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { Store } from '../../store/store.ts';

const KEY = 'name';

/**
 * Reads the user's name. The app passes a name at each start, but the user can also be renamed while the node runs, and
 * that new name is saved. The saved name is returned as long as the app still passes the name that it passed before the
 * rename. Otherwise `given` is returned.
 * @param given the user's name that the app passed at this start
 * @returns `undefined` if the user has no name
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
