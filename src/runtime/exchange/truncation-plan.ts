/**
 * One app's part in a truncation of the journal: the rumors to copy forward, and whether the truncation must wait
 * for the outbox or the app. Running and closed apps follow the same plan. Sans-I/O.
 */
import type { ConfirmedTime } from '../../base/confirmed-time.ts';
import type { Exchange, RelayTerms } from './exchange.ts';
import { OUTBOX } from './peer-table.ts';

export interface TruncationTerms {
  /** The journal drops all before this position. */
  readonly position: number;
  /** `limits.maxPayloadWindowBytes` */
  readonly windowBytes: number;
  readonly maxCopiedBytes: number;
  readonly nowMs: ConfirmedTime;
  readonly isRunning: boolean;
  /** The outbox keeps no copy of a body that a full relay has refused, so such a rumor counts as not taken. */
  awaitsUpload(id: Uint8Array): boolean;
}

/** One app may copy forward this share of the window at each truncation (our choice). */
export const COPIED_SHARE: number = 1 / 16;
/** A closed app keeps the rumors that it has not handled for this long (our choice: as long as an outbox does). */
export const CLAIM_MS: number = 30 * 86_400_000;
/** The journal waits until it has grown by this many windows. Then the loss is reported (our choice). */
export const MAX_WAITING_WINDOWS = 2;

export class TruncationPlan {
  readonly position: number;
  /** The newest of the rumors that somebody still needs, ascending. */
  readonly copies: readonly number[];
  readonly #exchange: Exchange<RelayTerms>;
  readonly #terms: TruncationTerms;
  /** The needed rumors that do not fit, and that the outbox has yet to take. `#own` has those that nobody else has. */
  readonly #untaken: number[];
  readonly #own: number[];
  readonly #lastUnhandled: number;

  constructor(exchange: Exchange<RelayTerms>, terms: TruncationTerms) {
    const { log, peers } = exchange.parts;
    const { rumors } = log;
    const isUnhandled = (slot: number): boolean =>
      rumors.numbers[slot]! > exchange.handed &&
      rumors.source[slot] !== 0 &&
      (terms.isRunning || terms.nowMs - 1_000 * rumors.seconds[slot]! <= CLAIM_MS);
    const needed = log.numbersBefore(terms.position).filter((number) => {
      const slot = rumors.slotOf(number);
      return !log.isGone(slot) && (isUnhandled(slot) || peers.isPending(slot, terms.nowMs));
    });
    let bytes = 0;
    const newestLeft = needed.findLastIndex((number) => {
      bytes += log.bytesOf(rumors.slotOf(number));
      return bytes > terms.maxCopiedBytes;
    });
    this.position = terms.position;
    this.copies = needed.slice(newestLeft + 1);
    this.#exchange = exchange;
    this.#terms = terms;
    const positionOf = (number: number): number => rumors.positions[rumors.slotOf(number)]!;
    const left = needed.slice(0, newestLeft + 1).filter((number) => positionOf(number) >= log.truncatedTo);
    const isOverdue = (number: number): boolean =>
      terms.position - positionOf(number) > MAX_WAITING_WINDOWS * terms.windowBytes;
    const unlessOverdue = (numbers: number[]): number[] => (numbers.some(isOverdue) ? [] : numbers);
    this.#untaken = unlessOverdue(left.filter((number) => this.#isUntaken(number)));
    this.#own = [...this.#untaken];
    const waitsForApp = terms.isRunning && exchange.parts.sender.appLog === undefined;
    this.#lastUnhandled =
      unlessOverdue(left.filter((number) => waitsForApp && isUnhandled(rumors.slotOf(number)))).at(-1) ?? 0;
  }

  /** Whether the truncation would still drop a rumor that the outbox or the running app has yet to take. */
  get mustWait(): boolean {
    return this.waitsForApp || hasAny(this.#untaken, (number) => this.#isUntaken(number));
  }

  get waitsForApp(): boolean {
    return this.#exchange.handed < this.#lastUnhandled && !this.#exchange.isAppIdle;
  }

  /** Whether it would drop an own rumor of which nobody has a copy. */
  get endangersOwn(): boolean {
    return hasAny(this.#own, (number) => this.#isUntaken(number) && this.#exchange.unconfirmed.includes(number, false));
  }

  /** An app with a log of its own serves its readers from that. */
  #isUntaken(number: number): boolean {
    const { log, peers, sender } = this.#exchange.parts;
    const outbox = sender.appLog === undefined ? peers.get(OUTBOX) : undefined;
    const slot = log.rumors.slotOf(number);
    if (outbox === undefined || slot < 0) return false;
    return (peers.lacks(outbox, slot) || this.#terms.awaitsUpload(log.rumors.idOf(slot))) && peers.isOwed(slot);
  }
}

/** Drops the numbers at the end that have stopped counting, so that a check in each turn takes constant time. */
function hasAny(numbers: number[], counts: (number: number) => boolean): boolean {
  numbers.length = numbers.findLastIndex(counts) + 1;
  return numbers.length > 0;
}
