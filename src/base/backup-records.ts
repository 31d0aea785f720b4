/**
 * A backup is an own device that is always offline: its maker's outbox keeps the current records for it, and a restored
 * device reads them (docs/protocol/backup.md). This file has what the outbox and its sources exchange. Types only.
 */
import type { PeerId, RumorId } from './ids.ts';

/** In a backup file: where its maker keeps the later records, and the seed of the key that reads them. */
export interface RecoveryKey {
  readonly maker: PeerId;
  readonly outboxSecret: Uint8Array;
  readonly seed: Uint8Array;
}

/** Whether the backup of a restored device had a {@link RecoveryKey}. */
export type RestoreKind = 'with-key' | 'without-key';

export interface BackupRecord {
  readonly data: unknown;
  /** It goes by reference, since the relay has its body for the friends anyway. */
  readonly rumor?: { readonly id: RumorId; readonly bytes: Uint8Array; readonly untilMs: number } | undefined;
}

export interface BackupSource {
  readonly hasChanges: boolean;
  subjects(): readonly string[];
  /** The subjects whose records may have changed since the last call. `undefined` if any may have. */
  takeChanges(): readonly string[] | undefined;
  recordOf(subject: string): BackupRecord | undefined;
}

export interface RecoveredRecord {
  readonly data: unknown;
  readonly rumor?: Uint8Array | undefined;
}

export interface BackupsPort {
  /** The key of each unrevoked backup that this device has made. `undefined` while that is not known. */
  readers(): readonly PeerId[] | undefined;
  /** The signed device list of each friend who has sent one, by a name that stays. */
  deviceLists(): ReadonlyMap<string, unknown>;
  restore(): RestoreKind | undefined;
  recoveryKey(): RecoveryKey | undefined;
  /** The user's friends, labels, blocks and configs. `undefined` while they are not known. */
  trust(): unknown;
  /** Pending while {@link trust} may lack a block or a change of a config. Never rejects. */
  savingTrust(): Promise<void> | undefined;
  /** Takes the {@link deviceLists} and the {@link trust} of the backup's maker. @returns whether they are saved */
  takeFriends(lists: readonly unknown[], trust: unknown): Promise<boolean>;
  hasFriends(): boolean;
}
