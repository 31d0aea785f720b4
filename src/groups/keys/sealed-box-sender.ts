/**
 * Sends sealed boxes, such as those that carry a new epoch secret, to other devices' mailboxes at keepers. It takes
 * their content from the queue in `distribution-through-mailboxes.ts`, encrypts it for each recipient, and retries with
 * back-off if a keeper refuses.
 */
import type { PeerId } from '../../base/ids.ts';
import { backoff } from '../../base/util/backoff.ts';
import type { Post } from '../keepers/server/wire.ts';
import { DAY_MS, MAILBOX_TTL_MS } from './distribution-through-mailboxes.ts';
import type { KeyDistributionPort, MailboxKeyDistribution } from './distribution-through-mailboxes.ts';
import { sealBox } from './sealed-box.ts';

export interface MailboxPosterPort extends Pick<KeyDistributionPort, 'members' | 'ring' | 'now' | 'save'> {
  post(keeper: PeerId, post: Post): void;
}

/** The keepers that are reachable now, and the status of the group's store at them. */
export interface ReachableKeepers {
  /** The reachable keepers that already store some of the group's data under the current group key. */
  readonly keeping: readonly PeerId[];
  /** All reachable keepers, including those that store nothing under the current group key yet. */
  readonly answering: readonly PeerId[];
  /**
   * Whether a member has asked a keeper to make the store for this device's group key read-only. Members do that after
   * a key rotation, so it shows that there is a newer epoch secret than this device has.
   */
  readonly isClosed: boolean;
}

/**
 * The key of the saved value that records, to within a day, when this device was last in contact with any of the
 * group's keepers. After about a month without contact, the device may have missed a sealed box, and so asks the
 * members for the epoch secrets.
 */
const LAST_ANSWER_KEY = 'keeper-heard';
/**
 * After a key rotation, members make the group's old store at a keeper read-only. A device that sees this, and lacks
 * the new epoch secret, waits this long for a sealed box with it before it asks the members, in ms (our choice). It is
 * a little less than the 5 s between two ticks, so that the wait ends within about one tick.
 */
const CLOSED_MS = 4_000;
/** The first back-off before posting again to a keeper that refuses, in ms. It doubles, up to a day. */
const FIRST_BACKOFF_MS = 5_000;

export class MailboxPoster {
  readonly #port: MailboxPosterPort;
  readonly #mail: MailboxKeyDistribution;
  #lastAnswerMs: number;
  /**
   * When to ask members for the epoch secrets, in ms since 1970. It is set when a member has made the group's store at
   * a keeper read-only, which reveals a key rotation that this device has missed. `Infinity` once this device has
   * asked.
   */
  #askMs: number | undefined;
  readonly #backoffs = new Map<PeerId, { readonly refusals: number; readonly sinceMs: number }>();

  /** @param hadKeepers whether the group used keepers in an earlier run */
  constructor(
    port: MailboxPosterPort,
    mail: MailboxKeyDistribution,
    saved: ReadonlyMap<string, unknown>,
    hadKeepers: boolean,
  ) {
    this.#port = port;
    this.#mail = mail;
    this.#lastAnswerMs = (saved.get(LAST_ANSWER_KEY) as number | undefined) ?? (hadKeepers ? -Infinity : Infinity);
  }

  /** Whether this device has queued a sealed box that it has yet to post to that keeper. */
  isWaiting(keeper: PeerId): boolean {
    return this.#mail.outbox.some(({ at }) => !at.includes(keeper));
  }

  /**
   * Marks all of this device's queued sealed boxes to be posted to a keeper again, with back-off, after the keeper
   * refused a box, disconnected before it got one, or lost its data.
   */
  postFailed(keeper: PeerId): void {
    if (!this.#mail.outbox.some(({ at }) => at.includes(keeper))) return;
    const nowMs = this.#port.now();
    const before = this.#backoffs.get(keeper);
    const refusals = before === undefined || nowMs > before.sinceMs + 2 * DAY_MS ? 1 : before.refusals + 1;
    this.#backoffs.set(keeper, { refusals, sinceMs: nowMs });
    this.#mail.saveOutbox(
      this.#mail.outbox.map((entry) => ({ ...entry, at: entry.at.filter((one) => one !== keeper) })),
    );
  }

  /**
   * Posts each queued sealed box to the mailboxes of the keepers that have not received it yet. Before that, it queues
   * a request to the other members for the epoch secrets, if this device may have missed a key rotation. There are two
   * signs of that. One is that this device has reached no keeper for about a month, which is how long a keeper retains
   * a sealed box. The other is that a keeper's store for this device's current group key has become read-only, since
   * members make a store read-only when they rotate its key.
   */
  flush({ keeping, answering, isClosed }: ReachableKeepers): void {
    if (answering.length === 0) return;
    const nowMs = this.#port.now();
    const wasAway = nowMs - this.#lastAnswerMs > MAILBOX_TTL_MS - DAY_MS;
    if (Math.abs(nowMs - this.#lastAnswerMs) >= DAY_MS) this.#port.save(LAST_ANSWER_KEY, (this.#lastAnswerMs = nowMs));
    this.#askMs = isClosed ? (this.#askMs ?? nowMs + CLOSED_MS) : undefined;
    const isLeftBehind = nowMs >= (this.#askMs ?? Infinity);
    if (isLeftBehind) this.#askMs = Infinity;
    if (wasAway || isLeftBehind) this.#mail.askForSecrets();
    for (const keeper of answering)
      if (this.isWaiting(keeper) && !this.#isBackingOff(keeper, nowMs)) this.#post(keeper, keeping.includes(keeper));
  }

  #isBackingOff(keeper: PeerId, nowMs: number): boolean {
    const { refusals = 0, sinceMs = 0 } = this.#backoffs.get(keeper) ?? {};
    return refusals > 1 && nowMs >= sinceMs && nowMs < sinceMs + backoff(FIRST_BACKOFF_MS, refusals - 2, DAY_MS);
  }

  /**
   * Encrypts the queued sealed boxes that this keeper has not got yet, and posts them to its mailboxes.
   * @param hasStore whether the keeper has a store for the current group key
   */
  #post(keeper: PeerId, hasStore: boolean): void {
    const { ring, members } = this.#port;
    const outbox = this.#mail.outbox.map((one) => {
      const before = this.#mail.confirmedStoreAt(keeper) ?? new Map(one.shelves).get(keeper);
      const store = hasStore ? ring.storeAtKeeper(keeper)?.id : before;
      // Skip sealed boxes that were already posted to this keeper. Also post nothing if this device knows of no store
      // that the group has at this keeper: the peer is then only a friend whom nobody has asked to be a keeper for the
      // group.
      if (one.at.includes(keeper) || store === undefined) return one;
      for (const [to, bytes] of one.letters ?? [])
        if (members.mayRead(to)) this.#port.post(keeper, { to, bytes, shelf: store });
      for (const [to, key] of this.#mail.receivers(one.to))
        for (const part of one.parts ?? []) {
          const bytes = sealBox(key, part, ring.sealedBoxTag);
          if (bytes !== undefined) this.#port.post(keeper, { to, bytes, shelf: store });
        }
      return { ...one, at: [...one.at, keeper] };
    });
    if (outbox.some((one, i) => one !== this.#mail.outbox[i])) this.#mail.saveOutbox(outbox);
  }
}
