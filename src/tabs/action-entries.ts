/** The form in which an action passes to another tab, through the stash or directly. */
import { Buffer } from '#platform';
import type { MarkedData } from '../base/agent.ts';
import type { LogCall } from '../base/unsaved.ts';
import { ruleOf, type MarkCodec } from '../marks/define-marks.ts';
import { decodePayload, encodePayload } from '../marks/payload-cbor-codec.ts';
import { checkToSend } from '../marks/strip-undeclared-fields.ts';
import { fixedChoiceOf } from '../wrapper/effects/chosen-audience.ts';
import { fingerprintOf } from '../wrapper/intercept/fingerprint.ts';
import { isMessage } from './dropped-actions.ts';

/**
 * `prompt`: the action starts at once, so no page can have performed it. `inherited`: it is that of another page, which
 * may wake up and ask for the result. `private`: no other page learns of it, so it needs no receipt.
 */
export type Origin = 'prompt' | 'waited' | 'inherited' | 'private';

/** An action that is data. Under `TASK_MARK`, those are a target's event as `outgoing` has emitted it. */
export interface Command extends MarkedData {
  readonly id: string;
  origin: Origin;
  /** Its encoding, once another tab may have that. */
  text?: string | undefined;
  /** The places among its messages of those that an ending page has taken from `outgoing`. */
  flushed?: readonly number[] | undefined;
}

/** A call of `tab.pals`. */
export interface Change {
  readonly id: string;
  readonly method: string;
  readonly args: readonly unknown[];
}

interface Notes extends Pick<Command, 'flushed'> {
  /** Takes the place of {@link DROPPED} for a page that reads these notes. Release 0.12 hands the action back. */
  readonly id?: string | undefined;
  readonly readers?: string | undefined;
  readonly change?: Change;
}

export type Entry = LogCall & { readonly 2?: Notes };

/** In the place of its id, this marks an action that must be handed back, and not performed. */
export const DROPPED = 'dropped';

export function commandOf({ mark, data }: MarkedData): Command {
  return { id: newId(), mark, data, origin: 'waited' };
}

export function newId(bytes = 12): string {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(bytes))).toString('hex');
}

/** `undefined` unless the data are plain. */
export function textOf(command: Command): string | undefined {
  const { mark, data } = command;
  try {
    return (command.text ??= Buffer.from(encodePayload(data === undefined ? [mark] : [mark, data])).toString('base64'));
  } catch {
    return undefined;
  }
}

/** @returns `undefined` unless the data are plain */
export function entryOf(command: Command, readers?: string, isBehindChange = false): Entry | undefined {
  const { id, flushed } = command;
  const text = textOf(command);
  if (text === undefined) return undefined;
  if (readers !== undefined || isBehindChange) return noted(DROPPED, text, { id, readers, flushed });
  return flushed === undefined ? [id, text] : noted(id, text, { flushed });
}

export function droppedEntryOf(command: Command): readonly Entry[] {
  const text = textOf(command);
  return text === undefined ? [] : [[DROPPED, text]];
}

export function changeEntryOf(change: Change): Entry {
  return noted(DROPPED, '', { change });
}

/** An addressed message keeps the id {@link DROPPED} unless this page would give it the readers of its call. */
export function readEntry(
  entry: Entry,
  readersHere: (command: MarkedData) => string | undefined,
): Command | Change | undefined {
  const [given, text] = entry;
  const { id: noted = given, readers, flushed, change } = entry[2] ?? {};
  if (change !== undefined) return change;
  if (typeof given !== 'string' || typeof text !== 'string') return undefined;
  const decoded = decodePayload(Buffer.from(text, 'base64'));
  // Release 0.12 has put the id of an addressed message into its text.
  const [mark, data, guarded] = decoded.ok && Array.isArray(decoded.value) ? (decoded.value as unknown[]) : [];
  if (typeof mark !== 'string') return undefined;
  const ours = readersHere({ mark, data });
  const id = typeof guarded === 'string' && ours !== undefined ? guarded : noted;
  const isSafe = readers === undefined || readers === ours;
  return {
    id: isSafe ? id : DROPPED,
    mark,
    data,
    origin: 'inherited',
    flushed,
    ...(guarded === undefined && { text }),
  };
}

/** Names the readers of an action's message. `undefined` unless its mark has an `audience`, and no `key`. */
export function readersOf(command: MarkedData, marks: MarkCodec): string | undefined {
  const message = messageIn(command);
  const rule = message && ruleOf(marks, message.mark);
  if (message === undefined || rule?.audience === undefined || rule.key !== undefined) return undefined;
  return fingerprintOf(fixedChoiceOf(message, marks)) ?? '';
}

/**
 * Is equal in two tabs if both would send the action's message alike. They differ after a deployment, or if `audience`
 * reads the state of its page.
 */
export function readingOf(command: MarkedData, marks: MarkCodec): string | undefined {
  const message = messageIn(command);
  const rule = message && ruleOf(marks, message.mark);
  if (message === undefined || rule === undefined) return undefined;
  const options = [rule.audience, rule.key, rule.signed].map((option) => option !== undefined);
  try {
    const checked = checkToSend(rule.schema, message.data);
    // The order of an object's keys does not survive its encoding.
    const sent = checked.ok && encodePayload(checked.toSend);
    return fingerprintOf([options, sent, readersOf(command, marks)]);
  } catch {
    return undefined;
  }
}

function messageIn({ mark, data }: MarkedData): MarkedData | undefined {
  const message = Object(data) as MarkedData;
  return isMessage(mark) && typeof message.mark === 'string' ? message : undefined;
}

function noted(id: string, text: string, notes: Notes): Entry {
  return Object.assign([id, text] as const, { 2: notes });
}
