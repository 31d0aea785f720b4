/** The errors that apps get about files. */
import { HearsayError } from '../errors.ts';

export function stopped(): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', { field: 'file', message: 'Loading was stopped. Ask again to go on.' });
}

export function closed(): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', { field: 'group', message: 'The group is closed. Open it again.' });
}

export function gone(file: string): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', { field: 'file', message: 'The file is no longer here.', value: file });
}

export function takenBack(file: string): HearsayError {
  const message = 'The file was deleted, because its message was taken back.';
  return new HearsayError('HEARSAY_CLOSED', { field: 'file', message, value: file });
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
