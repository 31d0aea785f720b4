/**
 * Pages through a call log for one subscription, and skips what the subscriber's cursor covers. The cursor has some
 * links of a salted hash chain over the segments' offers, so it holds only as far as those are unchanged.
 */
import type { CallLog } from './call-log.ts';
import type { OfferPolicy } from './offer-policy.ts';
import type { Segment } from './segments.ts';
import { bytesOf, digestOf, type LoggedCall } from './stored-calls.ts';

/** How many segments before the end each link of a cursor lies, so a change costs about its distance (our choice). */
const LINKS_BACK = [0, 1, 4, 16, 64, 256];
/** The most segments that are read for one whole page (our choice). */
const MAX_READS = 16;

interface Batch {
  readonly offers: LoggedCall[];
  readonly done: () => void;
}

export class LogPager {
  readonly #log: CallLog;
  readonly #salt: string;
  /** The version in which each segment was offered. */
  readonly #offered: string[] = [];
  /** The versions of the segments that came from this subscriber. */
  readonly #theirs = new Set<string>();
  /** A digest of the loose calls that were offered. */
  #loose = '';
  /** The segment to look at next; `undefined` after the loose calls, which come last. */
  #next: number | undefined = 0;
  /** Where an extension ends. */
  #end = Infinity;
  #batch: Batch | undefined;
  /** The chain over the first segments of `#offered`. */
  #links: string[] = [];

  /** @param salt a secret for this subscriber, which keeps it from testing guesses of withheld calls */
  constructor(log: CallLog, salt: string) {
    this.#log = log;
    this.#salt = salt;
  }

  /** Covers all pages so far. */
  get cursor(): string {
    const chain = this.#chain(this.#offered, this.#links);
    return [this.#loose, ...LINKS_BACK.flatMap((back) => chain.at(-1 - back) ?? [])].join();
  }

  /** Starts, or starts over, after what the subscriber's cursor covers. */
  resume(cursor: string, policy: OfferPolicy): void {
    this.rewind();
    this.#offered.length = 0;
    const [loose = '', ...links] = cursor.split(',');
    const versions = this.#log.segments.map((segment) => policy.versionOf(segment));
    const covered = this.#chain(versions).findLastIndex((link) => links.includes(link));
    for (let at = 0; at <= covered; at += 1) this.#offered[at] = versions[at]!;
    this.#loose = loose;
  }

  /** The subscriber has sent all calls of this segment. */
  skip({ version }: Segment): void {
    this.#theirs.add(version);
  }

  /** After {@link resume}: at least how many offers are due, or 0 if no segment is. */
  leastDue(policy: OfferPolicy): number {
    const due = this.#log.segments.slice(this.#offered.length).filter(({ version }) => !this.#theirs.has(version));
    const count = due.reduce((sum, segment) => sum + policy.leastOf(segment), 0);
    return due.length === 0 ? 0 : count + offersOf(this.#log.loose(), policy).length;
  }

  /** Looks again for offers that have changed. */
  rewind(): void {
    this.#next = 0;
    this.#end = Infinity;
    this.#batch = undefined;
    this.#links = [];
  }

  /** After the last page, goes on with only the segments that have been packed since. @returns whether there are any */
  extend(): boolean {
    this.#next = this.#offered.length;
    this.#end = this.#log.segments.length;
    return this.#next < this.#end;
  }

  /**
   * The next offers, from one segment at most. A page ends with the call that takes it to `bytes`.
   * @param quarantined the offers from outside the log, which count as loose calls
   * @returns `undefined` at the end
   */
  page(
    policy: OfferPolicy,
    bytes: number,
    quarantined: () => readonly LoggedCall[],
  ): readonly LoggedCall[] | undefined {
    const batch = (this.#batch ??= this.#nextBatch(policy, quarantined));
    if (batch === undefined) return undefined;
    let left = bytes;
    const last = batch.offers.findIndex(({ call }) => (left -= bytesOf(call)) <= 0);
    if (last >= 0) return batch.offers.splice(0, last + 1);
    batch.done();
    this.#batch = undefined;
    return batch.offers;
  }

  /** The next offers, from any number of segments: as many as stay within both bounds. */
  take(policy: OfferPolicy, count: number, bytes: number): readonly LoggedCall[] {
    const taken: LoggedCall[] = [];
    let left = bytes;
    for (let reads = 0; reads < MAX_READS && (this.#batch ??= this.#nextBatch(policy)) !== undefined; reads += 1) {
      const { offers, done } = this.#batch!;
      const end = offers.findIndex(({ call }, at) => taken.length + at === count || (left -= bytesOf(call)) < 0);
      taken.push(...offers.splice(0, end < 0 ? offers.length : end));
      if (end >= 0) break;
      done();
      this.#batch = undefined;
    }
    return taken;
  }

  #nextBatch(policy: OfferPolicy, quarantined?: () => readonly LoggedCall[]): Batch | undefined {
    if (this.#next === undefined) return undefined;
    const { segments } = this.#log;
    for (; this.#next < Math.min(segments.length, this.#end); this.#next += 1) {
      const at = this.#next;
      const version = policy.versionOf(segments[at]!);
      if (this.#theirs.has(segments[at]!.version)) this.#offered[at] = version;
      if (this.#offered[at] === version) continue;
      return { offers: offersOf(this.#log.read(segments[at]!), policy), done: () => (this.#offered[at] = version) };
    }
    this.#next = undefined;
    if (this.#end < Infinity) return undefined;
    this.#offered.length = segments.length;
    const offers = [...offersOf(this.#log.loose(), policy), ...(quarantined?.() ?? [])];
    const digest = digestOf(offers.map(({ call, hops }) => call.id + hops).join());
    return digest === this.#loose ? undefined : { offers, done: () => (this.#loose = digest) };
  }

  #chain(versions: readonly string[], links: string[] = []): readonly string[] {
    for (const version of versions.slice(links.length))
      links.push(digestOf(this.#salt + (links.at(-1) ?? '') + version));
    return links;
  }
}

function offersOf(logged: readonly LoggedCall[], policy: OfferPolicy): LoggedCall[] {
  return logged.map(({ call, hops }) => ({ call, hops: policy.reachOf(call, hops) })).filter(({ hops }) => hops > 0);
}
