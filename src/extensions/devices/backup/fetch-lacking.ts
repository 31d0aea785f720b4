/** A backup holds only what is on this device's disk, and nobody else could bring a private group's documents back. */
import { firstValueFrom, type Subscription } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { after } from '../../groups/api/after.ts';
import { documentLibrary } from '../../groups/api/document-library.ts';
import { STALLED_MS, syncUntil } from '../../groups/api/sync-until.ts';
import type { LeftOutFile } from '../../groups/attachments/file-backup.ts';
import type { GroupCore } from '../../groups/core/group-core.ts';
import type { AnyHandle } from '../../groups/lifecycle/open-group-registry.ts';

const POLL_MS = 50;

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

/**
 * Downloads files for as long as one of them makes progress.
 * @param siblings the user's other devices
 * @returns the names of the files that are still lacking, and that one of those devices may have
 */
export async function fetchFiles(
  files: readonly LeftOutFile[],
  handles: readonly AnyHandle[],
  siblings: readonly PeerId[],
  clock: Clock,
): Promise<readonly string[]> {
  let quietMs = 0;
  const handleOf = (group: string): AnyHandle | undefined => handles.find(({ name }) => name === group);
  const downloads = files.map((one) => new Download(one, handleOf(one.group), () => (quietMs = 0)));
  for (; quietMs < STALLED_MS && downloads.some(({ state }) => state === 'loading'); quietMs += POLL_MS) {
    for (const download of downloads) download.follow();
    await firstValueFrom(after(clock, POLL_MS));
  }
  const lacking = downloads.filter((download) => siblings.some((device) => download.mayBeOnlyAt(device)));
  for (const download of downloads) download.stop();
  return lacking.map(({ about: { group, file, name } }) => `${group}/file/${name || file}`);
}

class Download {
  readonly about: LeftOutFile;
  /** `unavailable`: everybody who is online has been asked in vain. */
  state: 'loading' | 'whole' | 'unavailable' | 'failed' = 'failed';
  readonly #handle: AnyHandle | undefined;
  readonly #onProgress: () => void;
  readonly #abort = new AbortController();
  #progress: Subscription | undefined;

  constructor(about: LeftOutFile, handle: AnyHandle | undefined, onProgress: () => void) {
    this.about = about;
    this.#handle = handle;
    this.#onProgress = onProgress;
    if (handle === undefined || handle.files.isClosed) return;
    this.state = 'loading';
    handle.files.lend(about.file, true, this.#abort.signal).then(
      (blob) => (this.state = blob === undefined ? 'failed' : 'whole'),
      () => (this.state = 'failed'),
    );
  }

  /** Call it at each poll: the progress of a damaged file completes before its download begins. */
  follow(): void {
    if (this.state !== 'loading' || this.#progress?.closed === false) return;
    this.#progress = this.#handle?.files.progress(this.about.file).subscribe(({ isUnavailable }) => {
      if (this.state === 'whole' || this.state === 'failed') return;
      this.state = isUnavailable ? 'unavailable' : 'loading';
      this.#onProgress();
    });
  }

  mayBeOnlyAt(device: PeerId): boolean {
    if (this.state !== 'unavailable') return this.state !== 'whole';
    return this.#handle?.shellIfAny?.topic.neighbours.includes(device) !== true;
  }

  stop(): void {
    this.#progress?.unsubscribe();
    this.#abort.abort();
  }
}

export function lackingError(names: readonly string[]): HearsayError {
  const message = `The backup would lack ${names.join(', ')}. Files and documents come from another device of yours that is online, documents only if both programs import \`hearsay/yjs\`. An app has to run once, to save the edits that it held at a crash. To back up without these, pass \`force: true\`.`;
  return new HearsayError('HEARSAY_UNREACHABLE', { field: 'backup', message, value: names });
}
