/** One rumor in a simulated world, and what became of it. Pure. */
import { HALF_ID_BYTES } from '../../../base/ids.ts';
import type { RumorId } from '../../../base/ids.ts';
import type { NodeIndex } from '../nodes.ts';

export interface RumorHop {
  readonly from: NodeIndex;
  readonly to: NodeIndex;
}

export class SimulatedRumor {
  readonly id: RumorId;
  /** The id as frames have it. It begins with the rumor's number. */
  readonly bytes: Uint8Array = new Uint8Array(HALF_ID_BYTES);
  readonly origin: NodeIndex;
  /** Hops on the wire when it is first published. */
  readonly hops: number;
  readonly publishedMs: number;
  /** Its way from proxy to proxy before it was published. */
  readonly stem: RumorHop[] = [];
  /** Nodes that published it with its full hops, in order. Those that relay it have fewer. */
  readonly publishers: NodeIndex[] = [];
  /** The hop on which a spy first heard of it. */
  firstSpied: RumorHop | undefined;
  /** Copies that arrived with and without the payload. */
  payloads = 0;
  headers = 0;
  /** Agents that got it, without the origin's. */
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

  /** A node publishes it with this many hops. */
  recordPublisher(node: NodeIndex, hops: number): void {
    if (hops === this.hops && !this.publishers.includes(node)) this.publishers.push(node);
  }

  /** A node's exchange hands it to the agent. @returns false if it did so before */
  hand(node: NodeIndex): boolean {
    this.#handed[node]! += 1;
    return this.#handed[node] === 1;
  }

  /** Gives it to a node's agent. @returns false if the agent had it already */
  give(node: NodeIndex, atMs: number): boolean {
    if (this.isWith(node)) return false;
    this.#receivedMs[node] = atMs;
    if (node !== this.origin) this.receivedBy += 1;
    return true;
  }

  /** Whether a node's agent got it. */
  isWith(node: NodeIndex): boolean {
    return this.#receivedMs[node] !== Infinity;
  }

  /** Time until the node's agent got it; `Infinity` if it never did. */
  delayMs(node: NodeIndex): number {
    return this.#receivedMs[node]! - this.publishedMs;
  }
}
