/** Receivers run a schema on decoded data, in which a field that was `undefined` is missing, and a Buffer is none. */
import { HearsayError } from '../base/errors.ts';
import { isBytes } from '../base/util/is-bytes.ts';
import { copyData } from './payload-cbor-encoder.ts';
import { validate, type Schema } from './schema-validation.ts';

/** Gets the error for data that fit their schema, but no longer do once they are decoded. */
export type OnUnreadable = (error: HearsayError) => void;

/** For a message that its own sender must read back. */
export const refuseUnreadable: OnUnreadable = (error) => {
  throw error;
};

/**
 * Runs the schema again if encoding changes the data.
 * @param name the mark or the group
 * @param sent data that the encoder has accepted, and so has bounded
 */
export function checkAsReceived(name: string, schema: Schema, sent: unknown, onUnreadable: OnUnreadable): void {
  if (!changesOnWire(sent)) return;
  const checked = validate(schema, copyData(sent));
  if (checked.ok) return;
  const message = `Receivers with the same schema refuse these data of \`${name}\` (${checked.reason}). A field that is undefined arrives as a missing one, so make it optional. A Buffer arrives as a Uint8Array.`;
  onUnreadable(new HearsayError('HEARSAY_BAD_DATA', { field: `${name}.data`, message }));
}

function changesOnWire(data: unknown): boolean {
  if (typeof data !== 'object' || data === null) return data === undefined;
  if (isBytes(data)) return data.constructor !== Uint8Array;
  return (Array.isArray(data) ? data : Object.values(data)).some(changesOnWire);
}
