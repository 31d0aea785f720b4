/**
 * The files that were unconfirmed when this device left a group. They move to a folder of their own, since the
 * group's name is free again, and go from there to the keepers, and to members until one has them. I/O adapter.
 */
import type { Subscription } from 'rxjs';
import type { Clock } from '../../../../base/clock.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { FileConfirmations } from '../../attachments/file-confirmations.ts';
import { KeeperFiles, type SentFile } from '../../attachments/keeper-files.ts';
import type { GroupShell } from '../../core/group-shell.ts';
import { attachmentsIn } from '../../files/attachment.ts';
import type { FilesContext } from '../../files/file-api-interfaces.ts';
import { folderNameOf, LazyGroupFiles, type GroupFilesPort } from '../../files/lazy-group-files.ts';
import { connectionsOf } from '../../keepers/client/shared-keeper-connections.ts';
import type { Entry } from '../../messages/message-log.ts';

export class FilesOfLeaver {
  readonly #shell: GroupShell;
  readonly #files: LazyGroupFiles;
  readonly #confirmations: FileConfirmations;
  #neighbours: readonly PeerId[] = [];
  #sent: readonly SentFile[] = [];
  #atKeepers: KeeperFiles | undefined;
  #uploads: Subscription | undefined;

  /** @param topic that of the group at the leave */
  constructor(shell: GroupShell, context: FilesContext, clock: Clock, topic: string = shell.name) {
    this.#shell = shell;
    this.#confirmations = new FileConfirmations(() => shell, context, clock);
    this.#files = leaversFolder(topic, context, clock, {
      mayAsk: (device) => shell.members.isIn(device),
      asked: (from, request) => this.#confirmations.asked(from, request),
    });
  }

  /**
   * Copies the files of the unconfirmed data from the group's folder.
   * @param failed called for a file that cannot be copied, which must not keep this device from leaving
   * @returns the files that were copied
   */
  async take(source: Pick<LazyGroupFiles, 'lend'>, failed: (cause: Error) => void): Promise<readonly string[]> {
    const { unconfirmedData, members } = this.#shell.core;
    const taken: string[] = [];
    for (const file of members.hasLeft && unconfirmedData.hasRecipients ? unconfirmedData.onlyCopies.files : [])
      try {
        const blob = await source.lend(file, false);
        if (blob === undefined) continue;
        await this.#files.take(blob, () => true);
        taken.push(file);
      } catch (cause) {
        failed(cause as Error);
      }
    await this.end(taken.length === 0 && this.#files.isOpen).catch(failed);
    return taken;
  }

  serve(): void {
    const shell = this.#shell;
    const keeperFiles = this.#keeperFiles();
    this.#atKeepers = keeperFiles;
    shell.files = this.#files;
    this.#uploads = shell.updates$.subscribe({
      next: (update) => {
        if (update.type === 'all') this.#sent = sentIn(update.entries, shell.port.our);
        if (update.type === 'all' || update.type === 'keepers') keeperFiles.use(update.keepers);
      },
      // The pending leave gets this error, too.
      error: () => undefined,
    });
    this.#uploads.add(() => keeperFiles.end());
  }

  /** A keeper's copy confirms nothing, since the members may never ask that keeper. */
  #keeperFiles(): KeeperFiles {
    const shell = this.#shell;
    const { clock, keepers } = shell.port;
    const isUnsent = (file: string): boolean => shell.core.unconfirmedData.files.has(file);
    return new KeeperFiles({
      clock,
      connections: connectionsOf(keepers),
      storeIdAt: (keeper) => shell.core.keepers.storeIdAt(keeper),
      named: () => [...keepers.named.keys()],
      sent: () => this.#sent.filter(({ attachment }) => isUnsent(attachment.file)),
      isUnsent,
      content: (file) => this.#files.content(file),
      kept: () => undefined,
      takenBack: () => undefined,
      list: () => undefined,
    });
  }

  /** Asks a new neighbour for its copies, since it may have downloaded them in an earlier run. */
  tick(): void {
    const [{ topic }, { members, unconfirmedData }] = [this.#shell, this.#shell.core];
    const neighbours = topic.neighbours.filter((peer) => members.isIn(peer));
    const fresh = neighbours.find((peer) => !this.#neighbours.includes(peer));
    this.#neighbours = neighbours;
    if (fresh !== undefined)
      for (const file of unconfirmedData.files.all.keys()) this.#confirmations.probe(fresh, file);
  }

  /** Whether a member may still need one of the files. */
  get isNeeded(): boolean {
    const { unconfirmedData } = this.#shell.core;
    return unconfirmedData.hasRecipients && unconfirmedData.files.all.size > 0;
  }

  /** Whether a member or a reachable keeper has each file. */
  get areSent(): boolean {
    const files = this.isNeeded ? [...this.#shell.core.unconfirmedData.files.all.keys()] : [];
    return files.every((file) => this.#atKeepers?.isKept(file) === true);
  }

  async end(isForGood: boolean): Promise<void> {
    this.#uploads?.unsubscribe();
    this.#confirmations.end();
    await (isForGood ? this.#files.remove() : this.#files.close());
  }
}

/** The goodbye has put the files of documents into the log, too. */
function sentIn(entries: readonly Entry[], our: PeerId): readonly SentFile[] {
  return entries
    .filter(({ author }) => author === our)
    .flatMap(({ data, at }) => attachmentsIn(data).map((attachment) => ({ attachment, atMs: at, isSentHere: true })));
}

/** @param topic of the group that was left */
export function leaversFolder(
  topic: string,
  context: FilesContext,
  clock: Clock,
  server?: Pick<GroupFilesPort, 'mayAsk' | 'asked'>,
): LazyGroupFiles {
  const nothing = (): undefined => undefined;
  return new LazyGroupFiles({
    ...context,
    group: folderNameOf(`\0${topic}`),
    clock,
    online: () => [],
    mayAsk: () => false,
    tell: (_to, _request, answer) => answer('unreachable'),
    kept: async () => undefined,
    copy: async () => false,
    hasFiles: () => false,
    isTakenBack: () => false,
    erasures: () => ({ files: [], done: nothing }),
    ownerOf: nothing,
    warn: nothing,
    arrived: nothing,
    opened: nothing,
    asked: nothing,
    deleted: nothing,
    ...server,
  });
}
