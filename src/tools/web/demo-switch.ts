/** The node that pages look at: the real one or, as long as its user has no friend, one among pretend friends. */
import type { Subscription } from 'rxjs';
import type { HearsayNode } from '../../node/hearsay-node.ts';
import type { Attachment } from '../../groups/files/attachment.ts';
import type { GroupFile } from '../../groups/files/file-types.ts';
import type { FileSource } from '../../groups/files/storage/file-store.ts';
import type { PageCommand, PageListener, PageSource } from './page-protocol.ts';
import type { NodeSource } from './node-source.ts';
import type { Demo } from './demo/demo-network.ts';

/** What concerns real friends, also during the practice. */
const REAL_NODE_COMMANDS: ReadonlySet<PageCommand['do']> = new Set<PageCommand['do']>([
  'invite',
  'accept',
  'rename',
  'backup',
  'link',
  'confirm',
  'lose',
]);

const NOTHING = (): void => undefined;

export class DemoSwitch implements PageSource {
  readonly #node: HearsayNode;
  readonly #real: NodeSource;
  readonly #app: string;
  /** By reader: what ends its current reading. */
  readonly #listeners = new Map<PageListener, () => void>();
  readonly #subscription: Subscription;
  #demo: Promise<Demo> | undefined;
  /** `undefined` while the first pretend friends come. Pages wait for them, and so do their commands. */
  #current: PageSource | undefined;
  readonly #ready: Promise<void>;

  /** @param practises begins with pretend friends */
  constructor(node: HearsayNode, own: NodeSource, app: string, practises: boolean) {
    [this.#node, this.#real, this.#app] = [node, own, app];
    if (!practises) this.#current = own;
    this.#ready = practises ? this.practise(true).catch((error: Error) => this.#fail(error)) : Promise.resolve();
    // The first real friend is what the practice was for.
    this.#subscription = node.events$.subscribe({
      next: ({ type }) => void (type === 'pal-added' && this.practise(false)),
      complete: () => void this.close(),
    });
  }

  read(listener: PageListener): () => void {
    this.#listeners.set(listener, this.#current?.read(listener) ?? NOTHING);
    return () => {
      this.#listeners.get(listener)?.();
      this.#listeners.delete(listener);
    };
  }

  async perform(command: PageCommand): Promise<unknown> {
    if (command.do === 'practise') return this.practise(command.on);
    if (REAL_NODE_COMMANDS.has(command.do)) return this.#real.perform(command);
    await this.#ready;
    return (this.#current ?? this.#real).perform(command);
  }

  // Pretend friends have no groups.
  attach(group: string, source: FileSource, about: Pick<Attachment, 'name' | 'type'>): Promise<Attachment> {
    return this.#real.attach(group, source, about);
  }

  file(group: string, attachment: Attachment): Promise<GroupFile> {
    return this.#real.file(group, attachment);
  }

  async practise(on: boolean): Promise<void> {
    if (on) {
      const demo = (this.#demo ??= begin(this.#app, this.#node.name));
      try {
        const { source } = await demo;
        // It may have ended meanwhile.
        if (this.#demo === demo) this.#show(source);
      } catch (error) {
        // The next try begins anew.
        if (this.#demo === demo) this.#demo = undefined;
        throw error;
      }
      return;
    }
    const ended = this.#demo;
    this.#demo = undefined;
    this.#show(this.#real);
    // One that failed to begin has closed already.
    await (await ended?.catch(() => undefined))?.close();
  }

  async close(): Promise<void> {
    this.#subscription.unsubscribe();
    await this.practise(false);
    this.#real.close();
  }

  #fail(error: Error): void {
    this.#real.model.logActivity(`There are no pretend friends: ${error.message}`, undefined, true);
    this.#show(this.#real);
  }

  #show(source: PageSource): void {
    if (source === this.#current) return;
    this.#current = source;
    for (const [listener, stop] of [...this.#listeners]) {
      stop();
      this.#listeners.set(listener, source.read(listener));
    }
  }
}

async function begin(app: string, name: string): Promise<Demo> {
  const { startDemo } = await import('./demo/demo-network.ts');
  return startDemo(app, name);
}
