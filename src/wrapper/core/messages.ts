/**
 * The inputs and effects of the gossip core. Pure.
 * `Body` is a rumor's content. The core passes it along and never looks inside.
 */
import type { AgentEvent, Seen } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { GossipConfig } from '../config.ts';

/** Peers that we added, and peers that added us. */
export type PalsList = 'targets' | 'leeches';

/** `meet` and `part`: we added or removed a peer. `near` and `away`: it added or removed us. */
export type PalChange = 'meet' | 'part' | 'near' | 'away';

export type NeighborChange = 'up' | 'down';

/**
 * Our role in the topic's overlay. A `member` hears anybody and tells anybody, a `leaf` does one of the two.
 * The overlay also treats a member that nobody can dial as a leaf.
 */
export type RequestedOverlayRole = 'member' | 'leaf';

/** Timers, by their task. */
export type Timer =
  /** Watch a peer, our pals or the overlay again. */
  | { readonly of: 'hear'; readonly peer: PeerId }
  | { readonly of: 'pals'; readonly list: PalsList }
  | { readonly of: 'overlay' }
  /** Publish a held rumor, if nobody else has. */
  | { readonly of: 'embargo'; readonly id: RumorId }
  /** Send a held rumor to a proxy, or publish it. */
  | { readonly of: 'leave'; readonly id: RumorId };

/** The result of checking a rumor against its schema. */
export type Verdict =
  | { readonly type: 'valid' }
  /** This code knows no schema for its mark, or not even its kind. It is kept for later code. */
  | { readonly type: 'unknown'; readonly what: 'kind' | 'mark' }
  | { readonly type: 'invalid'; readonly reason: string; readonly error?: Error };

/** Something that happened. */
export type Input<Body> =
  /** The first event of a run. */
  | { readonly type: 'Started' }
  | { readonly type: 'PalChanged'; readonly change: PalChange; readonly peer: PeerId }
  /** Our user blocked or unblocked somebody, or changed labels. */
  | { readonly type: 'TrustChanged' }
  | { readonly type: 'PalsRefused'; readonly list: PalsList; readonly reason: string }
  | { readonly type: 'PalsKicked'; readonly list: PalsList }
  | { readonly type: 'NeighborChanged'; readonly change: NeighborChange; readonly peer: PeerId }
  | { readonly type: 'OverlayRefused'; readonly reason: string }
  | { readonly type: 'OverlayKicked' }
  /** A peer wants to subscribe to our rumors, and the inner agent allows it. */
  | { readonly type: 'WatchAsked'; readonly peer: PeerId }
  /** The peer ended one of its subscriptions, or was lost. */
  | { readonly type: 'SubscriberLeft'; readonly peer: PeerId }
  /** `hops`: a lower limit than the config's. */
  | {
      readonly type: 'Published';
      readonly id: RumorId;
      readonly body: Body;
      readonly bytes: number;
      readonly hops?: number;
    }
  /** The inner agent answers a new subscriber. */
  | {
      readonly type: 'FirstAnswerGiven';
      readonly to: PeerId;
      readonly id: RumorId;
      readonly seen: Seen | undefined;
      readonly body: Body;
    }
  /** `change` has passed `configChange`. */
  | { readonly type: 'Configured'; readonly change: Partial<GossipConfig> }
  /** The agent gets a rumor that came over a link. `hops`: how much further we may pass it on. */
  | {
      readonly type: 'RumorHeard';
      readonly id: RumorId;
      readonly from: PeerId;
      readonly hops: number;
      readonly verdict: Verdict;
      readonly bytes: number;
      readonly body: Body;
    }
  /** A peer asks us to pass a rumor on. */
  | {
      readonly type: 'RumorPoked';
      readonly id: RumorId;
      readonly from: PeerId;
      readonly hops: number;
      readonly seen: Seen | undefined;
      readonly verdict: Verdict;
      readonly bytes: number;
      readonly body: Body;
    }
  /** The agent got a rumor that we hold. */
  | { readonly type: 'HeldDelivered'; readonly id: RumorId }
  /** The proxy accepted or refused the rumor. */
  | { readonly type: 'PassAnswered'; readonly id: RumorId; readonly peer: PeerId; readonly refused: boolean }
  /** The agent got a rumor from quarantine. */
  | { readonly type: 'QuarantineRead'; readonly id: RumorId }
  | { readonly type: 'WatchRefused'; readonly peer: PeerId; readonly reason: string }
  /** The peer ended our subscription. A lost link is not a kick: the host watches again by itself. */
  | { readonly type: 'Kicked'; readonly peer: PeerId; readonly reason: string }
  /** `tellers`: for an embargo, the peers that sent or offered us the rumor meanwhile. */
  | { readonly type: 'TimerFired'; readonly timer: Timer; readonly tellers?: readonly PeerId[] };

/** Something the shell must now do. */
export type GossipEffect<Body> =
  | { readonly type: 'WatchPals'; readonly list: PalsList }
  /** Replaces an earlier role in the overlay. */
  | { readonly type: 'WatchOverlay'; readonly role: RequestedOverlayRole }
  | { readonly type: 'LeaveOverlay' }
  | { readonly type: 'Watch'; readonly peer: PeerId }
  | { readonly type: 'Leave'; readonly peer: PeerId }
  | { readonly type: 'SetTimer'; readonly timer: Timer; readonly delayMs: number }
  /** Timers outlive the process and count against a limit, so useless ones are cancelled. */
  | { readonly type: 'CancelTimer'; readonly timer: Timer }
  /** Ends all subscriptions of that peer. */
  | { readonly type: 'Kick'; readonly peer: PeerId; readonly reason: string }
  /** Looks again at watches that we refused: that peer's, or all. */
  | { readonly type: 'Reconsider'; readonly peer?: PeerId }
  /** Refuses the watch or the poke being served. */
  | { readonly type: 'Refuse'; readonly reason: string }
  | {
      readonly type: 'Remember';
      readonly id: RumorId;
      readonly hops: number;
      readonly delivered: boolean;
      readonly relayed: boolean;
    }
  /**
   * How the exchange relays. `maxHops`: for rumors of others. `isSilent`: nothing leaves. `isDiscreet`: it soon forgets
   * which peers told us of a rumor. `isPublic`: anybody may hear us.
   */
  | {
      readonly type: 'Relay';
      readonly maxHops: number;
      readonly isSilent: boolean;
      readonly isDiscreet: boolean;
      readonly isPublic: boolean;
    }
  /**
   * To all subscribers. `from`: the peer that passed it to us, or ourselves. `had`: the agent has it; otherwise
   * `RumorHeard` follows. `isHidden`: it has to look relayed.
   */
  | {
      readonly type: 'Publish';
      readonly id: RumorId;
      readonly hops: number;
      readonly body: Body;
      readonly from: PeerId;
      readonly had: boolean;
      readonly isHidden: boolean;
    }
  /** To one peer, as a poke. It comes back as `PassAnswered`. */
  | { readonly type: 'Pass'; readonly id: RumorId; readonly to: PeerId; readonly hops: number; readonly body: Body }
  | {
      readonly type: 'SaveHeld';
      readonly id: RumorId;
      readonly hops: number;
      readonly successor: PeerId | undefined;
      readonly deadlineMs: number;
      readonly delivered: boolean;
      readonly body: Body;
    }
  | { readonly type: 'ForgetHeld'; readonly id: RumorId }
  /** To the subscriber being served. */
  | { readonly type: 'Answer'; readonly id: RumorId; readonly hops: number; readonly body: Body }
  /** To the inner agent, as an event of its own. */
  | { readonly type: 'Deliver'; readonly id: RumorId; readonly from: PeerId; readonly body: Body }
  /** `order` rises from entry to entry. */
  | {
      readonly type: 'SaveQuarantined';
      readonly id: RumorId;
      readonly order: number;
      readonly from: PeerId;
      readonly body: Body;
    }
  | { readonly type: 'ForgetQuarantined'; readonly id: RumorId }
  /** The config as chosen, even where this code forbids it. */
  | { readonly type: 'SaveConfig'; readonly config: unknown }
  | { readonly type: 'ReportConfig'; readonly config: GossipConfig }
  /** `passed`: it goes through a proxy first. `refused`: pals that want to hear us and may not. */
  | {
      readonly type: 'ReportPublished';
      readonly id: RumorId;
      readonly hops: number;
      readonly body: Body;
      readonly passed: boolean;
      readonly refused: readonly PeerId[];
    }
  | { readonly type: 'Notice'; readonly event: AgentEvent };
