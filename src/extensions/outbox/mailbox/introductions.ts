/** Posts this device's introductions, and takes those of others from its mailbox. I/O adapter. */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { INTRODUCE, MAX_INTRODUCTIONS, TOOK_INTRODUCTIONS } from '../../keepers/outbox-wire.ts';
import type { MailboxItem } from '../../keepers/wire.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { tokenHash } from '../../../pals/invite-table.ts';
import { PALS, REDEEM } from '../../../pals/messages.ts';
import { topicOf } from '../../../runtime/host/broadcast-registry.ts';
import type { Outcome } from '../writing/app-writer.ts';
import type { Audiences } from '../apps/audiences.ts';
import { open } from '../format/envelope.ts';
import {
  fitted,
  INTRODUCTION_CONTEXT,
  introductionIn,
  MAX_LISTED,
  sealIntroduction,
  type IntroductionContent,
  type RedemptionAnswer,
} from '../format/introduction.ts';
import { chainNameOf, kindIn, type OutboxKeys } from '../format/outbox-keys.ts';
import { inParallel } from '../relays/in-parallel.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { MailWriter } from './mail-writer.ts';
import type { OutboxPort } from '../outbox-port.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';
import type { Rings } from '../push/rings.ts';
import type { Redemptions } from './redemptions.ts';

export interface IntroductionsPort extends Pick<OutboxPort, 'host' | 'network' | 'clock' | 'reservationAt'> {
  readonly records: OutboxRecords;
  readonly keys: OutboxKeys;
  readonly audiences: Audiences;
  readonly redemptions: Redemptions;
  readonly rings: Rings;
  readonly mailWriter: MailWriter;
  /** A contact has changed. */
  changed(): void;
}

const WIDTH = 16;
/** The refusals of the pals agent that say nothing about the invite. */
const NO_ANSWER: readonly unknown[] = ['overloaded', 'failed', 'forbidden'];

export class Introductions {
  readonly #port: IntroductionsPort;
  /** The peers for whom each relay had no room since the last retry. */
  #refused = new WeakMap<KeeperSession, Set<PeerId>>();

  constructor(port: IntroductionsPort) {
    this.#port = port;
  }

  /** The secret is known when this returns. The relay deletes the introduction once its effects are on disk. */
  async receive(session: KeeperSession, { number, by, bytes }: MailboxItem): Promise<void> {
    const { records, keys, redemptions } = this.#port;
    const key = keys.pairWith(by)?.read;
    const opened = key && open(key, INTRODUCTION_CONTEXT, bytes);
    const content = opened && introductionIn(opened.content);
    if (content !== undefined) {
      records.contacts.received(by, content, []);
      records.contacts.located(by, content, session.keeper);
      records.mail.received(by, content, this.#port.clock.now());
      redemptions.answered(by, content.answers);
      this.#port.changed();
      const answers = await Promise.all(content.tokens.map((token) => this.#redeem(by, token)));
      if (answers.some(({ refused }) => NO_ANSWER.includes(refused))) return;
      if (answers.length > 0) records.contacts.received(by, content, answers);
      if (answers.some(({ refused }) => refused === null)) this.#port.rings.afterIntroduction(by);
      if (answers.length > 0) this.#port.changed();
    }
    if (await records.save()) await session.poke(TOOK_INTRODUCTIONS, [number]);
  }

  async post(sessions: readonly KeeperSession[], isRetry: boolean): Promise<Outcome> {
    if (isRetry) this.#refused = new WeakMap();
    const { clock } = this.#port;
    const { contacts, mail } = this.#port.records;
    let readers: ReadonlySet<PeerId> | undefined;
    const hasPokes = (peer: PeerId): boolean => (readers ??= this.#readersOfPokes()).has(peer);
    const hasMail = (peer: PeerId): boolean => sessions.some((session) => this.#port.mailWriter.isDue(peer, session));
    const results = await inParallel(
      [...new Set([...contacts.all.keys(), ...[...mail.all.keys()].filter(hasMail)])],
      WIDTH,
      async (peer): Promise<Outcome> => {
        const contact = contacts.of(peer);
        const hasNews = contact.isDue || contact.redeemed.length > 0 || hasMail(peer);
        if (!hasNews && (contacts.isReader(peer) || contacts.isPausing(peer, clock.now()))) return 'done';
        const lacking = sessions.filter((session) => !session.hasIntroduced(peer));
        // A former pal needs the secret to learn that it was dropped, and to get its tombstones.
        const isFriend = this.#port.audiences.isTarget(peer) || (contact.pal !== undefined && hasPokes(peer));
        const secret = isFriend && !this.#port.audiences.isRemoved(peer) ? this.#port.keys.secret : undefined;
        const refusals = await Promise.all(sessions.map((session) => this.#postTo(session, peer, secret)));
        if (refusals.includes(undefined)) contacts.posted(peer, contact, secret !== undefined);
        if (!hasNews && lacking.some((session) => session.hasIntroduced(peer))) contacts.sought(peer, clock.now());
        // Without the secret, a friend reads nothing.
        if (!contact.hasOurs && this.#port.audiences.isTarget(peer) && refusals.every((refused) => refused === 'full'))
          return 'full';
        return refusals.every((refused) => refused === undefined) && !hasMail(peer) ? 'done' : 'failed';
      },
    );
    if (results.includes('full')) return 'full';
    return results.includes('failed') ? 'failed' : 'done';
  }

  async #postTo(session: KeeperSession, to: PeerId, secret: Uint8Array | undefined): Promise<string | undefined> {
    const { records, redemptions, keys, clock, mailWriter } = this.#port;
    const hasMail = mailWriter.isDue(to, session);
    const isAtRelay = session.hasIntroduced(to);
    const content = records.contacts.introductionFor(to, secret, redemptions.tokensFor(to), isAtRelay, hasMail);
    if (content === undefined) return undefined;
    // Anybody can make this device post a refusal or a receipt, so strangers leave half of the allowance to friends.
    if (secret === undefined && !isAtRelay && session.introducedCount >= MAX_INTRODUCTIONS / 2) {
      session.recountIntroduced();
      return hasMail ? 'full' : undefined;
    }
    if (this.#refused.get(session)?.has(to) === true) return 'full';
    await keys.prepare([to]);
    const key = keys.pairWith(to)?.write;
    if (key === undefined) return undefined;
    const whole = fitted({ ...content, ...(secret && this.#directionsFor(to)), ...records.mail.fieldsFor(to) });
    const bytes = sealIntroduction(whole, key, clock.now(), primitives().randomBytes);
    const refused = await session.poke(INTRODUCE, { to, bytes });
    if (refused === undefined) session.noteIntroduced(to);
    if (refused === undefined) records.mail.posted(to, session.keeper, whole);
    if (refused === 'full') this.#refused.set(session, (this.#refused.get(session) ?? new Set<PeerId>()).add(to));
    return refused;
  }

  /** Where the peer finds this device, and its own first envelopes in the largest chains. */
  #directionsFor(peer: PeerId): Pick<IntroductionContent, 'at' | 'atMs' | 'after'> {
    const { records, keys } = this.#port;
    const shared = [...records.chains].filter(([context]) => kindIn(context) !== 'backup');
    const largest = shared.sort(([, a], [, b]) => b.bytes - a.bytes).slice(0, MAX_LISTED);
    return {
      at: records.relays.keepers.slice(0, MAX_LISTED).map((keeper) => [keeper, this.#port.reservationAt(keeper)]),
      atMs: records.relays.saved.changedMs,
      after: largest.map(([context, chain]) => [chainNameOf(keys.secret, context), chain.serialBefore(peer)]),
    };
  }

  /** The pals agent decides, as it does for a redemption over a link. */
  #redeem(guest: PeerId, token: Uint8Array): Promise<RedemptionAnswer> {
    const { host, network } = this.#port;
    return new Promise((resolve) =>
      host.poked(topicOf(network, PALS), guest, REDEEM, encodePayload({ token }), (refused) =>
        resolve({ hash: tokenHash(token), refused: refused ?? null }),
      ),
    );
  }

  #readersOfPokes(): ReadonlySet<PeerId> {
    const chains = [...this.#port.records.chains].filter(([context]) => kindIn(context) === 'pokes');
    return new Set(
      chains.flatMap(([, chain]) => [...chain.envelopes].flatMap((envelope) => chain.readersOf(envelope))),
    );
  }
}
