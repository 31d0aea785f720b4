/** Fetches the mailed pokes for this device, and gives them to the apps as if a link had brought them. I/O adapter. */
import type { PeerId } from '../../../base/ids.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { DIRECT_POKE, GOSSIP_RUMOR } from '../../../marks/reserved-paths.ts';
import { MAX_LASTING_BYTES } from '../../../runtime/host/lasting/lasting-poke-table.ts';
import type { AttachedApp } from '../apps/attached-app.ts';
import type { Audiences } from '../apps/audiences.ts';
import { BODY_WIDTH } from '../writing/body-uploads.ts';
import { inParallel } from '../relays/in-parallel.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { OutboxPort } from '../outbox-port.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';
import type { Verdict } from './mail-ledger.ts';
import { hasTag, keyIn, tagOf } from './mailed-poke.ts';

export interface MailReaderPort extends Pick<OutboxPort, 'host' | 'clock'> {
  readonly records: OutboxRecords;
  readonly audiences: Audiences;
  sessions(): readonly KeeperSession[];
  /** Whether no other relay may have a body. */
  areAll(sessions: readonly KeeperSession[]): boolean;
  apps(): readonly AttachedApp[];
  /** Outboxes come first, since they bring blocks, tombstones, and the keys of the user's other devices. */
  isReadingOutboxes(app: AttachedApp): boolean;
  /** Some pokes have been read. */
  rested(): void;
}

const KINDS = [
  { mark: DIRECT_POKE, isForStrangers: true, maxBytes: MAX_LASTING_BYTES },
  { mark: GOSSIP_RUMOR, isForStrangers: false, maxBytes: Infinity },
] as const;

/** A running app, and a kind of poke that it takes. */
type Taker = (typeof KINDS)[number] & { readonly app: AttachedApp; readonly tag: Uint8Array };

/** `later`: some relay has not answered. */
type Fetched = Uint8Array | 'gone' | 'absent' | 'too-large' | 'later';

interface Unread {
  readonly ticket: Uint8Array;
  readonly taker: Taker;
}

/** The senders that are read at once, and the bounds of the back-off (our choices). */
const WIDTH = 8;
const FIRST_RETRY_MS = 5_000;
const MAX_RETRY_MS = 600_000;

export class MailReader {
  isBusy = false;
  readonly #port: MailReaderPort;
  readonly #retry: Alarm;
  /** The tickets that wait for a retry. Another box brings them as new objects. */
  #postponed = new WeakSet<Uint8Array>();
  #sessions: readonly KeeperSession[] = [];
  #failures = 0;
  #isClosed = false;

  constructor(port: MailReaderPort) {
    this.#port = port;
    this.#retry = new Alarm(port.clock, () => {
      this.#failures += 1;
      this.#postponed = new WeakSet();
      void this.read();
    });
  }

  async read(): Promise<void> {
    let due = this.isBusy ? [] : this.#due();
    if (due.length === 0) return;
    this.isBusy = true;
    for (; due.length > 0; due = this.#due()) await inParallel(due, WIDTH, ([from, all]) => this.#readFrom(from, all));
    this.isBusy = false;
    if (!this.#isClosed) this.#port.rested();
  }

  close(): void {
    this.#isClosed = true;
    this.#retry.stop();
  }

  #due(): readonly (readonly [PeerId, readonly Unread[]])[] {
    const { mail } = this.#port.records;
    const sessions = this.#port.sessions();
    if (this.#isClosed || mail.all.size === 0 || sessions.length === 0) return [];
    if (sessions.some((one) => !this.#sessions.includes(one))) this.#postponed = new WeakSet();
    this.#sessions = sessions;
    const takers = this.#takers();
    return [...mail.all.keys()].flatMap((from) => {
      const unread = mail.unread(from).flatMap((ticket) => {
        const taker = takers.find(({ tag }) => hasTag(ticket, tag));
        const isWelcome = taker !== undefined && (taker.isForStrangers || this.#isPal(from));
        return isWelcome && !this.#postponed.has(ticket) ? { ticket, taker } : [];
      });
      return unread.length > 0 ? [[from, unread] as const] : [];
    });
  }

  #takers(): readonly Taker[] {
    return this.#port.apps().flatMap((app) => {
      if (this.#port.isReadingOutboxes(app)) return [];
      const kinds = KINDS.filter(({ mark }) => app.isTaking && app.takesPoke(mark));
      return kinds.map((kind) => ({ ...kind, app, tag: tagOf(app.topic, kind.mark) }));
    });
  }

  async #readFrom(from: PeerId, all: readonly Unread[]): Promise<void> {
    let isHonest = true;
    for (let start = 0; start < all.length && !this.#isClosed; start += BODY_WIDTH) {
      const some = all.slice(start, start + BODY_WIDTH);
      const isWelcome: boolean = isHonest && !this.#port.audiences.isShutOut(from);
      const bodies = isWelcome ? await Promise.all(some.map((unread) => this.#fetch(unread))) : [];
      if (bodies.includes('too-large')) isHonest = false;
      const take = async ({ ticket, taker }: Unread, at: number): Promise<void> =>
        this.#settle(from, ticket, await this.#take(from, taker, bodies[at] ?? 'gone'));
      await Promise.all(some.map(take));
      this.#port.records.write();
    }
  }

  #settle(from: PeerId, ticket: Uint8Array, verdict: Verdict | 'absent' | 'later'): void {
    const { records, clock } = this.#port;
    if (this.#isClosed) return;
    if (verdict !== 'later') return records.mail.read(from, ticket, verdict);
    this.#postponed.add(ticket);
    this.#retry.set(clock.now() + backoff(FIRST_RETRY_MS, this.#failures, MAX_RETRY_MS));
  }

  async #take(from: PeerId, { app, mark }: Taker, body: Fetched): Promise<Verdict | 'absent' | 'later'> {
    if (typeof body === 'string') return body === 'gone' || body === 'too-large' ? 'taken' : body;
    if (this.#isClosed || app.isDetached) return 'later';
    const refused = await new Promise((answer) => this.#port.host.poked(app.topic, from, mark, body, answer));
    if (refused === undefined) return 'taken';
    // The host tells a stranger `forbidden` in place of the other two.
    const isPassing =
      refused === 'overloaded' || refused === 'failed' || (refused === 'forbidden' && !this.#isPal(from));
    return isPassing || !app.isTaking ? 'later' : 'refused';
  }

  async #fetch({ ticket, taker }: Unread): Promise<Fetched> {
    const asked: KeeperSession[] = [];
    for (const session of this.#port.sessions()) {
      const body = await session.fetchSmallBody(keyIn(ticket), taker.maxBytes);
      if (body === 'absent') asked.push(session);
      else if (body !== undefined) return body;
    }
    return this.#port.areAll(asked) ? 'absent' : 'later';
  }

  #isPal(peer: PeerId): boolean {
    return this.#port.records.contacts.of(peer).pal === 'now';
  }
}
