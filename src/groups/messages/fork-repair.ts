/**
 * Repairs a fork of this device's own message log: two different messages that it has accidentally signed with the same
 * sequence number (docs/protocol/forks.md). A node does that if it unknowingly runs on an outdated copy of its data.
 * Version vectors compare only sequence numbers, and so do not reveal a fork. A member's anti-entropy `hello` to a
 * device therefore includes the hash of the last message that the member has from that device. If the hash does not
 * match the device's own log, the device fetches the messages that other members hold under the reused numbers. It
 * signs both those and its own conflicting messages again under new numbers, and the new messages replace the originals
 * (`re-signed-copy-deduplication.ts`).
 */
import { isPeerId } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { forkedIdOf, forkOrigin, partsOfOrigin } from './re-signed-copy-deduplication.ts';
import { isOfApp } from './app-entry-log.ts';
import { idOf } from './message-log.ts';
import type { Entry, MessageLog, MessageFields } from './message-log.ts';
import { isLinkTo, shortHashOfMessage } from '../keys/group-crypto.ts';
import { isRecord } from '../sync/summaries.ts';
import type { AskedReplica } from '../sync/anti-entropy.ts';
import { listOf } from './wire-format-codecs.ts';
import type { MessageCodec } from './wire-format-codecs.ts';

/**
 * The replica name that a device puts into an anti-entropy `want` to repair a fork of its own log. A fork means that
 * the device has accidentally used some sequence numbers twice. Members answer such a `want` with the messages that
 * they hold under those numbers.
 */
export const FORK = 'fork';
/**
 * The database key under which this device records a mismatch in an author's hash chain. The value is the sequence
 * number of a message whose hash differs from the one that the author's next message gives for its predecessor.
 */
export const brokenKey = (author: PeerId): string => `broken/${author}`;
/**
 * The most messages of this device that are compared with a member's to find where its log has forked, counting back
 * from the one that differs (our choice). The hashes of this many fit into one anti-entropy message.
 */
const MAX_COMPARED = 512;
/** The tips above this device's log that it remembers (our choice): two from each of 32 neighbours. */
const MAX_TIPS_AHEAD = 64;

/**
 * The sequence number and short hash of a message that a neighbour wrote, as stored here. The neighbour compares them
 * with its own log to detect a fork.
 */
export type ForkTip = readonly [number: number, hash: string];

export interface ForksPort {
  readonly our: PeerId;
  readonly log: MessageLog;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly codec: MessageCodec;
  /** Decodes signed entries, and returns those whose signatures and content are valid. */
  read(list: readonly Uint8Array[]): readonly Entry[];
  /**
   * Called when messages from other members prove that this device has used one sequence number for two different
   * messages (a fork of its log), as happens when it runs on an old copy of its data. The device must then number its
   * next message above all the sequence numbers that it may have used before.
   */
  forked(): void;
  append(fields: MessageFields): void;
  /**
   * Sends the neighbours an anti-entropy `want` for the messages that they hold under sequence numbers which this
   * device seems to have used twice. In place of a replica's name, the request carries the reserved name `fork`.
   */
  ask(): void;
}

export class ForkRepair implements AskedReplica {
  readonly #port: ForksPort;
  /**
   * The highest sequence number at which this device's own log is known to have forked: under that number, another
   * member stores a different message by this device than this device does. 0 if no fork is known.
   */
  #upTo = 0;
  #isReported = false;
  /** Tips above this device's log. It may reuse their numbers before it has fetched their messages. */
  #ahead: readonly ForkTip[] = [];
  /**
   * True if the current event suggests that this device's log has forked: the device has signed two different messages
   * under one sequence number. At the end of the event, it then asks its neighbours for the conflicting messages.
   */
  #isDue = false;
  /**
   * True if, during the current event, anti-entropy has restored an edit or a take-back that this device wrote and then
   * lost. The message that it refers to may have a new id by now: if this device accidentally uses a sequence number
   * twice, it signs both messages again under new ids. In that case, the edit or take-back must also be signed again,
   * to refer to the new id.
   */
  #hasChanges = false;

  constructor(port: ForksPort) {
    this.#port = port;
  }

  /**
   * Returns the sequence numbers and hashes of up to two messages that `peer` wrote, as this device stores them. The
   * peer compares them with its own log, to detect that it has used a sequence number twice (a fork). One is the peer's
   * latest message. The other, if this device has found such a mismatch, is a message whose hash differs from the one
   * that the peer's next message gives for its predecessor.
   */
  tipsOf(peer: PeerId): readonly ForkTip[] {
    const { log, saved } = this.#port;
    const numbers = [log.high(peer), saved.get(brokenKey(peer)) as number | undefined];
    return numbers.flatMap((number) => {
      const entry = log.get(peer, number ?? 0);
      return entry === undefined ? [] : [[entry.number, shortHashOfMessage(entry.signed)] as const];
    });
  }

  /**
   * Checks whether this device's log has forked.
   * @param tips from a member's `hello`: the sequence numbers and hashes of up to two messages of this device, as that
   *   member has them
   */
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

  /**
   * Detects that this device has used a sequence number twice, and so forked its log. That shows when a member sends
   * back a message that this device once wrote but no longer had: the message contains the hash of its predecessor, and
   * this device now stores a different message under the predecessor's number. Call it with each message of an
   * anti-entropy delta, after the message is stored.
   */
  returned(entry: Entry): void {
    const { our, log } = this.#port;
    if (entry.author !== our) return;
    this.#hasChanges ||= entry.changes !== undefined && !isOfApp(entry);
    const before = log.get(our, entry.number - 1);
    if (before === undefined || entry.link === '' || isLinkTo(entry.link, before.signed)) return;
    this.#upTo = Math.max(this.#upTo, before.number);
    this.#isDue = true;
  }

  /**
   * Call this at the end of each event. If the event showed signs that this device has given two messages the same
   * sequence number (a fork of its log), this asks the neighbours for their versions. A fork is repaired by signing
   * both messages again under new ids. So if the event restored an edit or a take-back of this device that still names
   * a message's old id, this also signs that entry again with the new id.
   */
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
    // Find the received messages that prove a fork of this device's log. The only accepted proof is two different
    // messages with the same sequence number, both signed by this device: one from the neighbour, and one in the local
    // log.
    const pairs = this.#port.read(listOf(bytes).slice(0, MAX_COMPARED)).flatMap((theirs) => {
      const ours = theirs.author === our ? log.get(our, theirs.number) : undefined;
      return ours === undefined || shortHashOfMessage(ours.signed) === shortHashOfMessage(theirs.signed)
        ? []
        : [[theirs, ours] as const];
    });
    // Each pair is two messages to which this device gave the same sequence number. Both are signed again under new
    // numbers. The one that other members hold goes first, since it was written before the one in this device's log.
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
   * Repairs edits and take-backs after a fork of this device's log, in which it used one sequence number, and so one
   * message id, for two messages. Both messages have already been signed again under new ids. This method also signs
   * the device's edits and take-backs of those messages again, so that each refers to the new id of its message.
   * @param forked entries whose own sequence number was used twice. An edit or take-back among them is signed again
   *   even if the id of its message has not changed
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
    // Decode the message's data from its signed bytes again. The object that was decoded earlier has been handed to the
    // app, which may have mutated it.
    const { data, takeBack } = this.#port.codec.entryOf(entry.signed)!;
    // Fork repair signs the entry again under a new sequence number. If the entry was taken back and its content
    // erased, the new entry is a copy of the take-back instead. In both cases the new entry's `origin` field names the
    // old entry, so a later repair does not copy it a second time.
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

  /**
   * The hashes of the original messages that this device has already signed again under new sequence numbers. It does
   * that to repair its log after it has accidentally signed two different messages with the same number.
   */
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
