/** What the parts of a room need of their run. Types only. */
import type { Bowl, Effect, Effects } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { GossipCore } from '../core/gossip-core.ts';
import type { Input } from '../core/inputs-and-effects.ts';
import type { Body, ShownData } from '../rumor/decode-body.ts';

/** As much of a `GossipRun` as a room needs. */
export interface RoomOwner {
  readonly core: Pick<GossipCore<Body>, 'config' | 'mayHear' | 'mayTell' | 'subscribers'>;
  step(input: Input<Body>, bowl: Bowl): readonly Effect[];
  /** Applies the option `accept`. */
  accepts(id: RumorId, shown: ShownData, bowl: Bowl): boolean;
  personOf(device: PeerId, trust: Bowl['trust']): PeerId | undefined;
  /** Hands a message to the app. @param own gives the effects that are committed with its delivery */
  deliver(id: RumorId, shown: ShownData, hops: number, bowl: Bowl, own: () => readonly Effect[]): Effects;
}

export interface RoomPort {
  readonly run: RoomOwner;
  /** Whether both `hear` and `tell` admit the peer. */
  admits(peer: PeerId): boolean;
  /** Whether this node reaches nobody, and so cannot know who is here. */
  isOffline(): boolean;
  /** The ms since the run began. It never goes back. */
  now(): number;
  /** Asks for a review at that time, or behind the queued events if it has passed. */
  reviewAt(dueMs: number): void;
}

/** The other members of a room, as those who write to one of them see it. */
export interface Directory {
  isHere(peer: PeerId): boolean;
  /** Lets the node dial the member, if it is here. */
  introduce(peer: PeerId): void;
}
