/** Chooses the notes of the bar that follow from an app's status. Sans-I/O. */
import type { TabStatus } from '../../../full/tab-types.ts';
import { storageText, type TextKey } from '../texts.ts';

/** Whether a fresh start would help, and would lose nothing that an update can show. */
export function offersFreshStart(status: TabStatus): boolean {
  return historyNote(status) !== undefined && mayFound(status) && status.movedBy === undefined;
}

/** A founder may lose the new group before anybody has a link, so People offers to start again. */
export function offersSecondStart(status: TabStatus): boolean {
  return mayFound(status) && status.movedBy !== undefined;
}

function mayFound({ isRemoved, isReadOnly, isOutdated }: TabStatus): boolean {
  return !isRemoved && !isReadOnly && !isOutdated;
}

/**
 * A phone has room for few notes, so only the worst of each kind shows.
 * @param awaitsUpdate whether the user has the link to the new group, which this version cannot read
 */
export function statusNotes(status: TabStatus, hasRefusedChange: boolean, awaitsUpdate = false): TextKey[] {
  if (status.isRemoved) return ['removedBody'];
  const isMoved = status.movedBy !== undefined;
  const notes: (TextKey | false | undefined)[] = [
    storageText(status),
    status.hasClockSkew && 'wrongClockBody',
    status.isReadOnly && 'readOnly',
    awaitsUpdate ? 'updateToSwitch' : status.isOutdated && 'outdated',
    status.isIncomplete && 'incompleteBody',
    isMoved ? !awaitsUpdate && (status.movedBy.me ? 'movedByYou' : 'moved') : filesNote(status),
    hasRefusedChange ? 'noRoomForChange' : !isMoved && historyNote(status),
  ];
  return notes.filter((key) => typeof key === 'string');
}

function historyNote(status: TabStatus): TextKey | undefined {
  if (status.isLogFull) return 'logFull';
  if (status.isKeeperFull) return 'relayFull';
  if (status.isLogNearlyFull) return 'logNearlyFull';
  return status.isKeeperNearlyFull && 'relayNearlyFull';
}

function filesNote(status: TabStatus): TextKey | undefined {
  if (status.notKeptReasons?.includes('full')) return 'noRoomForFiles';
  if (status.notKeptReasons?.includes('too-large')) return 'filesTooLarge';
  if (status.notKept !== undefined) return 'filesNotKept';
  if (status.isFileQuotaFull) return 'filesFull';
  return status.isFileQuotaNearlyFull && 'filesNearlyFull';
}
