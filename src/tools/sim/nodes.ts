/** The nodes of a simulated network, and the codes of their inputs in the trace. Pure. */
import type { PeerId } from '../../base/ids.ts';
import type { OverlayContact, OverlayInput, OverlayMessage } from '../../network/hyparview/messages.ts';

/** Nodes are numbered from 0, in the order they were added. */
export type NodeIndex = number;

/** Decides what a node does. Honest nodes run the overlay core; scenarios can add others. */
export interface Actor {
  input(input: OverlayInput): void;
  /** The time set with {@link SimulatedNetwork.wake} has come. */
  wake(): void;
  readonly neighbors: readonly PeerId[];
}

export interface SimulatedNode {
  readonly index: NodeIndex;
  readonly contact: OverlayContact;
  actor: Actor;
  alive: boolean;
  /** Its part of a network that is cut. */
  side: number;
  /** By node: when the last message sent to it arrives. Has an entry for each link that is open at this end. */
  readonly openLinks: Map<NodeIndex, number>;
}

/** For the trace. */
export const INPUT_CODES: Readonly<Record<OverlayInput['type'] | OverlayMessage['type'], number>> = {
  Started: 1,
  RecordChanged: 2,
  JoinRequested: 3,
  ProbeRequested: 4,
  MessageReceived: 5,
  TimerFired: 6,
  LinkLost: 7,
  ConnectFailed: 8,
  LeaveRequested: 9,
  Dismissed: 18,
  SilenceNoticed: 19,
  Join: 10,
  JoinReply: 11,
  ForwardJoin: 12,
  Neighbor: 13,
  NeighborReply: 14,
  Disconnect: 15,
  Shuffle: 16,
  ShuffleReply: 17,
};

/** A node without an actor. */
export function newNode(index: NodeIndex): SimulatedNode {
  return {
    index,
    contact: { peer: peerIdOf(index), record: undefined },
    actor: IDLE,
    alive: true,
    side: 0,
    openLinks: new Map(),
  };
}

const IDLE: Actor = { input: () => undefined, wake: () => undefined, neighbors: [] };

/** Fast to compare: the digits that differ come first, and property names are interned, so V8 compares pointers. */
function peerIdOf(index: NodeIndex): PeerId {
  const [interned] = Object.keys({ [index.toString(16).padStart(8, '0').padEnd(64, '0')]: 0 });
  return interned as PeerId;
}
