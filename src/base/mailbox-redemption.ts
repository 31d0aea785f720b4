/** How a waiting invite is also redeemed through its inviter's mailbox. Types only. */

/** `dropped`: the inviter is no target any more, or is being dropped by the caller. */
export type RedemptionEnd = 'accepted' | 'failed' | 'dropped';

/** The attempt to redeem an invite through its inviter's mailbox, beside the attempts over a link. */
export interface MailboxRedemption {
  /** Whether the inviter may have accepted already, so that the link's expiry no longer counts. */
  isPosted(): boolean;
  /** The inviter was added for this invite at an earlier start, and has been dropped since. */
  readonly isDropped: boolean;
  end(how: RedemptionEnd): void;
}
