/**
 * The registry of a node's open broadcasts (the in-memory flooding topics that groups use). With each broadcast it
 * holds the persistent key-value state of the code that opened it, such as a group.
 */
import { Buffer } from '#platform';
import type { AgentEventName } from '../../base/agent-event-names.ts';
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import type { RemoteAgents } from '../broadcast/remote-agent-interfaces.ts';
import type { Broadcast, BroadcastEvents } from '../broadcast/broadcast.ts';
import type { DurableValues, DurableValuesEvents } from '../broadcast/durable-values.ts';
import { notRunning } from './agent/errors.ts';
import type { HostPort } from './host-port.ts';
import type { TurnScheduler } from './turn-scheduler.ts';

/** The caller supplies the classes, so that a node without groups leaves them out. */
export interface BroadcastCode {
  readonly Broadcast: typeof Broadcast;
  readonly DurableValues: typeof DurableValues;
}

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
  readonly #open = new Map<string, { readonly broadcast: Broadcast; readonly values: DurableValues }>();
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
  async open(
    name: string,
    { Broadcast, DurableValues }: BroadcastCode,
    begin: (values: DurableValues) => BroadcastEvents & DurableValuesEvents,
    isWanted: () => boolean,
  ): Promise<Broadcast> {
    const host = this.#port;
    const { our, clock, store, limits, networkId } = host;
    const scheduleTurn = (): void => this.#turns.schedule(broadcast);
    await this.#overlays.load?.();
    const values = await DurableValues.read(name, { store, clock, limits, scheduleTurn });
    if (!isWanted()) throw notRunning(name);
    const events = begin(values);
    const report = (eventName: AgentEventName, error: Error): void =>
      this.#port.report(name, { type: 'event', event: { name: eventName, reason: error.message, error } });
    values.events = {
      reloaded: (cause) => {
        report('store-failed', cause);
        events.reloaded(cause);
      },
      gaveUp: (error) => {
        report('stopped', error);
        events.gaveUp(error);
        this.#port.stopped?.(name, error);
      },
    };
    const wireName = topicOf(networkId, name);
    const broadcast: Broadcast = new Broadcast(
      name,
      {
        our,
        clock,
        limits,
        peers: this.#peers,
        wireName,
        isPal: (peer) => host.pals().isNear(peer),
        pals: () => host.pals().known.keys(),
        join: (changed) => this.#overlays.join(name, 'member', changed),
        seek: (peer) => this.#overlays.memberAt?.(wireName, peer),
        scheduleTurn,
        app: host.app?.(name),
        report: (each) => this.#port.report(name, each),
      },
      events,
    );
    this.#open.set(wireName, { broadcast, values });
    broadcast.start();
    return broadcast;
  }

  get wireNames(): Iterable<string> {
    return this.#open.keys();
  }

  get names(): readonly string[] {
    return [...this.#open.values()].map(({ broadcast }) => broadcast.name);
  }

  at(wireName: string | undefined): Broadcast | undefined {
    return wireName === undefined ? undefined : this.#open.get(wireName)?.broadcast;
  }

  close(wireName: string): void {
    const open = this.#open.get(wireName);
    this.#open.delete(wireName);
    open?.broadcast.close();
    open?.values.close();
  }

  get values(): Iterable<DurableValues> {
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
