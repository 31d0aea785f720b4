/**
 * The link core's table of connections. It groups them by the stage of their life cycle, such as being dialled,
 * carrying a link or closing, and knows how long a connection may stay in each stage. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionId, LinkLimits } from './inputs-and-effects.ts';

/**
 * How long a connection may stay `losing` or `leaving`, so that messages in flight arrive. A link that migrates off a
 * relay leaves up to 2 MiB behind, which takes 16 s at the relay's rate limit. A `leaving` connection gets less time,
 * because the node may be closing.
 */
const DRAIN_MS = { losing: 30_000, leaving: 2_000 };
/** A whole dial may take this many times `handshakeTimeoutMs` (our choice: a lookup, TCP, upgrade and handshake). */
const MAX_DIAL_TIMEOUTS = 4;

/**
 * `dialling`, `accepted`: outbound or inbound, not authenticated yet. `linked`: the peer's link uses it. `losing`:
 * replaced, but read until both sides have sent goaway. `leaving`: being closed.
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
  /** When a dial began its current step. `Infinity` during a lookup, which the resolver's own timeout ends. */
  stepSinceMs: number;
  /** Frames received up to the last reading. */
  frames: number;
  heardAtMs: number;
  /** When we sent a ping that is still unanswered. */
  pingedAtMs: number | undefined;
  /** How long the peer may take to answer the pending ping. */
  patienceMs: number;
  /** Since when the send buffer has held more than `maxStalledBytes`. */
  stalledSinceMs: number | undefined;
  /** Whether the send buffer exceeded `maxBufferedBytes`, and has not been reported as drained since. */
  congested: boolean;
  saidGoaway: boolean;
  heardGoaway: boolean;
}

const EXPIRING = ['dialling', 'accepted', 'losing', 'leaving'] as const;

/**
 * All connections of a node, by id and by stage. Callers check the limit of a stage before they add to it. Only the
 * limits of `losing` and `leaving` are checked here, by `surplus`.
 */
export class ConnectionTable {
  readonly #limits: LinkLimits;
  readonly #byId = new Map<ConnectionId, ConnectionState>();
  /** The connections of each stage, oldest first. The first expires first, except among those that are `dialling`. */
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

  /** The connections of a stage, oldest first. A copy, so that callers can move them. */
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
      stepSinceMs: nowMs,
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

  /** Gives a dial the time for its next step. Inbound connections get none, or a slow caller could hold a slot. */
  progressed(id: ConnectionId, isResolving: boolean, nowMs: number): void {
    const connection = this.#byId.get(id);
    if (connection?.stage === 'dialling') connection.stepSinceMs = isResolving ? Infinity : nowMs;
  }

  forget(connection: ConnectionState): void {
    this.#byId.delete(connection.id);
    this.#stages[connection.stage].delete(connection);
  }

  /** The oldest `losing` or `leaving` connection, if either stage holds more than `maxLinks`. */
  surplus(): ConnectionState | undefined {
    for (const stage of ['losing', 'leaving'] as const) {
      if (this.#stages[stage].size > this.#limits.maxLinks) return first(this.#stages[stage]);
    }
    return undefined;
  }

  expired(nowMs: number): ConnectionState[] {
    return EXPIRING.flatMap((stage) => this.in(stage).filter((connection) => this.#expiresMs(connection) <= nowMs));
  }

  /** When the next connection expires. */
  get earliestMs(): number {
    const firsts = EXPIRING.flatMap((stage) => first(this.#stages[stage]) ?? []);
    return Math.min(...[...firsts, ...this.#stages.dialling].map((connection) => this.#expiresMs(connection)));
  }

  #expiresMs({ stage, sinceMs, stepSinceMs }: ConnectionState): number {
    if (stage === 'losing' || stage === 'leaving') return sinceMs + DRAIN_MS[stage];
    const { handshakeTimeoutMs } = this.#limits;
    return Math.min(stepSinceMs + handshakeTimeoutMs, sinceMs + MAX_DIAL_TIMEOUTS * handshakeTimeoutMs);
  }
}

function first<Item>(items: Iterable<Item>): Item | undefined {
  for (const item of items) return item;
  return undefined;
}
