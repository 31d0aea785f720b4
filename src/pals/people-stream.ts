/** `pals.people$`: the list of friends, read again after each event that may have changed it. */
import { distinctUntilChanged, endWith, ignoreElements, map, merge, NEVER, of, takeUntil, type Observable } from 'rxjs';

/**
 * @param pals$ the events of the pals agent. It completes when the node closes, after which `read` would throw
 * @param others$ the changes of names and devices that the pals agent does not see
 */
export function peopleStream<People>(
  read: () => People,
  pals$: Observable<void> = NEVER,
  others$: Observable<unknown> = NEVER,
): Observable<People> {
  return merge(pals$, others$, of(undefined)).pipe(
    takeUntil(pals$.pipe(ignoreElements(), endWith(undefined))),
    map(read),
    distinctUntilChanged(Object.is, (people) => JSON.stringify(people)),
  );
}
