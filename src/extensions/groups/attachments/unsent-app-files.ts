/** Finds the files of an app's entries that have no second copy yet, for the app's status. Sans-I/O. */
import type { Attachment } from '../files/attachment.ts';
import { APP_ENTRY } from '../messages/app-entry-log.ts';
import type { UnconfirmedData } from '../sync/unconfirmed-data.ts';

/** @param app absent for the files of all apps */
export function unsentAppFiles(
  unconfirmedData: Pick<UnconfirmedData, 'files' | 'sharedFiles'>,
  app?: string,
): readonly Attachment[] {
  if (unconfirmedData.files.all.size === 0) return [];
  const unsent = unconfirmedData.sharedFiles.all.filter(
    ({ source, attachment }) =>
      source.startsWith(APP_ENTRY) &&
      unconfirmedData.files.has(attachment.file) &&
      (app === undefined || source.split('/').slice(2).join('/') === app),
  );
  return [...new Map(unsent.map(({ attachment }) => [attachment.file, attachment])).values()];
}
