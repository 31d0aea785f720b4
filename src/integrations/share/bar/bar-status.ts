/** Chooses the words of the bar for an app's status. Sans-I/O. */
import type { TabStatus } from '../../../full/tab-types.ts';
import { storageText, type Say } from '../texts.ts';

export interface Situation {
  readonly status: TabStatus;
  /** The people who are online. */
  readonly names: string;
  readonly isJoining: boolean;
  readonly isReady: boolean;
  readonly hasFailed: boolean;
  readonly isShared: boolean;
  readonly isOffline: boolean;
  /** Whether changes have waited for longer than a confirmation takes. */
  readonly isLate: boolean;
  /** Whether the relay has been away for longer than a connection takes. */
  readonly isCutOff: boolean;
  /** Whether the page has only its initial data. */
  readonly isEmpty: boolean;
  /** The user's things that others have changed or removed, and the newest one's text. */
  readonly gone?: { readonly count: number; readonly title: string | undefined } | undefined;
  /** Whether the user has removed this device, from another one. */
  readonly isSignedOut?: boolean | undefined;
  /** The person who has removed the user under another owner. */
  readonly oustedBy?: string | undefined;
}

export interface BarStatus {
  readonly tone: 'quiet' | 'good' | 'warn' | 'bad';
  readonly text: string;
  /** A second line. It changes with each edit, so screen readers do not announce it. */
  readonly detail?: string | undefined;
}

/** Names the work that has not reached the others: changes first, then files. */
function pendingWork(say: Say, { status, isLate, isOffline }: Situation): string | undefined {
  const count = status.unconfirmed;
  if (count > 0) {
    return isLate || isOffline ? say(count === 1 ? 'unsentOne' : 'unsent', { count }) : say('sending');
  }
  const files = status.notKept?.length ?? 0;
  return files === 0 ? undefined : say(files === 1 ? 'unkeptOne' : 'unkept', { count: files });
}

function goneThings(say: Say, { gone }: Situation): string | undefined {
  if (gone === undefined) return undefined;
  if (gone.count > 1) return say('goneThings', { count: gone.count });
  return gone.title === undefined ? say('goneThing') : `${say('goneThing')}: ${gone.title}`;
}

export function barStatus(say: Say, situation: Situation): BarStatus {
  const { status, names, isShared, isOffline } = situation;
  const detail = pendingWork(say, situation);
  if (status.isRemoved) return { tone: 'bad', text: say(situation.isSignedOut ? 'signedOut' : 'removed') };
  if (status.needsReload || storageText(status) || situation.hasFailed) return { tone: 'bad', text: say('notSaving') };
  if (situation.isJoining) return { tone: 'quiet', text: say('joining') };
  if (!situation.isReady) return { tone: 'quiet', text: say('loading') };
  if (situation.oustedBy !== undefined) return { tone: 'warn', text: say('ousted', { name: situation.oustedBy }) };
  if (isOffline) return { tone: 'warn', text: say('offline'), detail: isShared ? detail : undefined };
  if (!isShared && names === '')
    return { tone: 'quiet', text: say('alone'), detail: situation.isEmpty ? say('wereYouInvited') : undefined };
  if (status.hasClockSkew) return { tone: 'warn', text: say('wrongClock'), detail: detail ?? say('mayBeStale') };
  if (situation.isCutOff) return { tone: 'warn', text: say('noConnection'), detail: detail ?? say('mayBeStale') };
  if (status.isIncomplete) return { tone: 'warn', text: say('incomplete'), detail };
  return presence(say, situation);
}

function presence(say: Say, situation: Situation): BarStatus {
  const { status, names, isLate } = situation;
  const { progress } = status;
  const percent = progress && Math.floor((100 * progress.done) / Math.max(progress.total, 1));
  const isAtRisk = (status.unconfirmed > 0 && isLate) || Boolean(status.notKept?.length);
  return {
    tone: isAtRisk ? 'warn' : names === '' ? 'quiet' : 'good',
    text: names === '' ? say('nobodyOnline') : say('online', { names }),
    detail:
      percent === undefined
        ? (pendingWork(say, situation) ?? goneThings(say, situation))
        : say('catchingUp', { percent }),
  };
}
