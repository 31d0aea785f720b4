/**
 * The attachments that this device has shared, in a message or a document. Keepers get a file by its attachment, which
 * must outlast a pruned message and be at hand while a document is closed. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { EffectCollector } from '../core/effect-collector.ts';
import { attachmentsIn, type Attachment } from '../files/attachment.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import { idOf, type MessageFields } from '../messages/message-log.ts';
import { UnconfirmedItems } from './unconfirmed-items.ts';

/** The most confirmed files that stay listed, since a keeper may still lack them (our choice: twice what it gets). */
const MAX_CONFIRMED = 64;

export interface SharedFile {
  readonly attachment: Attachment;
  /** The id of the message, or the name of the document's replica. */
  readonly source: string;
  /** The id of the Yjs item that holds the attachment. */
  readonly item?: readonly [client: number, clock: number];
  readonly atMs: number;
  /** The device that shared it. A backup brings the list to another one. */
  readonly by: PeerId;
}

type Event = Pick<EffectCollector, 'save' | 'outcome' | 'nowMs'>;

export class SharedFiles {
  readonly #our: PeerId;
  readonly #event: Event;
  readonly #items: UnconfirmedItems<SharedFile>;
  readonly #unconfirmed: UnconfirmedItems<number>;

  constructor(our: PeerId, event: Event, unconfirmed: UnconfirmedItems<number>) {
    [this.#our, this.#event, this.#unconfirmed] = [our, event, unconfirmed];
    this.#items = new UnconfirmedItems('attachments', event);
  }

  get all(): readonly SharedFile[] {
    return [...this.#items.all.values()];
  }

  restore(key: string, read: (key: string) => unknown): void {
    this.#items.restore(key, read);
  }

  /** Puts a file into the unconfirmed data. If its source has it already, only notes its new item. */
  add(shared: Pick<SharedFile, 'attachment' | 'source' | 'item'>): void {
    const [id, { nowMs }] = [keyOf(shared), this.#event];
    const known = this.#items.all.get(id);
    this.#items.set(id, { atMs: nowMs, by: this.#our, ...known, ...shared });
    if (known === undefined) this.#unconfirmed.add(shared.attachment.file, nowMs);
  }

  /** Call it with each entry that this device writes. An edit or a take-back replaces the files of its message. */
  appended(number: number, fields: MessageFields): void {
    const { changes, data } = fields;
    const attachments = attachmentsIn(data);
    if (changes !== undefined && !isOfApp(fields)) {
      const isReplaced = ({ source, attachment }: SharedFile): boolean =>
        source === changes.id && !attachments.some(({ key }) => key === attachment.key);
      this.withdraw(isReplaced, changes.isTakenBack);
    }
    for (const attachment of attachments) this.add({ attachment, source: changes?.id ?? idOf(this.#our, number) });
  }

  /**
   * Forgets attachments. A file leaves the unconfirmed data with its last one.
   * @param isErasure whether their names and keys must also leave the database's files
   */
  withdraw(isGone: (shared: SharedFile) => boolean, isErasure: boolean = false): void {
    const gone = this.all.filter(isGone);
    if (gone.length === 0) return;
    for (const shared of gone) this.#items.delete(keyOf(shared));
    const named = new Set(this.all.map(({ attachment }) => attachment.file));
    for (const { attachment } of gone) if (!named.has(attachment.file)) this.#unconfirmed.delete(attachment.file);
    if (isErasure) this.#event.outcome.isErasure = true;
  }

  /** Forgets the attachments of this device's messages up to this sequence number. */
  withdrawUpTo(number: number): void {
    const last = idOf(this.#our, number);
    this.withdraw(({ source }) => source.startsWith(this.#our) && source <= last);
  }

  trim(): void {
    const confirmed = this.all.filter(({ attachment }) => !this.#unconfirmed.has(attachment.file));
    const oldest = confirmed.sort((a, b) => a.atMs - b.atMs).slice(0, -MAX_CONFIRMED);
    for (const shared of oldest) this.#items.delete(keyOf(shared));
  }
}

function keyOf({ source, attachment }: Pick<SharedFile, 'attachment' | 'source'>): string {
  return attachment.file + attachment.key + source;
}
