/**
 * Drains the log that an app stored before an update set `durable: false`. A start reads the rumors that still wait
 * into RAM. Each pal gets its own as first answers, and the agent gets those that it has not handled. Only the cursors
 * are written, so the journal's truncations treat the log as that of a closed app. I/O adapter.
 */
import { HALF_ID_BYTES, type PeerId } from '../../../base/ids.ts';
import { strandedEvent } from '../../../base/stranded-event.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import type { Doubt } from '../../exchange/backlog-audit.ts';
import type { Exchange, RelayTerms } from '../../exchange/exchange.ts';
import { JournalEntries } from '../../exchange/journal-entries.ts';
import type { Peer } from '../../exchange/peer.ts';
import { HEAD_BYTES, ID_AT } from '../../exchange/rumor-frame-format.ts';
import type { Standing } from '../host-port.ts';
import { ClosedLog } from './closed-log.ts';
import type { AgentRumorsPort } from './exchange-io-adapter.ts';

/** A rumor in one pal's backlog. */
interface Waiting {
  readonly number: number;
  readonly id: Uint8Array;
  readonly body: Uint8Array;
  readonly hops: number;
  readonly isOwn: boolean;
  doubt: Doubt | undefined;
  hasArrived: boolean;
}

interface Backlog {
  /** The pal's column in the stored log. */
  readonly column: number;
  /** Oldest first. */
  readonly waiting: Waiting[];
}

export class LeftoverLog {
  readonly #port: AgentRumorsPort;
  readonly #live: Exchange<RelayTerms>;
  readonly #backlogs = new Map<PeerId, Backlog>();
  readonly #cursors = new JournalEntries();
  /** The newest rumor that the agent has yet to handle, by its number in each log. */
  #unhandled: { readonly stored: number; readonly live: number } | undefined;

  /** @param live the app's exchange, which stores nothing */
  constructor(port: AgentRumorsPort, live: Exchange<RelayTerms>) {
    this.#port = port;
    this.#live = live;
  }

  async load(): Promise<void> {
    const { store, runner } = this.#port;
    const closed = new ClosedLog(runner.name, this.#port);
    const stored = await closed.load(await store.findRumors(runner.name));
    const { losses, peers, parts } = closed.exchange;
    const { rumors } = parts.log;
    for (let number = rumors.from(1); number <= rumors.last; number = rumors.from(number + 1))
      await this.#take(closed, number);
    for (const pal of peers.devices()) {
      if (pal.losses.unsent.lost > 0) this.#port.lost(pal.id as PeerId, pal.losses.unsent.lost);
      pal.forgetLosses();
    }
    this.#live.losses.lagged += losses.lagged;
    losses.lagged = 0;
    stored.saveLosses(true);
  }

  async #take(closed: ClosedLog, number: number): Promise<void> {
    const { peers, parts, handed, losses, fates } = closed.exchange;
    const slot = parts.log.rumors.slotOf(number);
    const source = parts.log.rumors.source[slot] ?? 0;
    const isUnhandled = number > handed && source !== 0;
    const pals = peers.devices().filter((pal) => peers.lacks(pal, slot));
    if (!isUnhandled && pals.length === 0) return;
    const record = await closed.read(slot);
    if (record === undefined) {
      for (const pal of pals) pal.losses.add('lost');
      losses.lagged += Number(isUnhandled);
      return;
    }
    const [id, body] = [record.subarray(ID_AT, ID_AT + HALF_ID_BYTES), record.subarray(HEAD_BYTES)];
    for (const pal of pals) {
      const backlog = this.#backlogs.get(pal.id as PeerId) ?? { column: pal.column, waiting: [] };
      const hops = peers.reachFor(pal.id, slot) - 1;
      const doubt = source === 0 ? fates.doubtAbout(number, pal.id) : undefined;
      backlog.waiting.push({ number, id, body, hops, isOwn: source === 0, doubt, hasArrived: false });
      this.#backlogs.set(pal.id as PeerId, backlog);
    }
    if (isUnhandled) this.#handOver(number, id, body, peers.senderOf(source));
  }

  /** The copy has no hops, since the backlogs have the rumor for all who are to get it. */
  #handOver(number: number, id: Uint8Array, body: Uint8Array, from: Peer | undefined): void {
    const live = this.#live;
    const by = from === undefined ? 'somebody' : live.peer(from.id, false);
    if (live.hasRoom(body.length)) live.publish(id, body, 0, by, false, this.#port.clock.now());
    else live.losses.lagged += 1;
    this.#unhandled = { stored: number, live: live.last };
  }

  /** Ends the backlogs of the pals whom the user's trust no longer admits. */
  review(standingOf: (peer: PeerId) => Standing): void {
    const { friends } = this.#port;
    for (const [id, { column, waiting }] of this.#backlogs) {
      if (this.#port.isOwed(id)) continue;
      this.#backlogs.delete(id);
      this.#cursors.cursor(id, column, -1);
      const why = standingOf(id) === 'excluded' ? 'excluded' : 'parted';
      const missed = waiting.filter(({ isOwn, hasArrived }) => isOwn && !hasArrived);
      const byCode = groupBy(missed, ({ doubt }) => (friends.isBlocked(id) ? 'blocked' : (doubt ?? why)));
      for (const [code, { length }] of byCode)
        this.#port.report({ type: 'event', event: strandedEvent(code, length, id) });
    }
  }

  /** Queues the backlog of a new subscriber. A full queue leaves the rest to the next subscription. */
  subscribed(peer: Peer): void {
    for (const rumor of this.#backlogs.get(peer.id as PeerId)?.waiting ?? []) {
      const { id, body, hops } = rumor;
      const arrived = (): void => void (rumor.hasArrived = true);
      if (!this.#live.firstAnswer(peer, id, body, hops, () => body, arrived)) return;
      rumor.doubt = 'unacknowledged';
    }
  }

  /** Appends the cursors that have moved. If that fails, the next start repeats those rumors. */
  write(): void {
    for (const [id, { column, waiting }] of this.#backlogs) {
      const next = waiting.findIndex(({ hasArrived }) => !hasArrived);
      const newest = waiting.splice(0, next < 0 ? Infinity : next).at(-1);
      if (newest !== undefined) this.#cursors.cursor(id, column, newest.number);
      if (next < 0) this.#backlogs.delete(id);
    }
    const handed = this.#live.isHanded(this.#unhandled?.live ?? Infinity) ? this.#unhandled?.stored : undefined;
    if (handed === undefined && this.#cursors.isEmpty) return;
    if (handed !== undefined) this.#unhandled = undefined;
    const changes = { ...(handed !== undefined && { handed }), rumors: this.#cursors.take() };
    this.#port.store.append({ agent: this.#port.runner.name, ...changes }, () => undefined);
  }
}
