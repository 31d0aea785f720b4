/**
 * The copy of the database's header in a node's directory. With it, a start tells an emptied database from a new or a
 * foreign one, and a repair can read the journal.
 */
import { concat } from '../../base/util/concat.ts';
import { findJournal } from '../journal/segment-recovery.ts';
import type { HeaderCopy, SpareHeader } from './database-handle.ts';
import { readNote, writeNote } from './folder-notes.ts';
import { INCARNATION_BYTES, writeUint32 } from './key-layout.ts';

export class HeaderFile implements HeaderCopy {
  /** Whether the database has proved to be a node's. */
  isWritten = false;
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async read(): Promise<SpareHeader | undefined> {
    const copy = await readNote(this.#folder, 'header-copy');
    if (copy) return { incarnation: copy.subarray(0, INCARNATION_BYTES), secret: copy.subarray(INCARNATION_BYTES) };
    // Releases up to 0.12 made no copy, but the head of each record shows the mask.
    const { isUsed, secret } = await findJournal(this.#folder);
    if (secret === undefined) return isUsed ? { incarnation: undefined, secret: undefined } : undefined;
    const mask = new Uint8Array(4);
    writeUint32(mask, 0, secret);
    return { incarnation: undefined, secret: mask };
  }

  async write(incarnation: Uint8Array, secret: Uint8Array): Promise<void> {
    const copy = concat([incarnation, secret]);
    const found = await readNote(this.#folder, 'header-copy');
    if (found?.equals(copy) !== true) await writeNote(this.#folder, 'header-copy', copy);
    this.isWritten = true;
  }
}
