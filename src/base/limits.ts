/**
 * How much a node holds, accepts and waits for. Users set the bounds in {@link Limits}; the others are fixed, and only
 * tests change them. Pure.
 */
import { expectObject } from './argument-checks.ts';
import { expect } from './errors.ts';

const KIB = 1024;
const MIB = 1024 * 1024;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** The bounds that `createNode({ limits })` takes. Our choices, unless a field names a source. */
export interface Limits {
  /**
   * Largest message outside of groups, 1 MiB at most. A larger one of a peer is dropped.
   * @defaultValue 64 KiB
   */
  readonly maxPayloadBytes: number;
  /**
   * Open links. Past it, a new one is refused, or replaces an unused one of the busiest address range. Friends always
   * get one.
   * @defaultValue 256
   */
  readonly maxLinks: number;
  /**
   * People in the friend graph, with four devices each on average. Strangers who add you fill at most three quarters.
   * @defaultValue 10,000 (larger than the longest follow lists known from Scuttlebutt)
   */
  readonly maxPals: number;
  /**
   * Events that wait for one agent, which then refuses pokes. Gossip waits on disk.
   * @defaultValue 10,000
   */
  readonly maxQueuedEvents: number;
  /**
   * The same in bytes. Also the facts that wait for one slow peer, whose subscription then ends.
   * @defaultValue 16 MiB
   */
  readonly maxQueuedBytes: number;
  /**
   * Everything that one agent or group has saved, also in RAM. An event that saves more fails.
   * @defaultValue 64 MiB
   */
  readonly maxSavedBytes: number;
  /** How long a handler's promise may take before the handler fails. @defaultValue 30,000 */
  readonly handlerTimeoutMs: number;
  /**
   * How long a poke waits for a link and an answer.
   * @defaultValue 30,000 (Urbit's time for a proxy)
   */
  readonly pokeTimeoutMs: number;
  /** How long closing waits for accepted events. @defaultValue 3,000 */
  readonly closeTimeoutMs: number;
  /**
   * Messages that the node knows again, over all agents. Others may arrive twice.
   * @defaultValue 1,000,000
   */
  readonly maxSeen: number;
  /** How long it knows them. @defaultValue 14 days */
  readonly seenRetentionMs: number;
  /**
   * The newest messages in the journal, which takes up to twice as much disk, plus what arrives during one sync of the
   * database. Each app keeps a sixteenth of it for friends who are away.
   * @defaultValue 64 MiB
   */
  readonly maxPayloadWindowBytes: number;
  /** Data that one peer has not read. After that, gossip waits on disk, the rest in RAM. @defaultValue 1 MiB */
  readonly maxBufferedBytes: number;
  /** Unread messages of one reader of a topic, which then loses the oldest. @defaultValue 1,000 */
  readonly maxUnread: number;
  /**
   * Speed of each link that the node carries, each way.
   * @defaultValue 128 KiB (our choice: a tenth of a slow home upload)
   */
  readonly maxCarriedBytesPerSecond: number;
}

/** The defaults of {@link Limits}. */
export const DEFAULT_LIMITS: Limits = Object.freeze({
  maxPayloadBytes: 64 * KIB,
  maxLinks: 256,
  maxPals: 10_000,
  maxQueuedEvents: 10_000,
  maxQueuedBytes: 16 * MIB,
  maxSavedBytes: 64 * MIB,
  handlerTimeoutMs: 30_000,
  pokeTimeoutMs: 30_000,
  closeTimeoutMs: 3_000,
  maxSeen: 1_000_000,
  seenRetentionMs: 14 * DAY_MS,
  maxPayloadWindowBytes: 64 * MIB,
  maxBufferedBytes: MIB,
  maxUnread: 1_000,
  maxCarriedBytesPerSecond: 128 * KIB,
});

const FIXED_LIMITS = {
  /** Missing pals. With more, each is dialled less often. */
  maxMissingPals: 128,
  /** Messages with unknown marks that one agent keeps. The oldest go first. */
  maxQuarantined: 1_000,
  maxQuarantinedBytes: 4_194_304,
  /** Messages that one agent holds for passing. Past it, it publishes the oldest. */
  maxHeld: 1_000,
  maxHeldBytes: 16_777_216,
  /** Relays offer larger messages first. Smaller ones cost less than the round trip. */
  offerFromBytes: 8_192,
  /** Subscriptions of one peer at our agents (our choice: 200 topics of five paths). */
  maxWatchesPerPeer: 1_000,
  /** Pokes to one peer, and from one, that wait for an answer. */
  maxPendingPokes: 1_000,
  maxUnreadBytes: 8_388_608,
  /** How long a publication waits for the first neighbour (our choice: one dial that fails and one that succeeds). */
  neighborTimeoutMs: 10_000,
  /** Timers of one agent, and its open Observables. */
  maxTimers: 10_000,
  /** Strangers in the address book. */
  maxAddressRecords: 500,
  /** Members of one topic that the node remembers. */
  maxTopicRecords: 64,
  /** Dials a minute of one host that strangers named. */
  maxDialsPerHost: 3,
  /**
   * Messages about neighbours from one peer in ten seconds. With each hundred topics, a node takes as many more (our
   * choice: a friend who joins all of them at once sends five for each).
   */
  maxOverlayMessages: 500,
  /** Handshakes under way. */
  maxHalfOpen: 64,
  /** Handshakes under way with one IPv4 address or one IPv6 /64. */
  maxHalfOpenPerPrefix: 8,
  handshakeTimeoutMs: 5_000,
  /** Unread bytes that close a link: at least four times `maxBufferedBytes`. */
  maxStalledBytes: 4_194_304,
  /** How long a peer may leave so many. */
  stalledMs: 10_000,
  /**
   * Silence after which a peer is pinged (our choice: half the 30 s after which home routers begin to forget a
   * connection).
   */
  heartbeatMs: 15_000,
  /**
   * How long a carried link rests before we try a direct one (our choice: most tries take 1 s, and 5 s in all is soon
   * enough).
   */
  directAfterMs: 1_000,
  /** Friends whose links the node carries. */
  maxCarried: 16,
  /** The same with `relay: 'anybody'`. Friends come first. */
  maxCarriedStrangers: 256,
  /** Links that it carries at once. Past it, the busiest address range gives one up. */
  maxCalls: 64,
  /** Those to one friend. */
  maxCallsPerCallee: 8,
  /** Bytes that such a link may send at full speed after a silence. */
  maxCarriedBurstBytes: 1_048_576,
  /** Bytes that wait for a slow end of such a link. */
  maxCarriedBufferedBytes: 262_144,
  /** Longest wait before the first redial of a lost link. */
  redialFirstMs: 200,
  /** Longest wait between two dials of one peer. */
  redialMaxMs: 600_000,
};

/** Every bound of a node, set or fixed. */
export type NodeLimits = Limits & Readonly<typeof FIXED_LIMITS>;

/** The defaults of {@link NodeLimits}. */
export const DEFAULT_NODE_LIMITS: NodeLimits = Object.freeze({ ...DEFAULT_LIMITS, ...FIXED_LIMITS });

/** The most hops any app can have (our choice: ten reach 10,000 strangers in the simulator). */
export const MAX_HOPS = 15;

/** No payload is ever larger than this. */
export const HARD_MAX_PAYLOAD_BYTES: number = MIB;

/**
 * Checks what a user gives and fills in the rest.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` naming the field, the rule and the value.
 */
export function limits(given: Partial<Limits> = {}): NodeLimits {
  expectObject('limits', given);
  for (const [name, value] of Object.entries(given)) {
    const field = `limits.${name}`;
    expect(name in DEFAULT_LIMITS, field, `to be one of ${Object.keys(DEFAULT_LIMITS).join(', ')}`, value);
    if (value === undefined) continue;
    const max = name === 'maxPayloadBytes' ? HARD_MAX_PAYLOAD_BYTES : Number.MAX_SAFE_INTEGER;
    const isFit = Number.isSafeInteger(value) && value >= 1 && value <= max;
    expect(isFit, field, `to be a whole number from 1 to ${max}`, value);
  }
  const { maxStalledBytes } = FIXED_LIMITS;
  return nodeLimits({ ...given, maxStalledBytes: Math.max(maxStalledBytes, 4 * (given.maxBufferedBytes ?? 0)) });
}

/** The defaults with some replaced, unchecked. */
export function nodeLimits(given: Partial<NodeLimits> = {}): NodeLimits {
  const set = Object.entries(given).filter(([, value]) => value !== undefined);
  return Object.freeze({ ...DEFAULT_NODE_LIMITS, ...Object.fromEntries(set) });
}
