/**
 * Small files of a group at friends who are not in it. Each has a shelf of its own there, with one chain that closes
 * after its last part. Its name and its seal come from the key in the attachment, so a new secret of the group changes
 * nothing. Shell.
 */
import type { Clock } from '../clock.ts';
import { concat } from '../concat.ts';
import { primitives } from '../crypto/index.ts';
import { attachmentsIn } from '../files/attachment.ts';
import type { Attachment } from '../files/attachment.ts';
import { readHex } from '../ids.ts';
import type { PeerId } from '../ids.ts';
import { keepNewest } from '../keep-newest.ts';
import type { KeeperLinks } from '../keep/keeper-links.ts';
import { tipOf } from '../keep/tip.ts';
import { FILE_CHAIN, PART_BYTES } from '../keep/wire.ts';
import type { ShelfState } from '../keep/wire.ts';
import type { Message } from './group.ts';

/** The latest files of one person, up to so many bytes (our choice: a quarter of what a keeper has for everybody). */
const KEPT_BYTES: number = 8 * 2 ** 20;
/** How many these are at most: after each start we ask whether they are there (our choice). */
const MAX_KEPT = 32;
/** Files that we remember to have brought: more than four keepers have. */
const MAX_BROUGHT = 1_000;
/** How long a keeper may take for an answer, in ms. */
const PATIENCE_MS = 30_000;
const NONCE_BYTES = 12;
const NONE = new Uint8Array(0);
const encoder = new TextEncoder();

interface Sealed {
  readonly shelf: string;
  /** The same bytes each time, so somebody else can go on with it. */
  seal(part: number, bytes: Uint8Array): Uint8Array;
  /** @returns `undefined` for garbage */
  open(part: number, bytes: Uint8Array): Uint8Array | undefined;
}

/** The key is for this file at this keeper alone. So no nonce seals two different parts. */
function sealedFor(keeper: PeerId, { file, key }: Attachment): Sealed {
  const own = primitives().sha256(encoder.encode(`hearsay/1 kept file\0${keeper}${file}${key}`));
  const nonceOf = (part: number): Uint8Array => {
    const nonce = new Uint8Array(NONCE_BYTES);
    new DataView(nonce.buffer).setUint32(0, part);
    return nonce;
  };
  return {
    shelf: readHex(primitives().sha256(concat([own, encoder.encode('name')])), 0, 16),
    seal: (part, bytes) => primitives().seal(own, nonceOf(part), bytes, NONE).slice(),
    open: (part, bytes) => primitives().open(own, nonceOf(part), bytes, NONE),
  };
}

export interface KeptFilesPort {
  readonly links: Pick<KeeperLinks, 'close' | 'follow' | 'put' | 'read'>;
  readonly clock: Clock;
  /** Friends who keep for the group and answer now. */
  keepers(): readonly PeerId[];
  /** The id of the group's own shelf there. */
  shelfAt(keeper: PeerId): string | undefined;
  history(): readonly Message[];
  /** `undefined` if it is not all here. */
  content(file: string): Promise<Uint8Array | undefined>;
}

export class KeptFiles {
  readonly #port: KeptFilesPort;
  /** What keepers got from us in this run. */
  readonly #brought = new Set<string>();
  #isBringing = false;
  #isDue = false;

  constructor(port: KeptFilesPort) {
    this.#port = port;
  }

  /** Brings the latest files of our user to all keepers, one after the other. Call it when something has changed. */
  async bring(): Promise<void> {
    this.#isDue = true;
    if (this.#isBringing) return;
    this.#isBringing = true;
    while (this.#isDue) {
      this.#isDue = false;
      for (const keeper of this.#port.keepers())
        for (const attachment of this.#latest())
          // Each question to one that is gone would take half a minute.
          if (this.#port.keepers().includes(keeper)) await this.#bringOne(keeper, attachment).catch(() => undefined);
    }
    this.#isBringing = false;
  }

  /** Looks for a file of a message at all keepers. */
  async find(file: string): Promise<Uint8Array | undefined> {
    const attachment = this.#port
      .history()
      .flatMap(({ data }) => attachmentsIn(data))
      .find((one) => one.file === file);
    if (attachment === undefined || attachment.size > KEPT_BYTES) return undefined;
    for (const keeper of this.#port.keepers()) {
      const content = await this.#get(keeper, attachment);
      if (content !== undefined) return content;
    }
    return undefined;
  }

  #latest(): readonly Attachment[] {
    const ours = this.#port.history().flatMap(({ from, data }) => (from.me ? attachmentsIn(data) : []));
    const latest = ours.filter(({ size }) => size <= KEPT_BYTES).slice(-MAX_KEPT);
    let bytes = 0;
    // Oldest first, since a full keeper drops what came first.
    return latest
      .reverse()
      .filter(({ size }) => (bytes += size) <= KEPT_BYTES)
      .reverse();
  }

  async #bringOne(keeper: PeerId, attachment: Attachment): Promise<void> {
    const name = keeper + attachment.file + attachment.key;
    if (this.#brought.has(name) || !(await this.#put(keeper, attachment))) return;
    this.#brought.add(name);
    keepNewest(this.#brought, MAX_BROUGHT);
  }

  /** Goes on where it stopped. @returns whether all of it is there, or was once */
  async #put(keeper: PeerId, attachment: Attachment): Promise<boolean> {
    const { shelf, seal } = sealedFor(keeper, attachment);
    const state = await this.#stateOf(keeper, shelf);
    if (state === undefined || state.isClosed) return state !== undefined;
    const content = await this.#port.content(attachment.file);
    if (content === undefined) return false;
    const beside = this.#port.shelfAt(keeper);
    let [part, after] = state.chains[FILE_CHAIN] ?? [0, ''];
    for (; part * PART_BYTES < content.length; part += 1) {
      const item = seal(part, content.subarray(part * PART_BYTES, (part + 1) * PART_BYTES));
      const put = { shelf, chain: FILE_CHAIN, after, item, summary: NONE, mark: '', whole: 0, beside };
      const refused = await this.#within<string | undefined>('late', (done) => {
        this.#port.links.put(keeper, put, done);
        return () => undefined;
      });
      if (refused !== undefined) return false;
      after = tipOf(item);
    }
    this.#port.links.close(keeper, shelf);
    return true;
  }

  /** @returns `undefined` if the keeper does not have all of it */
  async #get(keeper: PeerId, attachment: Attachment): Promise<Uint8Array | undefined> {
    const { shelf, open } = sealedFor(keeper, attachment);
    const parts: Uint8Array[] = [];
    while (parts.length * PART_BYTES < attachment.size) {
      const items = await this.#within<readonly Uint8Array[]>([], (done) =>
        this.#port.links.read(keeper, shelf, FILE_CHAIN, parts.length, done),
      );
      for (const item of items) {
        const bytes = open(parts.length, item);
        if (bytes === undefined) return undefined;
        parts.push(bytes.slice());
      }
      if (items.length === 0) return undefined;
    }
    return concat(parts);
  }

  #stateOf(keeper: PeerId, shelf: string): Promise<ShelfState | undefined> {
    return this.#within<ShelfState | undefined>(undefined, (done) =>
      this.#port.links.follow(keeper, shelf, {
        linked: () => undefined,
        told: done,
        lost: () => done(undefined),
        refused: () => done(undefined),
      }),
    );
  }

  /** Asks, and takes the first answer. @param begin returns what ends the question @param late stands for no answer */
  async #within<T>(late: T, begin: (done: (answer: T) => void) => () => void): Promise<T> {
    let ends: readonly (() => void)[] = [];
    const answer = await new Promise<T>((resolve) => {
      ends = [this.#port.clock.after(PATIENCE_MS, () => resolve(late)), begin(resolve)];
    });
    for (const end of ends) end();
    return answer;
  }
}
