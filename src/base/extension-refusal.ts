/** How `hearsay/gossip` refuses what only an extension does. Sans-I/O. */
import { HearsayError } from './errors.ts';

export function extensionRefusal(field: string, problem: string): HearsayError {
  const message = `${problem} Import from 'hearsay', not from 'hearsay/gossip'.`;
  return new HearsayError('HEARSAY_NOT_SUPPORTED', { field, message });
}

/** @throws HearsayError `HEARSAY_NOT_SUPPORTED` if `options` has one of these fields */
export function refuseExtensionOptions(options: unknown, fields: readonly string[]): void {
  // The caller refuses what is no object. A string has a method `link`.
  if (typeof options !== 'object' || options === null) return;
  const field = fields.find((one) => Reflect.get(options, one) !== undefined);
  if (field !== undefined) throw extensionRefusal(field, `The option \`${field}\` belongs to an extension.`);
}
