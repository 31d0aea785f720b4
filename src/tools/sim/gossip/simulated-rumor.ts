/** One simulated rumor, with the record of its propagation. Sans-I/O. */
import { HALF_ID_BYTES, type RumorId } from '../../../base/ids.ts';
import type { NodeIndex } from '../overlay-node-types.ts';

export interface RumorHop {
  readonly from: NodeIndex;
  readonly to: NodeIndex;
}

export class SimulatedRumor {
  readonly id: RumorId;
  /** The rumor's id as it appears in frames. It begins with the rumor's index in the simulation, for look-ups. */
  readonly bytes: Uint8Array = new Uint8Array(HALF_ID_BYTES);
  readonly origin: NodeIndex;
  /** The remaining hops that the rumor carries on the wire when its flood begins. */
  readonly hops: number;
  readonly publishedMs: number;
  /** The stem phase: the hops from proxy to proxy before publication. */
  readonly stem: RumorHop[] = [];
  /** The nodes that published the rumor with its full hop count, in order. Forwarders use a lower count. */
  readonly publishers: NodeIndex[] = [];
  /** The hop on which a spy first received the rumor. */
  firstSpied: RumorHop | undefined;
  /** Received copies with the payload. `headers` counts those without. */
  payloads = 0;
  headers = 0;
  /** The number of agents that received the rumor, excluding the origin's. */
  receivedBy = 0;
  readonly #receivedMs: Float64Array;
  readonly #handed: Uint8Array;

  constructor(number: number, origin: NodeIndex, hops: number, nodes: number, saidMs: number) {
    this.id = number.toString(16).padStart(64, '0') as RumorId;
    new DataView(this.bytes.buffer).setUint32(0, number, true);
    this.origin = origin;
    this.hops = hops;
    this.publishedMs = saidMs;
    this.#receivedMs = new Float64Array(nodes).fill(Infinity);
    this.#handed = new Uint8Array(nodes);
  }

  /** Records a node as a publisher if it sends the rumor with the full hop count. */
  recordPublisher(node: NodeIndex, hops: number): void {
    if (hops === this.hops && !this.publishers.includes(node)) this.publishers.push(node);
  }

  /** Records a delivery by a node's exchange. @returns false if it is a duplicate */
  hand(node: NodeIndex): boolean {
    this.#handed[node]! += 1;
    return this.#handed[node] === 1;
  }

  /** Records the time at which a node's agent has the rumor. @returns false if the agent had it already */
  give(node: NodeIndex, atMs: number): boolean {
    if (this.isWith(node)) return false;
    this.#receivedMs[node] = atMs;
    if (node !== this.origin) this.receivedBy += 1;
    return true;
  }

  /** Whether a node's agent has the rumor. */
  isWith(node: NodeIndex): boolean {
    return this.#receivedMs[node] !== Infinity;
  }

  /** The delay from publication until a node's agent had the rumor; `Infinity` if it never did. */
  delayMs(node: NodeIndex): number {
    return this.#receivedMs[node]! - this.publishedMs;
  }
}
