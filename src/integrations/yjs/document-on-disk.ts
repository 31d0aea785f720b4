/** One document on this device's disk: a chain of changes (groups/keepers/client/chain.ts), of which this is the only writer. */
import type { HearsayError } from '../../base/errors.ts';
import { readChain, readItem, writeItem } from '../../groups/keepers/client/chain.ts';
import type { ChainItem } from '../../groups/keepers/client/chain.ts';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import { shortHash } from '../../groups/keys/group-crypto.ts';

export interface DocumentPort {
  /** The whole document, as it is now. */
  snapshot(): Uint8Array;
  merged(changes: readonly Uint8Array[]): Uint8Array;
  /** The disk has changes that the document may lack. */
  found(changes: readonly Uint8Array[]): void;
}

/** The longest name in a key, in bytes: a key has 256, and the hash of an item is there, too. */
const MAX_KEY_BYTES = 160;
/** Changes before the whole document takes their place, if they take as much room as the document (our choice). */
const MIN_ITEMS = 200;
/** Changes before it does so in any case: a restart with so many takes 50 ms (our choice). */
const MAX_ITEMS = 2_000;
/** About what an item takes besides its content, in bytes. */
const ITEM_OVERHEAD_BYTES = 100;
/** A document that found no room is tried again after this time, or when it has become smaller, in ms (our choice). */
const FULL_RETRY_MS = 10_000;
/** How version 0.1.0 named the pieces of a document: `doc/<name>/000000001`. Names may have slashes themselves. */
const LEGACY_PIECE = /^\d{9}$/;

export class DocumentOnDisk {
  readonly #group: DocumentGroup;
  readonly #name: string;
  readonly #port: DocumentPort;
  /** Where the keys of this document begin. Its name has no slash there, so that no other key begins like that. */
  readonly #prefix: string;
  readonly #keys = new Set<string>();
  /** The hash of the last item. */
  #head: string | undefined;
  /** Of the last whole one, and of the changes after it. */
  #snapshotBytes = 0;
  #changedBytes = 0;
  #changes: Uint8Array[] = [];
  /** Something is not on disk, or lies there in an old form. Only the whole document makes up for that. */
  #needsSnapshot = false;
  /** The store may be another one now. */
  #isStale = false;
  #next: Promise<void> | undefined;
  #latest: Promise<void> = Promise.resolve();
  #isWarned = false;
  #full: { readonly bytes: number; readonly untilMs: number; readonly error: unknown } | undefined;

  constructor(group: DocumentGroup, name: string, port: DocumentPort) {
    this.#group = group;
    this.#name = name;
    this.#port = port;
    this.#prefix = `chain/${keyOf(name)}/`;
  }

  /** @returns everything on disk, in order. Nothing if we have read or written it all */
  read(): readonly Uint8Array[] {
    const pieces = Object.entries(this.#group.saved(`${this.#name}/`)).filter(([key]) =>
      LEGACY_PIECE.test(key.slice(this.#name.length + 1)),
    );
    const items = new Map<string, ChainItem>();
    for (const [key, bytes] of Object.entries(this.#group.saved(this.#prefix))) {
      const item = readItem(bytes as Uint8Array);
      if (item !== undefined) items.set(key.slice(this.#prefix.length), item);
    }
    const keys = [...pieces.map(([key]) => key), ...[...items.keys()].map((hash) => this.#prefix + hash)];
    if (keys.length === this.#keys.size && keys.every((key) => this.#keys.has(key))) return [];
    const chain = readChain(items);
    this.#needsSnapshot = this.#keys.size > 0 || pieces.length > 0 || chain.ends.length > 1 || chain.missing.length > 0;
    this.#keys.clear();
    for (const key of keys) this.#keys.add(key);
    this.#head = chain.ends[0];
    for (const item of chain.items) this.#count(item);
    if (this.#needsSnapshot) this.save();
    return [...pieces.map(([, piece]) => piece as Uint8Array), ...chain.items.map(({ content }) => content)];
  }

  /** Saves a change, together with others of this turn. Without one: the whole document. */
  save(change?: Uint8Array): void {
    if (change === undefined) this.#needsSnapshot = true;
    else this.#changes.push(change);
    this.#queue().catch(() => undefined);
  }

  /** Resolves when everything up to now is on disk. Rejects if that cannot be. */
  whenSaved(): Promise<void> {
    return this.#changes.length > 0 || this.#needsSnapshot ? this.#queue() : this.#latest;
  }

  /** The store may have changed below us: it was replaced, or read anew. */
  restored(): void {
    this.#isStale = true;
    this.#queue().catch(() => undefined);
  }

  /** One after another. */
  #queue(): Promise<void> {
    this.#next ??= this.#latest = this.#latest
      .catch(() => undefined)
      .then(() => {
        this.#next = undefined;
        return this.#write();
      });
    return this.#next;
  }

  async #write(): Promise<void> {
    if (this.#isStale) {
      this.#isStale = false;
      this.#port.found(this.read());
    }
    const isLong =
      this.#keys.size >= MAX_ITEMS || (this.#keys.size >= MIN_ITEMS && this.#changedBytes >= this.#snapshotBytes);
    if (!this.#needsSnapshot && !isLong) {
      const changes = this.#changes.splice(0);
      if (changes.length === 0) return;
      try {
        return await this.#add({ before: this.#head, isWhole: false, content: this.#port.merged(changes) });
      } catch {
        // Later changes build on this one, so nothing less than the whole document can follow.
      }
    }
    this.#needsSnapshot = true;
    await this.#writeSnapshot();
  }

  async #writeSnapshot(): Promise<void> {
    const content = this.#port.snapshot();
    this.#changes = [];
    if (this.#full !== undefined && content.length >= this.#full.bytes && performance.now() < this.#full.untilMs)
      throw this.#full.error;
    try {
      await this.#add({ before: this.#head, isWhole: true, content });
    } catch (error) {
      if ((error as HearsayError).code === 'HEARSAY_TOO_LARGE')
        this.#full = { bytes: content.length, untilMs: performance.now() + FULL_RETRY_MS, error };
      this.#warn(error as Error);
      throw error;
    }
    this.#full = undefined;
    this.#needsSnapshot = false;
    this.#isWarned = false;
  }

  /** One commit, also if the item takes the place of all others. */
  async #add(item: ChainItem): Promise<void> {
    const bytes = writeItem(item);
    const hash = shortHash(bytes);
    const old = item.isWhole ? [...this.#keys] : [];
    const values = { ...Object.fromEntries(old.map((key) => [key, undefined])), [this.#prefix + hash]: bytes };
    await this.#group.command((core) => core.save(values));
    for (const key of old) this.#keys.delete(key);
    this.#keys.add(this.#prefix + hash);
    this.#head = hash;
    this.#count(item);
  }

  #count({ isWhole, content }: ChainItem): void {
    if (isWhole) [this.#snapshotBytes, this.#changedBytes] = [content.length, 0];
    else this.#changedBytes += content.length + ITEM_OVERHEAD_BYTES;
  }

  /** Once, until the document is saved. */
  #warn({ message, cause }: Error): void {
    if (!this.#isWarned)
      this.#group.warn({
        name: 'not-saved',
        reason: `${this.#name} cannot be saved on this device: ${cause instanceof Error ? cause.message : message}`,
      });
    this.#isWarned = true;
  }
}

/** A name without slashes. One that is too long for a key is there as its hash, behind a sign that no other has. */
function keyOf(name: string): string {
  const escaped = name.replace(/[%/]/g, encodeURIComponent);
  const bytes = new TextEncoder().encode(escaped);
  return bytes.length <= MAX_KEY_BYTES ? escaped : `%${shortHash(new TextEncoder().encode(name))}`;
}
