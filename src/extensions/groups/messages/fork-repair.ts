/**
 * Repairs a fork of this device's own message log: two different messages that it has accidentally signed with the same
 * sequence number (docs/protocol/forks.md). A node does that if it unknowingly runs on an outdated copy of its data.
 * Version vectors compare only sequence numbers, and so do not reveal a fork. A member's anti-entropy `hello` to a
 * device therefore includes the hash of the last message that the member has from that device. If the hash does not
 * match the device's own log, the device fetches the messages that other members hold under the reused numbers. It
 * signs both those and its own conflicting messages again under new numbers, and the new messages replace the originals
 * (`duplicate-messages.ts`).
 */
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { forkedIdOf, forkOrigin, partsOfOrigin } from './duplicate-messages.ts';
import { isOfApp } from './app-entry-log.ts';
import { ForkScan, PAGE_SIZE } from './fork-scan.ts';
import { idOf, type Entry, type MessageLog, type MessageFields } from './message-log.ts';
import { isLinkTo, shortHashOfMessage } from '../keys/keyring.ts';
import { isRecord } from '../sync/summaries.ts';
import type { AskedReplica } from '../sync/anti-entropy.ts';
import { listOf, type MessageCodec } from './wire-format-codecs.ts';

/** The name of the replica through which a device fetches the members' versions of its forked messages. */
export const FORK = 'fork';
/** The key under which a member saves the last number before a broken link in an author's hash chain. */
export const brokenKey = (author: PeerId): string => `broken/${author}`;
/** The most tips in a `hello` (our choice). */
const MAX_TIPS = 10;
/** The most mismatches that wait for a repair (our choice). A later `hello` names the others again. */
const MAX_MISMATCHES = 64;
/** The tips above this device's log that it remembers (our choice: a few from each neighbour). */
const MAX_TIPS_AHEAD = 64;

/** The number and the short hash of a neighbour's message, as this device has it. */
export type ForkTip = readonly [number: number, hash: string];

export interface ForksPort {
  readonly our: PeerId;
  readonly log: MessageLog;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly codec: MessageCodec;
  /** Decodes signed entries, and returns those whose signatures and content are valid. */
  read(list: readonly Uint8Array[]): readonly Entry[];
  /** Called once a fork is proven. This device must then skip all numbers that members may have seen. */
  forked(): void;
  append(fields: MessageFields): void;
  /** Asks the neighbours for {@link FORK}. */
  ask(): void;
}

export class ForkRepair implements AskedReplica {
  readonly #port: ForksPort;
  /** The numbers of this device's log at which a member has another message, and whose repair has yet to start. */
  readonly #mismatches = new Set<number>();
  #scan: ForkScan | undefined;
  /** True while neighbours are being asked for the scan's page. */
  #isAsking = false;
  /** The hashes of the copied versions of each number, from the scan's lowest page on. Empty between scans. */
  readonly #copied = new Map<number, Set<string>>();
  #isReported = false;
  /** Tips above this device's log. It may reuse their numbers before it has fetched their messages. */
  #ahead: readonly ForkTip[] = [];
  /** True if a member has sent back one of this device's edits or take-backs, which may need signing again. */
  #hasChanges = false;

  constructor(port: ForksPort) {
    this.#port = port;
  }

  /** The tips by which a neighbour can detect a fork of its log: the last message of each unbroken hash chain. */
  tipsOf(peer: PeerId): readonly ForkTip[] {
    const { log, saved } = this.#port;
    const gaps = log.lineOf(peer)?.slice(2) ?? [];
    const beforeGaps = gaps.flatMap((first, i) => (i % 2 === 0 ? first - 1 : [])).slice(2 - MAX_TIPS);
    const numbers = [log.high(peer), saved.get(brokenKey(peer)) as number | undefined, ...beforeGaps];
    return numbers.flatMap((number) => {
      const entry = log.get(peer, number ?? 0);
      return entry === undefined ? [] : [[entry.number, shortHashOfMessage(entry.signed)] as const];
    });
  }

  /** Looks for a fork. @param tips the tips of this device's log as a member has them, from its `hello` */
  compare(tips: unknown): void {
    const { our, log, saved } = this.#port;
    // If the members' version is the longer one, only this device's log has the broken link.
    const broken = saved.get(brokenKey(our)) as number | undefined;
    const own = broken === undefined ? [] : tipsBefore(log.get(our, broken + 1));
    this.#check([...own, ...(Array.isArray(tips) ? tips.slice(0, MAX_TIPS).filter(isTip) : [])]);
  }

  #check(more: readonly ForkTip[]): void {
    const { our, log } = this.#port;
    const tips = [...this.#ahead, ...more];
    this.#ahead = tips.filter(([number]) => number > log.high(our)).slice(-MAX_TIPS_AHEAD);
    for (const [number, hash] of tips) {
      const ours = log.get(our, number);
      if (ours === undefined || hash === hashOf(ours) || this.#hasCopies(number, [hash, hashOf(ours)])) continue;
      if (this.#mismatches.size < MAX_MISMATCHES) this.#mismatches.add(number);
      // This neighbour may have missed pages.
      if (this.#scan !== undefined) this.#scan.isFromStart = false;
    }
  }

  /** Members name a repaired fork in each `hello` for good, so this reads the log only as far as the copies. */
  #hasCopies(number: number, hashes: readonly string[]): boolean {
    const missing = new Set<string | undefined>(hashes);
    for (const entry of this.#own(number + 1)) if (missing.delete(copiedHash(entry)) && missing.size === 0) return true;
    return false;
  }

  /** Checks a message of this device that a member gave back. Call it with each message of a delta, once stored. */
  returned(entry: Entry): void {
    if (entry.author !== this.#port.our) return;
    this.#hasChanges ||= entry.changes !== undefined && !isOfApp(entry);
    if (this.#scan !== undefined) this.#index(entry);
    this.#check(tipsBefore(entry));
  }

  /** Starts the repairs that this event has shown to be needed. Call it at the end of each event. */
  act(): void {
    if (this.#ahead.length > 0) this.#check([]);
    if (this.#hasChanges) this.#copyChanges();
    this.#hasChanges = false;
    if (this.#isAsking || (this.#scan === undefined && this.#mismatches.size === 0)) return;
    if (this.#scan?.turn() !== true) this.#startScan();
    if (this.#scan === undefined) return;
    for (const entry of this.#own(this.#scan.from, this.#scan.to)) this.#index(entry);
    this.#isAsking = true;
    this.#port.ask();
  }

  #startScan(): void {
    const { our, log } = this.#port;
    const lowest = Math.min(...this.#mismatches);
    this.#scan = this.#mismatches.delete(lowest) ? new ForkScan(our, log, lowest) : undefined;
    this.#copied.clear();
    for (const entry of this.#own(lowest + 1)) this.#index(entry);
  }

  exhausted(): void {
    this.#isAsking = false;
  }

  summary(): undefined {
    return undefined;
  }

  lacks(): boolean {
    return false;
  }

  request(): unknown {
    const { from = 1, to = 0 } = this.#scan ?? {};
    const ours = [...this.#own(from, to)];
    // A copy of the members' version settles nothing while this device's version has none.
    const copied = ours.flatMap((entry) => (this.#isCopied(entry) ? [...this.#copied.get(entry.number)!] : []));
    const known = [...new Set([...ours.map(hashOf), ...copied])].slice(0, 2 * PAGE_SIZE);
    return { author: this.#port.our, from, to, known };
  }

  missing(request: unknown, maxBytes: number): Uint8Array | undefined {
    const { author, from, to, known } = isRecord(request) ? request : ({} as Record<string, unknown>);
    if (!isPeerId(author) || typeof from !== 'number' || typeof to !== 'number' || !Array.isArray(known))
      return undefined;
    const range: Entry[] = [];
    while (range.length < PAGE_SIZE) {
      const entry = this.#port.log.previous(author, range[0]?.number ?? to + 1);
      if (entry === undefined || entry.number < from) break;
      range.unshift(entry);
    }
    const [others, hashes] = [[] as Uint8Array[], new Set(known)];
    let bytes = 0;
    for (const { signed } of range) {
      if (hashes.has(shortHashOfMessage(signed))) continue;
      if (bytes > 0 && bytes + signed.length > maxBytes) break;
      others.push(signed);
      bytes += signed.length;
    }
    return others.length === 0 ? undefined : encodePayload(others, Infinity);
  }

  merge(bytes: Uint8Array): boolean {
    const { our, log } = this.#port;
    const isDue = (entry: Entry): boolean => entry.isUnreadable !== true && !this.#isCopied(entry);
    // Only this device's own signature on two messages with one number proves a fork.
    const pairs = this.#port.read(listOf(bytes).slice(0, PAGE_SIZE)).flatMap((theirs) => {
      const ours = theirs.author === our ? log.get(our, theirs.number) : undefined;
      return ours === undefined || hashOf(ours) === hashOf(theirs) ? [] : [[theirs, ours] as const];
    });
    const first = pairs.find((pair) => pair.some(isDue));
    if (first === undefined || this.#scan === undefined) return false;
    if (!this.#isReported) this.#port.forked();
    this.#isReported = true;
    this.#scan.isSeeking = !this.#scan.isFromStart && !this.#isForkPoint(...first);
    if (this.#scan.isSeeking) return false;
    // The members' versions were written first.
    const due = [...pairs.map(([theirs]) => theirs), ...pairs.map(([, ours]) => ours)].filter(isDue);
    for (const entry of due) if (entry.changes === undefined) this.#copy(entry);
    this.#copyChanges(new Set(due));
    return true;
  }

  /** Whether two versions follow the same message, or two that have been copied. */
  #isForkPoint(theirs: Entry, ours: Entry): boolean {
    const copied = this.#copied.get(ours.number - 1);
    return theirs.link === ours.link || [theirs, ours].every(({ link }) => copied?.has(link.slice(0, 32)) === true);
  }

  /**
   * Signs this device's edits and take-backs of forked messages again, each for the copy of the version that it meant.
   * @param forked entries whose own numbers are forked
   */
  #copyChanges(forked: ReadonlySet<Entry> = new Set()): void {
    const messages = this.#port.log.messagesBy(this.#port.our);
    const copied = new Set(messages.map(copiedHash));
    const copies = messages.filter((entry) => forkedIdOf(entry) !== undefined && entry.changes === undefined);
    const originals = copies.length === 0 ? [] : messages.filter(({ origin }) => origin === undefined);
    for (const change of new Set([...forked, ...originals])) {
      if (change.changes === undefined || (!forked.has(change) && copied.has(hashOf(change)))) continue;
      const { id, isTakenBack, hash } = change.changes;
      const versions = hash === undefined && !isOfApp(change) ? copies.filter((copy) => forkedIdOf(copy) === id) : [];
      const number = Number(id.split('/')[1]);
      const ours = this.#port.log.get(this.#port.our, number);
      const isOurs = ours !== undefined && this.#follows(change, ours);
      const copy = versions.find(({ origin }) => (ours !== undefined && origin === forkOrigin(ours)) === isOurs);
      if (copy !== undefined) this.#copy(change, { id: idOf(copy.author, copy.number), isTakenBack });
      else if (forked.has(change)) this.#copy(change);
    }
  }

  #copy(entry: Entry, changes: MessageFields['changes'] = entry.changes): void {
    // The entry is decoded anew, since the app may have mutated the object in its history.
    const { data, takeBack } = this.#port.codec.entryOf(entry.signed)!;
    // An erased message has no content to copy. A copy of its take-back records that it was handled.
    this.#port.append({ data, changes: takeBack?.changes ?? changes, origin: forkOrigin(entry) });
    if (this.#scan !== undefined) this.#noteCopy(entry.number, hashOf(entry));
  }

  /** Whether the hash chain in this device's log leads from an entry back to an earlier one. */
  #follows(entry: Entry, earlier: Entry): boolean {
    for (let one = entry; one.number > earlier.number;) {
      const before = this.#port.log.get(entry.author, one.number - 1);
      if (before === undefined || !isLinkTo(one.link, before.signed)) return false;
      one = before;
    }
    return true;
  }

  /** This device's entries in a range of numbers. */
  *#own(from: number, to: number = Infinity): Generator<Entry> {
    const { our, log } = this.#port;
    for (let one = log.next(our, from - 1); one !== undefined && one.number <= to; one = log.next(our, one.number))
      yield one;
  }

  #index(entry: Entry): void {
    const hash = copiedHash(entry);
    if (hash !== undefined) this.#noteCopy(Number(forkedIdOf(entry)!.split('/')[1]), hash);
  }

  #noteCopy(number: number, hash: string): void {
    this.#copied.set(number, (this.#copied.get(number) ?? new Set<string>()).add(hash));
  }

  #isCopied(entry: Entry): boolean {
    return this.#copied.get(entry.number)?.has(hashOf(entry)) === true;
  }
}

function hashOf({ signed }: Entry): string {
  return shortHashOfMessage(signed);
}

/** The tip that an entry's link names, if it has one. */
function tipsBefore(entry: Entry | undefined): readonly ForkTip[] {
  return entry === undefined || entry.link === '' ? [] : [[entry.number - 1, entry.link.slice(0, 32)]];
}

function copiedHash(entry: Entry): string | undefined {
  return forkedIdOf(entry) === undefined ? undefined : partsOfOrigin(entry.origin!)[1]?.slice(0, 32);
}

function isTip(tip: unknown): tip is ForkTip {
  return Array.isArray(tip) && typeof tip[0] === 'number' && typeof tip[1] === 'string' && tip[1].length <= 64;
}
