/** The errors that apps get about files. */
import { HearsayError } from '../../../base/errors.ts';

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
