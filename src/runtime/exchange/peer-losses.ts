/**
 * Counts the rumors that the log has dropped before one peer had them, until that peer is known to have the count.
 * Each such rumor is in exactly one of three states, and {@link PeerLosses.total} is their sum:
 *
 *     state       entered by                          left by
 *     in flight   droppedInFlight                     acknowledged: it has arrived. wanted, interrupted: to unsent
 *     unsent      add, leaveToOutbox                  markSent: to reported. take: the caller accounts for it
 *     reported    markSent                            acknowledged: the peer has the count. interrupted: to unsent
 *
 * A rumor keeps its kind of loss in all three. Only the methods here change a count. Sans-I/O.
 */
import { keyOf } from './rumor-frame-format.ts';

export interface LossCounts {
  lost: number;
  /** The outbox had taken these, so they are lost only to a pal that does not read it. */
  inOutbox: number;
  /** Addressed rumors that the outbox had yet to take. It tells their readers alone. A link tells them by `lost`. */
  unlisted: number;
}

export const noLosses = (): LossCounts => ({ lost: 0, inOutbox: 0, unlisted: 0 });

export class PeerLosses {
  /** The losses that the pal has yet to be sent. */
  readonly #unsent: LossCounts = noLosses();
  readonly unsent: Readonly<LossCounts> = this.#unsent;
  #newestInOutbox: Uint8Array | undefined;
  /** A report has no Ack of its own, so the Ack of the next record, which has this sequence number, confirms it. */
  #reported: (LossCounts & { readonly sequence: number })[] = [];
  /** Dropped rumors whose Offer or Rumor is in flight, by id. An Ack of `sent` records shows that they arrived. */
  readonly #inFlight = new Map<string, { readonly sent: number; readonly kind: keyof LossCounts }>();
  #inFlightCounts: LossCounts = noLosses();

  /** The id of the newest rumor that is left to the outbox. */
  get newestInOutbox(): Uint8Array | undefined {
    return this.#newestInOutbox;
  }

  /** The counts that would remain if the link were lost now. */
  get total(): LossCounts {
    const counts = { ...this.unsent };
    add(counts, this.#inFlightCounts);
    for (const report of this.#reported) add(counts, report);
    return counts;
  }

  get isEmpty(): boolean {
    return !this.isDue && this.unsent.unlisted + this.#reported.length + this.#inFlight.size === 0;
  }

  get isDue(): boolean {
    return this.unsent.lost + this.unsent.inOutbox > 0;
  }

  add(kind: keyof LossCounts, count = 1): void {
    this.#unsent[kind] += count;
  }

  /** @returns how many of the unsent losses it has taken */
  take(kind: keyof LossCounts, most: number = Infinity): number {
    const count = Math.min(most, this.#unsent[kind]);
    this.#unsent[kind] -= count;
    return count;
  }

  /** @param id the newest of the rumors */
  leaveToOutbox(id: Uint8Array, count = 1): void {
    this.add('inOutbox', count);
    this.#noteNewest(id);
  }

  /** @param sent the number of records that the pal has been sent */
  droppedInFlight(id: Uint8Array, sent: number, kind: keyof LossCounts): void {
    this.#endFlight(keyOf(id, 0));
    this.#inFlight.set(keyOf(id, 0), { sent, kind });
    this.#inFlightCounts[kind] += 1;
    if (kind === 'inOutbox') this.#noteNewest(id);
  }

  /** The pal has asked for a rumor that the log lacks. */
  wanted(id: Uint8Array): void {
    const kind = this.#endFlight(keyOf(id, 0));
    if (kind !== undefined) this.add(kind);
  }

  /** Notes that one of the unsent counts is sent, just before the record with this sequence number. */
  markSent(kind: keyof LossCounts, sequence: number): void {
    let report = this.#reported.at(-1);
    if (report?.sequence !== sequence) {
      report = { ...noLosses(), sequence };
      this.#reported.push(report);
    }
    report[kind] += this.take(kind);
  }

  /** Whether no record has followed the last report, so that no Ack would confirm it. */
  endsWithReport(sent: number): boolean {
    return this.#reported.length > 0 && this.#reported.at(-1)?.sequence === sent;
  }

  acknowledged(count: number): void {
    if (this.isEmpty) return;
    this.#reported = this.#reported.filter(({ sequence }) => sequence >= count);
    for (const [key, { sent }] of this.#inFlight) if (sent <= count) this.#endFlight(key);
  }

  /** Nothing that is in flight will be acknowledged. */
  interrupted(): void {
    Object.assign(this.#unsent, this.total);
    this.#reported = [];
    this.#inFlight.clear();
    this.#inFlightCounts = noLosses();
  }

  #endFlight(key: string): keyof LossCounts | undefined {
    const kind = this.#inFlight.get(key)?.kind;
    this.#inFlight.delete(key);
    if (kind !== undefined) this.#inFlightCounts[kind] -= 1;
    return kind;
  }

  #noteNewest(id: Uint8Array): void {
    (this.#newestInOutbox ??= new Uint8Array(id.length)).set(id);
  }
}

export function add(sum: LossCounts, { lost, inOutbox, unlisted }: LossCounts): void {
  sum.lost += lost;
  sum.inOutbox += inOutbox;
  sum.unlisted += unlisted;
}
