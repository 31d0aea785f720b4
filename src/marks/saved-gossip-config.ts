/** The saved form of the gossip config that a user chose, which both the wrapper and `node.me` read. Sans-I/O. */
import type { PeerId } from '../base/ids.ts';
import { nextVersion } from '../base/trust-settings-crdt.ts';
import type { Permissiveness, Registers, RegisterVersion } from '../base/trust-settings-crdt.ts';
import { CONFIG_PATH } from './reserved-paths.ts';

/**
 * The key of the saved value that holds a version vector for each field of the gossip config, by which a user's devices
 * merge their choices. The config itself is saved under {@link CONFIG_PATH}.
 */
export const VERSIONS_KEY = '/~/gossip/versions';

/**
 * Decodes a saved gossip config: the inverse of `toSaved` in wrapper/config.ts. A config whose `tell` names a label is
 * saved with `hops: 0`, because earlier releases do not understand such a `tell`, and must send nothing after a
 * downgrade. Its real hop limit is saved in the extra field `hopsBesideLabel`, and restored here, unless an earlier
 * release has saved another `hops` since.
 */
export function fromSaved(saved: unknown): unknown {
  const { hopsBesideLabel, hops, ...rest } = Object(saved) as Readonly<Record<string, unknown>>;
  if (hopsBesideLabel === undefined) return saved;
  const chosen = hops === 0 ? hopsBesideLabel : hops;
  return chosen === null ? rest : { ...rest, hops: chosen };
}

/**
 * Ranks the values of the gossip config's fields from least to most permissive. If two of the user's devices write a
 * field concurrently, the less permissive value wins. The first three values are for `pass` (proxy passing), and the
 * rest for `hear` and `tell`. Any value that is not listed ranks lowest, such as a label of pals like `family`, or a
 * value that a newer release has introduced.
 */
const BY_PERMISSIVENESS: readonly unknown[] = ['stem', true, false, 'mutuals', 'targets', 'pals', 'anybody'];

export const configPermissiveness: Permissiveness = (_field, value) =>
  typeof value === 'number' ? value : BY_PERMISSIVENESS.indexOf(value);

/**
 * Reads the gossip config that the user chose, as one CRDT register for each field: its value, and the version vector
 * by which the user's devices merge their writes. A field that was saved without a version vector counts as this
 * device's first write.
 * @param read returns a saved value of the app
 */
export function choicesIn(read: (key: string) => unknown, our: PeerId): Registers {
  const versions = (read(VERSIONS_KEY) ?? {}) as Readonly<Record<string, RegisterVersion>>;
  const chosen = Object.entries(Object(fromSaved(read(CONFIG_PATH))) as object).filter(isConfigField);
  return Object.fromEntries(
    chosen.map(([field, value]) => [field, [value, versions[field] ?? nextVersion(undefined, our, 0)]]),
  );
}

export function versionsOf(choices: Registers): Readonly<Record<string, RegisterVersion>> {
  return Object.fromEntries(Object.entries(choices).map(([field, [, version]]) => [field, version]));
}

export function isConfigField([name]: readonly [string, unknown]): boolean {
  return ['hops', 'hear', 'tell', 'pass'].includes(name);
}
