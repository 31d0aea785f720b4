/** Maps the reasons for which a group's core refuses a command to the errors that an app gets. */
import { HearsayError, type ErrorCode } from '../../../base/errors.ts';
import { WAY_OUT } from '../messages/retention.ts';

/** The error code and message for each reason. `$` stands for the name of the group. */
export type Refusals = Readonly<Record<string, readonly [ErrorCode, string]>>;

const REFUSALS: Refusals = {
  /** The call needs group protocol v3. Call `upgrade()`. */
  'no-roles': ['HEARSAY_NOT_SUPPORTED', '"$" has no roles. To move it to group protocol v3, call upgrade().'],
  /** A personal link needs group protocol v3. Call `upgrade()`. */
  'no-links': ['HEARSAY_NOT_SUPPORTED', 'A personal link needs group protocol v3. To move "$" to it, call upgrade().'],
  /** You are no longer in the group. */
  'not-a-member': ['HEARSAY_NOT_A_MEMBER', 'You are no longer in "$".'],
  /** No member has been online since you opened the link. */
  'not-yet': [
    'HEARSAY_NOT_A_MEMBER',
    'You are not in "$" yet: nobody who is in it has been online since you opened the link. Try again later.',
  ],
  /** Your role does not allow removing that person. */
  'not-yours': ['HEARSAY_REFUSED', 'Only those who let somebody in can remove them. Mute hides what a person writes.'],
  /** A [limit](../../../../docs/extensions/groups/limits.md#groups-with-roles) on removals was reached. */
  'no-removals-left': [
    'HEARSAY_OVERLOADED',
    'This device has used up the 128 removals that it can sign in "$". Link another device, and do it there.',
  ],
  /** You exceed the [rate of ephemeral messages](../../../../docs/extensions/groups/limits.md#groups). */
  'too-many': [
    'HEARSAY_OVERLOADED',
    'Members who are online can get at most 50 messages a second from you. Send fewer, or without `ephemeral: true`.',
  ],
  /** The group's chat has used its quota, and no message is evicted. */
  'chat-full': ['HEARSAY_TOO_LARGE', `The chat of "$" has used its quota, and no message is evicted. ${WAY_OUT}`],
  /** A [limit](../../../../docs/extensions/groups/limits.md#groups-with-roles) on admissions was reached. */
  full: [
    'HEARSAY_OVERLOADED',
    'There is no more room in "$", or 32 devices that you let in are still there, or this device has let in 128 in all. Somebody else can invite.',
  ],
};

/** The error for a refusal by the core. `own` has the texts of the group's protocol version, which take precedence. */
export function refusalOf(reason: string, name: string, own?: Refusals): HearsayError {
  const [code, message] = own?.[reason] ?? REFUSALS[reason] ?? ['HEARSAY_REFUSED', `The group "$" refused: ${reason}.`];
  return new HearsayError(code, { field: 'group', message: message.replace('$', () => name), value: reason });
}

export function closedError(name: string, cause?: HearsayError): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', {
    field: 'group',
    message: `The group "${name}" is closed. To open it again, call node.group("${name}").`,
    cause,
  });
}

export function noGroupError(name: string): HearsayError {
  return new HearsayError('HEARSAY_NOT_A_MEMBER', {
    field: 'name',
    message: `You are in no group called "${name}".`,
    value: name,
  });
}

/** The error for an edit or a take-back of a message that this user cannot change. */
export function notOursError(id: string): HearsayError {
  return new HearsayError('HEARSAY_REFUSED', {
    field: 'id',
    message: 'You can only change messages of your own that are not taken back, and only edit stored ones.',
    value: id,
  });
}
