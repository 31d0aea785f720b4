/** The history of a group as the app's streams: each new message, and the whole list after each change. */
import { BehaviorSubject, concat, defer, from, Subject, type Observable } from 'rxjs';
import { expectCount } from '../api/group-options.ts';
import type { GroupOptions, Message } from '../group-types.ts';
import type { History } from './history.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';

/** The default number of messages that `showOlder` adds (our choice: a few screens). */
const OLDER = 100;
/** The default number of messages that a history begins with (our choice: a year of chat, which phones can afford). */
const LATEST = 10_000;

export class HistoryView<T> {
  readonly history: History<T>;
  readonly #new = new Subject<Message<T>>();
  readonly #list$ = new BehaviorSubject<readonly Message<T>[]>([]);
  readonly messages$: Observable<Message<T>> = defer(() => concat(from(this.history.messages), this.#new));
  readonly history$: Observable<readonly Message<T>[]> = defer(() => {
    this.#list();
    return this.#list$;
  });
  #isListing = false;
  /** True once the app has opened the group, and so has chosen how many messages to show. */
  #isOpened = false;

  constructor(history: History<T>) {
    this.history = history;
  }

  /** The subjects behind `messages$` and `history$`, which the handle completes when it ends. */
  get subjects(): readonly [messages: Subject<Message<T>>, lists: Subject<readonly Message<T>[]>] {
    return [this.#new, this.#list$];
  }

  /**
   * Applies the options with which the app opens the group, perhaps not for the first time.
   * @param retained the number of messages that the app has chosen to retain, and so expects to see
   */
  use({ schema, latest }: Pick<GroupOptions<T>, 'schema' | 'latest'>, retained: number): void {
    if (schema !== undefined) this.show(this.history.reread({ schema }));
    // A second opener never shortens the history, because the first may rely on all of it.
    if (latest === undefined) this.history.showOlder(Math.max(LATEST, retained) - this.history.messages.length);
    else if (!this.#isOpened) this.history.showOlder(latest);
    this.#isOpened = true;
    this.listSoon();
  }

  showOlder(count: number = OLDER): Promise<void> {
    expectCount('count', count);
    this.history.showOlder(count);
    this.#list();
    return Promise.resolve();
  }

  /** Emits messages that have entered the history. */
  show(messages: readonly Message<T>[]): void {
    this.listSoon();
    for (const message of messages) this.#new.next(message);
  }

  /** Emits an ephemeral message on `messages$`, without adding it to the history. */
  showEphemeral(ephemeral: EphemeralMessage, nowMs: number): void {
    const message = this.history.ephemeral(ephemeral, nowMs);
    if (message !== undefined) this.#new.next(message);
  }

  /**
   * Emits `history$` at most once a microtask, and only to subscribers: a list of 10,000 messages is costly to build.
   */
  listSoon(): void {
    if (this.#isListing || !this.#list$.observed) return;
    this.#isListing = true;
    queueMicrotask(() => {
      this.#isListing = false;
      this.#list();
    });
  }

  #list(): void {
    if (this.#list$.value !== this.history.messages) this.#list$.next(this.history.messages);
  }
}
