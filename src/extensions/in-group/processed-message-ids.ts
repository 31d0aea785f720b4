/** The durable record of the group messages that an agent has handled or published, for exactly-once processing. */
import { forget, save, type Bowl, type Effect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { LoggedMessage } from './app-log-view.ts';
import { adding, has, numbersIn, without, type Ranges } from './sequence-ranges.ts';

/** The key prefix. A person and a session follow, and the value holds the handled numbers of that session. */
const HANDLED = '/~/group/handled/';
/** Stands in keys for this device's user, whose id changes when a private group is merged into a friend's. */
const ME = 'me';

export type MessageName = Pick<LoggedMessage, 'by' | 'session' | 'number'>;

export class ProcessedMessageIds {
  readonly #saved: Bowl['saved'];
  readonly #me: () => PeerId;

  /** @param saved the agent's saved values, as a live view for one run */
  constructor(saved: Bowl['saved'], me: () => PeerId) {
    this.#saved = saved;
    this.#me = me;
  }

  has(name: MessageName): boolean {
    return has(this.#at(this.#keyOf(name)), name.number);
  }

  /** @param names one or more messages, all of one person and session */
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

  /** Lists the handled messages that are not in `names`. */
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
    // This device may have handled a person's messages before it was linked to that person. That key stays in use.
    return by === this.#me() && !this.#saved.has(key) ? `${HANDLED}${ME}/${session}` : key;
  }
}
