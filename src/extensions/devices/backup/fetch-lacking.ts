/** A backup holds only what is on this device's disk, and nobody else could bring a private group's documents back. */
import { HearsayError } from '../../../base/errors.ts';
import { documentLibrary } from '../../groups/api/document-library.ts';
import { syncUntil } from '../../groups/api/sync-until.ts';
import type { GroupCore } from '../../groups/core/group-core.ts';
import type { AnyHandle } from '../../groups/lifecycle/open-group-registry.ts';

/**
 * Brings a group's data to the disk.
 * @param isSiblingOnline another device of the user is online, although it may have yet to join the group's topic
 * @returns the names of the data that are still lacking
 */
export async function fetchLacking(handle: AnyHandle, isSiblingOnline: boolean): Promise<readonly string[]> {
  await handle.logHeldEdits();
  const apps = await handle.stoppedAppsWithEdits();
  const shell = handle.people.every(({ me }) => me) ? handle.shellIfAny : undefined;
  const unloaded = (): readonly string[] => shell?.core.documents.unloaded ?? [];
  const isOver = ({ documents: { missing }, sync }: GroupCore): true | undefined => {
    if (sync.neighbours.length === 0 ? isSiblingOnline && unloaded().length > 0 : !sync.isCaughtUp) return undefined;
    return unloaded().every((name) => missing.includes(name)) || undefined;
  };
  if (shell !== undefined && unloaded().length > 0 && documentLibrary.fetch !== undefined) {
    documentLibrary.fetch(handle, unloaded());
    await syncUntil(shell, isOver);
  }
  return [...apps.map((app) => `app/${app}`), ...unloaded()].map((name) => `${handle.name}/${name}`);
}

export function lackingError(names: readonly string[]): HearsayError {
  const message = `The backup would lack ${names.join(', ')}. A document comes from another device of yours that is online, if both programs import \`hearsay/yjs\`. An app has to run once, to save the edits that it held at a crash. To back up without these, pass \`force: true\`.`;
  return new HearsayError('HEARSAY_UNREACHABLE', { field: 'backup', message, value: names });
}
