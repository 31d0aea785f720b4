/** The developer's words for the warnings in an app's status. Sans-I/O. */
import type { TabStatus } from '../../../full/tab-types.ts';

const LOG = "the group's quota for apps, a quarter of `limits.maxLogBytes`";
const LOG_REMEDY = 'Call `startAfresh()`, or raise that limit at every member.';
const RELAY_REMEDY = "Call `startAfresh()`, or raise the relay's `--quota` or `--store`: its log says which.";
const FILES = "the relay's quota for a member's attachments, half of its `--quota`";
const FILES_REMEDY = 'Raise it, or attach smaller files.';

const WARNINGS: readonly (readonly [field: keyof TabStatus, name: string, text: string])[] = [
  ['isLogNearlyFull', 'nearly-full', `The log has used 80 % of ${LOG}. ${LOG_REMEDY}`],
  ['isLogFull', 'log-full', `Changes are refused: the log has filled ${LOG}. ${LOG_REMEDY}`],
  ['isKeeperNearlyFull', 'relay-nearly-full', `The group has used 80 % of its quota at the relay. ${RELAY_REMEDY}`],
  ['isKeeperFull', 'relay-full', `The relay has no room for the group's changes. ${RELAY_REMEDY}`],
  ['isFileQuotaNearlyFull', 'files-nearly-full', `Files have used 80 % of ${FILES}. ${FILES_REMEDY}`],
  ['isFileQuotaFull', 'files-full', `A file does not fit ${FILES}. ${FILES_REMEDY}`],
  [
    'isIncomplete',
    'incomplete',
    'This device lacks changes that the relay lacks too. A member who has them must visit.',
  ],
  ['isOutdated', 'outdated', 'A member runs a newer version of the app, whose changes this one cannot show.'],
  ['movedBy', 'moved', 'A member has started afresh. Changes here do not reach the new group.'],
];

const ENDED_BY_MOVE = ['isLogNearlyFull', 'isLogFull', 'isKeeperNearlyFull', 'isKeeperFull'];

/** The warnings that have begun between two values of the status. */
export function newWarnings(before: TabStatus | undefined, now: TabStatus): (readonly [name: string, text: string])[] {
  const begun = WARNINGS.filter(([field]) => now[field] && !before?.[field]);
  // After a move, the advice to start afresh would split the family.
  return begun
    .filter(([field]) => !now.movedBy || !ENDED_BY_MOVE.includes(field))
    .map(([, name, text]) => [name, text]);
}
