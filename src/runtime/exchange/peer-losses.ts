/** The rumors that a topic's log has dropped before one peer had them, until the peer is known to be told. Sans-I/O. */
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
  unsent: LossCounts = noLosses();
  /** The id of the newest rumor that is left to the outbox. */
  newestInOutbox: Uint8Array | undefined;
  /** A report has no Ack of its own, so the Ack of the next record, which has this sequence number, confirms it. */
  #sent: (LossCounts & { readonly sequence: number })[] = [];
  /** Dropped rumors whose Offer or Rumor is in flight, by id. An Ack of `sent` records shows that they arrived. */
  readonly #inFlight = new Map<string, { readonly sent: number; readonly kind: keyof LossCounts }>();
  #inFlightCounts: LossCounts = noLosses();

  /** The counts that would remain if the link were lost now. */
  get unconfirmed(): LossCounts {
    const counts = { ...this.unsent };
    add(counts, this.#inFlightCounts);
    for (const report of this.#sent) add(counts, report);
    return counts;
  }

  get isEmpty(): boolean {
    return !this.isDue && this.unsent.unlisted + this.#sent.length + this.#inFlight.size === 0;
  }

  get isDue(): boolean {
    return this.unsent.lost + this.unsent.inOutbox > 0;
  }

  leaveToOutbox(id: Uint8Array): void {
    this.unsent.inOutbox += 1;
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
    if (kind !== undefined) this.unsent[kind] += 1;
  }

  /** Notes that one of the unsent counts is sent, just before the record with this sequence number. */
  markSent(kind: keyof LossCounts, sequence: number): void {
    let report = this.#sent.at(-1);
    if (report?.sequence !== sequence) {
      report = { ...noLosses(), sequence };
      this.#sent.push(report);
    }
    report[kind] += this.unsent[kind];
    this.unsent[kind] = 0;
  }

  /** Whether no record has followed the last report, so that no Ack would confirm it. */
  endsWithReport(sent: number): boolean {
    return this.#sent.length > 0 && this.#sent.at(-1)?.sequence === sent;
  }

  acknowledged(count: number): void {
    if (this.isEmpty) return;
    this.#sent = this.#sent.filter(({ sequence }) => sequence >= count);
    for (const [key, { sent }] of this.#inFlight) if (sent <= count) this.#endFlight(key);
  }

  /** Nothing that is in flight will be acknowledged. */
  interrupted(): void {
    this.unsent = this.unconfirmed;
    this.#sent = [];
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
    this.newestInOutbox ??= new Uint8Array(id.length);
    this.newestInOutbox.set(id);
  }
}

export function add(sum: LossCounts, { lost, inOutbox, unlisted }: LossCounts): void {
  sum.lost += lost;
  sum.inOutbox += inOutbox;
  sum.unlisted += unlisted;
}
