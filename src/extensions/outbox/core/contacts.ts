/**
 * The exchange of outbox secrets and redemptions with each peer. A device posts its introduction until the peer says
 * that it has the secret, and once more whenever it has news or is asked. So any introduction may be lost. Sans-I/O.
 */
import type { ConfirmedTime } from '../../../base/confirmed-time.ts';
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { MAX_FOLLOWED } from '../../keepers/outbox-wire.ts';
import { MAX_TOKENS, type IntroductionContent, type RedemptionAnswer } from '../format/introduction.ts';
import type { OwnRelays } from './own-relays.ts';
import { DAY_MS, STANDING_MS } from './read-position.ts';

export interface Contact {
  /** The secret of the peer's outbox. */
  readonly secret?: Uint8Array | undefined;
  /** The peer has said that it has this device's secret. */
  readonly hasOurs: boolean;
  /** The relays at which the peer reads, each with its reservation id there. Records of release 0.7 have no id. */
  readonly at?: Readonly<Record<string, string | null>> | undefined;
  /** The timestamp of the peer's own list of relays. Absent if release 0.7 has written or saved the introduction. */
  readonly atMs?: number | undefined;
  /** By chain of the peer's outbox: no envelope up to this serial is for this device. */
  readonly after?: Readonly<Record<string, number>> | undefined;
  /** The introduction has news, or the peer has asked for it. */
  readonly isDue: boolean;
  /** How many introductions were posted since the peer's last one, or since it became a pal, and when the latest. */
  readonly unanswered?: readonly [count: number, atMs: number] | undefined;
  /** `now` while the peer is a pal in either direction, or else when that ended. Absent for a stranger. */
  readonly pal?: 'now' | number | undefined;
  /** The answers to the peer's redemptions that have yet to be posted. */
  readonly answers: readonly RedemptionAnswer[];
  /** The hashes of the tokens for which the peer was added ahead of its answer. */
  readonly redeemed: readonly string[];
  /** The latest of those invites named one of the own relays at that time. */
  readonly hadCommonRelay?: boolean | undefined;
  /** The peer is a target only because of those, so a refusal drops it again. */
  readonly isProvisional: boolean;
}

/** The most strangers whose secrets are held until a device list or an invite makes them pals (our choice). */
export const MAX_STRANGERS = 256;
/** An unanswered introduction is repeated once at once, and then after these pauses (our choice). */
const FIRST_PAUSE_MS = DAY_MS / 24;
const MAX_PAUSE_MS = 30 * DAY_MS;
const UNKNOWN: Contact = { hasOurs: false, isDue: false, answers: [], redeemed: [], isProvisional: false };

export class Contacts {
  /** A stranger may be a friend's new device, which is no mutual friend until its outbox can be read. */
  hasForgottenStranger = false;
  readonly #contacts: Map<PeerId, Contact>;
  readonly #relays: Pick<OwnRelays, 'keepers'>;
  readonly #changed: (peer: PeerId) => void;

  constructor(
    saved: Iterable<readonly [PeerId, Contact]>,
    relays: Pick<OwnRelays, 'keepers'>,
    changed: (peer: PeerId) => void,
  ) {
    this.#contacts = new Map(saved);
    this.#relays = relays;
    this.#changed = changed;
  }

  get all(): ReadonlyMap<PeerId, Contact> {
    return this.#contacts;
  }

  /**
   * The secrets of pals, of former pals, whose tombstones may still come, and of strangers, who may be new devices.
   * Anybody can become a leech, so targets come first.
   */
  followed(isTarget: (peer: PeerId) => boolean): ReadonlyMap<PeerId, Uint8Array> {
    const known = [...this.#contacts].flatMap(([peer, { secret, pal }]) =>
      secret === undefined ? [] : { peer, secret, rank: Number(!isTarget(peer)) + Number(pal === undefined) },
    );
    known.sort((a, b) => a.rank - b.rank);
    return new Map(known.slice(0, MAX_FOLLOWED).map(({ peer, secret }) => [peer, secret]));
  }

  /** Whether {@link followed} leaves somebody out. */
  get hasUnfollowed(): boolean {
    if (this.#contacts.size <= MAX_FOLLOWED) return false;
    return [...this.#contacts.values()].filter(({ secret }) => secret !== undefined).length > MAX_FOLLOWED;
  }

  of(peer: PeerId): Contact {
    return this.#contacts.get(peer) ?? UNKNOWN;
  }

  /** The own relays at which the peer is known to read. */
  relaysOf(peer: PeerId): readonly PeerId[] {
    const { at = {} } = this.of(peer);
    return this.#relays.keepers.filter((keeper) => keeper in at);
  }

  /** Whether the peer has this device's secret, and is not known to read elsewhere. */
  isReader(peer: PeerId): boolean {
    return this.of(peer).hasOurs && (this.#relays.keepers.length === 0 || this.relaysOf(peer).length > 0);
  }

  /** Whether the peer has said that it has turned its outbox off. */
  hasErased(peer: PeerId): boolean {
    const { at, atMs } = this.of(peer);
    return atMs !== undefined && Object.keys(at ?? {}).length === 0;
  }

  /** The own relays have changed. */
  moved(): void {
    for (const [peer, { pal, isDue }] of this.#contacts)
      if (pal === 'now' && !isDue) this.update(peer, { isDue: true });
  }

  /** Notes where a contact reads, and where its envelopes begin. @param keeper the relay that had the introduction */
  located(from: PeerId, { at, atMs, after }: IntroductionContent, keeper: PeerId): void {
    const before = this.#contacts.get(from);
    if (before === undefined) return;
    if (after !== undefined && before.after === undefined) this.update(from, { after: Object.fromEntries(after) });
    const known = before.at ?? {};
    if (at !== undefined && atMs !== undefined) {
      // The peer's record of this device may date from release 0.7, which saved none of these fields.
      if (before.atMs === undefined && !before.isDue) this.update(from, { isDue: true });
      if (atMs > (before.atMs ?? -1)) this.update(from, { at: Object.fromEntries(at), atMs });
    } else if (!(keeper in known)) {
      const inUse = Object.entries(known).filter(([other]) => this.#relays.keepers.includes(other as PeerId));
      this.update(from, { at: { ...Object.fromEntries(inUse), [keeper]: null } });
    }
  }

  update(peer: PeerId, change: Partial<Contact>): void {
    this.#contacts.set(peer, { ...this.of(peer), ...change });
    this.#changed(peer);
  }

  review(pals: ReadonlySet<PeerId>, nowMs: number, confirmedMs: ConfirmedTime): void {
    for (const peer of pals) if (this.of(peer).pal !== 'now') this.update(peer, { pal: 'now', unanswered: undefined });
    for (const [peer, { pal }] of this.#contacts)
      if (pal === 'now' && !pals.has(peer)) this.update(peer, { pal: nowMs });
    for (const [peer, { pal }] of this.#contacts)
      if (typeof pal === 'number' && pal + STANDING_MS < confirmedMs) this.#forget(peer);
  }

  /** @param answers to the tokens of this introduction */
  received(from: PeerId, { secret, has, knows }: IntroductionContent, answers: readonly RedemptionAnswer[]): void {
    if (secret === undefined) return;
    const before = this.of(from);
    const isNew = before.secret === undefined || !primitives().isSame(before.secret, secret);
    const earlier = before.answers.filter(({ hash }) => answers.every((answer) => answer.hash !== hash));
    const isDue = before.isDue || isNew || !knows || answers.length > 0;
    // A repeat must not count as a change, or two introductions that cross would each cause another.
    if (!isNew && has === before.hasOurs && isDue === before.isDue && answers.length === 0) return;
    const all = [...earlier, ...answers].slice(-MAX_TOKENS);
    this.update(from, { secret, hasOurs: has, isDue, answers: all, unanswered: undefined });
    const strangers = [...this.#contacts].filter(([, { pal, redeemed }]) => pal === undefined && redeemed.length === 0);
    for (const [peer] of strangers.slice(0, -MAX_STRANGERS)) {
      this.hasForgottenStranger = true;
      this.#forget(peer);
    }
  }

  /**
   * @param secret this device's, if the peer may have it
   * @param isAtRelay whether an earlier introduction waits at the relay, or was posted during this visit
   * @returns `undefined` if there is nothing to post
   */
  introductionFor(
    peer: PeerId,
    secret: Uint8Array | undefined,
    tokens: readonly Uint8Array[],
    isAtRelay: boolean,
    hasMail = false,
  ): IntroductionContent | undefined {
    const { hasOurs, isDue, answers, ...known } = this.of(peer);
    const isSought = !isAtRelay && !this.isReader(peer);
    const isUnanswered = isSought || (!isAtRelay && tokens.length > 0);
    if (!hasMail && answers.length === 0 && (secret === undefined || !(isDue || isUnanswered))) return undefined;
    // A record that release 0.7 saved does not say where the peer reads, so only an answer does.
    const knows = this.isReader(peer) || (hasOurs && !isSought && known.atMs !== undefined);
    return { secret, has: known.secret !== undefined, knows, tokens, answers };
  }

  /** Whether a repeat must wait. A peer that takes each introduction and answers none may have dropped the user. */
  isPausing(peer: PeerId, nowMs: number): boolean {
    const [count = 0, atMs = 0] = this.of(peer).unanswered ?? [];
    return count > 1 && Math.abs(nowMs - atMs) < backoff(FIRST_PAUSE_MS, count - 2, MAX_PAUSE_MS);
  }

  /** A relay has taken an introduction for a peer who is no reader yet. */
  sought(peer: PeerId, nowMs: number): void {
    if (this.#contacts.has(peer)) this.update(peer, { unanswered: [(this.of(peer).unanswered?.[0] ?? 0) + 1, nowMs] });
  }

  /** A relay has lost data, so no peer need have taken the introductions that are missing there. */
  endPauses(): void {
    for (const [peer, { unanswered }] of this.#contacts)
      if (unanswered !== undefined) this.update(peer, { unanswered: undefined });
  }

  /** @param posted the contact from which the introduction was made. A later change is due again */
  posted(peer: PeerId, posted: Contact, hadSecret: boolean): void {
    if (this.of(peer) !== posted || (!posted.isDue && posted.answers.length === 0)) return;
    this.update(peer, { isDue: posted.isDue && !hadSecret, answers: [] });
  }

  #forget(peer: PeerId): void {
    this.#contacts.delete(peer);
    this.#changed(peer);
  }
}
