/**
 * The guest's side of an invite that is redeemed through the inviter's mailbox. As on a link, the guest adds the
 * inviter first, and drops it again after a refusal. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Invite } from '../../../pals/invite-link.ts';
import { tokenHash } from '../../../pals/invite-table.ts';
import { refusalError } from '../../../pals/invites.ts';
import { parseAddress } from '../../../transport/address/address.ts';
import { isRelayAddress, pathSuffixIn } from '../../../transport/address/url-paths.ts';
import type { Audiences } from '../apps/audiences.ts';
import type { Contacts } from '../core/contacts.ts';
import { DAY_MS, RUMOR_LIFE_MS } from '../core/read-position.ts';
import type { RedemptionAnswer } from '../format/introduction.ts';
import type { OutboxPort } from '../outbox-port.ts';
import type { MailboxRedemption, RedemptionEnd } from '../../../base/mailbox-redemption.ts';
import type { Rings } from '../push/rings.ts';

export interface RedemptionsPort extends Pick<
  OutboxPort,
  'our' | 'addresses' | 'clock' | 'events' | 'host' | 'meet' | 'part'
> {
  readonly contacts: Contacts;
  readonly audiences: Audiences;
  readonly rings: Rings;
  /** `false` if no relay serves outboxes, so that no answer can come. */
  mayBeServed(): boolean;
}

interface Waiting {
  readonly inviter: PeerId;
  readonly token: Uint8Array;
  readonly hash: string;
  readonly expiresMs: number;
  readonly hasCommonRelay: boolean;
  /** The inviter was no target before. An attempt over a link may add it meanwhile. */
  readonly isNew: boolean;
  readonly settle: Parameters<Redemptions['begin']>[1];
  isAccepted: boolean;
  end?: RedemptionEnd;
}

export class Redemptions {
  readonly #port: RedemptionsPort;
  /** The node waits for at most 16 invites. */
  readonly #waiting = new Set<Waiting>();

  constructor(port: RedemptionsPort) {
    this.#port = port;
  }

  get inviters(): readonly PeerId[] {
    return [...this.#waiting].filter((one) => this.#isAdded(one)).map(({ inviter }) => inviter);
  }

  get hasUnposted(): boolean {
    return [...this.#waiting].some((one) => !this.#isAdded(one) || this.#port.contacts.of(one.inviter).isDue);
  }

  /** The saved contact answers before the node has resumed its waits. */
  isInviter(peer: PeerId): boolean {
    return this.#port.contacts.of(peer).redeemed.length > 0 || this.#isAwaited(peer);
  }

  /**
   * @param settle gets the inviter's refusal, or nothing once the two are mutuals
   * @returns `undefined` for the user's own link, and for one that had expired before its first use
   */
  begin(
    { inviter, token, expiresMs, addresses }: Invite,
    settle: (error?: Error) => void,
  ): MailboxRedemption | undefined {
    const isNew = !this.#port.audiences.isTarget(inviter);
    const relays = addresses.filter(isRelayAddress).map((address) => address.slice(0, -pathSuffixIn(address).length));
    const hasCommonRelay = this.#port.addresses.some((own) => relays.includes(parseAddress(own).url));
    const hash = tokenHash(token);
    const waiting: Waiting = { inviter, token, hash, expiresMs, hasCommonRelay, isNew, settle, isAccepted: false };
    if (inviter === this.#port.our || (expiresMs <= this.#port.clock.now() && !this.#isAdded(waiting)))
      return undefined;
    this.#waiting.add(waiting);
    // Only a warning, since the inviter may have moved, or may know an own relay by another URL.
    if (relays.length > 0 && !hasCommonRelay) this.#port.events.emit({ type: 'invite-elsewhere', peer: inviter });
    this.#port.host.palChanged(inviter);
    if (!this.#isAdded(waiting)) void this.#addInviter(waiting);
    return {
      isPosted: () => this.#isAdded(waiting) && this.#port.mayBeServed(),
      isDropped: isNew && this.#isAdded(waiting),
      end: (how) => this.#end(waiting, how),
    };
  }

  tokensFor(inviter: PeerId): readonly Uint8Array[] {
    const open = [...this.#waiting].filter((one) => one.inviter === inviter && !one.isAccepted && this.#isAdded(one));
    return open.map(({ token }) => token);
  }

  answered(inviter: PeerId, answers: readonly RedemptionAnswer[]): void {
    for (const waiting of [...this.#waiting].filter((one) => one.inviter === inviter)) {
      const refused = answers.find(({ hash }) => hash === waiting.hash)?.refused;
      if (refused === null) waiting.isAccepted = true;
      else if (refused !== undefined) waiting.settle(refusalError(refused));
    }
  }

  /** The inviter's `hey` stands for an answer that was lost, unless the two were friends before. */
  review(): void {
    for (const waiting of [...this.#waiting]) {
      const { inviter, isAccepted, settle } = waiting;
      const isAnswered = isAccepted || (this.#isAdded(waiting) && this.#port.contacts.of(inviter).isProvisional);
      if (isAnswered && this.#port.audiences.isMutual(inviter)) settle();
    }
  }

  /**
   * Ends the waits for inviters who have not shown up at the own relays, and would refuse by now. Call it only while
   * a mailbox is followed.
   * @param hasAllMail `false` if the answer may wait at a relay that is away
   * @returns when to call it again
   */
  expire(hasAllMail: boolean): number {
    const { clock } = this.#port;
    const unanswered = [...this.#waiting].filter((one) => !this.#mayBeAnswered(one));
    const endOf = ({ expiresMs }: Waiting): number => expiresMs + (hasAllMail ? DAY_MS : RUMOR_LIFE_MS);
    for (const waiting of unanswered) if (endOf(waiting) <= clock.now()) waiting.settle(refusalError('invite-expired'));
    return Math.min(...unanswered.map(endOf).filter((endMs) => endMs > clock.now()));
  }

  /** An inviter at a common relay may have accepted, and repeats an answer that the relay has lost. */
  #mayBeAnswered({ inviter, isAccepted, hasCommonRelay }: Waiting): boolean {
    const { contacts } = this.#port;
    return isAccepted || hasCommonRelay || contacts.of(inviter).hadCommonRelay === true || contacts.isReader(inviter);
  }

  /** At once, and whether a relay is there or not, since the outbox takes messages only for a target. */
  async #addInviter(waiting: Waiting): Promise<void> {
    const { contacts, host } = this.#port;
    const { inviter, hash, isNew } = waiting;
    try {
      await this.#port.meet(inviter);
    } catch (error) {
      return waiting.settle(error as Error);
    }
    const { redeemed, isProvisional } = contacts.of(inviter);
    contacts.update(inviter, {
      redeemed: [...redeemed, hash],
      isProvisional: isProvisional || isNew,
      hadCommonRelay: waiting.hasCommonRelay,
      isDue: true,
    });
    if (waiting.end === undefined || waiting.end === 'accepted') this.#port.rings.afterIntroduction(inviter);
    if (waiting.end === undefined) host.palChanged(inviter);
    else this.#end(waiting, waiting.end);
  }

  #isAwaited(peer: PeerId): boolean {
    return [...this.#waiting].some(({ inviter }) => inviter === peer);
  }

  /** Whether the inviter was added for this token, so that introductions carry it. */
  #isAdded({ inviter, hash }: Waiting): boolean {
    return this.#port.contacts.of(inviter).redeemed.includes(hash);
  }

  #end(waiting: Waiting, how: RedemptionEnd): void {
    const { contacts, audiences } = this.#port;
    const { inviter, hash } = waiting;
    const hasFailed = how !== 'accepted';
    waiting.end = how;
    this.#waiting.delete(waiting);
    if (!this.#isAdded(waiting)) return this.#port.host.palChanged(inviter);
    const contact = contacts.of(inviter);
    const redeemed = contact.redeemed.filter((other) => other !== hash);
    const isProvisional = contact.isProvisional && hasFailed;
    const isLast = redeemed.length === 0 && !this.#isAwaited(inviter);
    // A new introduction replaces the one with the token, in case that still waits.
    contacts.update(inviter, {
      redeemed,
      isProvisional: isProvisional && !isLast,
      isDue: hasFailed || contact.isDue,
    });
    // The node reports a failed disk.
    if (how === 'failed' && isProvisional && isLast && !audiences.isMutual(inviter))
      this.#port.part(inviter).catch(() => undefined);
    this.#port.host.palChanged(inviter);
  }
}
