/** The node that pages look at: the real one or, as long as its user has no friend, one among pretend friends. */
import type { Subscription } from 'rxjs';
import type { HearsayNode } from '../../node/hearsay-node.ts';
import type { Attachment } from '../../groups/files/attachment.ts';
import type { GroupFile } from '../../groups/files/file-types.ts';
import type { FileSource } from '../../groups/files/storage/file-store.ts';
import type { Command, Reader, Source } from './lines.ts';
import type { NodeSource } from './node-source.ts';
import type { Practice } from './demo/practice.ts';

/** What concerns real friends, also during the practice. */
const REAL: ReadonlySet<Command['do']> = new Set<Command['do']>([
  'invite',
  'accept',
  'rename',
  'backup',
  'link',
  'confirm',
  'lose',
]);

const NOTHING = (): void => undefined;

export class Shown implements Source {
  readonly #node: HearsayNode;
  readonly #own: NodeSource;
  readonly #app: string;
  /** By reader: what ends its current reading. */
  readonly #readers = new Map<Reader, () => void>();
  readonly #subscription: Subscription;
  #practice: Promise<Practice> | undefined;
  /** `undefined` while the first pretend friends come. Pages wait for them, and so do their commands. */
  #current: Source | undefined;
  readonly #ready: Promise<void>;

  /** @param practises begins with pretend friends */
  constructor(node: HearsayNode, own: NodeSource, app: string, practises: boolean) {
    [this.#node, this.#own, this.#app] = [node, own, app];
    if (!practises) this.#current = own;
    this.#ready = practises ? this.practise(true).catch((error: Error) => this.#fail(error)) : Promise.resolve();
    // The first real friend is what the practice was for.
    this.#subscription = node.events$.subscribe({
      next: ({ type }) => void (type === 'pal-added' && this.practise(false)),
      complete: () => void this.close(),
    });
  }

  read(reader: Reader): () => void {
    this.#readers.set(reader, this.#current?.read(reader) ?? NOTHING);
    return () => {
      this.#readers.get(reader)?.();
      this.#readers.delete(reader);
    };
  }

  async perform(command: Command): Promise<unknown> {
    if (command.do === 'practise') return this.practise(command.on);
    if (REAL.has(command.do)) return this.#own.perform(command);
    await this.#ready;
    return (this.#current ?? this.#own).perform(command);
  }

  // Pretend friends have no groups.
  attach(group: string, source: FileSource, about: Pick<Attachment, 'name' | 'type'>): Promise<Attachment> {
    return this.#own.attach(group, source, about);
  }

  file(group: string, attachment: Attachment): Promise<GroupFile> {
    return this.#own.file(group, attachment);
  }

  async practise(on: boolean): Promise<void> {
    if (on) {
      const practice = (this.#practice ??= begin(this.#app, this.#node.name));
      try {
        const { source } = await practice;
        // It may have ended meanwhile.
        if (this.#practice === practice) this.#show(source);
      } catch (error) {
        // The next try begins anew.
        if (this.#practice === practice) this.#practice = undefined;
        throw error;
      }
      return;
    }
    const ended = this.#practice;
    this.#practice = undefined;
    this.#show(this.#own);
    // One that failed to begin has closed already.
    await (await ended?.catch(() => undefined))?.close();
  }

  async close(): Promise<void> {
    this.#subscription.unsubscribe();
    await this.practise(false);
    this.#own.close();
  }

  #fail(error: Error): void {
    this.#own.picture.happened(`There are no pretend friends: ${error.message}`, undefined, true);
    this.#show(this.#own);
  }

  #show(source: Source): void {
    if (source === this.#current) return;
    this.#current = source;
    for (const [reader, stop] of [...this.#readers]) {
      stop();
      this.#readers.set(reader, source.read(reader));
    }
  }
}

async function begin(app: string, name: string): Promise<Practice> {
  const { startDemo } = await import('./demo/practice.ts');
  return startDemo(app, name);
}
