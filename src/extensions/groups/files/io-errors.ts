/**
 * The errors of loading, reading and writing files. They are apart from `file-errors.ts`, so that a page loads them
 * only with `files.ts`.
 */
import { HearsayError } from '../../../base/errors.ts';

export function stopped(): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', { field: 'file', message: 'Loading was stopped. Ask again to go on.' });
}

/** The error for a source that cannot be read. The fault is with the app's input, and not with the node's disk. */
export function unreadable(cause: unknown): HearsayError {
  if (cause instanceof HearsayError) return cause;
  const message = `The file to attach cannot be read: ${(cause as Error | undefined)?.message ?? String(cause)}`;
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'source', message, cause });
}

export function isDiskFull(cause: unknown): boolean {
  const { code, name } = (cause ?? {}) as { readonly code?: unknown; readonly name?: unknown };
  return code === 'ENOSPC' || code === 'EDQUOT' || name === 'QuotaExceededError';
}

export function notSaved(cause: unknown): HearsayError {
  return storeFailed('saved', cause);
}

export function notRead(cause: unknown): never {
  throw storeFailed('read', cause);
}

export function notDeleted(cause: unknown): never {
  throw storeFailed('deleted', cause);
}

function storeFailed(how: string, cause: unknown): HearsayError {
  if (cause instanceof HearsayError) return cause;
  const message = `The file cannot be ${how}: ${(cause as Error).message}`;
  return new HearsayError('HEARSAY_STORE_FAILED', { field: 'file', message, cause });
}
