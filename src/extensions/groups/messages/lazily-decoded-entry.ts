/**
 * Entries of a group's message log that are loaded from the database in encoded form, and decoded only when they are
 * first used.
 */
import type { PeerId } from '../../../base/ids.ts';
import { attachmentsIn } from '../files/attachment.ts';
import { isOfApp } from './app-entry-log.ts';
import type { Entry } from './message-log.ts';

/** Messages of one author under one saved key: a block, or a single message. */
export interface SavedRun {
  readonly author: PeerId;
  readonly count: number;
  read(run: SavedRun, number: number): Entry;
}

/** Whether an entry is an app's and names no file. Only a replay and a peer need such an entry, so it leaves RAM. */
export function isPlain(entry: Entry): boolean {
  return entry.isUnloaded === true || (isOfApp(entry) && attachmentsIn(entry.data).length === 0);
}

/** A lazily decoded message: a group has thousands that the app never scrolls to. */
export class LazilyDecodedEntry implements Entry {
  readonly number: number;
  readonly size: number;
  readonly #run: SavedRun;
  /** `null` if the entry is decoded anew at each use. */
  #entry: Entry | null | undefined;

  constructor(run: SavedRun, number: number, size: number, isUnloaded: boolean) {
    this.number = number;
    this.size = size;
    this.#run = run;
    this.#entry = isUnloaded ? null : undefined;
  }

  get author(): PeerId {
    return this.#run.author;
  }

  get isUnloaded(): boolean {
    return this.#entry === null;
  }

  get decoded(): Entry {
    const entry = this.#entry ?? this.#run.read(this.#run, this.number);
    if (this.#entry === undefined) this.#entry = entry;
    return entry;
  }

  get at(): number {
    return this.decoded.at;
  }

  get order(): number {
    return this.decoded.order;
  }

  get seenAt(): number {
    return this.decoded.seenAt!;
  }

  get data(): unknown {
    return this.decoded.data;
  }

  get dense(): Entry['dense'] {
    return this.decoded.dense;
  }

  get changes(): Entry['changes'] {
    return this.decoded.changes;
  }

  get origin(): Entry['origin'] {
    return this.decoded.origin;
  }

  get previousApp(): Entry['previousApp'] {
    return this.decoded.previousApp;
  }

  get link(): string {
    return this.decoded.link;
  }

  get signed(): Uint8Array {
    return this.decoded.signed;
  }

  get takeBack(): Entry['takeBack'] {
    return this.decoded.takeBack;
  }

  get isUnreadable(): boolean {
    return this.decoded.isUnreadable === true;
  }
}
