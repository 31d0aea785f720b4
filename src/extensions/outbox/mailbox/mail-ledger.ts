/**
 * The mailed pokes to and from each device. A sender lists a ticket until it has the receipt, and a recipient answers a
 * repeated list, so any box and any record of a recipient may be lost. Sans-I/O.
 */
import type { ConfirmedTime } from '../../../base/confirmed-time.ts';
import type { PeerId } from '../../../base/ids.ts';
import { DAY_MS } from '../core/read-position.ts';
import { MAX_MAILED, type MailFields } from '../format/introduction.ts';
import { receiptOf } from './mailed-poke.ts';

export type Verdict = 'taken' | 'refused';

export interface SentPoke {
  readonly topic: string;
  readonly id: string;
  readonly untilMs: number;
  /** The id of its body among the app's references. */
  readonly body: string;
  /** Set once a relay has the body. */
  readonly ticket?: Uint8Array | undefined;
  /** The relays that have taken a box with the ticket. */
  readonly at: readonly PeerId[];
  readonly verdict?: Verdict | undefined;
}

interface ReceivedPoke {
  readonly ticket: Uint8Array;
  /** Whether the sender's latest box had it. */
  readonly isListed: boolean;
  readonly verdict?: Verdict | undefined;
}

/** No part of a contact, so that strangers who reply cannot push out a friend's new device. */
export interface MailRecord {
  readonly sent: readonly SentPoke[];
  readonly received: readonly ReceivedPoke[];
  readonly receivedMs: number;
  /** The sender has no room for further tickets. */
  readonly isListFull: boolean;
  /** The receipts cannot wait for this device's next box. */
  readonly owesReceipts: boolean;
}

/** The most strangers whose tickets are kept (our choice: two full mailboxes). */
export const MAX_SENDERS = 2_048;
/** As long as a relay keeps a box. */
export const TICKET_LIFE_MS: number = 90 * DAY_MS;
const NOTHING_RECEIVED = { received: [], receivedMs: 0, isListFull: false, owesReceipts: false } as const;
const EMPTY: MailRecord = { sent: [], ...NOTHING_RECEIVED };

export class MailLedger {
  readonly #records: Map<PeerId, MailRecord>;
  readonly #changed: (peer: PeerId) => void;

  constructor(saved: Iterable<readonly [PeerId, MailRecord]>, changed: (peer: PeerId) => void) {
    this.#records = new Map(saved);
    this.#changed = changed;
  }

  get all(): ReadonlyMap<PeerId, MailRecord> {
    return this.#records;
  }

  of(peer: PeerId): MailRecord {
    return this.#records.get(peer) ?? EMPTY;
  }

  sentAs(to: PeerId, topic: string, id: string): SentPoke | undefined {
    return this.of(to).sent.find((poke) => poke.id === id && poke.topic === topic);
  }

  unanswered(to: PeerId): readonly SentPoke[] {
    return this.of(to).sent.filter(({ verdict }) => verdict === undefined);
  }

  add(to: PeerId, poke: SentPoke): void {
    this.#update(to, { sent: [...this.of(to).sent, poke] });
  }

  /** @param change returns `undefined` to leave a poke as it is */
  changeSent(to: PeerId, change: (poke: SentPoke) => Partial<SentPoke> | undefined): void {
    const { sent } = this.of(to);
    const changes = sent.map(change);
    if (changes.some(Boolean)) this.#update(to, { sent: sent.map((poke, at) => ({ ...poke, ...changes[at] })) });
  }

  /** @returns the removed pokes */
  removeSent(isOver: (poke: SentPoke, to: PeerId) => boolean): readonly SentPoke[] {
    return [...this.#records].flatMap(([to, { sent }]) => {
      const over = sent.filter((poke) => isOver(poke, to));
      if (over.length > 0) this.#update(to, { sent: sent.filter((poke) => !over.includes(poke)) });
      return over;
    });
  }

  /** A newer box replaces an older one, so every introduction has these fields. */
  fieldsFor(to: PeerId): MailFields {
    const pokes = this.unanswered(to).flatMap(({ ticket }) => (ticket === undefined ? [] : [ticket]));
    const took = this.#receipts(to, 'taken');
    const declined = this.#receipts(to, 'refused');
    return {
      ...(pokes.length > 0 && { pokes }),
      ...(pokes.length === MAX_MAILED && { isListFull: true }),
      ...(took.length > 0 && { took }),
      ...(declined.length > 0 && { declined }),
    };
  }

  /** A relay has taken a box with these fields. */
  posted(to: PeerId, keeper: PeerId, { pokes = [], took = [], declined = [] }: MailFields): void {
    this.changeSent(to, ({ ticket, at }) =>
      ticket !== undefined && pokes.includes(ticket) && !at.includes(keeper) ? { at: [...at, keeper] } : undefined,
    );
    const given = new Set([...took, ...declined]);
    const due = [...this.#receipts(to, 'taken'), ...this.#receipts(to, 'refused')];
    if (this.of(to).owesReceipts && due.every((one) => given.has(one))) this.#update(to, { owesReceipts: false });
  }

  /** A second relay may bring an older box after a newer one, so unlisted tickets stay for a while. */
  received(
    from: PeerId,
    { pokes = [], took = [], declined = [], isListFull = false }: MailFields,
    nowMs: number,
  ): void {
    this.changeSent(from, ({ ticket, verdict }) => {
      if (ticket === undefined || verdict !== undefined) return undefined;
      if (took.includes(receiptOf(ticket))) return { verdict: 'taken' };
      return declined.includes(receiptOf(ticket)) ? { verdict: 'refused' } : undefined;
    });
    const before = this.of(from);
    if (pokes.length === 0 && !before.received.some(({ isListed }) => isListed)) return;
    const known = new Map(before.received.map((poke) => [receiptOf(poke.ticket), poke]));
    const tickets = new Map(pokes.map((ticket) => [receiptOf(ticket), new Uint8Array(ticket)]));
    const listed = [...tickets].map(([receipt, ticket]) => ({ ...known.get(receipt), ticket, isListed: true }));
    const unlisted = [...known].flatMap(([receipt, poke]) =>
      tickets.has(receipt) ? [] : { ...poke, isListed: false },
    );
    const isRepeat = [...tickets.keys()].every((receipt) => known.has(receipt));
    this.#update(from, {
      received: [...unlisted, ...listed].slice(-2 * MAX_MAILED),
      receivedMs: nowMs,
      isListFull,
      owesReceipts: (isRepeat || isListFull || before.owesReceipts) && listed.some(({ verdict }) => verdict),
    });
  }

  unread(from: PeerId): readonly Uint8Array[] {
    return this.of(from).received.flatMap(({ ticket, verdict }) => (verdict === undefined ? [ticket] : []));
  }

  /** @param verdict `absent` forgets the ticket, so that it counts as new when its sender lists it again */
  read(from: PeerId, ticket: Uint8Array, verdict: Verdict | 'absent'): void {
    const { received, isListFull, owesReceipts } = this.of(from);
    const isOther = (poke: ReceivedPoke): boolean => receiptOf(poke.ticket) !== receiptOf(ticket);
    if (verdict === 'absent') return this.#update(from, { received: received.filter(isOther) });
    this.#update(from, {
      received: received.map((poke) => (isOther(poke) ? poke : { ...poke, verdict })),
      owesReceipts: owesReceipts || isListFull || verdict === 'refused',
    });
  }

  /** Forgets old tickets, and beyond the bound those of the strangers who wrote first. */
  trim(nowMs: ConfirmedTime, isPal: (peer: PeerId) => boolean): void {
    const senders = [...this.#records].filter(([, { received }]) => received.length > 0);
    const strangers = senders.length > MAX_SENDERS ? senders.filter(([peer]) => !isPal(peer)) : [];
    const surplus = strangers.sort(([, a], [, b]) => b.receivedMs - a.receivedMs).slice(MAX_SENDERS);
    const old = senders.filter(([, { receivedMs }]) => receivedMs + TICKET_LIFE_MS < nowMs);
    for (const [peer] of [...surplus, ...old]) this.#update(peer, NOTHING_RECEIVED);
  }

  #receipts(peer: PeerId, wanted: Verdict): readonly number[] {
    const answered = this.of(peer).received.filter(({ isListed, verdict }) => isListed && verdict === wanted);
    return answered.map(({ ticket }) => receiptOf(ticket));
  }

  #update(peer: PeerId, change: Partial<MailRecord>): void {
    const record = { ...this.of(peer), ...change };
    if (record.sent.length + record.received.length > 0) this.#records.set(peer, record);
    else this.#records.delete(peer);
    this.#changed(peer);
  }
}
