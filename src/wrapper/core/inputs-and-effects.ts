/**
 * The inputs and effects of the gossip core. The type parameter `Body` is a rumor's content, which is opaque to the
 * core. Sans-I/O.
 */
import type { AgentEvent, Seen } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { OutboxSurvey } from '../../base/stems.ts';
import type { GossipConfig } from '../config.ts';
import type { Walk } from './held-rumors.ts';

/** `targets` are the peers that the user added, and `leeches` the peers that added the user (Urbit's words). */
export type PalsList = 'targets' | 'leeches';

/** `meet` and `part`: the user added or removed a peer. `near` and `away`: the peer added or removed the user. */
export type PalChange = 'meet' | 'part' | 'near' | 'away';

export type NeighborChange = 'up' | 'down';

/**
 * This node's role in the topic's overlay. A `member` hears anybody and tells anybody, and a `leaf` does only one of
 * the two. The overlay also treats a member that nobody can dial as a leaf.
 */
export type RequestedOverlayRole = 'member' | 'leaf';

/**
 * Identifies a timer that the state machine of `withGossip` sets. The field `of` says what the timer is for, and any
 * other field names the peer, list of pals or rumor that it concerns.
 */
export type Timer =
  /** `hear`, `pals` and `overlay` retry the watch of a peer, a list of pals or the overlay. */
  | { readonly of: 'hear'; readonly peer: PeerId }
  | { readonly of: 'pals'; readonly list: PalsList }
  | { readonly of: 'overlay' }
  /**
   * Ends the embargo of a rumor held for proxy passing: this node publishes it, unless another node has done so. If no
   * proxy has the rumor, the node looks for one again.
   */
  | { readonly of: 'embargo'; readonly id: RumorId }
  /** Sends a held rumor to a proxy, or publishes it. */
  | { readonly of: 'leave'; readonly id: RumorId };

/** The result of checking a rumor against its schema. */
export type Verdict =
  | { readonly type: 'valid' }
  /**
   * This version of the app has no schema for the rumor's mark, or does not know the rumor's format version (`kind`).
   * The rumor is set aside on disk for a later version (quarantined).
   */
  | { readonly type: 'unknown'; readonly what: 'kind' | 'mark' }
  | { readonly type: 'invalid'; readonly mark?: string; readonly reason: string; readonly error?: Error };

/** An input of the gossip core's state machine. */
export type Input<Body> =
  /** The first input after the agent starts or restarts. */
  | { readonly type: 'Started' }
  | { readonly type: 'PalChanged'; readonly change: PalChange; readonly peer: PeerId }
  /** The user blocked or unblocked somebody, or changed labels. */
  | { readonly type: 'TrustChanged' }
  | { readonly type: 'PalsRefused'; readonly list: PalsList; readonly reason: string }
  | { readonly type: 'PalsKicked'; readonly list: PalsList }
  | { readonly type: 'NeighborChanged'; readonly change: NeighborChange; readonly peer: PeerId }
  | { readonly type: 'OverlayRefused'; readonly reason: string }
  | { readonly type: 'OverlayKicked' }
  /** A peer wants to subscribe to this node's rumors, and the inner agent allows it. */
  | { readonly type: 'WatchAsked'; readonly peer: PeerId }
  /** The peer ended one of its subscriptions, or was lost. */
  | { readonly type: 'SubscriberLeft'; readonly peer: PeerId }
  /** The agent publishes a rumor. `hops` is an optional limit below that of the config. */
  | {
      readonly type: 'Published';
      readonly id: RumorId;
      readonly body: Body;
      readonly bytes: number;
      readonly hops?: number;
      /** With `passWaitMs`, the proxy to try first. */
      readonly preferred?: PeerId | undefined;
    }
  /** The inner agent's `onWatch` returned a rumor that is meant only for the new subscriber `to`. */
  | {
      readonly type: 'FirstAnswerGiven';
      readonly to: PeerId;
      readonly id: RumorId;
      readonly seen: Seen | undefined;
      readonly body: Body;
    }
  /** The gossip config is changed at run time. `change` has the new values, and the caller has already validated it. */
  | { readonly type: 'Configured'; readonly change: Partial<GossipConfig> }
  /**
   * A rumor was received from the peer `from`, and it is now the agent's turn to process it. `hops` is the number of
   * further links that the rumor may cross from this node.
   */
  | {
      readonly type: 'RumorHeard';
      readonly id: RumorId;
      readonly from: PeerId;
      readonly hops: number;
      readonly verdict: Verdict;
      readonly bytes: number;
      readonly body: Body;
      /** The agent has had it, as a proxy or as its author, perhaps in a version that could read it. */
      readonly had?: boolean;
      /** An earlier run has logged it without forwarding it, and so without its hops. */
      readonly wasWithheld?: boolean;
    }
  /** A peer asks this node to be the proxy for a rumor. */
  | {
      readonly type: 'RumorPoked';
      readonly preferred?: PeerId | undefined;
      readonly id: RumorId;
      readonly from: PeerId;
      readonly hops: number;
      readonly seen: Seen | undefined;
      readonly verdict: Verdict;
      readonly bytes: number;
      readonly body: Body;
    }
  /** The agent has received a rumor that this node holds for proxy passing. */
  | { readonly type: 'HeldDelivered'; readonly id: RumorId }
  /** A held rumor is the version of an item that has ended. */
  | { readonly type: 'HeldEnded'; readonly id: RumorId }
  /** `known` are the held rumors that the seen-set has. */
  | { readonly type: 'OutboxSurveyed'; readonly survey: OutboxSurvey; readonly known: readonly RumorId[] }
  /** The node closes, so the held rumors leave without their random delay. */
  | { readonly type: 'Closing' }
  /** The proxy accepted or refused the rumor. */
  | { readonly type: 'PassAnswered'; readonly id: RumorId; readonly peer: PeerId; readonly refused: boolean }
  /** The agent has received a quarantined rumor, so the saved copy can be deleted. */
  | { readonly type: 'QuarantineRead'; readonly id: RumorId }
  | { readonly type: 'WatchRefused'; readonly peer: PeerId; readonly reason: string }
  /** The peer ended this node's subscription. A lost link is not a kick: the host subscribes again by itself. */
  | { readonly type: 'Kicked'; readonly peer: PeerId; readonly reason: string }
  /**
   * A timer fired. If it ends the wait for a proxy to publish a rumor, `tellers` are the peers that sent or announced
   * that rumor meanwhile.
   */
  | { readonly type: 'TimerFired'; readonly timer: Timer; readonly tellers?: readonly PeerId[] };

/** An action that the caller of the gossip core must perform. */
export type GossipEffect<Body> =
  | { readonly type: 'WatchPals'; readonly list: PalsList }
  /** Joins the topic's HyParView overlay as a full member or as a leaf, replacing any previous role. */
  | { readonly type: 'WatchOverlay'; readonly role: RequestedOverlayRole }
  | { readonly type: 'LeaveOverlay' }
  | { readonly type: 'Watch'; readonly peer: PeerId }
  | { readonly type: 'Leave'; readonly peer: PeerId }
  | { readonly type: 'SetTimer'; readonly timer: Timer; readonly delayMs: number }
  /** Timers outlive the process and count against a limit, so useless ones are cancelled. */
  | { readonly type: 'CancelTimer'; readonly timer: Timer }
  /** Ends all of a peer's subscriptions to this node's rumors. */
  | { readonly type: 'Kick'; readonly peer: PeerId; readonly reason: string }
  /** Evaluates refused watches again: those of `peer`, or all. */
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
   * Configures the exchange. `maxHops` bounds the hops that received rumors have left. `isSilent`: nothing is sent.
   * `isDiscreet`: to hide authors, the peer that sent each rumor is not written to disk, and is erased from memory
   * within minutes. `isPublic`: anybody may subscribe.
   */
  | {
      readonly type: 'Relay';
      readonly maxHops: number;
      readonly isSilent: boolean;
      readonly isDiscreet: boolean;
      readonly isPublic: boolean;
    }
  /**
   * Sends a rumor to all subscribers. `from` is the peer that passed it here, or this node. `had`: the agent already
   * has it; otherwise `RumorHeard` follows. `isHidden`: it must be indistinguishable from a forwarded rumor.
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
  /** Sends a rumor to one proxy, as a poke. The reply is the input `PassAnswered`. */
  | { readonly type: 'Pass'; readonly id: RumorId; readonly to: PeerId; readonly hops: number; readonly body: Body }
  | {
      readonly type: 'SaveHeld';
      readonly id: RumorId;
      readonly hops: number;
      readonly successor: PeerId | undefined;
      readonly deadlineMs: number;
      readonly walk?: Walk;
      readonly delivered: boolean;
      readonly body: Body;
    }
  | { readonly type: 'ForgetHeld'; readonly id: RumorId }
  | {
      readonly type: 'Answer';
      readonly to: PeerId;
      readonly id: RumorId;
      readonly hops: number;
      readonly body: Body;
      /** It repeats no message, and is for this subscriber alone. */
      readonly isLastHop?: true;
    }
  /** Delivers a rumor to the inner agent, as an event of its own. */
  | { readonly type: 'Deliver'; readonly id: RumorId; readonly from: PeerId; readonly body: Body }
  /**
   * Saves a rumor whose mark or format version is unknown, for a later version of the app. `order` is a sequence number
   * among the rumors saved in this way.
   */
  | {
      readonly type: 'SaveQuarantined';
      readonly id: RumorId;
      readonly order: number;
      readonly from: PeerId;
      readonly body: Body;
      /** The rumor's hops are unknown, and it counts as one that had some left. */
      readonly mayHaveHops?: true;
    }
  | { readonly type: 'ForgetQuarantined'; readonly id: RumorId }
  /** Saves the config as it was chosen, even where this code forbids a value. */
  | { readonly type: 'SaveConfig'; readonly config: unknown }
  | { readonly type: 'ReportConfig'; readonly config: GossipConfig }
  /** Reports a publication. `passed`: it goes through a proxy first. `refused`: the pals that `tell` keeps out. */
  | {
      readonly type: 'ReportPublished';
      readonly id: RumorId;
      readonly hops: number;
      readonly body: Body;
      readonly passed: boolean;
      readonly refused: readonly PeerId[];
    }
  | { readonly type: 'Notice'; readonly event: AgentEvent };
