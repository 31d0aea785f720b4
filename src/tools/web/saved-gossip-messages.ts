/** Persists a gossip app's latest messages in a ring buffer, so that the web page still shows them after a restart. */
import { save, type Agent } from '../../base/agent.ts';
import type { App } from '../../node/api/app-types.ts';
import type { HearsayNode } from '../../full/hearsay-node.ts';
import type { MessageView } from './page-protocol.ts';

const NAME = 'diary';
/** The ring's size. It is below the page's limit of 200, which leaves room for new messages. */
const MAX_MESSAGES = 150;

/** The fields of a message that are saved. The list of which peers have received it is not saved, but recomputed. */
export type ArchivedMessage = Omit<MessageView, 'fates' | 'group'>;

interface Numbered {
  readonly number: number;
  readonly app: string;
  readonly entry: ArchivedMessage;
}

const agent: Agent = {
  onPoke: ({ data }) => save(String((data as Numbered).number % MAX_MESSAGES), data),
  onPeek: (_path, { saved }) => [...saved.values()],
};

export class SavedGossipMessages {
  readonly #agent: App;
  readonly #app: string;
  /** The messages that were already on disk when this object was opened, oldest first. */
  readonly entries: readonly ArchivedMessage[];
  #next: number;

  private constructor(running: App, app: string) {
    const all = [...(running.peek('/') as readonly Numbered[])].sort((a, b) => a.number - b.number);
    [this.#agent, this.#app, this.#next] = [running, app, (all.at(-1)?.number ?? 0) + 1];
    this.entries = all.filter((one) => one.app === app).map(({ entry }) => entry);
  }

  /** @param app the name of the app whose messages are archived */
  static async open(node: HearsayNode, app: string): Promise<SavedGossipMessages> {
    return new SavedGossipMessages(await node.run(NAME, agent), app);
  }

  append({ id, at, text, mine, hops, from }: MessageView): void {
    const entry: ArchivedMessage = { id, at, text, mine, hops, ...(from !== undefined && { from }) };
    const numbered: Numbered = { number: this.#next, app: this.#app, entry };
    this.#next += 1;
    // Ignore a failed write, as on a full disk. The page then only lacks this message after the next restart.
    this.#agent.poke('keep', numbered).catch(() => undefined);
  }

  close(): Promise<void> {
    return this.#agent.close();
  }
}
