/** The saved form of the gossip config that a user chose, which both the wrapper and `node.me` read. Sans-I/O. */
import type { PeerId } from '../base/ids.ts';
import { nextVersion, type Permissiveness, type Registers, type RegisterVersion } from '../base/trust-settings-crdt.ts';
import { CONFIG_PATH } from './reserved-paths.ts';

/** The key under which the version vectors of the fields in {@link CONFIG_PATH} are saved. */
export const VERSIONS_KEY = '/~/gossip/versions';

/** `pinConfig` saves this in place of an unstated `hops`, whose default depends on `tell`. It is no user's choice. */
export const PINNED_DEFAULT = null;

/** Up to 0.12, a `tell` with a label was saved with `hops: 0`, and the real limit in `hopsBesideLabel`. */
export function fromSaved(saved: unknown): unknown {
  const { hopsBesideLabel, hops, ...rest } = Object(saved) as Readonly<Record<string, unknown>>;
  if (hopsBesideLabel === undefined) return saved;
  const chosen = hops === 0 ? hopsBesideLabel : hops;
  return chosen === null ? rest : { ...rest, hops: chosen };
}

/** Config values from least to most permissive. Labels, and values from newer releases, rank below all of these. */
const BY_PERMISSIVENESS: readonly unknown[] = ['stem', true, false, 'mutuals', 'targets', 'pals', 'anybody'];

export const configPermissiveness: Permissiveness = (_field, value) =>
  typeof value === 'number' ? value : BY_PERMISSIVENESS.indexOf(value);

/**
 * Reads the user's config as CRDT registers. A field without a version counts as this device's first write.
 * @param read returns a saved value of the app
 */
export function choicesIn(read: (key: string) => unknown, our: PeerId): Registers {
  const versions = (read(VERSIONS_KEY) ?? {}) as Readonly<Record<string, RegisterVersion>>;
  const chosen = Object.entries(Object(fromSaved(read(CONFIG_PATH))) as object)
    .filter(isConfigField)
    .filter(([, value]) => value !== PINNED_DEFAULT);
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
