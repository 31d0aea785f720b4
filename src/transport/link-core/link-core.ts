/**
 * The state machine behind links: one link per pair of peers, heartbeats, slow readers, and limits on half-open
 * connections. It knows connections by id, and leaves bytes and keys to the secure channel. The protocol is in
 * docs/protocol/links.md.
 *
 *   - Duplicate connections: a direct one wins over a relayed one. Otherwise the newer one wins if the same side
 *     dialled both, or if the older one has been open for 5 s (the peer restarted). Otherwise the winner is the one
 *     dialled by the peer with the smaller id. The peer with the smaller id decides, and sends goaway `duplicate` on
 *     the loser. The other peer only predicts the result by the same rule: two deciders with two clocks would sometimes
 *     drop both.
 *   - Graceful close: a peer that sends goaway has sent everything, and keeps reading. Once both sides have sent it the
 *     connection closes, so nothing is lost. A connection is cut after 2 s, or after 30 s if the link has migrated to
 *     another one.
 *
 * Sans-I/O.
 */
import { ofLargestOwner } from '../../base/util/fair-eviction.ts';
import { assertNever } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionState } from './connection-table.ts';
import { LinkContext } from './link-context.ts';
import {
  CROWDED,
  LOST,
  type ConnectionId,
  type LinkEffect,
  type LinkInput,
  type LinkLimits,
  type LinkNeed,
  type Reading,
} from './inputs-and-effects.ts';
import { linkToEvict, rangeOf } from './link-eviction.ts';
import { DUPLICATE, DuplicateConnections } from './duplicate-connections.ts';
import {
  checkBuffer,
  checkIntervalMs,
  checkSilence,
  DRAIN_POLL_MS,
  noteFrames,
  patienceAfterSend,
  restartClocks,
  type Finding,
} from './liveness.ts';

/**
 * How long a link may be silent after this machine woke up or changed networks (our choice: five slow round trips, so
 * that a new link is there within 5 s).
 */
const WAKE_TIMEOUT_MS = 1_500;

export class LinkCore {
  readonly #context: LinkContext;
  readonly #duplicates: DuplicateConnections;
  #lastId = 0;
  /** The monotonic time at which the link core's timer is set to fire. */
  #timerMs = Infinity;

  /** @param needOf how much the link to a peer is needed. Asked only when links run short. */
  constructor(self: PeerId, limits: LinkLimits, needOf: (peer: PeerId) => LinkNeed = () => 'needed') {
    this.#context = new LinkContext(self, limits, needOf);
    this.#duplicates = new DuplicateConnections(this.#context);
  }

  /** Allocates the id of a connection that the I/O adapter is about to dial or has accepted. */
  nextId(): ConnectionId {
    this.#lastId += 1;
    return this.#lastId;
  }

  get newestId(): ConnectionId {
    return this.#lastId;
  }

  isUp(peer: PeerId): boolean {
    return this.#context.links.has(peer);
  }

  /** The IP address range from which a peer has dialled this node, or "" if that is unknown. */
  rangeOf(peer: PeerId): string {
    const link = this.#context.links.get(peer);
    return link?.relayHost ?? link?.hostPrefix ?? '';
  }

  /** Peers with a link, oldest first. */
  peers(): PeerId[] {
    return [...this.#context.links.keys()];
  }

  /**
   * Advances the machine by one input. The caller must perform every returned effect, in order. `nowMs` is monotonic.
   */
  step(input: LinkInput, nowMs: number): readonly LinkEffect[] {
    const context = this.#context;
    context.effects = [];
    context.nowMs = nowMs;
    this.#dispatch(input);
    for (let oldest = context.connections.surplus(); oldest !== undefined; oldest = context.connections.surplus())
      this.#cut(oldest, 'overloaded');
    this.#setTimer();
    return context.effects;
  }

  #dispatch(input: LinkInput): void {
    switch (input.type) {
      case 'Woken':
        return this.#onWoken(input.readings);
      case 'DialRequested':
        return this.#onDialRequested(input.connection);
      case 'DialProgressed':
        return this.#context.connections.progressed(input.connection, input.isResolving, this.#context.nowMs);
      case 'DialCancelled':
        return this.#onDialCancelled(input.connection);
      case 'Accepted':
        return this.#onAccepted(input.connection, input.hostPrefix, input.relayHost);
      case 'Authenticated':
        return this.#onAuthenticated(input.connection, input.peer, input.isRelayed);
      case 'GoawayReceived':
        return this.#onGoawayReceived(input.connection, input.reason);
      case 'Closed':
        return this.#onClosed(input.connection, input.reason);
      case 'Buffered':
        return this.#onBuffered(input.connection, input.bufferedBytes);
      case 'Sent':
        return this.#onSent(input.connection, input.frames, input.unreadBytes);
      case 'DisconnectRequested':
        return this.#onDisconnectRequested(input.peer, input.reason);
      case 'CloseRequested':
        return this.#onCloseRequested();
      case 'TimerFired':
        return this.#onTimerFired(input.readings);
      default:
        assertNever(input);
    }
  }

  // The methods below admit new connections, and turn authenticated ones into links.

  #onDialRequested(id: ConnectionId): void {
    const { connections, closing, nowMs } = this.#context;
    const hasRoom = this.#context.mayDial(connections.count('dialling'));
    if (closing || !hasRoom)
      return this.#context.emit({ type: 'Refuse', connection: id, reason: closing ? 'closing' : 'full' });
    connections.add(id, 'dialling', nowMs);
    this.#context.emit({ type: 'Dial', connection: id });
  }

  #onDialCancelled(id: ConnectionId): void {
    const connection = this.#context.connections.get(id);
    if (connection?.stage === 'dialling') this.#cut(connection, DUPLICATE);
  }

  #onAccepted(id: ConnectionId, hostPrefix: string, relayHost: string | undefined): void {
    const { connections, limits, closing, nowMs } = this.#context;
    const ofPrefix =
      hostPrefix === '' ? 0 : connections.in('accepted').filter((other) => other.hostPrefix === hostPrefix).length;
    // All callers through one relay share `maxHalfOpenPerPrefix` handshake slots, so one caller may take only half.
    const hasRoom = ofPrefix < limits.maxHalfOpenPerPrefix * (relayHost === undefined ? 1 : 1 / 2);
    if (closing || !hasRoom)
      return this.#context.emit({ type: 'Refuse', connection: id, reason: closing ? 'closing' : 'half-open' });
    // A legitimate handshake takes two round trips, so the oldest half-open connection is the likeliest to be an
    // attacker's.
    const [oldest] = this.#halfOpenToEvict(relayHost);
    if (oldest !== undefined) this.#cut(oldest, 'half-open');
    connections.add(id, 'accepted', nowMs, hostPrefix, relayHost);
  }

  /** The half-open connections that a new one may evict, oldest first. Empty while there is room. */
  #halfOpenToEvict(relayHost: string | undefined): readonly ConnectionState[] {
    const { connections, limits } = this.#context;
    const halfOpen = connections.in('accepted');
    // A relay may lie about its callers, so all its connections share the slots of one address range.
    const ofRelay = relayHost === undefined ? [] : halfOpen.filter((other) => other.relayHost === relayHost);
    if (ofRelay.length >= limits.maxHalfOpenPerPrefix) return ofLargestOwner(ofRelay, (other) => other.hostPrefix);
    return halfOpen.length >= limits.maxHalfOpen ? ofLargestOwner(halfOpen, rangeOf) : [];
  }

  #onAuthenticated(id: ConnectionId, peer: PeerId, isRelayed: boolean): void {
    const { connections, links, limits, self } = this.#context;
    const connection = connections.get(id);
    if (connection?.stage !== 'accepted' && connection?.stage !== 'dialling') return;
    const current = links.get(peer);
    connection.peer = peer;
    connection.isRelayed = isRelayed;
    if (peer === self) {
      this.#refuse(connection, 'self');
    } else if (current !== undefined) {
      this.#duplicates.resolve(peer, current, connection);
    } else if (links.size >= limits.maxLinks && !this.#makeRoom(connection)) {
      this.#refuse(connection, 'full');
    } else {
      this.#context.assignLink(peer, connection);
      this.#context.emit({ type: 'Up', peer, connection: connection.id });
      if (connection.relayHost !== undefined) this.#freeRelayCircuits(connection.relayHost);
    }
  }

  /**
   * Evicts an idle link through a relay if idle links hold more than half of this node's circuits there. The relay
   * allows few circuits, and cannot tell which ones this node needs.
   */
  #freeRelayCircuits(relayHost: string): void {
    const { links, limits, needOf } = this.#context;
    const idle = [...links].flatMap(([peer, link]) =>
      link.relayHost === relayHost && needOf(peer) === 'idle' ? [link] : [],
    );
    const [oldest] =
      idle.length > limits.maxCallsPerCallee / 2 ? ofLargestOwner(idle, ({ hostPrefix }) => hostPrefix) : [];
    if (oldest?.peer !== undefined) this.#onDisconnectRequested(oldest.peer, CROWDED);
  }

  /** Evicts a link for a new connection. @returns `false` if no link may be evicted */
  #makeRoom(newcomer: ConnectionState): boolean {
    const peer = linkToEvict(this.#context.links, newcomer, this.#context.needOf)?.peer;
    if (peer !== undefined) this.#onDisconnectRequested(peer, CROWDED);
    return peer !== undefined;
  }

  #refuse(connection: ConnectionState, reason: string): void {
    this.#context.emit({ type: 'Refuse', connection: connection.id, reason });
    this.#context.connections.move(connection, 'leaving', this.#context.nowMs);
  }

  // The methods below end links and close their connections.

  #onGoawayReceived(id: ConnectionId, reason: string): void {
    const connection = this.#context.connections.get(id);
    if (connection?.peer === undefined || (connection.stage !== 'losing' && connection.stage !== 'linked')) return;
    if (connection.stage === 'losing' || reason === DUPLICATE)
      return this.#duplicates.givenUp(connection.peer, connection);
    connection.heardGoaway = true;
    this.#linkDown(connection, reason);
    this.#context.leave(connection, reason);
  }

  #onClosed(id: ConnectionId, reason: string): void {
    const connection = this.#context.connections.get(id);
    if (connection !== undefined) this.#forget(connection, reason);
  }

  #forget(connection: ConnectionState, reason: string): void {
    const { stage } = connection;
    if (stage === 'linked' && !this.#duplicates.fallBack(connection)) this.#linkDown(connection, reason);
    this.#context.connections.forget(connection);
  }

  #linkDown(connection: ConnectionState, reason: string): void {
    const { peer, heardGoaway } = connection;
    if (peer === undefined) return;
    this.#context.links.delete(peer);
    const isBroken = (reason === LOST || reason === 'silent') && !heardGoaway;
    this.#context.emit({ type: 'Down', peer, reason, isBroken });
    // Messages still in flight on losing connections belong to this link, and must not reach the next one.
    for (const other of this.#context.connections.in('losing'))
      if (other.peer === peer) this.#context.leave(other, reason);
  }

  #cut(connection: ConnectionState, reason: string): void {
    this.#context.emit({ type: 'Terminate', connection: connection.id, reason });
    this.#forget(connection, reason);
  }

  #onDisconnectRequested(peer: PeerId, reason: string): void {
    const current = this.#context.links.get(peer);
    if (current === undefined) return;
    this.#linkDown(current, reason);
    this.#context.leave(current, reason);
  }

  #onCloseRequested(): void {
    const { connections } = this.#context;
    this.#context.closing = true;
    for (const stage of ['dialling', 'accepted'] as const) {
      for (const connection of connections.in(stage)) this.#cut(connection, 'closing');
    }
    for (const connection of connections.in('losing')) this.#context.leave(connection, 'closing');
    for (const connection of connections.in('linked')) {
      this.#linkDown(connection, 'closing');
      this.#context.leave(connection, 'closing');
    }
  }

  // The methods below check the links and the timeouts of connections, and set the link core's timer.

  /** Probes every link after sleep or a network change, because links may have died silently. */
  #onWoken(readings: readonly Reading[]): void {
    for (const { connection: id, frames } of readings) {
      const connection = this.#context.connections.get(id);
      if (connection?.stage !== 'linked') continue;
      // Frames from before the wake-up do not prove that the link is alive.
      connection.frames = frames;
      this.#context.probe(connection, WAKE_TIMEOUT_MS);
    }
  }

  #onSent(id: ConnectionId, frames: number, unreadBytes: number): void {
    const { connections, limits, nowMs } = this.#context;
    const connection = connections.get(id);
    if (connection?.stage !== 'linked') return;
    noteFrames(connection, frames, nowMs);
    this.#context.probe(connection, patienceAfterSend(unreadBytes, limits));
  }

  #onTimerFired(readings: readonly Reading[]): void {
    const { connections, limits, nowMs } = this.#context;
    const lateMs = nowMs - this.#timerMs;
    this.#timerMs = Infinity;
    this.#context.nextCheckMs = Infinity;
    for (const reading of readings) this.#onReading(reading, lateMs);
    for (const connection of connections.expired(nowMs)) this.#cut(connection, 'timeout');
    if (connections.count('linked') > 0) this.#context.checkWithin(checkIntervalMs(limits));
  }

  #onReading(reading: Reading, lateMs: number): void {
    const { connections, limits, nowMs } = this.#context;
    const connection = connections.get(reading.connection);
    if (connection?.stage !== 'linked') return;
    if (lateMs > Math.min(limits.heartbeatMs, connection.patienceMs) / 2) restartClocks(connection, nowMs);
    const finding = checkSilence(connection, reading, limits, nowMs);
    if (finding !== undefined) this.#onFinding(connection, finding);
    else if (connection.pingedAtMs !== undefined)
      this.#context.checkWithin(connection.pingedAtMs + connection.patienceMs - nowMs);
    this.#onBuffered(reading.connection, reading.bufferedBytes);
  }

  #onBuffered(id: ConnectionId, bufferedBytes: number): void {
    const { connections, limits, nowMs } = this.#context;
    const connection = connections.get(id);
    if (connection?.stage !== 'linked') return;
    const finding = checkBuffer(connection, bufferedBytes, limits, nowMs);
    if (finding !== undefined) this.#onFinding(connection, finding);
    else if (connection.congested) this.#context.checkWithin(DRAIN_POLL_MS);
  }

  #onFinding(connection: ConnectionState, finding: Finding): void {
    if (finding === 'ping') this.#context.emit({ type: 'Ping', connection: connection.id });
    else if (finding !== 'drained') this.#cut(connection, finding);
    else if (connection.peer !== undefined) this.#context.emit({ type: 'Drained', peer: connection.peer });
  }

  /** Sets the one timer that serves all deadlines. If it fires too early, the next step sets it again. */
  #setTimer(): void {
    const { nextCheckMs, connections, nowMs } = this.#context;
    const wakeMs = Math.min(nextCheckMs, connections.earliestMs);
    if (wakeMs >= this.#timerMs) return;
    this.#timerMs = wakeMs;
    this.#context.emit({ type: 'SetTimer', delayMs: Math.max(0, wakeMs - nowMs) });
  }
}
