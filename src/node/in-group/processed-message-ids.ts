/** The durable record of the group messages that an agent has handled or published, for exactly-once processing. */
import { forget, save, type Bowl, type Effect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { LoggedMessage } from './app-log-view.ts';
import { adding, has, numbersIn, without, type Ranges } from './sequence-ranges.ts';

/**
 * The key prefix of the saved values. An author's person id and a session (one start of the author's app) follow. The
 * value holds the sequence numbers of that session's handled messages, as ranges.
 */
const HANDLED = '/~/group/handled/';
/**
 * Stands for the person id of this device's user in the keys of saved values. The id itself would not be a stable key:
 * it changes when the user's private group is merged into a friend's.
 */
const ME = 'me';

export type MessageName = Pick<LoggedMessage, 'by' | 'session' | 'number'>;

export class ProcessedMessageIds {
  readonly #saved: Bowl['saved'];
  readonly #me: () => PeerId;

  /**
   * Reads from an agent's saved values which of the group's messages the agent has already processed.
   * @param saved a live view of those values, valid until the agent stops
   */
  constructor(saved: Bowl['saved'], me: () => PeerId) {
    this.#saved = saved;
    this.#me = me;
  }

  has(name: MessageName): boolean {
    return has(this.#at(this.#keyOf(name)), name.number);
  }

  /**
   * Returns the effect that saves the sequence numbers of messages that the agent has processed.
   * @param names the identifiers of one or more messages. All must have the same author, and come from the same start
   *   of that author's app (the field `session`)
   */
  add(names: readonly MessageName[]): Effect {
    const key = this.#keyOf(names[0]!);
    return save(
      key,
      names.reduce((ranges, { number }) => adding(ranges, number), this.#at(key)),
    );
  }

  delete(name: MessageName): Effect {
    const key = this.#keyOf(name);
    const rest = without(this.#at(key) ?? [], name.number);
    return rest.length === 0 ? forget(key) : save(key, rest);
  }

  /**
   * Lists the ids of the group messages that the app's agent has processed, except for the ids in the argument `names`.
   * The caller uses it to find processed messages that have since disappeared from the group's log.
   */
  besides(names: readonly MessageName[]): readonly MessageName[] {
    const present = new Set(names.map((name) => `${this.#keyOf(name)}/${name.number}`));
    return [...this.#saved.keys()].flatMap((key) => {
      if (!key.startsWith(HANDLED)) return [];
      const [person, session] = key.slice(HANDLED.length).split('/') as [string, string];
      const by = person === ME ? this.#me() : (person as PeerId);
      const gone = numbersIn(this.#at(key)!).filter((number) => !present.has(`${key}/${number}`));
      return gone.map((number) => ({ by, session, number }));
    });
  }

  #at(key: string): Ranges | undefined {
    return this.#saved.get(key) as Ranges | undefined;
  }

  #keyOf({ by, session }: Omit<MessageName, 'number'>): string {
    const key = `${HANDLED}${by}/${session}`;
    // The sequence numbers of processed messages are saved under a key that contains their author's person id. For the
    // user's own messages, the key contains `me` instead, because the user's person id can change. There is one
    // exception: this device may have processed a person's messages, and later been linked as a device of that same
    // person. The key with that person's id then exists already, and stays in use.
    return by === this.#me() && !this.#saved.has(key) ? `${HANDLED}${ME}/${session}` : key;
  }
}
