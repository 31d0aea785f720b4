/** A timer on the node's clock, as an observable. */
import { Observable } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';

/** Emits once, after this time. Unsubscribing cancels the timer, which would keep the process running. */
export function after(clock: Clock, delayMs: number): Observable<void> {
  return new Observable<void>((subscriber) => clock.after(delayMs, () => subscriber.next()));
}
