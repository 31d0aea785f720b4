/** The option `wait` of `pals.redeem` and `node.accept`: saves a link, and retries it until its inviter is online. */
import { nextTurn } from '#platform';
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { NodeEvents } from '../../network/peers/node-events.ts';
import type { MailboxRedemption, RedemptionEnd } from '../../base/mailbox-redemption.ts';
import { isDeviceLink, parseInvite, type Invite } from '../../pals/invite-link.ts';
import { tokenHash } from '../../pals/invite-table.ts';
import type { Store } from '../../store/store.ts';

const KEY = 'waiting-invites';
const REDEEMED_KEY = 'redeemed-invites';
/** Our choice. */
const MAX_WAITING = 16;
/** The newest redeemed links that the node recognises (our choice). */
const MAX_REDEEMED = 64;
/** A pause is a tenth of the time waited so far, within these bounds (our choice). */
const [MIN_PAUSE_MS, MAX_PAUSE_MS] = [1_000, 30_000];

export interface WaitingInvite {
  readonly link: string;
  readonly group?: object;
}

type Attempt = (invite: WaitingInvite, signal: AbortSignal) => Promise<unknown>;

export interface SavedWait {
  readonly invite: WaitingInvite;
  readonly inviter: PeerId;
}

interface Wait extends SavedWait {
  /** A personal link waits for a keeper instead. */
  readonly isPersonal: boolean;
  readonly callers: ((error?: HearsayError) => void)[];
  /** Aborted when the user gives the wait up. */
  readonly abandonment: AbortController;
  /** Ends the current pause. */
  wake(): void;
  byMailbox?: MailboxRedemption | undefined;
}

export class WaitingInvites {
  /** Set with the option `outbox`. `settle` gets the inviter's refusal, or nothing once the two are mutuals. */
  redeemByMailbox: ((invite: Invite, settle: (error?: Error) => void) => MailboxRedemption | undefined) | undefined;
  /** Called when a peer enters or leaves {@link inviters}. */
  inviterChanged: (inviter: PeerId) => void = () => undefined;
  /** Set under `tabNode`. It sees each call of {@link wait} first, and may throw to refuse it. */
  admit: ((wait: SavedWait) => void) | undefined;
  /** By the error that {@link release} gave a caller. The error does not carry the link, which is a secret. */
  readonly interrupted: WeakMap<Error, SavedWait> = new WeakMap();
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #events: NodeEvents;
  readonly #attempt: Attempt;
  /** By the hash of the token, since one invite has many spellings. */
  readonly #waits = new Map<string, Wait>();
  /** The keys of the links that have made friends, oldest first. */
  #redeemed: readonly string[] = [];
  /** The inviter of each call of {@link during} that is running. */
  readonly #attempted = new Map<AbortController, PeerId>();
  /** The first outcome of each wait since {@link holdOutcomes}. */
  #held: Map<Wait, HearsayError | undefined> | undefined;
  #isReleased = false;
  #isClosed = false;

  constructor(store: Store, clock: Clock, events: NodeEvents, attempt: Attempt) {
    [this.#store, this.#clock, this.#events, this.#attempt] = [store, clock, events, attempt];
    events.stream.subscribe((event) => {
      for (const wait of this.#waits.values())
        if (wait.isPersonal ? event.type === 'bootstrapped' : event.type === 'link-up' && wait.inviter === event.peer)
          wait.wake();
    });
  }

  get links(): readonly string[] {
    return Array.from(this.#waits.values(), ({ invite }) => invite.link);
  }

  /** The peers whose friendship the user has asked for by an invite that is still open. */
  get inviters(): readonly PeerId[] {
    const waits = [...this.#waits.values()].filter(({ invite }) => invite.group === undefined);
    return [...waits.map(({ inviter }) => inviter), ...this.#attempted.values()];
  }

  async during(link: string, attempt: (signal?: AbortSignal) => Promise<PeerId>): Promise<PeerId> {
    const inviter = inviterOf(link);
    if (inviter === undefined) return attempt();
    const abandonment = new AbortController();
    this.#attempted.set(abandonment, inviter);
    this.inviterChanged(inviter);
    try {
      await attempt(abandonment.signal);
      this.#noteRedeemed(keyOf({ link }));
      return inviter;
    } finally {
      this.#attempted.delete(abandonment);
      if (!this.#isClosed) this.inviterChanged(inviter);
    }
  }

  redeemedAt(link: string): PeerId | undefined {
    const inviter = inviterOf(link);
    return inviter !== undefined && this.#redeemed.includes(keyOf({ link })) ? inviter : undefined;
  }

  async resume(): Promise<void> {
    const [invites, redeemed] = await Promise.all([savedInvites(this.#store), this.#store.readMeta(REDEEMED_KEY)]);
    this.#redeemed = (dataIn(redeemed) ?? []) as string[];
    for (const invite of invites)
      try {
        this.#add(invite);
      } catch {
        // A later release has saved a link that this one cannot read.
      }
    // Only now, since the end of one wait saves the list of the others.
    for (const [key, wait] of this.#waits)
      if (wait.byMailbox?.isDropped === true) this.#end(key, 'dropped');
      else void this.#retry(key, wait);
  }

  /** @throws HearsayError `HEARSAY_OVERLOADED`, `HEARSAY_CLOSED`, and an attempt's error that waiting cannot cure */
  async wait(invite: WaitingInvite): Promise<PeerId> {
    if (this.#isClosed) throw stillWaiting();
    this.admit?.({ invite, inviter: parseInvite(invite.link, 0).inviter });
    const wait = this.#waits.get(keyOf(invite)) ?? this.#start(invite);
    this.#save();
    wait.wake();
    if (this.#isReleased) throw this.#interrupt(wait);
    await new Promise<void>((resolve, reject) => wait.callers.push((error) => (error ? reject(error) : resolve())));
    return wait.inviter;
  }

  /** @returns `undefined` unless the node was waiting with this link */
  cancel(link: string): Promise<void> | undefined {
    if (this.#waits.size === 0 || isDeviceLink(link)) return undefined;
    const keys = [keyOf({ link }), keyOf({ link, group: true })].filter((key) => this.#waits.has(key));
    return this.#abandon(keys, 'failed', '`uninvite` has ended the wait for the inviter.');
  }

  /** Ends the waits for this device's friendship, and the requests that have yet to leave: they would add it again. */
  dropped(inviter: PeerId): Promise<void> | undefined {
    const keys = [...this.#waits].flatMap(([key, wait]) => (wait.inviter === inviter && !wait.invite.group ? key : []));
    const message = 'The inviter was dropped, which has ended the wait.';
    for (const [abandonment, peer] of this.#attempted)
      if (peer === inviter) abandonment.abort(new HearsayError('HEARSAY_CLOSED', { field: 'link', message }));
    return this.#abandon(keys, 'dropped', message);
  }

  /** Keeps the waits open until {@link giveOutcomes}, so that calls which are on their way can still join them. */
  holdOutcomes(): void {
    this.#held = new Map();
  }

  giveOutcomes(): void {
    const held = this.#held;
    this.#held = undefined;
    held?.forEach((error, wait) => this.#settle(keyOf(wait.invite), wait, error));
  }

  /** Rejects the callers from now on, as a node does that is about to close. The links stay saved. */
  release(): void {
    this.#isReleased = true;
    for (const wait of this.#waits.values()) for (const caller of wait.callers.splice(0)) caller(this.#interrupt(wait));
  }

  close(): void {
    this.#isClosed = true;
    this.release();
    for (const wait of this.#waits.values()) wait.wake();
  }

  #interrupt({ invite, inviter }: Wait): HearsayError {
    const error = stillWaiting();
    this.interrupted.set(error, { invite, inviter });
    return error;
  }

  #start(invite: WaitingInvite): Wait {
    const wait = this.#add(invite);
    void this.#retry(keyOf(invite), wait);
    return wait;
  }

  #add(invite: WaitingInvite): Wait {
    if (this.#waits.size === MAX_WAITING) {
      const message = `${MAX_WAITING} invites are waiting already. End one with \`pals.uninvite(link)\`.`;
      throw new HearsayError('HEARSAY_OVERLOADED', { field: 'link', message });
    }
    const parsed = parseInvite(invite.link, 0);
    const { inviter, isPersonal = false, hasPurpose } = parsed;
    const wait: Wait = { invite, inviter, isPersonal, callers: [], abandonment: new AbortController(), wake() {} };
    const key = keyOf(invite);
    this.#waits.set(key, wait);
    this.inviterChanged(inviter);
    if (invite.group === undefined && hasPurpose === undefined)
      wait.byMailbox = this.redeemByMailbox?.(parsed, (error) =>
        this.#settle(key, wait, error as HearsayError | undefined),
      );
    return wait;
  }

  async #retry(key: string, wait: Wait): Promise<void> {
    const isOver = (): boolean => this.#isClosed || this.#waits.get(key) !== wait;
    const { signal } = wait.abandonment;
    for (let waitedMs = 0; !isOver();) {
      const error = await this.#attempt(wait.invite, signal).then(
        () => undefined,
        (thrown: HearsayError) => thrown,
      );
      if (signal.aborted && error === undefined && !this.#waits.has(key))
        this.#events.emit({ type: 'invite-not-cancelled', peer: wait.inviter });
      if (isOver()) return;
      // Only the inviter's clock decides on a redemption in its mailbox. A refusal has its reason as `value`.
      const hasExpiredHere = error?.code === 'HEARSAY_INVITE_EXPIRED' && error.value !== 'invite-expired';
      if (hasExpiredHere && wait.byMailbox?.isPosted() === true) return;
      if (error?.code !== 'HEARSAY_UNREACHABLE' && error?.code !== 'HEARSAY_TIMEOUT')
        return this.#settle(key, wait, error);
      const pauseMs = Math.min(Math.max(waitedMs / 10, MIN_PAUSE_MS), MAX_PAUSE_MS);
      waitedMs += pauseMs;
      await new Promise<void>((resolve) => {
        const cancel = this.#clock.after(pauseMs, resolve);
        wait.wake = () => (cancel(), resolve());
      });
    }
  }

  #settle(key: string, wait: Wait, error: HearsayError | undefined): void {
    if (this.#isClosed || this.#waits.get(key) !== wait) return;
    if (this.#held !== undefined) {
      if (!this.#held.has(wait)) this.#held.set(wait, error);
      return;
    }
    // In a later turn, so that the caller of `createNode` can subscribe first.
    if (error !== undefined) nextTurn(() => this.#events.emit({ type: 'invite-failed', peer: wait.inviter, error }));
    this.#end(key, error === undefined ? 'accepted' : 'failed', error);
  }

  #abandon(keys: readonly string[], how: RedemptionEnd, message: string): Promise<void> | undefined {
    for (const key of keys) {
      this.#waits.get(key)?.abandonment.abort();
      this.#end(key, how, new HearsayError('HEARSAY_CLOSED', { field: 'link', message }));
    }
    return keys.length === 0 ? undefined : this.#store.flush();
  }

  #end(key: string, how: RedemptionEnd, error?: HearsayError): void {
    const wait = this.#waits.get(key);
    if (wait === undefined) return;
    this.#waits.delete(key);
    this.#save();
    wait.wake();
    if (how === 'accepted' && wait.invite.group === undefined) this.#noteRedeemed(key);
    wait.byMailbox?.end(how);
    this.inviterChanged(wait.inviter);
    for (const caller of wait.callers) caller(error);
  }

  #noteRedeemed(key: string): void {
    if (this.#isClosed || this.#redeemed.includes(key)) return;
    this.#redeemed = [...this.#redeemed, key].slice(-MAX_REDEEMED);
    this.#store.writeMeta(REDEEMED_KEY, encodePayload(this.#redeemed));
  }

  #save(): void {
    const invites = Array.from(this.#waits.values(), ({ invite }) => invite);
    this.#store.writeMeta(KEY, invites.length === 0 ? new Uint8Array() : encodePayload(invites, Infinity));
  }
}

export async function savedInvites(store: Store): Promise<readonly WaitingInvite[]> {
  const saved = dataIn(await store.readMeta(KEY));
  return Array.isArray(saved) ? (saved as WaitingInvite[]) : [];
}

/** The attempt itself explains a bad link. */
function inviterOf(link: string): PeerId | undefined {
  try {
    return parseInvite(link, 0).inviter;
  } catch {
    return undefined;
  }
}

function keyOf({ link, group }: { readonly link: string; readonly group?: unknown }): string {
  return `${tokenHash(parseInvite(link, 0).token)} ${group === undefined ? 'pal' : 'group'}`;
}

function stillWaiting(): HearsayError {
  const message = 'The node has closed. It goes on waiting for the inviter at its next start.';
  return new HearsayError('HEARSAY_CLOSED', { field: 'wait', message });
}
