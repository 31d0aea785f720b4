/**
 * A transactional outbox: an agent's message is saved with the agent's other changes, and is forgotten once the group
 * has it. A crash in between at worst repeats the message, and receivers deduplicate it.
 */
import { forget, save, type Bowl, type Effect } from '../../base/agent.ts';
import { TASK_WIRE, type AppLogView, type LoggedMessage, type Task } from './app-log-view.ts';
import { ENTRY_OVERHEAD_BYTES, nameOf, type AppMessage } from './app-message-codec.ts';

/** The key prefix of the saved values that hold unsent messages. The message's identifier follows. */
const OUTBOX = '/~/group/outbox/';

interface UnsentMessage extends AppMessage {
  /** The encoded size of the message's data. */
  readonly bytes: number;
}

export class TransactionalOutbox {
  readonly #saved: Bowl['saved'];
  readonly #channel: AppLogView;
  /**
   * The size of each message that is not in the group's log yet, by the key of its saved value. It includes messages
   * whose save to the outbox has not been committed yet.
   */
  readonly #sizes = new Map<string, number>();
  #bytes = 0;
  /**
   * The storage keys of the app's outgoing messages that are safely on this device's disk, but have yet to be appended
   * to the group's message log.
   */
  readonly #due = new Set<string>();
  #appending: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  /**
   * Restores the outbox from an agent's saved values.
   * @param saved a live view of those values, valid until the agent stops
   */
  constructor(saved: Bowl['saved'], channel: AppLogView) {
    this.#saved = saved;
    this.#channel = channel;
    for (const key of this.#keys.sort((a, b) => this.#at(a)!.number - this.#at(b)!.number)) {
      this.#due.add(key);
      this.#count(key, this.#at(key)!.bytes);
    }
  }

  /**
   * An upper bound on the bytes that the messages now in the outbox will take once they are appended to the group's
   * log.
   */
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
    const committed: Task = () => {
      if (this.#sizes.has(key)) this.#due.add(key);
      void this.flush();
    };
    // The message may be appended to the group's log only once its copy in the outbox is on disk. The host performs an
    // event's effects only after it has committed the event's writes. So the agent sends itself a fact that carries the
    // function `committed`, and runs that function to append the message when the fact arrives.
    const sign = { type: 'fact', mark: 'task', data: committed } as const;
    return [
      save(key, { ...message, bytes } satisfies UnsentMessage),
      { type: 'deliver', wire: TASK_WIRE, sign, src: this.#channel.our, bytes: 0 },
    ];
  }

  /**
   * Call this when an event of the agent has failed, which discards the event's writes. The messages that the event
   * added to the outbox were never saved, so this stops counting their bytes against the group's storage quota.
   */
  failed(): void {
    for (const key of this.#sizes.keys()) if (!this.#saved.has(key)) this.#uncount(key);
  }

  /**
   * Recovers the outbox, in which an agent's outgoing messages are saved until they are appended to the group's log.
   * Removes the messages that were already appended before a crash, and tries again to append the others.
   * @returns all messages in the outbox
   */
  review(logged: readonly LoggedMessage[]): readonly AppMessage[] {
    const { me } = this.#channel;
    const appended = new Set(this.#due.size === 0 ? [] : logged.filter(({ by }) => by === me).map(nameOf));
    for (const key of this.#due) if (appended.has(nameOf(this.#at(key)!))) this.#forget(key);
    void this.flush();
    return this.#keys.map((key) => this.#at(key)!);
  }

  /**
   * An agent's outgoing messages are first saved with its state, as a transactional outbox. This appends those that
   * have reached the disk to the group's message log. Never rejects: if an append fails, the message stays saved for a
   * retry, and the app gets the event `not-sent`.
   */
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
    const appending = this.#channel.append(message);
    // Subtract the message from the outbox's total of bytes that are waiting to be appended to the group's log. The
    // size of that log now includes the message, which would otherwise count twice against the group's storage quota.
    this.#uncount(key);
    try {
      await appending;
      this.#forget(key);
    } catch (cause) {
      this.#due.add(key);
      this.#count(key, message.bytes);
      const error = cause as Error;
      const event = { name: 'not-sent', reason: error.message, error };
      void this.#channel.queue([() => ({ type: 'report', report: { type: 'event', event } })]);
    }
  }

  #forget(key: string): void {
    this.#due.delete(key);
    this.#uncount(key);
    void this.#channel.queue([() => forget(key)]);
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

  #at(key: string): UnsentMessage | undefined {
    return this.#saved.get(key) as UnsentMessage | undefined;
  }
}
