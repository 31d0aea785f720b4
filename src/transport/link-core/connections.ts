/** All connections that the link core knows, by stage. Pure. */
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionId, LinkLimits } from './events.ts';

/**
 * How long a connection may stay in these stages, so that what is on its way arrives. A link that moves off a friend
 * leaves up to 2 MiB behind, which takes 16 s at the friend's pace. Whoever says goodbye to a peer waits less, because
 * a node closes meanwhile.
 */
const DRAIN_MS = { losing: 30_000, leaving: 2_000 };

/**
 * dialling: we dialled, and it is not authenticated yet. accepted: they dialled, and it is not authenticated yet.
 * linked: carries messages. losing: its peer has a better connection, but we read this one until both have said goaway.
 * leaving: is being closed.
 */
export type Stage = 'dialling' | 'accepted' | 'linked' | 'losing' | 'leaving';

/** The core's notes on one connection. */
export interface ConnectionState {
  readonly id: ConnectionId;
  readonly dialled: boolean;
  /** Known once authenticated. */
  peer: PeerId | undefined;
  readonly hostPrefix: string;
  /** The host of the friend who carries it, if it came in through one. */
  readonly carrier: string | undefined;
  /** A friend carries it. Known once authenticated. */
  isCarried: boolean;
  stage: Stage;
  /** When it entered its stage. */
  sinceMs: number;
  /** Frames received up to the last reading. */
  frames: number;
  heardAtMs: number;
  /** When we sent a ping that is still unanswered. */
  pingedAtMs: number | undefined;
  /** How long the peer may take to answer it. */
  patienceMs: number;
  /** Since when its buffer holds more than `maxStalledBytes`. */
  stalledSinceMs: number | undefined;
  /** Its buffer held more than `maxBufferedBytes`, and we have not reported it as drained since. */
  congested: boolean;
  saidGoaway: boolean;
  heardGoaway: boolean;
}

const EXPIRING = ['dialling', 'accepted', 'losing', 'leaving'] as const;

/**
 * All connections. Callers check the limit of a stage before they add to it; only `losing` and `leaving` are bounded
 * here.
 */
export class Connections {
  readonly #limits: LinkLimits;
  readonly #byId = new Map<ConnectionId, ConnectionState>();
  /** Oldest first. All connections of a stage have the same time, so the first is the first to expire. */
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

  add(id: ConnectionId, stage: Stage, nowMs: number, hostPrefix = '', carrier?: string): ConnectionState {
    const connection: ConnectionState = {
      id,
      dialled: stage === 'dialling',
      peer: undefined,
      hostPrefix,
      carrier,
      isCarried: false,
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
