/** The registry of a node's open broadcasts: topics without an agent, whose code an extension supplies. */
import { Buffer } from '#platform';
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PeerMetrics } from '../../base/metrics-types.ts';
import type { RemoteAgents, RemoteSubscriber } from '../common/remote-agent-interfaces.ts';
import { notRunning } from './agent/errors.ts';
import type { HostPort } from './host-port.ts';
import type { TurnScheduler, TurnTaker } from './turn-scheduler.ts';

/** A broadcast, as the host drives it. */
export interface HostedBroadcast extends TurnTaker {
  readonly name: string;
  readonly metrics: readonly PeerMetrics[];
  readonly counts: Readonly<Record<'published' | 'received' | 'relayed', number>>;
  start(): void;
  watched(subscriber: RemoteSubscriber, answer: (refused?: string) => void): void;
  poked(from: PeerId, mark: string, payload: Uint8Array, answer: (refused?: string) => void): void;
  /** The peer became or ceased to be a pal, in either direction. */
  review(peer: PeerId): void;
  close(): void;
}

/** The persistent state of the code that has opened a broadcast. */
export interface BroadcastValues {
  /** Calls back once the changes so far are written. */
  settled(done: () => void): void;
  /** Writes all values again, after the database was wiped. */
  saveAll(): void;
  close(): void;
}

export interface OpenBroadcast<Broadcast extends HostedBroadcast = HostedBroadcast> {
  readonly broadcast: Broadcast;
  readonly values: BroadcastValues;
}

export interface BroadcastHost {
  readonly name: string;
  readonly wireName: string;
  readonly host: HostPort;
  readonly peers: RemoteAgents;
  readonly overlays: OverlayMembership;
  schedule(taker: TurnTaker): void;
}

/** Loads a broadcast's state. The result makes the broadcast, and is not called after a cancelled start. */
export type LoadBroadcast<Broadcast extends HostedBroadcast> = (
  host: BroadcastHost,
) => Promise<() => OpenBroadcast<Broadcast>>;

/** The host's interface to the HyParView overlays, which choose each topic's neighbours. */
export interface OverlayMembership {
  /** Loads the overlay's code, which is imported on demand. Await it before calling {@link join}. */
  load?(): Promise<void>;
  /**
   * Joins a topic's overlay.
   * @returns a function that leaves it
   */
  join(name: string, role: 'member', changed: (type: 'up' | 'down', peer: PeerId) => void): () => void;
  /**
   * Hints that a connected peer is in the topic, so that this node can join the overlay through that peer.
   * @param topic the topic's hashed name, as used on the wire
   */
  memberAt?(topic: string, peer: PeerId): void;
  /** Drops this neighbour, so that another peer can take its place in the overlay's active view. */
  dismiss(name: string, peer: PeerId): void;
  /** Replaces the longest-standing of these free riders in the HyParView overlay, if the active view is full. */
  replaceOne(name: string, peers: readonly PeerId[]): void;
}

export class BroadcastRegistry {
  readonly #port: HostPort;
  readonly #turns: TurnScheduler;
  /** The open broadcasts, by the hashed name that identifies each on the wire. */
  readonly #open = new Map<string, OpenBroadcast>();
  #peers!: RemoteAgents;
  #overlays!: OverlayMembership;

  constructor(port: HostPort, turns: TurnScheduler) {
    this.#port = port;
    this.#turns = turns;
  }

  connect(peers: RemoteAgents, overlays: OverlayMembership): void {
    this.#peers = peers;
    this.#overlays = overlays;
  }

  /** @param isWanted called once loading is done, because the broadcast may have been stopped meanwhile */
  async open<Broadcast extends HostedBroadcast>(
    name: string,
    load: LoadBroadcast<Broadcast>,
    isWanted: () => boolean,
  ): Promise<Broadcast> {
    const [host, peers, overlays] = [this.#port, this.#peers, this.#overlays];
    const wireName = topicOf(host.networkId, name);
    await overlays.load?.();
    const make = await load({ name, wireName, host, peers, overlays, schedule: (one) => this.#turns.schedule(one) });
    if (!isWanted()) throw notRunning(name);
    const open = make();
    this.#open.set(wireName, open);
    open.broadcast.start();
    return open.broadcast;
  }

  get wireNames(): Iterable<string> {
    return this.#open.keys();
  }

  get names(): readonly string[] {
    return [...this.#open.values()].map(({ broadcast }) => broadcast.name);
  }

  at(wireName: string | undefined): HostedBroadcast | undefined {
    return wireName === undefined ? undefined : this.#open.get(wireName)?.broadcast;
  }

  close(wireName: string): void {
    const open = this.#open.get(wireName);
    this.#open.delete(wireName);
    open?.broadcast.close();
    open?.values.close();
  }

  get values(): Iterable<BroadcastValues> {
    return [...this.#open.values()].map(({ values }) => values);
  }

  /** Tells all broadcasts that a peer became or ceased to be a pal, in either direction. */
  palChanged(peer: PeerId): void {
    for (const { broadcast } of this.#open.values()) broadcast.review(peer);
  }
}

/** The wire name of an agent or a broadcast, in hex. It is hashed, so that strangers do not learn which agents run. */
export function topicOf(networkId: string, name: string): string {
  return primitives().sha256Hex(Buffer.from(`hearsay/1 topic\0${networkId}\0${name}`, 'utf8'));
}
