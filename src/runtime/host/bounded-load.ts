/** The time limit on reading an app's data as it starts. A read that hangs would otherwise hold its name for ever. */
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';

/** Far above any real load, since a start that is only slow must not fail (our choice). */
const LOAD_TIMEOUT_MS = 120_000;

/** @throws HearsayError `HEARSAY_STORE_FAILED` if `loading` has not settled in time */
export function boundedLoad<T>(loading: Promise<T>, name: string, clock: Clock): Promise<T> {
  return new Promise((resolve, reject) => {
    const message = `The database has not answered a read for \`${name}\` in ${LOAD_TIMEOUT_MS / 1_000} s. Run it again.`;
    const late = (): void => reject(new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message }));
    // A tab that was frozen fires its timer as it wakes, and then still has the second half.
    let cancel = clock.after(LOAD_TIMEOUT_MS / 2, () => (cancel = clock.after(LOAD_TIMEOUT_MS / 2, late)));
    void loading.then(resolve, reject).finally(() => cancel());
  });
}
