/** `app.events$`. Every layer of an app emits here, so the logger and late subscribers get the same events from all. */
import { defer, merge, ReplaySubject, Subject, type Observable } from 'rxjs';
import type { AgentEvent } from '../../base/agent.ts';
import type { AppEvent } from '../../base/stranded-event.ts';

/** The most start events that `events$` replays to each subscriber (our choice). */
export const MAX_START_EVENTS = 100;

export class AppEvents {
  /** The warnings that hold now. Each new subscriber gets them after the events of the start. */
  standing: () => readonly AgentEvent[] = () => this.#incomplete;
  /** Set for an app of the user. It also takes the events that sampling keeps from the stream. */
  noteProblem: (event: AgentEvent) => void = () => undefined;
  readonly #start = new ReplaySubject<AgentEvent>(MAX_START_EVENTS);
  readonly #live = new Subject<AgentEvent>();
  #incomplete: readonly AgentEvent[] = [];
  /** The latest `outdated`, unless it is among the events of the start. */
  #outdated: readonly AgentEvent[] = [];
  #isOutdated = false;
  /** Among friends. A group's warning is a standing one, which may end. */
  #isNearlyFull = false;
  #isStarted = false;
  /** Only `strandedEvent` makes a `stranded`. */
  readonly stream = merge(
    this.#live,
    this.#start,
    defer(() => [...this.standing(), ...this.#outdated]),
  ) as Observable<AppEvent>;

  /** The fields of the app's status that follow from its events. */
  get status(): { readonly isOutdated?: true; readonly isLogNearlyFull?: true } {
    return { ...(this.#isOutdated && { isOutdated: true }), ...(this.#isNearlyFull && { isLogNearlyFull: true }) };
  }

  /** @param isStanding `standing` lists the event for as long as it holds */
  emit(event: AgentEvent, isStanding = false): void {
    if (event.name === 'incomplete' && this.#isStarted) this.#incomplete = [event];
    if (event.name === 'complete') this.#incomplete = [];
    if (event.name === 'outdated' && this.#isStarted) this.#outdated = [event];
    this.#isOutdated ||= event.name === 'outdated';
    this.#isNearlyFull ||= event.name === 'nearly-full' && !isStanding;
    (this.#isStarted || isStanding ? this.#live : this.#start).next(event);
  }

  /** Call it a turn after the start, by when the caller has had a chance to subscribe. */
  started(): void {
    this.#isStarted = true;
    this.#start.complete();
  }

  end(): void {
    this.started();
    this.#live.complete();
  }
}
