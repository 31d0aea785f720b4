import type { Observable } from 'rxjs';

/**
 * Watches an agent until it stops. An agent kicks its watchers when it restarts after a failed commit, and refuses them
 * once it has stopped. The `repeat` of RxJS would add its schedulers to every page.
 */
export function keepWatching<T>(watch$: Observable<T>, next: (value: T) => void): void {
  watch$.subscribe({ next, complete: () => keepWatching(watch$, next), error: () => undefined });
}
