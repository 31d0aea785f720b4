/**
 * Repairs a fork of this device's own message log: two different messages that it has accidentally signed with the same
 * sequence number (docs/protocol/forks.md). A node does that if it unknowingly runs on an outdated copy of its data.
 * Version vectors compare only sequence numbers, and so do not reveal a fork. A member's anti-entropy `hello` to a
 * device therefore includes the hash of the last message that the member has from that device. If the hash does not
 * match the device's own log, the device fetches the messages that other members hold under the reused numbers. It
 * signs both those and its own conflicting messages again under new numbers, and the new messages replace the originals
 * (`duplicate-messages.ts`).
 */
import { isPeerId, type PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { forkedIdOf, forkOrigin, partsOfOrigin } from './duplicate-messages.ts';
import { isOfApp } from './app-entry-log.ts';
import { idOf, type Entry, type MessageLog, type MessageFields } from './message-log.ts';
import { isLinkTo, shortHashOfMessage } from '../keys/keyring.ts';
import { isRecord } from '../sync/summaries.ts';
import type { AskedReplica } from '../sync/anti-entropy.ts';
import { listOf, type MessageCodec } from './wire-format-codecs.ts';

/** The name of the replica through which a device fetches the members' versions of its forked messages. */
export const FORK = 'fork';
/** The key under which a member saves the last number before a broken link in an author's hash chain. */
export const brokenKey = (author: PeerId): string => `broken/${author}`;
/** The most own messages that are compared, from the mismatch backwards (our choice: their hashes fit one message). */
const MAX_COMPARED = 512;
/** The tips above this device's log that it remembers (our choice): two from each of 32 neighbours. */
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
  /** The highest number of this device's log with a known mismatch. */
  #upTo = 0;
  #isReported = false;
  /** Tips above this device's log. It may reuse their numbers before it has fetched their messages. */
  #ahead: readonly ForkTip[] = [];
  /**
   * Flags for {@link act}: this event has seen a mismatch, or has brought back an edit or a take-back of this device.
   */
  #isDue = false;
  /** True if a member has sent back one of this device's edits or take-backs, which may need signing again. */
  #hasChanges = false;

  constructor(port: ForksPort) {
    this.#port = port;
  }

  /** The tips by which a neighbour can detect a fork of its log: its last message, and one before a broken link. */
  tipsOf(peer: PeerId): readonly ForkTip[] {
    const { log, saved } = this.#port;
    const numbers = [log.high(peer), saved.get(brokenKey(peer)) as number | undefined];
    return numbers.flatMap((number) => {
      const entry = log.get(peer, number ?? 0);
      return entry === undefined ? [] : [[entry.number, shortHashOfMessage(entry.signed)] as const];
    });
  }

  /** Looks for a fork. @param tips the tips of this device's log as a member has them, from its `hello` */
  compare(tips: unknown): void {
    this.#check([...this.#ahead, ...(Array.isArray(tips) ? tips.slice(0, 2).filter(isTip) : [])]);
  }

  #check(tips: readonly ForkTip[]): void {
    const { our, log } = this.#port;
    this.#ahead = tips.filter(([number]) => number > log.high(our)).slice(-MAX_TIPS_AHEAD);
    for (const [number, hash] of tips) {
      const ours = log.get(our, number);
      if (ours === undefined || hash === shortHashOfMessage(ours.signed) || this.#hasCopy(number, hash)) continue;
      this.#upTo = Math.max(this.#upTo, number);
      this.#isDue = true;
    }
  }

  /** Members name a repaired fork in each `hello` for good, so this reads the log only as far as the copy. */
  #hasCopy(number: number, hash: string): boolean {
    const { our, log } = this.#port;
    let entry = log.next(our, number);
    while (entry !== undefined && copiedHash(entry) !== hash) entry = log.next(our, entry.number);
    return entry !== undefined;
  }

  /** Checks a message of this device that a member gave back. Call it with each message of a delta, once stored. */
  returned(entry: Entry): void {
    const { our, log } = this.#port;
    if (entry.author !== our) return;
    this.#hasChanges ||= entry.changes !== undefined && !isOfApp(entry);
    const before = log.get(our, entry.number - 1);
    if (before === undefined || entry.link === '' || isLinkTo(entry.link, before.signed)) return;
    this.#upTo = Math.max(this.#upTo, before.number);
    this.#isDue = true;
  }

  /** Starts the repairs that this event has shown to be needed. Call it at the end of each event. */
  act(): void {
    if (this.#ahead.length > 0) this.#check(this.#ahead);
    if (this.#hasChanges) this.#copyChanges();
    if (this.#isDue) this.#port.ask();
    this.#hasChanges = this.#isDue = false;
  }

  summary(): undefined {
    return undefined;
  }

  lacks(): boolean {
    return false;
  }

  request(): unknown {
    const ours = this.#ours.filter(({ number }) => number <= this.#upTo).slice(-MAX_COMPARED);
    const known = [...ours.map(({ signed }) => shortHashOfMessage(signed)), ...this.#copied.slice(-MAX_COMPARED)];
    return { author: this.#port.our, from: ours[0]?.number ?? 1, to: this.#upTo, known };
  }

  missing(request: unknown, maxBytes: number): Uint8Array | undefined {
    const { author, from, to, known } = isRecord(request) ? request : ({} as Record<string, unknown>);
    if (!isPeerId(author) || typeof from !== 'number' || typeof to !== 'number' || !Array.isArray(known))
      return undefined;
    const range = this.#port.log.entriesBy(author).filter(({ number }) => number >= from && number <= to);
    const [others, hashes] = [[] as Uint8Array[], new Set(known)];
    let bytes = 0;
    for (const { signed } of range.slice(-MAX_COMPARED))
      if (!hashes.has(shortHashOfMessage(signed)) && (bytes === 0 || bytes + signed.length <= maxBytes)) {
        others.push(signed);
        bytes += signed.length;
      }
    return others.length === 0 ? undefined : encodePayload(others, Infinity);
  }

  merge(bytes: Uint8Array): boolean {
    const { our, log } = this.#port;
    const copied = new Set(this.#copied);
    // Only this device's own signature on two messages with one number proves a fork.
    const pairs = this.#port.read(listOf(bytes).slice(0, MAX_COMPARED)).flatMap((theirs) => {
      const ours = theirs.author === our ? log.get(our, theirs.number) : undefined;
      return ours === undefined || shortHashOfMessage(ours.signed) === shortHashOfMessage(theirs.signed)
        ? []
        : [[theirs, ours] as const];
    });
    // The members' versions were written first.
    const due = [...pairs.map(([theirs]) => theirs), ...pairs.map(([, ours]) => ours)].filter(
      ({ signed, isUnreadable }) => isUnreadable !== true && !copied.has(shortHashOfMessage(signed)),
    );
    if (due.length > 0 && !this.#isReported) this.#port.forked();
    this.#isReported ||= due.length > 0;
    for (const entry of due) if (entry.changes === undefined) this.#copy(entry);
    this.#copyChanges(due);
    return due.length > 0;
  }

  /**
   * Signs this device's edits and take-backs of forked messages again, each for the copy of the version that it meant.
   * @param forked entries whose own numbers are forked
   */
  #copyChanges(forked: readonly Entry[] = []): void {
    const copied = new Set(this.#copied);
    const copies = this.#ours.filter((entry) => forkedIdOf(entry) !== undefined && entry.changes === undefined);
    for (const change of new Set([...forked, ...(copies.length === 0 ? [] : this.#ours)])) {
      if (change.changes === undefined || change.origin !== undefined || copied.has(shortHashOfMessage(change.signed)))
        continue;
      const { id, isTakenBack, hash } = change.changes;
      const versions = hash === undefined ? copies.filter((copy) => forkedIdOf(copy) === id) : [];
      const number = Number(id.split('/')[1]);
      const ours = this.#port.log.get(this.#port.our, number);
      const isOurs = ours !== undefined && this.#follows(change, ours);
      const copy = versions.find(({ origin }) => (ours !== undefined && origin === forkOrigin(ours)) === isOurs);
      if (copy !== undefined) this.#copy(change, { id: idOf(copy.author, copy.number), isTakenBack });
      else if (forked.includes(change)) this.#copy(change);
    }
  }

  #copy(entry: Entry, changes: MessageFields['changes'] = entry.changes): void {
    // The entry is decoded anew, since the app may have mutated the object in its history.
    const { data, takeBack } = this.#port.codec.entryOf(entry.signed)!;
    // An erased message has no content to copy. A copy of its take-back records that it was handled.
    this.#port.append({ data, changes: takeBack?.changes ?? changes, origin: forkOrigin(entry) });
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

  get #ours(): readonly Entry[] {
    return this.#port.log.entriesBy(this.#port.our);
  }

  /** The hashes of the forked messages that this device has copied already. */
  get #copied(): readonly string[] {
    return this.#ours.flatMap((entry) => copiedHash(entry) ?? []);
  }
}

function copiedHash(entry: Entry): string | undefined {
  return forkedIdOf(entry) === undefined ? undefined : partsOfOrigin(entry.origin!)[1]?.slice(0, 32);
}

function isTip(tip: unknown): tip is ForkTip {
  return Array.isArray(tip) && typeof tip[0] === 'number' && typeof tip[1] === 'string' && tip[1].length <= 64;
}
