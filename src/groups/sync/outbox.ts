/**
 * The outbox of a group: this device's messages, document changes and files of which no other device or keeper has
 * confirmed a copy. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { EffectCollector } from '../core/effect-collector.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { MessageLog } from '../messages/message-log.ts';
import { numbersOf } from '../messages/receipts.ts';
import type { LogProgress } from './log-progress.ts';

/** The key of `[device, confirmed]`. It names the device, since a backup brings the value to another one. */
const CONFIRMED = 'outbox';

export interface OutboxPort {
  readonly our: PeerId;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly event: Pick<EffectCollector, 'save' | 'outcome'>;
  readonly members: MembershipLog;
  readonly log: Pick<MessageLog, 'high'>;
  readonly logProgress: Pick<LogProgress, 'confirmed' | 'askNeighbours'>;
  readonly kept: { prune(): void };
}

export class Outbox {
  readonly #port: OutboxPort;
  #confirmed: number;
  #saved: number;
  /** This device's last sequence number at the previous tick, and when it last asked for version vectors. */
  #awaited = 0;
  #askedFor = 0;

  constructor(port: OutboxPort) {
    const [device, number = 0] = (port.saved.get(CONFIRMED) ?? []) as readonly [PeerId?, number?];
    this.#port = port;
    this.#confirmed = this.#saved = device === port.our ? number : 0;
  }

  /** The sequence number up to which another device or a keeper has this device's entries. */
  get confirmed(): number {
    return this.#confirmed;
  }

  /** Whether retention must spare this entry. */
  holds(author: PeerId, number: number): boolean {
    return author === this.#port.our && number > this.#confirmed && this.#hasRecipients;
  }

  /** Reads the confirmations that the current event has brought. */
  review(): void {
    const { our, members, event, logProgress } = this.#port;
    if (this.#last <= this.#confirmed) return;
    for (const update of event.outcome.updates) {
      if (update.type === 'keepers') this.#confirm(logProgress.confirmed);
      if (update.type !== 'now' || update.message.kind !== 'got') continue;
      const { author, data } = update.message;
      if (author !== our && members.isIn(author)) this.#confirm(numbersOf(data)[our] ?? 0);
    }
  }

  tick(): void {
    const { logProgress } = this.#port;
    if (this.#last > this.#confirmed) this.#confirm(logProgress.confirmed);
    // Members send no receipts in a large group, under protocol v1, or before 0.4 for the entries of apps.
    if (this.#awaited > this.#confirmed && this.#askedFor !== this.#last) {
      this.#askedFor = this.#last;
      logProgress.askNeighbours();
    }
    this.#awaited = this.#last;
    this.save();
  }

  /** Confirmations are saved lazily: one that a crash loses only keeps its entries longer. */
  save(): void {
    const { our, event } = this.#port;
    if (this.#saved !== this.#confirmed) event.save(CONFIRMED, [our, (this.#saved = this.#confirmed)]);
  }

  #confirm(claimed: number): void {
    const upTo = Math.min(claimed, this.#last);
    if (upTo <= this.#confirmed) return;
    this.#confirmed = upTo;
    this.#port.kept.prune();
  }

  get #last(): number {
    return this.#port.log.high(this.#port.our);
  }

  /** Whether another device would accept this one's data. */
  get #hasRecipients(): boolean {
    const { our, members } = this.#port;
    if (!members.isIn(our) && !members.hasLeft) return false;
    for (const { device, isIn } of members.members.values())
      if (isIn && device !== our && !members.isSpare(device)) return true;
    return false;
  }
}
