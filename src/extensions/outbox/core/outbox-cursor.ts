/**
 * The outbox's cursor in the log. The outbox is one more durable peer, so the log retains rumors for it, saves
 * its position, and rewinds it for a longer reach or the end of a delay. Sans-I/O.
 */
import type { Exchange, RelayTerms } from '../../../runtime/exchange/exchange.ts';
import type { Peer } from '../../../runtime/exchange/peer.ts';
import { HEAD_BYTES } from '../../../runtime/exchange/rumor-frame-format.ts';
import { Forwarding } from '../../../runtime/exchange/rumor-table.ts';
import { OUTBOX } from '../../../runtime/exchange/peer-table.ts';

/** A rumor on its way into the outbox. */
export interface TakenRumor {
  readonly id: Uint8Array;
  readonly body: Uint8Array;
  /** Whether it counts as unconfirmed until a relay has it. */
  readonly isOwn: boolean;
  /** Its readers, by the hops that it has left at them. */
  readonly readers: ReadonlyMap<number, readonly string[]>;
  /** For those of them that are the user's devices. See reader-names.ts. */
  readonly names?: Uint8Array | undefined;
}

/** The rumors that left the log before they were taken for some of the pals. Only those may learn of them. */
export interface Unlisted {
  readonly count: number;
  readonly byReader: ReadonlyMap<string, number>;
}

export interface Taking {
  readonly rumors: readonly TakenRumor[];
  /** The pals whose backlog began after a rumor that is due. A link would bring it with their next first answers. */
  readonly late: ReadonlySet<string>;
  /** How many broadcasts left the log before they were taken. */
  readonly lost: number;
  readonly unlisted?: Unlisted | undefined;
  /** Why it ends before the log does: a rumor is being read from the journal, waits for Acks, or would be too much. */
  readonly stop: 'loading' | 'acks' | 'bytes' | undefined;
  /** Call it once. Several takings that are open must end alike. */
  end(isSaved: boolean): void;
}

export interface TakingTerms {
  /** The pals that `tell` admits now. */
  readonly admitted: readonly string[];
  /** Whether one of them is a device of the user. */
  readonly hasOwnDevice?: boolean;
  readonly maxBytes: number;
  /** A rumor from after this time waits for the Acks, if only subscribers lack it. */
  readonly recentMs: number;
  /** Names each rumor that is left out because links have brought it to all its readers. */
  readonly onArrived?: ((rumor: Pick<TakenRumor, 'id' | 'readers'>) => void) | undefined;
}

type Parts = Exchange<RelayTerms>['parts'];

export class OutboxCursor {
  /** Whether the outbox had no cursor in this log before. */
  readonly isNew: boolean;
  readonly #parts: Parts;
  readonly #own: Peer;
  /** The `bypassedFrom` that each pal gets once the open takings are saved. */
  readonly #retaken = new Map<Peer, { next: number }>();
  #takings = 0;
  /** The counts that an open taking has. They stay in the ledger until it is saved. */
  #unlisted: Unlisted | undefined;

  constructor(parts: Parts) {
    const { peers, log, backlogs } = parts;
    const restored = peers.get(OUTBOX);
    this.isNew = restored === undefined;
    this.#parts = parts;
    this.#own = backlogs.keep(OUTBOX);
    if (restored === undefined) this.#own.beginAfter(0);
    // Otherwise a longer reach of one earlier rumor would bring all later ones again.
    const { rumors } = log;
    const last = Math.min(this.#own.cursor, rumors.last);
    for (let number = rumors.from(1); number <= last; number = rumors.from(number + 1))
      rumors.settle(rumors.slotOf(number), this.#own.column, rumors.widestReach(rumors.slotOf(number)));
  }

  /** Whether the log has rumors on disk that were not looked at. */
  get isDue(): boolean {
    return this.#own.next <= this.#parts.log.written || this.#hasLosses;
  }

  /** The bodies of the rumors that are due. `undefined` unless all are forwards in RAM, among the latest `count`. */
  forwards(count: number): readonly Uint8Array[] | undefined {
    const { rumors, written } = this.#parts.log;
    if (this.#hasLosses || written - this.#own.next >= count) return undefined;
    const bodies: Uint8Array[] = [];
    for (let number = rumors.from(this.#own.next); number <= written; number = rumors.from(number + 1)) {
      const slot = rumors.slotOf(number);
      const record = rumors.records[slot];
      if (!this.#isDue(slot)) continue;
      if (record === undefined || this.#parts.peers.mayBeOwn(slot)) return undefined;
      bodies.push(record.subarray(HEAD_BYTES));
    }
    return bodies;
  }

  /** Whether every rumor has been taken, or needs no outbox. */
  get isAtEnd(): boolean {
    return this.#own.cursor >= this.#parts.log.rumors.last;
  }

  /** The pals for whom a rumor will be taken. */
  readersToCome(id: Uint8Array, admitted: readonly string[]): readonly string[] {
    const { rumors } = this.#parts.log;
    const slot = rumors.find(id, 0);
    if (slot < 0 || rumors.numbers[slot]! <= this.#own.cursor || !this.#isDue(slot)) return [];
    return admitted.filter((pal) => this.#reachFor(pal, slot) > 0);
  }

  /** Whether a rumor is in the log, and belongs to this pal's backlog. */
  isInBacklog(id: Uint8Array, pal: string): boolean {
    const slot = this.#parts.log.rumors.find(id, 0);
    return slot >= 0 && this.#reachFor(pal, slot) > 0;
  }

  /** By pal, the first rumor of its backlog that the cursor has passed while the pal was not admitted. */
  get bypassed(): Readonly<Record<string, number>> {
    const pals = this.#parts.peers.devices().filter((pal) => pal.hasBacklog && this.#resumeAt(pal) < Infinity);
    return Object.fromEntries(pals.map((pal) => [pal.id, this.#resumeAt(pal)]));
  }

  /** Takes over {@link bypassed} of an earlier run. A backlog may have begun anew since. */
  restoreBypassed(bypassed: Readonly<Record<string, number>>): void {
    for (const [id, number] of Object.entries(bypassed)) {
      const pal = this.#parts.peers.get(id);
      if (pal?.hasBacklog === true && pal.since < number) pal.bypassed(number);
    }
  }

  /**
   * The outbox has nothing for this pal, so the cursor has bypassed all that the pal lacks.
   * @returns the first such rumor, if that is news
   */
  retake(pal: Peer): number | undefined {
    const { log, peers } = this.#parts;
    const end = Math.min(this.#own.next, pal.bypassedFrom);
    this.#retaken.delete(pal);
    let number = log.rumors.from(pal.cursor + 1);
    while (number < end && !peers.lacks(pal, log.rumors.slotOf(number))) number = log.rumors.from(number + 1);
    // The log may have dropped a part of the backlog before there was an outbox.
    if (number >= (pal.losses.unsent.lost > 0 ? pal.bypassedFrom : end)) return undefined;
    pal.bypassed(number);
    return number;
  }

  /** Whether the cursor has passed rumors that one of these pals must still get. */
  hasBypassed(admitted: ReadonlySet<string>): boolean {
    for (const { id, hasBacklog, bypassedFrom } of this.#parts.peers.all())
      if (bypassedFrom < Infinity && hasBacklog && admitted.has(id)) return true;
    return false;
  }

  /** A rumor's body. `undefined` while it is read from the journal, and `null` if it is gone or must not leave. */
  bodyOf(id: Uint8Array): Uint8Array | null | undefined {
    const { log } = this.#parts;
    const slot = log.rumors.find(id, 0);
    const record = slot < 0 || log.rumors.forwarding[slot] === Forwarding.never ? null : log.read(slot);
    return record && new Uint8Array(record.subarray(HEAD_BYTES));
  }

  /** The rumors that were passed without a pal come first, so that the pal gets its backlog in order. */
  take(terms: TakingTerms): Taking {
    const pals = terms.admitted.flatMap((id) => this.#parts.peers.get(id) ?? []);
    const bypassed = pals.find(({ hasBacklog, bypassedFrom }) => hasBacklog && bypassedFrom < Infinity);
    return bypassed === undefined ? this.#takeNew(terms) : this.#takeBypassed(bypassed, terms);
  }

  #takeBypassed(pal: Peer, terms: TakingTerms): Taking {
    const { rumors } = this.#parts.log;
    const { since } = pal;
    const alone = { ...terms, admitted: [pal.id], recentMs: Infinity, onArrived: undefined };
    const taken: TakenRumor[] = [];
    let number = rumors.from(this.#resumeAt(pal));
    let isLoading = false;
    for (let bytes = 0; number < this.#own.next && bytes < terms.maxBytes; number = rumors.from(number + 1)) {
      const slot = rumors.slotOf(number);
      const rumor = rumors.forwarding[slot] === Forwarding.now ? this.#look(slot, alone, new Set()) : 'skip';
      isLoading = rumor === 'loading';
      if (isLoading) break;
      if (typeof rumor === 'string') continue;
      taken.push(rumor);
      bytes += rumor.body.length;
    }
    // The log may have dropped a part of the backlog, and the two may never have a link.
    const lost = this.#retaken.has(pal) ? 0 : pal.losses.unsent.lost;
    // The next taking reports those that the outbox has lost, too: to all pals, or if addressed to their readers.
    const count = lost - this.#own.losses.unsent.lost - pal.losses.unsent.unlisted;
    const unlisted = count > 0 ? { count, byReader: new Map([[pal.id, count]]) } : undefined;
    const open = this.#retaken.get(pal) ?? { next: 0 };
    open.next = number < this.#own.next ? number : Infinity;
    this.#retaken.set(pal, open);
    const end = (isSaved: boolean): void => {
      if (this.#retaken.get(pal) !== open) return;
      this.#retaken.delete(pal);
      if (!isSaved || pal.since !== since) return;
      pal.bypassed(open.next);
      pal.losses.add('inOutbox', pal.losses.take('lost', lost));
    };
    return { rumors: taken, late: new Set(), lost: 0, unlisted, stop: isLoading ? 'loading' : 'bytes', end };
  }

  #resumeAt(pal: Peer): number {
    return this.#retaken.get(pal)?.next ?? pal.bypassedFrom;
  }

  #takeNew(terms: TakingTerms): Taking {
    const { log } = this.#parts;
    const { rumors } = log;
    const own = this.#own;
    const taken: TakenRumor[] = [];
    const marks: (readonly [number: number, reach: number])[] = [];
    const late = new Set<string>();
    const first = own.next;
    let stop: Taking['stop'];
    for (let bytes = 0; ; own.lookedBefore(own.next + 1)) {
      own.lookedBefore(Math.min(rumors.from(own.next), log.written + 1));
      if (own.next > log.written) break;
      const slot = rumors.slotOf(own.next);
      if (!this.#isDue(slot)) continue;
      const rumor = bytes < terms.maxBytes ? this.#look(slot, terms, late) : 'bytes';
      if (rumor !== 'skip' && typeof rumor === 'string') {
        stop = rumor;
        break;
      }
      marks.push([own.next, rumors.widestReach(slot)]);
      if (rumor !== 'skip') taken.push(rumor);
      bytes += rumor === 'skip' ? 0 : rumors.sizes[slot]!;
    }
    this.#noteBypassed(terms.admitted, first);
    const { lost } = own.losses.unsent;
    const sequence = this.#takings;
    this.#takings += 1;
    if (lost > 0) own.losses.markSent('lost', sequence);
    const unlisted = this.#takeUnlisted();
    const end = (isSaved: boolean): void => {
      if (unlisted !== undefined) this.#endUnlisted(unlisted, isSaved);
      if (isSaved) this.#settle(marks, sequence);
      else this.#undo(first);
    };
    return { rumors: taken, late, lost, unlisted, stop, end };
  }

  get #hasLosses(): boolean {
    return this.#own.losses.isDue || this.#own.losses.unsent.unlisted > 0;
  }

  #takeUnlisted(): Unlisted | undefined {
    const count = this.#own.losses.unsent.unlisted;
    if (count === 0 || this.#unlisted !== undefined) return undefined;
    const counts = this.#parts.peers.devices().map(({ id, losses }) => [id, losses.unsent.unlisted] as const);
    this.#unlisted = { count, byReader: new Map(counts.filter(([, unlisted]) => unlisted > 0)) };
    return this.#unlisted;
  }

  #endUnlisted({ count, byReader }: Unlisted, isSaved: boolean): void {
    this.#unlisted = undefined;
    if (!isSaved) return;
    // A pal's backlog may have begun anew, with a lower count.
    for (const [id, listed] of [[OUTBOX, count] as const, ...byReader])
      this.#parts.peers.get(id)?.losses.take('unlisted', listed);
  }

  #countGone(slot: number, lacking: readonly string[]): void {
    const { log, peers } = this.#parts;
    if (log.rumors.readersOf(slot) === undefined) this.#own.losses.add('lost');
    else for (const { losses } of [OUTBOX, ...lacking].flatMap((id) => peers.get(id) ?? [])) losses.add('unlisted');
  }

  #noteBypassed(admitted: readonly string[], first: number): void {
    const readers = new Set(admitted);
    for (const pal of this.#parts.peers.devices()) {
      const from = Math.max(first, pal.cursor + 1);
      if (pal.hasBacklog && from < this.#own.next && !readers.has(pal.id))
        pal.bypassed(Math.min(pal.bypassedFrom, from));
    }
  }

  #isDue(slot: number): boolean {
    const { rumors } = this.#parts.log;
    return (
      rumors.forwarding[slot] === Forwarding.now && rumors.peerReach(slot, this.#own.column) < rumors.widestReach(slot)
    );
  }

  /** The one way from the log into an envelope. */
  #look(slot: number, terms: TakingTerms, late: Set<string>): TakenRumor | 'skip' | 'loading' | 'acks' {
    const { log, peers, sender } = this.#parts;
    const { seconds } = log.rumors;
    const arrivedMs = 1_000 * seconds[slot]!;
    const readers = new Map<number, string[]>();
    const lacking: string[] = [];
    for (const pal of terms.admitted) {
      const reach = this.#reachFor(pal, slot);
      if (reach === 0 && sender.appLog === undefined && peers.isReader(pal, slot)) late.add(pal);
      if (reach === 0) continue;
      if (readers.get(reach - 1)?.push(pal) === undefined) readers.set(reach - 1, [pal]);
      if (this.#lacks(pal, slot)) lacking.push(pal);
    }
    if (lacking.length === 0) terms.onArrived?.({ id: log.rumors.idOf(slot), readers });
    if (lacking.length === 0) return 'skip';
    if (arrivedMs > terms.recentMs && lacking.every((pal) => peers.get(pal)?.isSubscriber === true)) return 'acks';
    const record = log.read(slot);
    if (record === undefined) return 'loading';
    if (record === null) this.#countGone(slot, lacking);
    if (record === null) return 'skip';
    const isOwn = peers.mayBeOwn(slot);
    const names = terms.hasOwnDevice === true ? peers.namesOf(slot, log.privateTo) : undefined;
    const body = new Uint8Array(record.subarray(HEAD_BYTES));
    return { id: log.rumors.idOf(slot).slice(), body, isOwn, readers, names };
  }

  /** The reach that a link would give this pal: by its backlog, or by an object's log. */
  #reachFor(id: string, slot: number): number {
    const { log, peers, sender } = this.#parts;
    const number = log.rumors.numbers[slot]!;
    const reach = peers.reachFor(id, slot);
    if (sender.appLog !== undefined) return sender.appLog.reachFor({ id }, log.rumors.idOf(slot), reach, number);
    const pal = peers.get(id);
    return pal?.hasBacklog === true && pal.since < number ? reach : 0;
  }

  #lacks(id: string, slot: number): boolean {
    const { rumors } = this.#parts.log;
    const pal = this.#parts.peers.get(id);
    if (pal === undefined) return true;
    const number = rumors.numbers[slot]!;
    if (pal.hasBacklog && pal.since < number && number <= pal.cursor) return false;
    return !rumors.isSettled(slot, pal.column) || rumors.peerReach(slot, pal.column) < rumors.widestReach(slot);
  }

  #undo(first: number): void {
    this.#own.goBack(first);
    this.#own.losses.interrupted();
  }

  #settle(marks: readonly (readonly [number: number, reach: number])[], sequence: number): void {
    const { rumors } = this.#parts.log;
    const own = this.#own;
    own.losses.acknowledged(sequence + 1);
    for (const [number, reach] of marks)
      if (rumors.slotOf(number) >= 0) rumors.settle(rumors.slotOf(number), own.column, reach);
    let number = rumors.from(own.cursor + 1);
    while (number < own.next && rumors.forwarding[rumors.slotOf(number)] !== Forwarding.delayed)
      number = rumors.from(number + 1);
    own.settledBefore(number);
  }
}
