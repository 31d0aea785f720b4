/**
 * I/O adapter. Saves the edits that wait for the end of a long interval outside the log, as the change that they will
 * become, and under its id. After a crash, the handover writes that change unless the log has the id.
 *
 * A backup is overwritten only while no own change is on its way to the log, since it may be that change's only copy.
 */
import type { Clock } from '../../../base/clock.ts';
import type { LogCall } from '../../../base/unsaved.ts';

/** The longest that a held edit is in RAM only, and the least time between two backups (our choice). */
export const BACKUP_MS = 1_000;

export interface BackupPort {
  /** Whether the log is open, and has all own changes but the held ones. */
  isIdle(): boolean;
  heldCount(): number;
  heldCalls(): readonly LogCall[];
  /** Queues behind the changes so far. */
  write(calls: readonly LogCall[]): void;
}

export class HeldBackup {
  readonly #port: BackupPort;
  /** Whether the disk may have a backup. */
  #exists = false;
  /** The held edits that it has. */
  #count = 0;
  #cancel: (() => void) | undefined;

  constructor(port: BackupPort) {
    this.#port = port;
  }

  /** A start has read a backup. */
  found(): void {
    this.#exists = true;
  }

  /** Call it after each update. */
  review(clock: Clock): void {
    const count = this.#port.heldCount();
    if (count === 0) this.stop();
    if (count === 0 && this.#exists && this.#port.isIdle()) this.#write([]);
    if (count > this.#count) this.#cancel ??= clock.after(BACKUP_MS, () => this.#save());
  }

  /** The held edits leave as these calls. The backup must match them, since a crash may let only some reach the log. */
  sending(calls: readonly LogCall[]): void {
    if (this.#count > 0 && calls.length > 1) this.#write(calls);
    this.#count = 0;
    this.stop();
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #save(): void {
    this.#cancel = undefined;
    if (!this.#port.isIdle()) return;
    this.#count = this.#port.heldCount();
    this.#write(this.#port.heldCalls());
  }

  #write(calls: readonly LogCall[]): void {
    this.#exists = calls.length > 0;
    this.#port.write(calls);
  }
}
