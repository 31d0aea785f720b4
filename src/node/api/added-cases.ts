/** The errors, events and reasons that `hearsay` adds to the core's unions, as added-members.ts adds members. */
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';

declare module '../../base/added-cases.ts' {
  interface AddedCases {
    readonly errorCode: ExtensionErrorCode;
    readonly eventName: ExtensionEventName;
    readonly lossCode: ExtensionLossCode;
    readonly whyNot: ExtensionWhyNot;
    readonly nodeEvent: ExtensionNodeEvent;
  }
}

/** The values of {@link ErrorCode} that only extensions use. @beta */
export type ExtensionErrorCode = 'HEARSAY_BAD_BACKUP' | 'HEARSAY_GROUP_EXISTS' | 'HEARSAY_NOT_A_MEMBER';

/** The names on `app.events$` that only extensions emit. @beta */
export type ExtensionEventName =
  | 'audience-changed'
  | 'call-failed'
  | 'call-rejected'
  | 'complete'
  | 'device-removed'
  | 'diverged'
  | 'duplicate-id'
  | 'forgotten'
  | 'incomplete'
  | 'json-in-string'
  | 'many-held'
  | 'migration-failed'
  | 'nearly-full'
  | 'no-proxy'
  | 'not-sent'
  | 'outdated'
  | 'reset'
  | 'revoked'
  | 'slow-replay'
  | 'snapshot-failed'
  | 'state-replaced'
  | 'trust-not-shared'
  | 'unknown-path'
  | 'unrecovered'
  | 'unstable-schema';

/** The values of {@link LossCode} that only extensions use. @beta */
export type ExtensionLossCode =
  | 'item-quota'
  | 'tombstones'
  | 'signers'
  | 'former-strangers'
  | 'unconfirmed-clock'
  | 'hidden-replies'
  | 'reply-routes'
  | 'expired-replies'
  | 'replies-for-new-device'
  | 'replies-of-lost-device'
  | 'outboxes'
  | 'stranger-secrets'
  | 'backup-records'
  | 'notifications'
  | 'muted-devices'
  | 'left-outbox'
  | 'not-at-relay'
  | 'device-removed'
  | 'unblocked'
  | 'reply-room'
  | 'reply-key';

/**
 * The values of {@link WhyNot} that only extensions use.
 *
 * In the state `away`, with the option `outbox`:
 * - `at-keeper`: the message waits for the peer at the relay.
 * - `no-outbox`: it is there, but the peer has not shown that it uses the option with a relay of this node.
 * - `gathering`: it is a forward, which waits up to 15 minutes for others before it goes to the relay.
 * - `keeper-away`: no relay has taken it yet.
 * - `keeper-full`: the relay has no room for it.
 * - `keeper-outdated`: the relay serves no outboxes.
 * @beta
 */
export type ExtensionWhyNot =
  'at-keeper' | 'no-outbox' | 'gathering' | 'keeper-away' | 'keeper-full' | 'keeper-outdated';

/** The cases of {@link NodeEvent} that only extensions emit. @beta */
export type ExtensionNodeEvent =
  /** A signed list has named this pal as a removed device, so the node has dropped it for the devices in `by`. */
  | { readonly type: 'pal-replaced'; readonly peer: PeerId; readonly by: readonly PeerId[] }
  /** The user has added a device that its owner has removed. That person's present devices, in `by`, were not added. */
  | { readonly type: 'pal-obsolete'; readonly peer: PeerId; readonly by: readonly PeerId[] }
  /** The user has dropped a friend who never answered this device, so withdrawals may not pass between the two. */
  | { readonly type: 'pal-unaware'; readonly peer: PeerId }
  /**
   * A peer of the option `keepers` does not store for this node (`forbidden`), has no room for it (`full`), or
   * serves no outboxes (`no-outboxes`).
   */
  | { readonly type: 'keeper-refused'; readonly peer: PeerId; readonly reason: 'forbidden' | 'full' | 'no-outboxes' }
  /**
   * The outbox has given up messages that friends may not have read: the oldest, for the user's `quota` at all relays
   * or the app's `size` limit, or those that reached their `age` before any relay had them.
   */
  | {
      readonly type: 'outbox-trimmed';
      readonly agent: string | undefined;
      readonly reason: 'quota' | 'size' | 'age';
      readonly count: number;
    }
  /** A waiting invite names none of `keepers`. Unless its maker has moved since, both must be online together. */
  | { readonly type: 'invite-elsewhere'; readonly peer: PeerId }
  /** The node could not open its control socket, so the `hearsay` command cannot reach it. */
  | { readonly type: 'no-commands'; readonly error: HearsayError };
