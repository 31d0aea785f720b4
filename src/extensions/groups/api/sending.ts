/** The calls by which an app sends, edits and takes back messages: checks each one, and hands it to the core. */
import type { StandardSchemaV1 as Schema } from '@standard-schema/spec';
import { flagsOf } from '../../../base/argument-checks.ts';
import { HearsayError } from '../../../base/errors.ts';
import { refuseRemovedOptions } from '../../../base/removed-options.ts';
import { checkAsReceived, refuseUnreadable } from '../../../marks/check-as-received.ts';
import { copyData, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { changeOutsideHistory, dropPending } from '../history/unlisted-edits.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { AttachmentLifecycle } from '../attachments/attachment-lifecycle.ts';
import type { SendOptions } from '../group-types.ts';
import type { HistoryView } from '../history/history-view.ts';
import type { MessageChange, MessageFields } from '../messages/message-log.ts';
import { notOursError } from '../core/refusals.ts';
import type { GroupContext } from './group-context.ts';

export class Sending<T> {
  readonly #group: GroupContext;
  readonly #view: HistoryView<T>;
  readonly #files: AttachmentLifecycle;

  constructor(group: GroupContext, view: HistoryView<T>, files: AttachmentLifecycle) {
    [this.#group, this.#view, this.#files] = [group, view, files];
  }

  /** Serves `Group.send`. @param schema the caller's schema. By default, the one with which the history is read */
  async send(schema: Schema | undefined, given: unknown, options?: SendOptions): Promise<void> {
    const group = this.#group;
    const { our, clock } = group.port;
    const isStored = options === undefined || !isEphemeral(options);
    const data = this.#checked(schema, given);
    await this.#files.secure(data, async () => {
      await group.admitted();
      if (isStored) return group.command((core) => core.append({ data }), true);
      let number = 0;
      await group.command((core) => void (number = core.sendEphemeral('message', data) ?? 0));
      this.#view.showEphemeral({ author: our, kind: 'message', number, data }, clock.now());
    });
  }

  async edit(schema: Schema | undefined, id: string, given: unknown): Promise<void> {
    return this.#change(id, this.#checked(schema, given), false);
  }

  async takeBack(id: string): Promise<void> {
    await this.#change(id, null, true);
    await this.#files.erased();
  }

  /** Appends an entry. Resolves once it is on disk, and so are the files that it forwards from other groups. */
  append(fields: MessageFields, isBatched?: boolean): Promise<void> {
    return this.#files.secure(fields.data, () => this.#group.command((core) => core.append(fields), isBatched));
  }

  async #change(id: string, data: unknown, isTakenBack: boolean): Promise<void> {
    const group = this.#group;
    const target = this.#view.history.targetOf(id);
    let changes: MessageChange | undefined = target && { ...target, isTakenBack };
    if (target !== undefined && (!isTakenBack || target.hash !== undefined)) return this.append({ data, changes });
    const change = (core: GroupCore): void => {
      changes ??= changeOutsideHistory(core, group.port.our, id, isTakenBack);
      if (changes !== undefined) core.append({ data, changes });
      if (target !== undefined) dropPending(core, group.shell, target.id);
    };
    await this.#files.secure(data, async () => {
      await group.command(change);
      if (changes === undefined) throw notOursError(id);
      // Only an evicted message has no hash.
      if (target === undefined && changes.hash === undefined)
        group.warn({ name: 'unchecked', reason: uncheckedText(id) });
    });
  }

  /** Validates outgoing data. @returns a copy to send, since the app may mutate its object before the message leaves */
  #checked(schema: Schema | undefined, given: unknown): unknown {
    const checked = this.#view.history.checkToSend(given, schema);
    if (!checked.ok)
      throw new HearsayError('HEARSAY_BAD_DATA', {
        field: 'data',
        message: `Expected data to fit the schema of "${this.#group.name}": ${checked.reason}`,
      });
    encodePayload(checked.toSend);
    const readBy = schema ?? this.#view.history.schema;
    if (readBy !== undefined) checkAsReceived(this.#group.name, readBy, checked.toSend, refuseUnreadable);
    this.#files.expectSendable(checked.toSend);
    return copyData(checked.toSend);
  }
}

function uncheckedText(id: string): string {
  return `this device cannot tell whether ${id} was a message, since it has evicted those of that age. Members delete it if they have it`;
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
function isEphemeral(options: SendOptions): boolean {
  refuseRemovedOptions('send', options);
  return flagsOf(options, { ephemeral: false }).ephemeral;
}
