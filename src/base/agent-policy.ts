/** What a wrapper must enforce: the user's trust settings, and the node's limits. Types only. */
import type { AgentEvent } from './agent-reports.ts';
import type { RestoreKind } from './backup-records.ts';
import type { PeerId } from './ids.ts';
import type { Registers } from './trust-settings-crdt.ts';

/**
 * The user's trust settings: blocked peers, labels for friends, and gossip config. A block or a label applies to all
 * devices of the person concerned.
 * @category Advanced
 */
export interface Trust {
  /** Whether the peer is a device of a blocked person. */
  isBlocked(peer: PeerId): boolean;
  /** @internal */
  listed?(list: 'targets' | 'leeches' | 'blocked' | 'forgotten'): readonly PeerId[] | undefined;
  /** @internal Whether the user or a friend has removed this device of theirs. */
  isRemoved?(peer: PeerId): boolean;
  /** @internal The user's devices that this one has removed with `revoke`, once for each such call. */
  revoked?(): readonly PeerId[];
  /** @internal Whether the user has removed this very device, and nobody has added it since. */
  isCutOff?(): boolean;
  /** @internal The present devices of the friend who has removed this one. */
  successorsOf?(peer: PeerId): readonly PeerId[] | undefined;
  /** @internal Set on a device from a backup. */
  restore?(): RestoreKind | undefined;
  /** @internal Whether this trust may be as old as a backup. The user's apps are then offline. */
  isUnconfirmed?(): boolean;
  /** @internal When the user last unblocked this device, or else anybody, in ms. It rises with each unblock. */
  unblocked?(peer?: PeerId): number | undefined;
  /** @internal Whether this peer has added another of the user's devices, and has not told this one otherwise. */
  hasAddedUser?(peer: PeerId): boolean;
  /**
   * @internal Whether a peer for whom something waits is a former friend who knows only the user's earlier devices.
   * Under `anybody` in the app's config it may be a stranger, and so is not.
   */
  isUnaware?(peer: PeerId, config: unknown): boolean;
  /** @internal Whether the peer is blocked with `forget`. */
  isForgotten?(peer: PeerId): boolean;
  /** Whether the peer has the label. The user's own devices have every label. */
  hasLabel(peer: PeerId, label: string): boolean;
  /**
   * The id of the person who owns the device `peer`, which is the id of that person's first device. Known only for the
   * devices of the user and of friends.
   */
  personOf?(peer: PeerId): PeerId | undefined;
  /**
   * The gossip options, such as the hop limit, that the user has set for `agent` on any of their devices. Each value
   * comes with a version vector, so that changes from different devices can be merged.
   */
  choicesOf?(agent: string): Registers | undefined;
  /**
   * Warnings that another of the user's devices lacks or ignores the user's blocked peers or gossip config, and so may
   * trust more people than this device does.
   */
  warnings?(): readonly AgentEvent[];
}

/**
 * The node's limits that a wrapper must enforce. Quarantined rumors are of an unknown kind and wait for an upgrade of
 * the app. Held rumors were sent to a proxy (proxy passing), and stay saved in case the proxy does not publish them.
 * @category Advanced
 */
export interface AgentLimits {
  /** @internal */
  readonly maxSavedBytes?: number;
  /** @internal */
  readonly maxLogBytes?: number;
  /** @internal */
  readonly maxUnread?: number;
  /** @internal */
  readonly maxUnreadBytes?: number;
  /** @internal */
  readonly handlerTimeoutMs?: number;
  /** @internal */
  readonly maxQueuedEvents?: number;
  /** As {@link Limits.maxPayloadBytes}. */
  readonly maxPayloadBytes: number;
  /** As {@link Limits.maxQueuedBytes}. */
  readonly maxQueuedBytes: number;
  /** The number of quarantined rumors. `maxQuarantinedBytes` bounds their size. */
  readonly maxQuarantined: number;
  readonly maxQuarantinedBytes: number;
  /** The number of held rumors. `maxHeldBytes` bounds their size. */
  readonly maxHeld: number;
  readonly maxHeldBytes: number;
}
