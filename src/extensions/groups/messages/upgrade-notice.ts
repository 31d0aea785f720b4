/** The message that releases up to 0.12 sign beside an upgrade. Logs have it, and no app sees it. */
import type { Entry } from './message-log.ts';
import { bodyOf } from '../keys/keyring.ts';

export const UPGRADE_TEXT = 'This group has moved. Update hearsay.';

/** A notice has that text, and the format of v1 or the origin `upgrade`. No app can set an `origin`. */
export function isUpgradeNotice(entry: Entry): boolean {
  // Reading dense data would decode them.
  if (entry.dense !== undefined || entry.data !== UPGRADE_TEXT) return false;
  return entry.origin === 'upgrade' || (bodyOf(entry.signed) as readonly unknown[] | undefined)?.length === 4;
}
