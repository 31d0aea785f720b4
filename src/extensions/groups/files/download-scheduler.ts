/**
 * Schedules multi-source downloads: decides which range of which file to request from which member. Sans-I/O.
 *
 *   - Each chunk comes from one member, so the sender of a corrupt chunk is known.
 *   - Files that the app waits for come first, and in them the chunk that it is reading.
 *   - Endgame, as in BitTorrent: when nothing else is left, a second member is asked for a slow chunk, and the first to
 *     finish wins.
 */
import type { PeerId } from '../../../base/ids.ts';
import { chunksOf, HASHES, lengthOf, type ChunkRange } from './chunk-layout.ts';
import { RequestWindow } from './request-window.ts';

export interface DownloadSchedulerPort {
  /** Sends a request to a member. @returns the number of the request */
  ask(peer: PeerId, part: ChunkRange): number;
  /** Cancels a request, whose response is no longer awaited. */
  forget(request: number): void;
  /**
   * Called with a complete chunk. Verify it, and call {@link DownloadScheduler.written} or
   * {@link DownloadScheduler.bad}.
   */
  arrived(file: string, chunk: number, pieces: readonly Uint8Array[], from: PeerId): void;
}

/** The most members from which one file downloads at the same time (our choice). */
const MAX_SOURCES = 4;
/** The most chunks that wait to be verified and written: 8 MiB. */
const MAX_UNWRITTEN = 32;
/** After this long, a second member may be asked for the same chunk, in ms (our choice). */
const SLOW_MS = 300;
/** A request fails after this long without data, in ms. */
const TIMEOUT_MS = 10_000;
/** The retry delays for a member that lacked the file, and for one that may have it, in ms (our choice). */
const RETRY_MS = 30_000;
const SOON_MS = 200;
/** The first pause after a member did not know this device, in ms (our choice). It doubles up to {@link RETRY_MS}. */
const UNKNOWN_MS = 1_000;

/** The states of a chunk. */
const MISSING = 0;
const COMING = 1;
/** The chunk has arrived, and waits to be verified and written. */
const HERE = 2;
const WRITTEN = 3;

/** The download of one chunk from one member, in one or more requests. */
interface Attempt {
  readonly from: PeerId;
  readonly sinceMs: number;
  askedBytes: number;
  gotBytes: number;
  readonly answers: { readonly at: number; readonly pieces: readonly Uint8Array[] }[];
}

interface PendingRequest extends ChunkRange {
  readonly peer: PeerId;
  readonly attempt: Attempt;
  readonly atMs: number;
  /** The bytes that the member had delivered when the request was sent. */
  readonly bytesBefore: number;
  /** When the last piece of the response arrived. */
  heardMs: number | undefined;
}

/** The download state of one incomplete file. */
class Download {
  readonly file: string;
  /** The state of the hash list, and then of each chunk. */
  readonly #states: Uint8Array;
  readonly attempts: Map<number, Attempt[]> = new Map();
  /** For each excluded member, the time from which it may be asked again. */
  readonly #without = new Map<PeerId, number>();
  readonly sources: Set<PeerId> = new Set();
  /** Members that said that they lack the file, or that sent a corrupt chunk. */
  readonly lacking: Set<PeerId> = new Set();
  left: number;
  /** The chunk index at which the search for the next missing chunk starts. */
  #next = 0;

  constructor(file: string, here: readonly number[]) {
    this.file = file;
    this.#states = new Uint8Array(1 + chunksOf(file));
    this.left = this.#states.length;
    for (const chunk of here) this.set(chunk, WRITTEN);
  }

  has(chunk: number): boolean {
    return this.#states[chunk + 1] === WRITTEN;
  }

  set(chunk: number, state: number): void {
    if (state === WRITTEN) this.left -= 1;
    this.#states[chunk + 1] = state;
  }

  /** Sets the state of a verified or corrupt chunk, unless the download was restarted since the chunk arrived. */
  checked(chunk: number, state: number): void {
    if (this.#states[chunk + 1] === HERE) this.set(chunk, state);
  }

  /** Continues the download at the chunk that the app is reading. */
  read(chunk: number): void {
    this.#next = chunk;
  }

  leaveOut(peer: PeerId, untilMs: number): void {
    this.#without.set(peer, Math.max(untilMs, this.#without.get(peer) ?? 0));
    this.sources.delete(peer);
    for (const [chunk, attempts] of this.attempts) {
      const others = attempts.filter(({ from }) => from !== peer);
      if (others.length > 0) this.attempts.set(chunk, others);
      else {
        this.attempts.delete(chunk);
        this.set(chunk, MISSING);
      }
    }
  }

  /** Picks the next chunk to request from this member. @param mayBegin false allows only a chunk that it has begun */
  chunkFor(peer: PeerId, mayBegin: boolean, nowMs: number): readonly [number, Attempt] | undefined {
    if ((this.#without.get(peer) ?? -Infinity) > nowMs) return undefined;
    const sources = new Set<PeerId>();
    for (const [chunk, attempts] of this.attempts)
      for (const attempt of attempts) {
        if (attempt.from === peer && attempt.askedBytes < lengthOf(this.file, chunk)) return [chunk, attempt];
        sources.add(attempt.from);
      }
    if (!mayBegin || (!sources.has(peer) && sources.size >= MAX_SOURCES)) return undefined;
    const chunk = this.#missing() ?? this.#slow(peer, nowMs);
    if (chunk === undefined) return undefined;
    const attempt: Attempt = { from: peer, sinceMs: nowMs, askedBytes: 0, gotBytes: 0, answers: [] };
    this.attempts.set(chunk, [...(this.attempts.get(chunk) ?? []), attempt]);
    this.set(chunk, COMING);
    return [chunk, attempt];
  }

  #missing(): number | undefined {
    // The hash list comes first, since no chunk can be verified without it.
    if (!this.has(HASHES)) return this.#states[0] === MISSING ? HASHES : undefined;
    let at = this.#states.indexOf(MISSING, this.#next + 1);
    if (at < 0) at = this.#states.indexOf(MISSING);
    if (at < 0) return undefined;
    this.#next = at - 1;
    return this.#next;
  }

  #slow(peer: PeerId, nowMs: number): number | undefined {
    for (const [chunk, [first, second]] of this.attempts)
      if (second === undefined && first!.from !== peer && nowMs - first!.sinceMs > SLOW_MS) return chunk;
    return undefined;
  }
}

export class DownloadScheduler {
  readonly #port: DownloadSchedulerPort;
  readonly #windows = new Map<PeerId, RequestWindow>();
  /** The downloads, in the order in which they began. */
  readonly #files = new Map<string, Download>();
  /** The downloads that the app waits for. Their chunks are requested first. */
  readonly #urgent = new Set<Download>();
  /** The files that the app waits for, including those whose download has not begun. */
  readonly #awaited = new Set<string>();
  readonly #requests = new Map<number, PendingRequest>();
  #unwritten = 0;

  constructor(port: DownloadSchedulerPort) {
    this.#port = port;
  }

  /** Starts a download. @param here the chunks that are on disk, including {@link HASHES} */
  begin(file: string, here: readonly number[], nowMs: number): void {
    this.#files.set(file, new Download(file, here));
    if (this.#awaited.has(file)) this.hurry(file);
    this.#ask(nowMs);
  }

  /** Gives a file priority, because the app waits for it. Its download may begin later. */
  hurry(file: string): void {
    this.#awaited.add(file);
    const download = this.#of(file);
    if (download !== undefined) this.#urgent.add(download);
  }

  /** Whether the app waits for the file. */
  isAwaited(file: string): boolean {
    return this.#awaited.has(file);
  }

  /** Continues a download at the chunk that the app is reading. */
  read(file: string, chunk: number, nowMs: number): void {
    this.#of(file)?.read(chunk);
    this.#ask(nowMs);
  }

  /** Ends a download that is complete or cancelled. */
  end(file: string): void {
    this.#awaited.delete(file);
    const download = this.#of(file);
    if (download !== undefined) this.#urgent.delete(download);
    this.#files.delete(file);
  }

  get isEmpty(): boolean {
    return this.#files.size === 0 && this.#requests.size === 0;
  }

  has(file: string, chunk: number): boolean {
    return this.#of(file)?.has(chunk) === true;
  }

  /** How many chunks are missing, and how many members deliver them. `undefined` if the download has not begun. */
  progress(file: string): { readonly left: number; readonly from: number } | undefined {
    const download = this.#of(file);
    return download && { left: download.left, from: download.sources.size };
  }

  /** Whether each member who is online has said that it does not have the file. */
  isLackedByAll(file: string): boolean {
    return [...this.#windows.keys()].every((peer) => this.#of(file)?.lacking.has(peer) === true);
  }

  /** Sets the online members, in order of preference. */
  setPeers(peers: readonly { readonly peer: PeerId; readonly isRelayed: boolean }[], nowMs: number): void {
    const online = new Set(peers.map(({ peer }) => peer));
    for (const peer of [...this.#windows.keys()]) if (!online.has(peer)) this.#lose(peer);
    for (const { peer, isRelayed } of peers) {
      const window = this.#windows.get(peer) ?? new RequestWindow();
      window.isRelayed = isRelayed;
      window.sinceMs ??= nowMs;
      this.#windows.set(peer, window);
    }
    this.#ask(nowMs);
  }

  /** Notes that a piece of a response has arrived. */
  receivedPiece(number: number, nowMs: number): void {
    const request = this.#requests.get(number);
    if (request === undefined) return;
    if (request.heardMs === undefined) this.#windows.get(request.peer)?.began(nowMs - request.atMs);
    request.heardMs = nowMs;
  }

  /** Notes that the response to the chunk request with this number has fully arrived, and is decrypted. */
  receivedAll(number: number, pieces: readonly Uint8Array[], nowMs: number): void {
    const request = this.#requests.get(number);
    if (request === undefined) return;
    const { file, chunk, at, bytes, bytesBefore, attempt, atMs, peer } = request;
    this.#requests.delete(number);
    this.#windows.get(peer)?.got(bytes, bytesBefore, nowMs - atMs, nowMs);
    const download = this.#of(file);
    if (download?.attempts.get(chunk)?.includes(attempt) === true) {
      download.sources.add(peer);
      download.lacking.delete(peer);
      attempt.gotBytes += bytes;
      attempt.answers.push({ at, pieces });
      if (attempt.gotBytes === lengthOf(download.file, chunk)) this.#arrived(download, chunk, attempt);
    }
    this.#ask(nowMs);
  }

  /**
   * Notes that a request has failed.
   * @param mayHaveIt true if the member is busy, or its link broke
   * @param isForbidden true if the member may not have heard of this device yet, as right after a restore
   */
  refused(number: number, mayHaveIt: boolean, nowMs: number, isForbidden: boolean = false): void {
    const request = this.#requests.get(number);
    if (request === undefined) return;
    this.#drop(number);
    this.#windows.get(request.peer)?.ended(request.bytes);
    if (!mayHaveIt) this.#of(request.file)?.lacking.add(request.peer);
    const onlineMs = nowMs - (this.#windows.get(request.peer)?.sinceMs ?? nowMs);
    const againMs = isForbidden ? Math.min(RETRY_MS, Math.max(UNKNOWN_MS, onlineMs)) : RETRY_MS;
    this.#of(request.file)?.leaveOut(request.peer, nowMs + (mayHaveIt ? SOON_MS : againMs));
    this.#ask(nowMs);
  }

  /** Notes that an arrived chunk is on disk. */
  written(file: string, chunk: number, nowMs: number): void {
    this.#unwritten -= 1;
    this.#of(file)?.checked(chunk, WRITTEN);
    this.#ask(nowMs);
  }

  /** Notes that an arrived chunk is corrupt. Its sender is excluded from this download for good. */
  bad(file: string, chunk: number, from: PeerId, nowMs: number): void {
    this.#unwritten -= 1;
    const download = this.#of(file);
    download?.checked(chunk, MISSING);
    download?.lacking.add(from);
    download?.leaveOut(from, Infinity);
    this.#ask(nowMs);
  }

  /** Fails the requests that have got no data for `TIMEOUT_MS`. Call it every second. */
  tick(nowMs: number): void {
    for (const [number, { atMs, heardMs = atMs }] of this.#requests)
      if (nowMs - heardMs > TIMEOUT_MS) this.refused(number, true, nowMs);
    this.#ask(nowMs);
  }

  #of(file: string): Download | undefined {
    return this.#files.get(file);
  }

  *#inOrder(): Iterable<Download> {
    yield* this.#urgent;
    if (this.#urgent.size < this.#files.size)
      for (const download of this.#files.values()) if (!this.#urgent.has(download)) yield download;
  }

  #lose(peer: PeerId): void {
    this.#windows.delete(peer);
    for (const [number, request] of this.#requests) if (request.peer === peer) this.#drop(number);
    for (const download of this.#files.values()) download.leaveOut(peer, 0);
  }

  #drop(request: number): void {
    this.#requests.delete(request);
    this.#port.forget(request);
  }

  #arrived(download: Download, chunk: number, { answers, from }: Attempt): void {
    download.attempts.delete(chunk);
    download.set(chunk, HERE);
    this.#unwritten += 1;
    const inOrder = answers.sort((a, b) => a.at - b.at).flatMap(({ pieces }) => pieces);
    this.#port.arrived(download.file, chunk, inOrder, from);
  }

  #ask(nowMs: number): void {
    for (const [peer, window] of this.#windows)
      for (let room = window.room; room > 0 && this.#askOne(peer, window, room, nowMs); room = window.room);
  }

  #askOne(peer: PeerId, window: RequestWindow, room: number, nowMs: number): boolean {
    for (const download of this.#inOrder()) {
      const [chunk, attempt] = download.chunkFor(peer, this.#unwritten < MAX_UNWRITTEN, nowMs) ?? [];
      if (chunk === undefined || attempt === undefined) continue;
      const at = attempt.askedBytes;
      const part = { file: download.file, chunk, at, bytes: Math.min(room, lengthOf(download.file, chunk) - at) };
      attempt.askedBytes += part.bytes;
      const bytesBefore = window.asked(part.bytes);
      const number = this.#port.ask(peer, part);
      this.#requests.set(number, { ...part, peer, attempt, atMs: nowMs, bytesBefore, heardMs: undefined });
      return true;
    }
    return false;
  }
}
