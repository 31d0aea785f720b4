/** Chooses the notes of the bar that follow from an app's status. Sans-I/O. */
import type { TabStatus } from '../../../node/tabs/tab-types.ts';
import type { TextKey } from '../texts.ts';

/** Whether a fresh start would help, and would lose nothing that an update can show. */
export function offersFreshStart(status: TabStatus): boolean {
  return (
    historyNote(status) !== undefined &&
    !status.isRemoved &&
    !status.isReadOnly &&
    !status.isOutdated &&
    status.movedBy === undefined
  );
}

/** A phone has room for few notes, so only the worst of each kind shows. */
export function statusNotes(status: TabStatus, hasRefusedChange: boolean): TextKey[] {
  if (status.isRemoved) return ['removedBody'];
  const isMoved = status.movedBy !== undefined;
  const notes: (TextKey | false | undefined)[] = [
    status.isReadOnly && 'readOnly',
    status.isOutdated && 'outdated',
    status.isIncomplete && 'incompleteBody',
    isMoved ? (status.movedBy.me ? 'movedByYou' : 'moved') : filesNote(status),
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
  if (status.notKept !== undefined) return 'noRoomForFiles';
  if (status.isFileQuotaFull) return 'filesFull';
  return status.isFileQuotaNearlyFull && 'filesNearlyFull';
}
