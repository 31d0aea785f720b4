/** Switches all open pages between the real node and the demo, in which a separate node has scripted friends. */
import type { Subscription } from 'rxjs';
import type { HearsayNode } from '../../full/hearsay-node.ts';
import type { Attachment } from '../../extensions/groups/files/attachment.ts';
import type { GroupFile } from '../../extensions/groups/files/file-api-interfaces.ts';
import type { FileSource } from '../../extensions/groups/files/storage/file-store.ts';
import type { PageCommand, PageListener, PageSource } from './page-protocol.ts';
import type { NodeBackend } from './node-backend.ts';
import type { Demo } from './demo/demo-network.ts';

/** Commands that go to the real node even during the demo. */
const REAL_NODE_COMMANDS: ReadonlySet<PageCommand['do']> = new Set<PageCommand['do']>([
  'invite',
  'accept',
  'rename',
  'backup',
  'confirm-restore',
  'link',
  'confirm',
  'lose',
]);

const NOTHING = (): void => undefined;

export class DemoModeToggle implements PageSource {
  readonly #node: HearsayNode;
  readonly #real: NodeBackend;
  readonly #app: string;
  /** For each listener, the function that unsubscribes it from the real node or the demo, whichever is shown. */
  readonly #listeners = new Map<PageListener, () => void>();
  readonly #subscription: Subscription;
  #demo: Promise<Demo> | undefined;
  /** The source that pages see; `undefined` while the initial demo starts. Pages and their commands wait for it. */
  #current: PageSource | undefined;
  readonly #ready: Promise<void>;

  /** @param practises whether pages first show the demo with scripted friends, instead of the real node */
  constructor(node: HearsayNode, own: NodeBackend, app: string, practises: boolean) {
    [this.#node, this.#real, this.#app] = [node, own, app];
    if (!practises) this.#current = own;
    this.#ready = practises ? this.practise(true).catch((error: Error) => this.#fail(error)) : Promise.resolve();
    // End the demo as soon as a real peer adds the user as a pal, so that the page shows that real friend.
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

  // Only group messages have attachments, and the demo has no groups, so attachments always go to the real node.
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
        // The demo may have been stopped while it was starting.
        if (this.#demo === demo) this.#show(source);
      } catch (error) {
        // Forget the failed demo, so that the next attempt starts a new one.
        if (this.#demo === demo) this.#demo = undefined;
        throw error;
      }
      return;
    }
    const ended = this.#demo;
    this.#demo = undefined;
    this.#show(this.#real);
    // Close the demo's nodes. If the demo failed to start, it has already closed them, and its error is ignored here.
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
