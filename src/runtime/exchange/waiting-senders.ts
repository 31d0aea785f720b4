/**
 * Remembers who has brought the rumors that wait for the app, so that a later block covers them. A rumor names its
 * sender by a column, which is freed when its peer goes, and which the journal knows only from a saved cursor. So a
 * peer stays known while its rumors wait, and a sender without a backlog gets an entry of its own. Sans-I/O.
 */
import type { Peer } from './peer.ts';
import type { RumorLog } from './rumor-log.ts';
import type { PeerTable } from './peer-table.ts';

/** The rumors in a column, up to the number `last`, came from this peer. */
export interface SavedSender {
  readonly id: string;
  readonly column: number;
  readonly last: number;
}

export class WaitingSenders {
  readonly #log: RumorLog<unknown>;
  readonly #peers: PeerTable;
  /** The peers that stay known until the app has passed this number. */
  readonly #kept = new Map<Peer, number>();
  /** The journal names the senders of the rumors up to this number. */
  #savedTo = 0;

  constructor(log: RumorLog<unknown>, peers: PeerTable) {
    this.#log = log;
    this.#peers = peers;
  }

  /** A peer that is known only for its waiting rumors. It makes room before a pal loses its backlog. */
  get spare(): Peer | undefined {
    return [...this.#kept.keys()].find(isUnused);
  }

  /** Forgets an unused peer, at once or when the app has passed its rumors. */
  release(peer: Peer, handed: number): void {
    const { source, numbers } = this.#log.rumors;
    let last = 0;
    for (let slot = source.indexOf(peer.column + 1); slot >= 0; slot = source.indexOf(peer.column + 1, slot + 1))
      last = Math.max(last, numbers[slot] ?? 0);
    if (last > handed) this.#kept.set(peer, last);
    else this.forget(peer);
  }

  forget(peer: Peer): void {
    this.#kept.delete(peer);
    this.#peers.forget(peer);
  }

  /** Forgets the unused peers whose rumors the app has passed. */
  advance(handed: number): void {
    for (const [peer, last] of this.#kept) {
      if (this.#log.rumors.from(handed + 1) <= last) continue;
      if (isUnused(peer)) this.forget(peer);
      else this.#kept.delete(peer);
    }
  }

  /** The entries so far no longer count, as after a checkpoint or the end of a backlog. */
  saveAgain(): void {
    this.#savedTo = 0;
  }

  save(handed: number): void {
    const { rumors, entries } = this.#log;
    let senders: Map<Peer, number> | undefined;
    const first = rumors.from(Math.max(handed, this.#savedTo) + 1);
    for (let number = first; number <= rumors.last; number = rumors.from(number + 1)) {
      const peer = this.#peers.senderOf(rumors.source[rumors.slotOf(number)] ?? 0);
      if (peer !== undefined && !peer.hasBacklog) (senders ??= new Map()).set(peer, number);
    }
    this.#savedTo = rumors.last;
    for (const [peer, last] of senders ?? []) {
      entries.reassigned(peer.column, peer.takeAddedAfter());
      entries.sender(peer.id, peer.column, last);
    }
  }

  /** Call it before `PeerTable.restored`. A later rumor in the column may be a stranger's, so then none is named. */
  restore(senders: Iterable<SavedSender>, handed: number): void {
    const { source, numbers, last: newest } = this.#log.rumors;
    for (const { id, column, last } of senders) {
      if (last <= handed || source.some((one, slot) => one === column + 1 && (numbers[slot] ?? 0) > last)) continue;
      const peer = this.#peers.addAt(id, column);
      if (peer !== undefined) this.#kept.set(peer, last);
    }
    this.#savedTo = newest;
  }
}

export function isUnused({ isPal, isSubscriber, isSubscribedTo }: Peer): boolean {
  return !isPal && !isSubscriber && !isSubscribedTo;
}
