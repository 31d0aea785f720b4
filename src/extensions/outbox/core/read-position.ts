/** A reader's position in one chain of a friend's outbox, whatever relay serves it. Sans-I/O. */
import { readHex } from '../../../base/ids.ts';
import { MAX_ASKED, type AgainEntry, type Entry, type ReferenceEntry, type RumorEntry } from '../format/entries.ts';
import type { Opened } from '../format/envelope.ts';

export const DAY_MS = 86_400_000;
/** How long a forwarded rumor or an initial sync stays in an outbox (our choice: a long holiday). */
export const RUMOR_LIFE_MS: number = 30 * DAY_MS;
/** How long an own rumor or an envelope on a subject stays: as long as a relay retains an outbox by default. */
export const STANDING_MS: number = 400 * DAY_MS;
/** Set in the `count` of a reader's first envelope, and of the first after the writer took earlier ones back. */
export const FRESH: number = 2 ** 31;
/** Set in a `count` that has risen by the envelope's rumors instead of by one, so that a gap is in messages. */
export const BY_RUMORS: number = 2 ** 30;
/** The most absent bodies that a reader waits for in one chain (our choice). */
export const MAX_WANTED = 4_096;
/** How long an absent body holds up the rumors after it (our choice: several of its writer's attempts to upload it). */
export const HOLD_MS = 3_600_000;
/** The most rumors that it holds up (our choice: they are saved with the position, and each has less than 1 KiB). */
export const MAX_HELD = 1_024;

export type Listed = RumorEntry | ReferenceEntry;

/** A reference whose body no relay had, and the rumors after it, in the writer's order. */
export interface Held {
  readonly rumors: readonly Listed[];
  readonly sinceMs: number;
}

/** A listed body that no relay had. */
export interface Wanted {
  readonly reference: ReferenceEntry;
  readonly untilMs: number;
}

export interface ReadPosition {
  /** Taken from this reader's newest envelope. Both are authentic, so no relay can replay an earlier one. */
  serial: number;
  count: number;
  /** The latest unblock of the writer, after which the chain was skipped to its end. */
  unblock?: number | undefined;
  needsMeeting?: true | undefined;
  /** The writer is a removed device, and the app has been told of the rest of its chain. */
  isClosed?: true;
  /** The ids of the next envelope's bundles whose rumors are on disk, so that short visits add up. */
  bundles?: readonly string[] | undefined;
  wanted: readonly Wanted[];
  held?: Held | undefined;
  /** The latest request to the writer. It stays in this device's outbox until a newer one replaces it. */
  again?: AgainEntry | undefined;
}

export function newPosition(): ReadPosition {
  return { serial: 0, count: 0, wanted: [] };
}

/** How many messages for this reader are missing before this envelope, at least. */
export function gapBefore({ count }: ReadPosition, opened: Opened, entries: readonly Entry[]): number {
  if (opened.count >= FRESH) return 0;
  const gap = (opened.count % BY_RUMORS) - count - (opened.count >= BY_RUMORS ? rumorsIn(entries) : 1);
  // A lower count comes from a writer that has returned to a backup, and may have lost any number.
  return gap < 0 ? 1 : gap;
}

export function rumorsIn(entries: readonly Entry[]): number {
  return entries.filter(({ type }) => type === 'rumor' || type === 'reference').length;
}

export function advance(position: ReadPosition, { serial, count }: Opened): void {
  position.serial = serial;
  position.bundles = undefined;
  position.count = count % BY_RUMORS;
}

/**
 * Waits for absent bodies. The writer is asked once for each, since it would otherwise list a body that it cannot
 * upload over and over.
 * @returns how many waits were given up to make room
 */
export function want(position: ReadPosition, absent: readonly ReferenceEntry[], nowMs: number): number {
  const byId = new Map(position.wanted.map((one) => [hexOf(one.reference.id), one]));
  const isNews = absent.some(({ id }) => !byId.has(hexOf(id)));
  for (const reference of absent) {
    const untilMs = byId.get(hexOf(reference.id))?.untilMs ?? nowMs + RUMOR_LIFE_MS;
    byId.set(hexOf(reference.id), { reference, untilMs });
  }
  position.wanted = [...byId.values()].slice(-MAX_WANTED);
  if (isNews) askAgain(position, false, nowMs);
  return byId.size - position.wanted.length;
}

/** Appends rumors. One that is listed again, with a new key or more hops, keeps its place. */
export function heldWith(held: Held, more: readonly Listed[]): Held {
  const byId = new Map<string, Listed>();
  for (const rumor of [...held.rumors, ...more]) {
    const earlier = byId.get(hexOf(rumor.id)) ?? rumor;
    // An answer names nobody, and takes nothing from an earlier listing.
    const { names } = rumor.names?.length === 0 ? earlier : rumor;
    byId.set(hexOf(rumor.id), { ...rumor, hops: Math.max(rumor.hops, earlier.hops), names });
  }
  return { ...held, rumors: [...byId.values()] };
}

export function mayHold({ rumors, sinceMs }: Held, nowMs: number): boolean {
  // A body that holds up nothing is not overtaken either.
  return rumors.length === 1 || (rumors.length <= MAX_HELD && Math.abs(nowMs - sinceMs) < HOLD_MS);
}

/** The new request includes the last one, which the writer may not have read. */
export function askAgain(position: ReadPosition, hasGap: boolean, nowMs: number): void {
  const { again, wanted } = position;
  position.again = {
    type: 'again',
    atMs: Math.max(Math.floor(nowMs), (again?.atMs ?? 0) + 1),
    hasGap: hasGap || again?.hasGap === true || wanted.length > MAX_ASKED,
    ids: wanted.slice(-MAX_ASKED).map(({ reference }) => reference.id),
  };
}

export function hexOf(id: Uint8Array): string {
  return readHex(id, 0, id.length);
}
