/**
 * The link core's table of connections. It groups them by the stage of their life cycle, such as being dialled,
 * carrying a link or closing, and knows how long a connection may stay in each stage. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionId, LinkLimits } from './inputs-and-effects.ts';

/**
 * How long a connection that is being given up stays open, so that messages in flight arrive. A `losing` connection was
 * replaced by a better one to the same peer: when a link migrates off a relay, up to 2 MiB may still be in flight
 * there, which takes 16 s at the relay's rate limit. A `leaving` connection is being closed, and gets less time,
 * because the whole node may be closing.
 */
const DRAIN_MS = { losing: 30_000, leaving: 2_000 };

/**
 * The life cycle of a connection. dialling: outbound, not authenticated yet. accepted: inbound, not authenticated yet.
 * linked: the peer's link uses it. losing: the peer has a better connection, but this one is read until both sides have
 * sent goaway. leaving: being closed.
 */
export type Stage = 'dialling' | 'accepted' | 'linked' | 'losing' | 'leaving';

/** The link core's state of one connection. */
export interface ConnectionState {
  readonly id: ConnectionId;
  readonly dialled: boolean;
  /** The remote peer, once authenticated. */
  peer: PeerId | undefined;
  readonly hostPrefix: string;
  /** The host of the relay, if the connection came in through one. */
  readonly relayHost: string | undefined;
  /** Whether the connection is relayed. Known once authenticated. */
  isRelayed: boolean;
  stage: Stage;
  /** When the connection entered the current stage of its life cycle, such as `dialling` or `linked`. */
  sinceMs: number;
  /**
   * The total number of frames that had arrived on this connection when the failure detector last checked it. If the
   * total is higher at the next check, the peer is alive.
   */
  frames: number;
  heardAtMs: number;
  /** When we sent a ping that is still unanswered. */
  pingedAtMs: number | undefined;
  /** How long the peer may take to answer the pending ping. */
  patienceMs: number;
  /**
   * The time since which the connection's unsent bytes have exceeded the node's limit `maxStalledBytes`, or `undefined`
   * if they are within it. The connection is closed if that lasts too long.
   */
  stalledSinceMs: number | undefined;
  /** Whether the send buffer exceeded `maxBufferedBytes`, and has not been reported as drained since. */
  congested: boolean;
  saidGoaway: boolean;
  heardGoaway: boolean;
}

const EXPIRING = ['dialling', 'accepted', 'losing', 'leaving'] as const;

/**
 * All connections of a node, by id and by the stage of their life cycle. The table enforces no limits: callers check
 * the size of a stage before they add a connection. Connections that were replaced (`losing`) or are closing
 * (`leaving`) are added unchecked, and the method `surplus` afterwards picks one to drop if there are too many.
 */
export class ConnectionTable {
  readonly #limits: LinkLimits;
  readonly #byId = new Map<ConnectionId, ConnectionState>();
  /**
   * The connections in each stage of the life cycle, oldest first. All connections in a stage have the same timeout, so
   * the first one expires first.
   */
  readonly #stages: Readonly<Record<Stage, Set<ConnectionState>>> = {
    dialling: new Set(),
    accepted: new Set(),
    linked: new Set(),
    losing: new Set(),
    leaving: new Set(),
  };

  constructor(limits: LinkLimits) {
    this.#limits = limits;
  }

  get(id: ConnectionId): ConnectionState | undefined {
    return this.#byId.get(id);
  }

  /**
   * The connections in one stage of the life cycle, oldest first. The result is a copy, so that callers can move
   * connections to other stages while iterating.
   */
  in(stage: Stage): ConnectionState[] {
    return [...this.#stages[stage]];
  }

  count(stage: Stage): number {
    return this.#stages[stage].size;
  }

  add(id: ConnectionId, stage: Stage, nowMs: number, hostPrefix = '', relayHost?: string): ConnectionState {
    const connection: ConnectionState = {
      id,
      dialled: stage === 'dialling',
      peer: undefined,
      hostPrefix,
      relayHost,
      isRelayed: false,
      stage,
      sinceMs: nowMs,
      frames: 0,
      heardAtMs: nowMs,
      pingedAtMs: undefined,
      patienceMs: Infinity,
      stalledSinceMs: undefined,
      congested: false,
      saidGoaway: false,
      heardGoaway: false,
    };
    this.#byId.set(id, connection);
    this.#stages[stage].add(connection);
    return connection;
  }

  move(connection: ConnectionState, stage: Stage, nowMs: number): void {
    this.#stages[connection.stage].delete(connection);
    this.#stages[stage].add(connection);
    connection.stage = stage;
    connection.sinceMs = nowMs;
  }

  forget(connection: ConnectionState): void {
    this.#byId.delete(connection.id);
    this.#stages[connection.stage].delete(connection);
  }

  /**
   * Returns the oldest connection that was replaced by a better one (`losing`) or is being closed (`leaving`), if there
   * are more than `maxLinks` in either of those stages.
   */
  surplus(): ConnectionState | undefined {
    for (const stage of ['losing', 'leaving'] as const) {
      if (this.#stages[stage].size > this.#limits.maxLinks) return first(this.#stages[stage]);
    }
    return undefined;
  }

  expired(nowMs: number): ConnectionState[] {
    return EXPIRING.flatMap((stage) => this.in(stage).filter((connection) => this.#expiresMs(connection) <= nowMs));
  }

  /**
   * The monotonic time at which the next connection times out, for example because its handshake takes too long. It is
   * `Infinity` if no connection has a timeout.
   */
  get earliestMs(): number {
    const firsts = EXPIRING.map((stage) => first(this.#stages[stage]));
    return Math.min(...firsts.map((connection) => (connection === undefined ? Infinity : this.#expiresMs(connection))));
  }

  #expiresMs({ stage, sinceMs }: ConnectionState): number {
    return sinceMs + (stage === 'losing' || stage === 'leaving' ? DRAIN_MS[stage] : this.#limits.handshakeTimeoutMs);
  }
}

function first<Item>(items: Iterable<Item>): Item | undefined {
  for (const item of items) return item;
  return undefined;
}
