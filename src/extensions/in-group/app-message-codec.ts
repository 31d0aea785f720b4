/**
 * Encodes an app's message as an entry of its group's log (docs/protocol/apps.md). The entry's data are
 * `[mark, count, data]`, where `count` is a Lamport timestamp if the message is a method call of a replicated object,
 * and otherwise 0.
 *
 * An ordinary entry would be a chat message. So the entry is encoded as an edit of a message that never exists, which
 * members store and forward but do not show. The id of the nonexistent message is
 * `~<session>/<number>/<app>`: a random id that is new at each start of the app, the message's sequence number since
 * that start, and the app's name.
 */
import { HearsayError } from '../../base/errors.ts';
import { APP_ENTRY } from '../groups/messages/app-entry-log.ts';
import type { MessageFields } from '../groups/messages/message-log.ts';
import { HARD_MAX_PAYLOAD_BYTES } from '../../base/limits.ts';
import { checkAsReceived, refuseUnreadable } from '../../marks/check-as-received.ts';
import { checkToSend } from '../../marks/strip-undeclared-fields.ts';
import { encodePayload, kindOf } from '../../marks/payload-cbor-encoder.ts';
import { refusalOf } from '../../marks/refusal.ts';
import type { Schema } from '../../marks/schema-validation.ts';
import type { Random } from '../../base/random.ts';

/**
 * A message is identified by its author's person, `session` and `number`, not by its position in the log: it can be
 * appended twice, after a crash, in the repair of a fork, or in a merge.
 */
export interface AppMessage {
  /**
   * A random id that is new at each start of the app, and part of each message's identifier. It keeps identifiers
   * unique even if a node restarts from an outdated copy of its data.
   */
  readonly session: string;
  /** The message's sequence number among those that its author's app has published since it started. */
  readonly number: number;
  readonly mark: string;
  readonly data: unknown;
  /** The Lamport timestamp, if the message is a method call of a replicated object; 0 for an agent's message. */
  readonly count: number;
}

/**
 * The most bytes that an entry of the group's log adds to an app's data: the author, the signature, the hash of the
 * previous entry, sequence numbers and timestamps, the mark, and the message's identifier.
 */
export const ENTRY_OVERHEAD_BYTES = 384;
/** Calls from this number on are atomic: they have no effect if they throw. No log can hold as many of one session. */
export const FIRST_ATOMIC_NUMBER: number = 10 ** 9;
/** The nesting depth that an entry adds around the data: its body, and the array with the mark. */
const ENTRY_DEPTH = 2;
const ID = /^~([0-9a-f]{12})\/([1-9]\d{0,14})\/(.+)$/s;

export function newSession(random: Random): string {
  const half = (): string =>
    random
      .below(2 ** 24)
      .toString(16)
      .padStart(6, '0');
  return half() + half();
}

/** A message's identifier, which is unique among the messages of one person. */
export function nameOf({ session, number }: Pick<AppMessage, 'session' | 'number'>): string {
  return `${session}/${number}`;
}

export function entryContentOf(app: string, { session, number, mark, data, count }: AppMessage): MessageFields {
  const body = data === undefined ? [mark, count] : [mark, count, data];
  return { data: body, changes: { id: `${APP_ENTRY}${session}/${number}/${app}`, isTakenBack: false } };
}

/** @returns `undefined` for an entry of another app, or a malformed one */
export function messageIn(app: string, { data: body, changes }: MessageFields): AppMessage | undefined {
  const id = ID.exec(changes?.id ?? '');
  if (id?.[3] !== app || !Array.isArray(body)) return undefined;
  const [mark, count, data] = body as readonly unknown[];
  if (typeof mark !== 'string' || !Number.isSafeInteger(count)) return undefined;
  return { session: id[1]!, number: Number(id[2]), mark, data, count: count as number };
}

/**
 * Checks data to publish, and encodes them without the fields that the schema leaves out.
 * @throws HearsayError `HEARSAY_UNKNOWN_MARK` without a schema, `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`
 */
export function payloadOf(mark: string, schema: Schema | undefined, data: unknown): Uint8Array {
  if (schema === undefined)
    throw new HearsayError('HEARSAY_UNKNOWN_MARK', { field: 'mark', rule: 'to have a schema', value: mark });
  const checked = checkToSend(schema, data);
  if (!checked.ok) {
    const rule = `to fit the schema of \`${mark}\` (${checked.reason})`;
    throw new HearsayError('HEARSAY_BAD_DATA', { field: 'data', rule, value: kindOf(data) });
  }
  // A method may take no argument.
  if (checked.toSend === undefined) return new Uint8Array(0);
  try {
    const payload = encodePayload(checked.toSend, HARD_MAX_PAYLOAD_BYTES - ENTRY_OVERHEAD_BYTES, ENTRY_DEPTH);
    checkAsReceived(mark, schema, checked.toSend, refuseUnreadable);
    return payload;
  } catch (error) {
    throw refusalOf(mark, error, 'the fixed limit of a group');
  }
}
