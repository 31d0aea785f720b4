/** A handler's Observable, behind the effects that a wrapper has added in the same event. */
import { Observable, startWith } from 'rxjs';
import type { Effect, Emission } from './agent.ts';

/** A subscriber gets `head` as the first emission. The runner can instead commit it with the event that has made it. */
export class HeadedStream extends Observable<Emission> {
  readonly head: readonly Effect[];
  readonly tail: Observable<Emission>;

  constructor(head: readonly Effect[], tail: Observable<Emission>) {
    super((emissions) => tail.pipe(startWith<Emission>(head)).subscribe(emissions));
    this.head = head;
    this.tail = tail;
  }
}
