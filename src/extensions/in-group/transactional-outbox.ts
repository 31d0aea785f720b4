/**
 * A transactional outbox: an agent's message is saved with the agent's other changes, and is forgotten once the group
 * has it. A crash in between at worst repeats the message, and receivers deduplicate it.
 */
import { forget, save, type Bowl, type Effect } from '../../base/agent.ts';
import { SENDING_WIRE } from '../../marks/reserved-paths.ts';
import type { AppLogView, LoggedMessage, Task } from './app-log-view.ts';
import { ENTRY_OVERHEAD_BYTES, nameOf, type AppMessage } from './app-message-codec.ts';

/** The key prefix of the saved values that hold unsent messages. The message's identifier follows. */
const OUTBOX = '/~/group/outbox/';

interface UnsentMessage extends AppMessage {
  /** The encoded size of the message's data. */
  readonly bytes: number;
  /** Orders the messages of several sessions, whose numbers each begin at 1. Absent up to release 0.12. */
  readonly place?: number;
}

export class TransactionalOutbox {
  readonly #saved: Bowl['saved'];
  readonly #view: AppLogView;
  /** The size of each message that is not in the group's log yet, by key. It includes uncommitted messages. */
  readonly #sizes = new Map<string, number>();
  #bytes = 0;
  #lastPlace = 0;
  /** The keys of the committed messages that still have to be appended to the log. */
  readonly #due = new Set<string>();
  #appending: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  /**
   * Restores the outbox from an agent's saved values.
   * @param saved a live view of those values, valid until the agent stops
   */
  constructor(saved: Bowl['saved'], view: AppLogView) {
    this.#saved = saved;
    this.#view = view;
    for (const key of this.#keys.sort((a, b) => this.#placeOf(a) - this.#placeOf(b))) {
      this.#lastPlace = this.#placeOf(key);
      this.#due.add(key);
      this.#count(key, this.#at(key)!.bytes);
    }
  }

  /** An upper bound on the bytes that the waiting messages will take in the log. */
  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#sizes.size;
  }

  /**
   * Returns the effects that save a message, and append it to the group's log after the commit.
   * @param bytes the size of the message's data
   */
  add(message: AppMessage, bytes: number): readonly Effect[] {
    const key = OUTBOX + nameOf(message);
    this.#count(key, bytes);
    this.#lastPlace += 1;
    const committed: Task = () => {
      if (this.#sizes.has(key)) this.#due.add(key);
      void this.flush();
    };
    // Append only once the outbox is on disk: the host performs `deliver` after it has committed the event.
    const sign = { type: 'fact', mark: 'task', data: committed } as const;
    return [
      save(key, { ...message, bytes, place: this.#lastPlace } satisfies UnsentMessage),
      { type: 'deliver', wire: SENDING_WIRE, sign, src: this.#view.our, bytes: 0 },
    ];
  }

  /** Releases the quota of the messages that a failed event had added. */
  failed(): void {
    for (const key of this.#sizes.keys()) if (!this.#saved.has(key)) this.#uncount(key);
  }

  /**
   * Forgets the messages that reached the log before a crash, and retries the others.
   * @returns all messages in the outbox
   */
  review(logged: readonly LoggedMessage[]): readonly AppMessage[] {
    const { me } = this.#view;
    const appended = new Set(this.#due.size === 0 ? [] : logged.filter(({ by }) => by === me).map(nameOf));
    for (const key of this.#due) if (appended.has(nameOf(this.#at(key)!))) this.#forget(key);
    void this.flush();
    return this.#keys.map((key) => this.#at(key)!);
  }

  /** Appends the due messages. Never rejects: a message that the group refuses stays, and the app gets `not-sent`. */
  async flush(): Promise<void> {
    const keys = this.#isStopped ? [] : [...this.#due];
    this.#due.clear();
    if (keys.length > 0)
      this.#appending = Promise.all([this.#appending, ...keys.map((key) => this.#append(key))]).then(() => 0);
    await this.#appending;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #append(key: string): Promise<void> {
    const message = this.#at(key)!;
    const appending = this.#view.append(message);
    // The log's size now includes the message, which must not count twice against the quota.
    this.#uncount(key);
    try {
      await appending;
      this.#forget(key);
    } catch (cause) {
      this.#due.add(key);
      this.#count(key, message.bytes);
      const error = cause as Error;
      const event = { name: 'not-sent', reason: error.message, error } as const;
      void this.#view.queue([() => ({ type: 'report', report: { type: 'event', event } })]);
    }
  }

  #forget(key: string): void {
    this.#due.delete(key);
    this.#uncount(key);
    void this.#view.queue([() => forget(key)]);
  }

  #count(key: string, bytes: number): void {
    this.#sizes.set(key, bytes + ENTRY_OVERHEAD_BYTES);
    this.#bytes += bytes + ENTRY_OVERHEAD_BYTES;
  }

  #uncount(key: string): void {
    this.#bytes -= this.#sizes.get(key) ?? 0;
    this.#sizes.delete(key);
  }

  get #keys(): string[] {
    return [...this.#saved.keys()].filter((key) => key.startsWith(OUTBOX));
  }

  #placeOf(key: string): number {
    const { number, place = number } = this.#at(key)!;
    return place;
  }

  #at(key: string): UnsentMessage | undefined {
    return this.#saved.get(key) as UnsentMessage | undefined;
  }
}
