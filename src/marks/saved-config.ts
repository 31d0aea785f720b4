/** The saved form of the config that a user chose, which the wrapper and `node.me` both read. Pure. */
import type { PeerId } from '../base/ids.ts';
import { nextVersion } from '../base/register-crdt.ts';
import type { Permissiveness, Registers, RegisterVersion } from '../base/register-crdt.ts';
import { CONFIG_PATH } from './reserved-paths.ts';

/** The key of the version vector of each field that is saved under {@link CONFIG_PATH}. */
export const VERSIONS_KEY = '/~/gossip/versions';

/** Reads the wrapper's `toSaved` back. If an older version has changed `hops` since, that change counts. */
export function fromSaved(saved: unknown): unknown {
  const { hopsBesideLabel, hops, ...rest } = Object(saved) as Readonly<Record<string, unknown>>;
  if (hopsBesideLabel === undefined) return saved;
  const chosen = hops === 0 ? hopsBesideLabel : hops;
  return chosen === null ? rest : { ...rest, hops: chosen };
}

/** From narrow to wide. A label, and a value of a later version, come before all of these. */
const BY_PERMISSIVENESS: readonly unknown[] = ['stem', true, false, 'mutuals', 'targets', 'pals', 'anybody'];

export const configPermissiveness: Permissiveness = (_field, value) =>
  typeof value === 'number' ? value : BY_PERMISSIVENESS.indexOf(value);

/** @param read gives a saved value of the app. A field without a version counts as this device's first write. */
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
