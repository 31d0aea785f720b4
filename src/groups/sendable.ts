/** The last check of what an app sends in a group. */
import { HearsayError } from '../errors.ts';
import type { CheckedToSend } from '../marks/check-to-send.ts';
import { copyData, encodePayload } from '../marks/payload.ts';
import type { MessageFiles } from './group-files.ts';

/** @returns what to send: a copy, since the app may go on with its object before the message leaves */
export function sendable(
  { name, files }: { readonly name: string; readonly files: Pick<MessageFiles, 'expectSendable'> },
  checked: CheckedToSend,
): unknown {
  if (!checked.ok)
    throw new HearsayError('HEARSAY_BAD_DATA', {
      field: 'data',
      message: `Expected data to fit the schema of "${name}": ${checked.reason}`,
    });
  encodePayload(checked.toSend);
  files.expectSendable(checked.toSend);
  return copyData(checked.toSend);
}
