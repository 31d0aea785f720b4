/**
 * The interface of the store, one for each node. What is appended in one turn of the event loop is written as one
 * batch, and acknowledged in order once it is on disk.
 */
import type { Seen } from '../base/agent.ts';
import type { PeerId, RumorId } from '../base/ids.ts';

/** Everything that one event changed. Either all of it reaches the disk, or nothing. */
export interface EventChanges {
  /** The agent whose state this is. */
  readonly agent: string;
  readonly saves?: readonly ValueChange[];
  /**
   * All values that the agent has overwritten or deleted, with these saves or earlier, must leave the disk's files.
   * That happens a little later, see purge/purger.ts.
   */
  readonly isErasure?: boolean | undefined;
  readonly timers?: readonly TimerChange[];
  readonly remember?: readonly Remembered[];
  /** The agent is done with every rumor of its log up to this number. */
  readonly handed?: number;
  /** The next part of the agent's log of rumors. Append no other part until `done` is called for this one. */
  readonly rumors?: readonly Uint8Array[];
}

/** `value` is CBOR, made by `encodePayload`. `undefined` deletes the key. */
export interface ValueChange {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

/** `atMs` is in ms since 1970. `undefined` cancels the timer. */
export interface TimerChange {
  readonly wire: string;
  readonly atMs: number | undefined;
}

/**
 * Merged with what is known of the id: the higher hops count, and flags stay set. Pass only changes, since each takes a
 * record on disk.
 */
export interface Remembered extends Seen {
  readonly id: RumorId;
  /** The peer that brought it first. `undefined` for our own. */
  readonly from?: PeerId | undefined;
}

/** One remembered id, in the form that can be taken to another machine. */
export interface SeenEntry extends Seen {
  readonly id: RumorId;
  /** When it came first, rounded down to six hours, ms since 1970. */
  readonly sinceMs: number;
}

/** The state of an agent that ran before. */
export interface SavedAgent {
  /** CBOR of each value. */
  readonly saved: ReadonlyMap<string, Uint8Array>;
  /** Wire to ms since 1970. */
  readonly timers: ReadonlyMap<string, number>;
  /** The agent is done with every rumor of its log up to this number. */
  readonly handed: number;
}

/** A part of an agent's log of rumors, in the journal. */
export interface RumorPart {
  readonly position: number;
  readonly length: number;
  /** The bytes of the agent's earlier parts that the journal has. */
  readonly offset: number;
  /** Its first two bytes, little-endian. */
  readonly head: number;
}

/**
 * @param error `HEARSAY_STORE_FAILED` or `HEARSAY_CLOSED`; `undefined` if everything is on disk
 * @param rumorsAt the position of the `rumors`
 */
export type CommitCallback = (error?: Error, rumorsAt?: number) => void;

/**
 * After closing, reads from disk, `writeMeta` and the `done` of `append` get `HEARSAY_CLOSED`. Reads from RAM still
 * work.
 */
export interface Store {
  /** A random id of this database, 32 hex digits. A new one tells pals that the database was lost. */
  readonly incarnation: string;
  /**
   * Set this. It is called if somebody deleted the database while it was open, as browsers do when a user clears the
   * data of a page. Then append the whole state of every agent.
   */
  emptied: () => void;
  /** The names of all agents and topics that ever ran here. */
  readonly agents: readonly string[];
  /** @returns `undefined` if no agent of this name ever ran here */
  readAgent(agent: string): Promise<SavedAgent | undefined>;
  /** Reads single values that an agent has saved. @returns `undefined` for those that are not there */
  readValues(agent: string, keys: readonly string[]): Promise<readonly (Uint8Array | undefined)[]>;
  /** From RAM. Includes everything passed to `markSeen` and `append`, even if it could not be written. */
  seen(id: RumorId): Seen | undefined;
  /** Whether `seen` knows the id that lies in `bytes`. Its first 16 bytes are enough. */
  hasSeen(bytes: Uint8Array, at: number): boolean;
  /**
   * The ids of one agent that are on disk, oldest first, each once. Empty for an agent that never ran here.
   * @throws HearsayError `HEARSAY_CLOSED`, `HEARSAY_STORE_DAMAGED`, `HEARSAY_STORE_FAILED`
   */
  replay(agent: string): AsyncIterable<SeenEntry>;
  /**
   * Lists the parts of an agent's log of rumors, oldest first. Call it before the agent starts.
   * @throws HearsayError `HEARSAY_STORE_FAILED` if the journal cannot be searched
   */
  findRumors(agent: string): Promise<readonly RumorPart[]>;
  /** Reads bytes of a log of rumors. `done` gets `undefined` if they were dropped. */
  readRumor(position: number, bytes: number, done: (record: Uint8Array | undefined) => void): void;
  /**
   * Set when the logs of rumors are too long. Everything before this position can be dropped, once you have appended
   * again the rumors that are still needed.
   */
  readonly rumorsToDrop: number | undefined;
  /** @returns `false` if the disk takes nothing now */
  dropRumors(before: number): Promise<boolean>;
  /** Remembers an id in RAM. It reaches the disk with the `append` that carries it. */
  markSeen(entry: Remembered): void;
  /** How many ids are remembered. */
  readonly seenCount: number;
  readonly hasNewestSchema: boolean;
  /**
   * Makes releases that do not know the newest schema refuse this database, for good. Wait for it before appending
   * data that they would misread.
   * @throws HearsayError `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED`
   */
  raiseSchema(): Promise<void>;
  /** A node-wide value, for instance the address book. */
  readMeta(key: string): Promise<Uint8Array | undefined>;
  /**
   * Goes with the next batch, and is tried again if that fails. `readMeta` returns it at once. An empty value deletes
   * the key.
   */
  writeMeta(key: string, value: Uint8Array): void;
  /**
   * Writes the changes with the next batch. `done` is called once the batch is on disk, in the order of the calls. If
   * the batch cannot be written, nothing of it is on disk, and `done` gets `HEARSAY_STORE_FAILED`. So does everything
   * else that waits, since it may build on what was lost.
   *
   * The caller bounds how much waits, by counting the missing `done` calls. It must not change `saves` and `rumors`
   * until then.
   */
  append(changes: EventChanges, done: CommitCallback): void;
  /**
   * Writes the batch now, not at the end of this turn. In a node's own directory it is on disk when this returns,
   * unless it has more than 1 MiB or `durability` is `power`.
   */
  commit(): void;
  /** Resolves when everything appended so far is on disk or has failed. */
  flush(): Promise<void>;
  /** Flushes and closes. Safe to call twice. */
  close(): Promise<void>;
}
