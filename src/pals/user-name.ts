/** The user's name. A rename survives restarts, until the app passes another `name` than it did before the rename. */
import { isPersonName } from '../marks/name-validation.ts';
import { dataIn, encodePayload } from '../marks/payload-cbor-codec.ts';

const KEY = 'name';

interface Meta {
  readMeta(key: string): Promise<Uint8Array | undefined>;
  writeMeta(key: string, value: Uint8Array): void;
}

/** @param given the option `name` of this start */
export async function readName(store: Meta, given: string | undefined): Promise<string | undefined> {
  const saved = dataIn(await store.readMeta(KEY));
  const [name, before] = Array.isArray(saved) ? (saved as unknown[]) : [];
  return isPersonName(name) && before === (given ?? null) ? name : given;
}

/** @param given the option `name` of this start */
export function writeName(store: Meta, name: string, given: string | undefined): void {
  store.writeMeta(KEY, encodePayload([name, given ?? null]));
}
