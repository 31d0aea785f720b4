/**
 * One subscription to one step of a `pipe`, seen from outside. An operator says neither which input an output stems
 * from, nor whether it holds an input or has dropped it. The step's behaviour shows both, or leaves them open.
 *
 * A step's *work* is what it has added to its subscriber beside its source: timers, inner Observables and notifiers.
 */
import { isObservable, map, Observable, type Operator as Lifted, type Subscriber, type Subscription } from 'rxjs';
import type { Message } from './operator-types.ts';

export interface Origin {
  /** `undefined` if the output may stem from any input so far. */
  readonly input: Message | undefined;
  /** Set for a batch that spreads `input`: all the inputs that it was made of. */
  readonly members?: readonly Message[];
}

export interface Traced {
  readonly value: unknown;
  readonly origin: Origin;
}

export interface StepPort {
  /** Called whenever the answer may have changed. */
  holds(step: Step, mayHold: boolean): void;
  /** The step has ended while it may have held an input. */
  cut(): void;
}

export class Step {
  readonly #port: StepPort;
  #current: { readonly input: Traced; isAnswered: boolean } | undefined;
  /** True while the step has emitted during each of its inputs, and at no other time. */
  #isMap = true;
  /** Whether each output so far was the input of that moment, as under `filter`. `undefined` before the first. */
  #isFilter: boolean | undefined;
  /** Whether an input has come since the last output. */
  #isBehind = false;
  #hasHadInput = false;
  #hasHadWork = false;
  /** Set if work began before any input, as the timer of `sampleTime` does. Such work stands for no input. */
  #isPaced = false;
  #isSourceComplete = false;
  #hasEnded = false;
  readonly #work = new Set<unknown>();
  readonly #sources = new WeakSet<object>();

  constructor(port: StepPort) {
    this.#port = port;
  }

  /** Applies the step's operator. */
  outputsOf(inputs$: Observable<Traced>, operator: Lifted<unknown, unknown>): Observable<unknown> {
    return this.#sourceOf(inputs$).lift({
      call: (subscriber, source) => {
        this.#watchWork(subscriber);
        return operator.call(subscriber, source);
      },
    });
  }

  /** The value that a step like `map` is handling. One like `mergeMap` may be taking a list apart. */
  get mapped(): unknown {
    return this.#isMap && !this.#hasHadWork ? this.#current?.input.value : undefined;
  }

  /** Notes an output. @returns the origin of the current input, if the output is certain to stem from it */
  causeOf(output: unknown): Origin | undefined {
    const current = this.#current;
    const isInput = current !== undefined && Object.is(output, current.input.value);
    this.#isFilter = isInput && this.#isFilter !== false;
    this.#isBehind = false;
    if (current === undefined) {
      this.#isMap = false;
      this.#update();
      return undefined;
    }
    current.isAnswered = true;
    return this.#isMap || isInput ? current.input.origin : undefined;
  }

  /** Without work, only a step that counts its inputs can hold any, as `bufferCount` does. */
  get #mayHold(): boolean {
    if (this.#work.size > 0) return this.#isBehind || (this.#hasHadInput && !this.#isPaced);
    return this.#isBehind && !this.#hasHadWork && this.#isFilter !== true;
  }

  #update(): void {
    this.#port.holds(this, !this.#hasEnded && this.#mayHold);
  }

  /** A Subject that subscribes, as in `connect`, feeds further steps that nobody observes. */
  #sourceOf(inputs$: Observable<Traced>): Observable<unknown> {
    const source$ = valuesOf(this.#watch(inputs$));
    const subscribe = source$.subscribe.bind(source$);
    return Object.assign(source$, {
      subscribe: (...given: Parameters<typeof subscribe>) => {
        const [observer] = given;
        this.#isMap &&= !isObservable(observer);
        this.#sources.add(Object(observer));
        this.#work.delete(observer);
        return subscribe(...given);
      },
    });
  }

  #watch(inputs$: Observable<Traced>): Observable<Traced> {
    return new Observable((subscriber) =>
      inputs$.subscribe({
        next: (input) => this.#onInput(input, subscriber),
        error: (error: unknown) => subscriber.error(error),
        complete: () => {
          this.#isSourceComplete = true;
          subscriber.complete();
        },
      }),
    );
  }

  #onInput(input: Traced, subscriber: Subscriber<Traced>): void {
    if (!this.#hasHadInput) this.#isPaced = this.#work.size > 0;
    this.#hasHadInput = true;
    this.#isBehind = true;
    // A step with a side effect can cause a further input.
    const outer = this.#current;
    const current = { input, isAnswered: false };
    this.#current = current;
    subscriber.next(input);
    this.#current = outer;
    this.#isMap &&= current.isAnswered;
    this.#update();
  }

  #watchWork(subscriber: Subscriber<unknown>): void {
    const add = subscriber.add.bind(subscriber);
    // The first finalizer runs while the work is still open.
    add(() => this.#end());
    subscriber.add = (teardown) => {
      add(teardown);
      const work = teardown as Partial<Subscription> | undefined;
      if (work?.closed !== false || work === subscriber || this.#sources.has(work) || this.#work.has(work)) return;
      this.#work.add(work);
      this.#hasHadWork ||= this.#hasHadInput;
      work.add?.(() => this.#work.delete(work) && this.#update());
      this.#update();
    };
  }

  /** A step without work emits what it holds as its source completes, and a throttle holds nothing. */
  #end(): void {
    const isThrottle = this.#isFilter === true && this.#isSourceComplete && this.#isBehind;
    if (this.#work.size > 0 && this.#mayHold && !isThrottle) this.#port.cut();
    this.#hasEnded = true;
    this.#update();
  }
}

export function valuesOf(traced$: Observable<Traced>): Observable<unknown> {
  return traced$.pipe(map(({ value }) => value));
}
