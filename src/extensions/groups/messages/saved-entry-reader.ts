/** Decodes the entries of a group's log from its saved values. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { SavedRun } from './lazily-decoded-entry.ts';
import type { Entry } from './message-log.ts';
import { BLOCK, savedBlock, savedMessage, type SavedMessage } from './blocks.ts';
import type { MessageCodec } from './wire-format-codecs.ts';

interface OpenRun {
  readonly run: SavedRun;
  readonly block: readonly SavedMessage[] | undefined;
  /** Its fields are read in a row. More entries would live long enough to fill the heap's old generation. */
  last?: Entry;
}

export class SavedEntryReader {
  readonly #saved: ReadonlyMap<string, unknown>;
  readonly #codec: MessageCodec;
  /** One for each author, so that a pass in timestamp order reads each block once. */
  readonly #open = new Map<PeerId, OpenRun>();

  constructor(saved: ReadonlyMap<string, unknown>, codec: MessageCodec) {
    [this.#saved, this.#codec] = [saved, codec];
  }

  readonly read = (run: SavedRun, number: number): Entry => {
    const { author } = run;
    let open = this.#open.get(author);
    if (open?.run !== run) {
      const block = run.count === BLOCK ? savedBlock(this.#saved, author, number) : undefined;
      open = { run, block };
      this.#open.set(author, open);
    }
    if (open.last?.number === number) return open.last;
    const [seenAt, signed] = open.block?.[(number - 1) % BLOCK] ?? savedMessage(this.#saved, author, number);
    const entry = Object.assign(this.#codec.entryOf(signed) ?? unreadable(author, number, signed), { seenAt });
    open.last = entry;
    return entry;
  };
}

function unreadable(author: PeerId, number: number, signed: Uint8Array): Entry {
  return { author, number, at: 0, order: 0, data: undefined, link: '', signed, isUnreadable: true };
}
