/**
 * Repairs a fork of this device's own log, which is accidental equivocation (docs/protocol/forks.md). A node that
 * unknowingly runs on an outdated copy of its data reuses sequence numbers, which version vectors do not reveal. So a
 * member's anti-entropy `hello` to a device includes the hash of that device's last message. On a mismatch the device
 * fetches the messages that the members hold under the reused numbers. It signs those and its own conflicting messages
 * again under new numbers, and the new messages replace the originals (`duplicate-messages.ts`).
 */
import { isPeerId } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { forkedIdOf, forkOrigin, partsOfOrigin } from './duplicate-messages.ts';
import { idOf } from './message-log.ts';
import type { Entry, MessageLog, MessageFields } from './message-log.ts';
import { isLinkTo, shortHashOfMessage } from '../keys/group-crypto.ts';
import { isRecord } from '../sync/summaries.ts';
import type { AskedReplica } from '../sync/anti-entropy.ts';
import { listOf } from './wire.ts';
import type { MessageCodec } from './wire.ts';

/**
 * If this device has accidentally used sequence numbers twice (a fork of its log), it fetches the messages that other
 * members hold under those numbers. This is the replica name of that anti-entropy request.
 */
export const FORK = 'fork';
/**
 * The database key under which a member saves the last sequence number before a broken link in an author's hash chain.
 */
export const brokenKey = (author: PeerId): string => `broken/${author}`;
/**
 * The most messages of this device that are compared with a member's to find where its log has forked, counting back
 * from the one that differs (our choice). The hashes of this many fit into one anti-entropy message.
 */
const MAX_COMPARED = 512;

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
  /** Called once a fork is proven. This device must then skip all sequence numbers that members may have seen. */
  forked(): void;
  append(fields: MessageFields): void;
  /**
   * Asks the neighbours for the messages that they hold under sequence numbers which this device seems to have used
   * twice. The request is an anti-entropy `want` for the replica {@link FORK}.
   */
  ask(): void;
}

export class ForkRepair implements AskedReplica {
  readonly #port: ForksPort;
  /**
   * The highest sequence number at which a member is known to have another message of this device than the one here.
   */
  #upTo = 0;
  #isReported = false;
  /**
   * True if the current event showed a sign of a fork, so that the members' versions of this device's messages must be
   * fetched at its end.
   */
  #isDue = false;
  /**
   * True if anti-entropy has just restored an edit or a take-back that this device wrote and then lost. If its target
   * has since been signed again under a new id, to repair a fork, it must be signed again with that id.
   */
  #hasChanges = false;

  constructor(port: ForksPort) {
    this.#port = port;
  }

  /**
   * The data by which a neighbour can detect that its log has forked: the sequence number and hash of the neighbour's
   * last message as this device stores it, and of the message before a break in the neighbour's hash chain.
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
    const { our, log } = this.#port;
    const forked = (Array.isArray(tips) ? (tips as readonly unknown[]).slice(0, 2) : []).flatMap((tip) => {
      const [number, hash] = Array.isArray(tip) ? (tip as readonly unknown[]) : [];
      const ours = typeof number === 'number' ? log.get(our, number) : undefined;
      if (ours === undefined || hash === shortHashOfMessage(ours.signed)) return [];
      return this.#copied.includes(hash as string) ? [] : ours.number;
    });
    this.#upTo = Math.max(this.#upTo, ...forked);
    this.#isDue ||= forked.length > 0;
  }

  /**
   * Detects that this device has used a sequence number twice (a fork of its log). The sign is that a member sends it
   * one of its own lost messages, whose hash of the previous message does not match the one stored here. Call it with
   * each message of an anti-entropy delta, once that is stored.
   */
  returned(entry: Entry): void {
    const { our, log } = this.#port;
    if (entry.author !== our) return;
    this.#hasChanges ||= entry.changes !== undefined;
    const before = log.get(our, entry.number - 1);
    if (before === undefined || entry.link === '' || isLinkTo(entry.link, before.signed)) return;
    this.#upTo = Math.max(this.#upTo, before.number);
    this.#isDue = true;
  }

  /**
   * Call it at the end of each event. If the event suggested that this device has used a sequence number twice, it asks
   * the neighbours for the conflicting messages. It also signs again the edits and take-backs whose targets got new ids
   * in an earlier repair.
   */
  act(): void {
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
   * Where this device gave two messages the same id, it has signed both again under new ids. This signs its edits and
   * take-backs of those messages again, too, each with the new id of the message that it was written for.
   * @param forked entries that are themselves one of two versions with the same sequence number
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
    // The entry is signed again under a new sequence number, because its own was used twice. If it was erased, it has
    // no content, so its take-back is signed instead. That records the entry as replaced, so the next repair skips it.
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
   * The hashes of the messages whose sequence numbers this device used twice, and that it has already signed again
   * under new numbers.
   */
  get #copied(): readonly string[] {
    return this.#ours.flatMap((entry) =>
      forkedIdOf(entry) === undefined ? [] : (partsOfOrigin(entry.origin!)[1]?.slice(0, 32) ?? []),
    );
  }
}
