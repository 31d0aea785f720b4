/** Keeps the latest messages of an app on the disk, so that its page still shows them after a restart. */
import { save } from '../../base/agent.ts';
import type { Agent } from '../../base/agent.ts';
import type { App } from '../../node/app.ts';
import type { HearsayNode } from '../../node/hearsay-node.ts';
import type { MessageView } from './page-protocol.ts';

const NAME = 'diary';
/** Leaves room for new ones among those that a page shows. */
const MAX_MESSAGES = 150;

/** What does not change after a message has come. */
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

export class MessageArchive {
  readonly #agent: App;
  readonly #app: string;
  /** From before the start, the oldest first. */
  readonly entries: readonly ArchivedMessage[];
  #next: number;

  private constructor(running: App, app: string) {
    const all = [...(running.peek('/') as readonly Numbered[])].sort((a, b) => a.number - b.number);
    [this.#agent, this.#app, this.#next] = [running, app, (all.at(-1)?.number ?? 0) + 1];
    this.entries = all.filter((one) => one.app === app).map(({ entry }) => entry);
  }

  /** @param app whose messages it keeps */
  static async open(node: HearsayNode, app: string): Promise<MessageArchive> {
    return new MessageArchive(await node.run(NAME, agent), app);
  }

  append({ id, at, text, mine, hops, from }: MessageView): void {
    const entry: ArchivedMessage = { id, at, text, mine, hops, ...(from !== undefined && { from }) };
    const numbered: Numbered = { number: this.#next, app: this.#app, entry };
    this.#next += 1;
    // If the disk is full, the page goes on without.
    this.#agent.poke('keep', numbered).catch(() => undefined);
  }

  close(): Promise<void> {
    return this.#agent.close();
  }
}
