/** Hands the files of entries that have left the log to the garbage collector (`file-garbage-collector.ts`). */
import type { PeerId } from '../../../../base/ids.ts';
import { APP_VALUES, DISCARDED_FILES } from '../../core/group-storage.ts';
import { attachmentsIn, type Attachment } from '../../files/attachment.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import { idOf, type Entry } from '../message-log.ts';

/** The key prefix of each {@link PrunedEntry}. The entry's id follows it. */
const PRUNED = 'pruned-files/';
/** The most pruned entries whose files a take-back still finds (our choice: the newest, of some 300 bytes each). */
export const MAX_PRUNED = 4_096;

export interface DiscardedFile extends Attachment {
  /** Spares a file that this device has attached. */
  readonly isOthers?: boolean;
  /** Whether this user's copies at keepers go, too. */
  readonly isAtKeepers?: boolean;
  /** The id of the entry that named the file. */
  readonly entry?: string;
}

interface PrunedEntry {
  readonly author: PeerId;
  readonly at: number;
  /** The entry's id, or that of the message which it edits. */
  readonly message: string;
  readonly files: readonly Attachment[];
}

export interface DroppedFilesPort {
  readonly our: PeerId;
  readonly members: Pick<MembershipLog, 'members'>;
  readonly saved: ReadonlyMap<string, unknown>;
  save(key: string, value: unknown): void;
}

export class DroppedFiles {
  readonly #port: DroppedFilesPort;
  #records: Map<string, PrunedEntry> | undefined;

  constructor(port: DroppedFilesPort) {
    this.#port = port;
  }

  revoked(entry: Entry): void {
    const id = idOf(entry.author, entry.number);
    for (const file of filesOf(entry)) this.#discard({ ...file, isOthers: true, entry: id });
  }

  /** The files stay, since they may be the last copies. */
  pruned(entry: Entry): void {
    const files = filesOf(entry);
    if (files.length === 0) return;
    const { author, number, at, changes } = entry;
    const id = idOf(author, number);
    const record = { author, at, message: changes?.id ?? id, files };
    const [oldest] = this.#pruned.set(PRUNED + id, record).keys();
    this.#port.save(PRUNED + id, record);
    if (oldest !== undefined && this.#pruned.size > MAX_PRUNED) this.#forget(oldest);
  }

  takenBack(id: string): void {
    const { our, members } = this.#port;
    for (const [key, { author, message, files }] of this.#pruned) {
      if (message !== id) continue;
      const isOurs = members.members.get(author)?.person === members.members.get(our)?.person;
      const entry = key.slice(PRUNED.length);
      for (const file of files) this.#discard({ ...file, isOthers: !isOurs, isAtKeepers: isOurs, entry });
      this.#forget(key);
    }
  }

  /** By key, oldest first. */
  get #pruned(): Map<string, PrunedEntry> {
    const { saved } = this.#port;
    this.#records ??= new Map(
      [...saved.keys()]
        .filter((key) => key.startsWith(PRUNED))
        .map((key) => [key, saved.get(key) as PrunedEntry] as const)
        .sort(([, a], [, b]) => a.at - b.at),
    );
    return this.#records;
  }

  #discard(file: DiscardedFile): void {
    this.#port.save(APP_VALUES + DISCARDED_FILES + file.key.slice(0, 8), file);
  }

  #forget(key: string): void {
    this.#pruned.delete(key);
    this.#port.save(key, undefined);
  }
}

/** Without their names, which are content. */
function filesOf(entry: Entry): readonly Attachment[] {
  if (entry.isUnloaded === true) return [];
  return attachmentsIn(entry.data).map(({ file, key, size }) => ({ file, key, size, name: '', type: '' }));
}
