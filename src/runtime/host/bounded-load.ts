/** The time limit on reading an app's data as it starts. A read that hangs would otherwise hold its name for ever. */
import { HearsayError } from '../../base/errors.ts';
import type { HostPort } from './host-port.ts';

/** Far above any real load, since a start that is only slow must not fail (our choice). */
const LOAD_TIMEOUT_MS = 120_000;

/** @throws HearsayError `HEARSAY_STORE_FAILED` if `loading` has not settled in time */
export function boundedLoad<T>(loading: Promise<T>, name: string, { clock, store }: HostPort): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = (): void => {
      const message = `The database has not answered a read for \`${name}\` in ${LOAD_TIMEOUT_MS / 1_000} s.`;
      const error = new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message });
      reject(error);
      store.failReads?.(error);
    };
    // A tab that was frozen fires its timer as it wakes, and then still has the second half.
    let cancel = clock.after(LOAD_TIMEOUT_MS / 2, () => (cancel = clock.after(LOAD_TIMEOUT_MS / 2, late)));
    void loading.then(resolve, reject).finally(() => cancel());
  });
}
