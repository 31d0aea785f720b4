/** Stores and erases the bodies of mailed pokes, and says whose introductions must list them. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import { confirmedNow } from '../../../base/confirmed-clock.ts';
import { hasPassed } from '../../../base/confirmed-time.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { HALF_ID_BYTES, type PeerId } from '../../../base/ids.ts';
import type { Outcome } from '../writing/app-writer.ts';
import type { AttachedApp } from '../apps/attached-app.ts';
import type { Audiences } from '../apps/audiences.ts';
import { BODY_WIDTH, type BodyUploads } from '../writing/body-uploads.ts';
import { hexOf, RUMOR_LIFE_MS } from '../core/read-position.ts';
import { MAX_MAILED } from '../format/introduction.ts';
import { inParallel } from '../relays/in-parallel.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';
import type { SentPoke } from './mail-ledger.ts';
import { tagOf, ticketOf, type MailedPoke } from './mailed-poke.ts';

export interface MailWriterPort {
  readonly clock: Clock;
  readonly records: OutboxRecords;
  readonly audiences: Audiences;
  apps(): readonly AttachedApp[];
  uploadsOf(topic: string): BodyUploads;
}

export class MailWriter {
  readonly #port: MailWriterPort;
  /** The pokes of each app by id, as of the last round. */
  #wanted = new Map<AttachedApp, ReadonlyMap<string, MailedPoke>>();
  /** The pokes whose bodies this round has seen at a relay, by the ids of those bodies. */
  readonly #checked = new Set<string>();
  /** Further bodies wait for a retry. */
  #isFull = false;

  constructor(port: MailWriterPort) {
    this.#port = port;
  }

  /** Whether the app's pokes have changed since the last round, which may have been in an earlier visit. */
  hasNews(app: AttachedApp): boolean {
    const { mailed, topic } = app;
    const wanted = this.#wanted.get(app);
    if (wanted !== undefined) return wanted.size !== mailed.length || mailed.some(({ id }) => !wanted.has(id));
    const sent = [...this.#port.records.mail.all.values()].flatMap((record) => record.sent);
    const ofApp = sent.filter((poke) => poke.topic === topic);
    return ofApp.length !== mailed.length || mailed.some((poke) => !this.hasLeft(topic, poke));
  }

  unconfirmed({ mailed, topic }: AttachedApp): number {
    return mailed.filter((poke) => poke.isSpare !== true && !this.hasLeft(topic, poke)).length;
  }

  /** A friend's poke has left only once it is at a relay where that friend reads. */
  hasLeft(topic: string, { to, id }: Pick<MailedPoke, 'to' | 'id'>): boolean {
    const { mail, contacts } = this.#port.records;
    const { at = [], verdict } = mail.sentAs(to, topic, id) ?? {};
    const theirs = contacts.relaysOf(to);
    return verdict !== undefined || at.some((keeper) => theirs.length === 0 || theirs.includes(keeper));
  }

  /** This relay has less than it once had. */
  doubt({ keeper }: KeeperSession): void {
    const { mail } = this.#port.records;
    for (const to of mail.all.keys()) mail.changeSent(to, ({ at }) => ({ at: at.filter((one) => one !== keeper) }));
  }

  /** Takes the apps' pokes, and retracts the bodies that are over. */
  beginRound(): void {
    const { records, audiences, clock } = this.#port;
    this.#wanted = new Map(this.#port.apps().map((app) => [app, new Map(app.mailed.map((poke) => [poke.id, poke]))]));
    const byTopic = new Map([...this.#wanted].map(([{ topic }, pokes]) => [topic, pokes]));
    const isOver = ({ topic, id, untilMs }: SentPoke, to: PeerId): boolean =>
      byTopic.get(topic)?.has(id) === false || hasPassed(untilMs, confirmedNow(clock)) || audiences.isShutOut(to);
    for (const { topic, body } of records.mail.removeSent(isOver)) this.#port.uploadsOf(topic).retract(body, false);
    this.#checked.clear();
  }

  async storeBodies(sessions: readonly KeeperSession[], isRetry: boolean): Promise<Outcome> {
    if (isRetry) this.#isFull = false;
    const all = [...this.#wanted].flatMap(([{ topic }, pokes]) => [...pokes.values()].map((poke) => ({ topic, poke })));
    const outcomes = await inParallel(all, BODY_WIDTH, ({ topic, poke }) => this.#store(topic, poke, sessions));
    if (outcomes.includes('full')) return 'full';
    return outcomes.includes('failed') ? 'failed' : 'done';
  }

  /** Whether this relay needs a new box for the peer. A blocked one gets receipts too, or it would go on asking. */
  isDue(to: PeerId, session: KeeperSession): boolean {
    const { mail } = this.#port.records;
    const isMissing = (poke: SentPoke): boolean => this.#checked.has(poke.body) && lacks(session, to, poke);
    return mail.of(to).owesReceipts || mail.unanswered(to).some(isMissing);
  }

  /** Tells the apps how far their pokes have come. */
  report(): void {
    for (const [{ topic, isDetached }, pokes] of this.#wanted)
      for (const poke of isDetached ? [] : pokes.values()) {
        const verdict = this.#port.records.mail.sentAs(poke.to, topic, poke.id)?.verdict;
        if (verdict !== undefined) poke.taken?.(verdict === 'refused');
        else if (this.hasLeft(topic, poke)) poke.left?.();
      }
  }

  async #store(topic: string, poke: MailedPoke, sessions: readonly KeeperSession[]): Promise<Outcome> {
    const { records, clock } = this.#port;
    const { to, id, mark, untilMs } = poke;
    const sent = records.mail.sentAs(to, topic, id) ?? this.#admit(topic, poke);
    if (sent === undefined || sent.verdict !== undefined || !sessions.some((one) => lacks(one, to, sent)))
      return 'done';
    if (this.#isFull) return 'full';
    // Each hop adds one life of a rumor to that of a body.
    const hops = Math.max(0, Math.floor((untilMs - clock.now()) / RUMOR_LIFE_MS));
    const listing = await this.#port.uploadsOf(topic).list(sent.body, poke.payload(), hops, sessions);
    if (listing.state === 'full') this.#isFull = true;
    if (listing.state !== 'stored') return listing.state === 'full' ? 'full' : 'failed';
    const ticket = ticketOf(listing.key, tagOf(topic, mark));
    if (sent.ticket === undefined)
      records.mail.changeSent(to, ({ body }) => (body === sent.body ? { ticket } : undefined));
    this.#checked.add(sent.body);
    return 'done';
  }

  /** Beyond a full list, pokes wait for the recipient's receipts. */
  #admit(topic: string, { to, id, untilMs }: MailedPoke): SentPoke | undefined {
    const { records, audiences, clock } = this.#port;
    if (
      hasPassed(untilMs, confirmedNow(clock)) ||
      audiences.isShutOut(to) ||
      records.mail.unanswered(to).length >= MAX_MAILED
    )
      return undefined;
    const sent = { topic, id, untilMs, body: hexOf(primitives().randomBytes(HALF_ID_BYTES)), at: [] };
    records.mail.add(to, sent);
    return sent;
  }
}

/** A box that is gone without a receipt may have been lost by the relay. */
function lacks(session: KeeperSession, to: PeerId, { at }: SentPoke): boolean {
  return !at.includes(session.keeper) || !session.hasIntroduced(to);
}
