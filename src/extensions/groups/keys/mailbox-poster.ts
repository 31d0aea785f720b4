/**
 * Sends sealed boxes, such as those that carry a new epoch secret, to other devices' mailboxes at keepers. It takes
 * their content from the queue in `mailbox-key-distribution.ts`, encrypts it for each recipient, and retries with
 * back-off if a keeper refuses.
 */
import type { PeerId } from '../../../base/ids.ts';
import { backoff } from '../../../base/util/backoff.ts';
import type { Post } from '../../keepers/wire.ts';
import {
  DAY_MS,
  MAILBOX_TTL_MS,
  type KeyDistributionPort,
  type MailboxKeyDistribution,
} from './mailbox-key-distribution.ts';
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
  /** Whether a member has closed the current store, which it does when it has a newer secret. */
  readonly isClosed: boolean;
}

/** The key of the time of the last contact with a keeper, to within a day. After a month, a box may have expired. */
const LAST_ANSWER_KEY = 'keeper-heard';
/** The key of the keepers that have yet to answer a post. After a restart, they get the queue again. */
const UNANSWERED_KEY = 'keeper-unanswered';
/** How long a box may lag behind the notice that its sender closed the store, in ms (our choice: within a tick). */
const CLOSED_MS = 4_000;
/** The first back-off before posting again to a keeper that refuses, in ms. It doubles, up to a day. */
const FIRST_BACKOFF_MS = 5_000;

export class MailboxPoster {
  readonly #port: MailboxPosterPort;
  readonly #keyDistribution: MailboxKeyDistribution;
  #lastAnswerMs: number;
  /** When to ask for the secrets because the current store is closed. `Infinity` once this device has asked. */
  #askMs: number | undefined;
  readonly #backoffs = new Map<PeerId, { readonly refusals: number; readonly sinceMs: number }>();
  /** The number of posts that each keeper has yet to answer. */
  readonly #unanswered = new Map<PeerId, number>();
  /** The keepers whose answers the last run did not get. */
  readonly #inDoubt: PeerId[];

  /** @param hadKeepers whether the group used keepers in an earlier run */
  constructor(
    port: MailboxPosterPort,
    keyDistribution: MailboxKeyDistribution,
    saved: ReadonlyMap<string, unknown>,
    hadKeepers: boolean,
  ) {
    this.#port = port;
    this.#keyDistribution = keyDistribution;
    this.#inDoubt = [...((saved.get(UNANSWERED_KEY) as readonly PeerId[] | undefined) ?? [])];
    this.#lastAnswerMs = (saved.get(LAST_ANSWER_KEY) as number | undefined) ?? (hadKeepers ? -Infinity : Infinity);
  }

  /** Whether this device has queued a sealed box that it has yet to post to that keeper. */
  isWaiting(keeper: PeerId): boolean {
    return this.#keyDistribution.queue.some(({ at }) => !at.includes(keeper));
  }

  /** Whether a keeper has accepted all of this device's sealed boxes. */
  hasDelivered(keeper: PeerId): boolean {
    return !this.#unanswered.has(keeper) && !this.isWaiting(keeper);
  }

  answered(keeper: PeerId, refused: string | undefined): void {
    const left = (this.#unanswered.get(keeper) ?? 0) - 1;
    if (left > 0) this.#unanswered.set(keeper, left);
    else if (this.#unanswered.delete(keeper)) this.#saveUnanswered();
    if (refused !== undefined) this.postFailed(keeper);
  }

  /** Posts the queue to a keeper again, after it refused a box, disconnected before it got one, or lost its data. */
  postFailed(keeper: PeerId): void {
    if (!this.#keyDistribution.queue.some(({ at }) => at.includes(keeper))) return;
    const nowMs = this.#port.now();
    const before = this.#backoffs.get(keeper);
    const refusals = before === undefined || nowMs > before.sinceMs + 2 * DAY_MS ? 1 : before.refusals + 1;
    this.#backoffs.set(keeper, { refusals, sinceMs: nowMs });
    this.#keyDistribution.saveQueue(
      this.#keyDistribution.queue.map((entry) => ({ ...entry, at: entry.at.filter((one) => one !== keeper) })),
    );
  }

  /** Asks for the secrets if a box may have been lost, and posts the boxes that the keepers lack. */
  flush({ keeping, answering, isClosed }: ReachableKeepers): void {
    for (const keeper of this.#inDoubt.splice(0)) this.postFailed(keeper);
    if (answering.length === 0) return;
    const nowMs = this.#port.now();
    const wasAway = nowMs - this.#lastAnswerMs > MAILBOX_TTL_MS - DAY_MS;
    if (Math.abs(nowMs - this.#lastAnswerMs) >= DAY_MS) this.#port.save(LAST_ANSWER_KEY, (this.#lastAnswerMs = nowMs));
    this.#askMs = isClosed ? (this.#askMs ?? nowMs + CLOSED_MS) : undefined;
    const isLeftBehind = nowMs >= (this.#askMs ?? Infinity);
    if (isLeftBehind) this.#askMs = Infinity;
    if (wasAway || isLeftBehind) this.#keyDistribution.askForSecrets();
    for (const keeper of answering)
      if (this.isWaiting(keeper) && !this.#isBackingOff(keeper, nowMs)) this.#post(keeper, keeping.includes(keeper));
  }

  #isBackingOff(keeper: PeerId, nowMs: number): boolean {
    const { refusals = 0, sinceMs = 0 } = this.#backoffs.get(keeper) ?? {};
    return refusals > 1 && nowMs >= sinceMs && nowMs < sinceMs + backoff(FIRST_BACKOFF_MS, refusals - 2, DAY_MS);
  }

  #send(keeper: PeerId, post: Post): void {
    this.#unanswered.set(keeper, (this.#unanswered.get(keeper) ?? 0) + 1);
    if (this.#unanswered.get(keeper) === 1) this.#saveUnanswered();
    this.#port.post(keeper, post);
  }

  #saveUnanswered(): void {
    this.#port.save(UNANSWERED_KEY, this.#unanswered.size === 0 ? undefined : [...this.#unanswered.keys()]);
  }

  /** Encrypts and posts the boxes that this keeper lacks. `hasStore`: it has a store for the current group key. */
  #post(keeper: PeerId, hasStore: boolean): void {
    const { ring, members } = this.#port;
    const queue = this.#keyDistribution.queue.map((one) => {
      const before = this.#keyDistribution.confirmedStoreAt(keeper) ?? new Map(one.shelves).get(keeper);
      const store = hasStore ? ring.storeAtKeeper(keeper)?.id : before;
      // Without a known store, nobody has asked this friend to be a keeper for the group.
      if (one.at.includes(keeper) || store === undefined) return one;
      for (const [to, bytes] of one.letters ?? [])
        if (members.mayRead(to)) this.#send(keeper, { to, bytes, shelf: store });
      const receivers = one.endedKey ? [[one.to!, one.endedKey] as const] : this.#keyDistribution.receivers(one.to);
      for (const [to, key] of receivers)
        for (const part of one.parts ?? []) {
          const bytes = sealBox(key, part, ring.sealedBoxTag);
          if (bytes !== undefined) this.#send(keeper, { to, bytes, shelf: store });
        }
      return { ...one, at: [...one.at, keeper] };
    });
    if (queue.some((one, i) => one !== this.#keyDistribution.queue[i])) this.#keyDistribution.saveQueue(queue);
  }
}
