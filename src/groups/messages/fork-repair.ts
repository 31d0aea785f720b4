/**
 * Repairs a fork of this device's own log, which is accidental equivocation (docs/protocol/forks.md). A node that
 * unknowingly runs on an outdated copy of its data reuses sequence numbers, which version vectors do not reveal. So a
 * member's anti-entropy `hello` to a device includes the hash of that device's last message. On a mismatch the device
 * fetches their versions, and signs both again under new numbers, as copies that replace the originals
 * (`duplicate-messages.ts`).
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

/** The name of the replica through which a device fetches the members' versions of its forked messages. */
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
  /** Asks the neighbours for their versions of this device's forked messages, through the replica {@link FORK}. */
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
  /** True if a member has sent back one of this device's edits or take-backs, which may need signing again. */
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
   * Detects a fork when a member sends back one of this device's own messages that does not link to the stored one
   * before it. Call it with each message of a delta, once it is stored.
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

  /** Starts the repairs that this event has shown to be needed. Call it at the end of each event. */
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
    // Both versions of each forked message are signed again under new numbers. The version that members hold goes
    // first, since it was written before the one in this device's log.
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
   * Signs this device's edits and take-backs of forked messages again. Both versions of a forked message have been
   * re-signed under new ids, and each change must name the new id of the version that it was written for.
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
    // An erased message has no content to copy. Its take-back is copied instead, so that the message is not repaired
    // again.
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

  /** The hashes of the forked messages that this device has already signed again under new sequence numbers. */
  get #copied(): readonly string[] {
    return this.#ours.flatMap((entry) =>
      forkedIdOf(entry) === undefined ? [] : (partsOfOrigin(entry.origin!)[1]?.slice(0, 32) ?? []),
    );
  }
}
