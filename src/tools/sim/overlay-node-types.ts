/**
 * The types of the nodes in the HyParView simulation, and a numeric code for each kind of input that a node can get.
 * The simulator hashes the codes of all inputs, to show whether two runs were identical. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { OverlayContact, OverlayInput, OverlayMessage } from '../../network/hyparview/messages.ts';

/** Nodes are numbered from 0, in the order they were added. */
export type NodeIndex = number;

/** A node's behaviour. Honest nodes run the HyParView core; scenarios can add others. */
export interface Actor {
  input(input: OverlayInput): void;
  /** Called at the time set with {@link SimulatedNetwork.wake}. */
  wake(): void;
  /** Called by {@link SimulatedNetwork.restart}, once the links and timers have ended. */
  restart?(): void;
  readonly neighbors: readonly PeerId[];
  /** The further neighbours that are leaves. */
  readonly leaves?: readonly PeerId[];
}

export interface SimulatedNode {
  readonly index: NodeIndex;
  readonly contact: OverlayContact;
  actor: Actor;
  alive: boolean;
  isDialable: boolean;
  /** A timer fires only if this has not changed since it was set. */
  restarts: number;
  /** The node's side of a network partition. */
  side: number;
  /**
   * For each link that is open at this end: the arrival time of the last message sent on it, which keeps links FIFO.
   */
  readonly openLinks: Map<NodeIndex, number>;
}

/** The number that stands for each input and message type in the trace hash. */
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
  Introduced: 20,
  Join: 10,
  JoinReply: 11,
  ForwardJoin: 12,
  Neighbor: 13,
  NeighborReply: 14,
  Disconnect: 15,
  Shuffle: 16,
  ShuffleReply: 17,
};

/** Creates a simulated node that ignores all inputs until it is given a behaviour (`actor`). */
export function newNode(index: NodeIndex): SimulatedNode {
  return {
    index,
    contact: { peer: peerIdOf(index), record: undefined },
    actor: IDLE,
    alive: true,
    isDialable: true,
    restarts: 0,
    side: 0,
    openLinks: new Map(),
  };
}

const IDLE: Actor = { input: () => undefined, wake: () => undefined, neighbors: [] };

/** Makes an id that is fast to compare: its distinct digits come first, and V8 interns property names. */
function peerIdOf(index: NodeIndex): PeerId {
  const [interned] = Object.keys({ [index.toString(16).padStart(8, '0').padEnd(64, '0')]: 0 });
  return interned as PeerId;
}
