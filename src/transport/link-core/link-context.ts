/** State and helpers that the parts of the link core share. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import { ConnectionTable, type ConnectionState } from './connection-table.ts';
import type { LinkEffect, LinkLimits, LinkNeed } from './inputs-and-effects.ts';
import { checkIntervalMs, startProbe } from './liveness.ts';

export class LinkContext {
  readonly self: PeerId;
  readonly limits: LinkLimits;
  readonly needOf: (peer: PeerId) => LinkNeed;
  readonly connections: ConnectionTable;
  /** The current connection of each peer's link. Oldest link first. */
  readonly links: Map<PeerId, ConnectionState> = new Map();
  /** The node is closing: accept and dial nothing. */
  closing = false;
  /** Monotonic time of the current step. */
  nowMs = 0;
  /** When to check the links next. */
  nextCheckMs: number = Infinity;
  effects: LinkEffect[] = [];

  constructor(self: PeerId, limits: LinkLimits, needOf: (peer: PeerId) => LinkNeed) {
    this.self = self;
    this.limits = limits;
    this.needOf = needOf;
    this.connections = new ConnectionTable(limits);
  }

  /** Whether `maxLinks` allows another dial beside `underWay` pending ones. Unneeded links can be evicted. */
  mayDial(underWay: number): boolean {
    const { maxLinks } = this.limits;
    if (underWay + this.links.size < maxLinks) return true;
    return underWay + [...this.links.keys()].filter((peer) => this.needOf(peer) === 'needed').length < maxLinks;
  }

  emit(effect: LinkEffect): void {
    this.effects.push(effect);
  }

  /** Makes a connection the current one of the link to the peer. */
  assignLink(peer: PeerId, connection: ConnectionState): void {
    this.connections.move(connection, 'linked', this.nowMs);
    connection.heardAtMs = this.nowMs;
    this.links.set(peer, connection);
    this.checkWithin(checkIntervalMs(this.limits));
  }

  /** Sends goaway and closes a connection, which stays `leaving` until it is closed. */
  leave(connection: ConnectionState, reason: string): void {
    this.emit({ type: 'Close', connection: connection.id, reason });
    this.connections.move(connection, 'leaving', this.nowMs);
  }

  /** Pings the peer, and ends the link unless a frame arrives within `patienceMs`. */
  probe(connection: ConnectionState, patienceMs: number): void {
    startProbe(connection, patienceMs, this.nowMs);
    this.emit({ type: 'Ping', connection: connection.id });
    this.checkWithin(patienceMs);
  }

  checkWithin(delayMs: number): void {
    this.nextCheckMs = Math.min(this.nextCheckMs, this.nowMs + delayMs);
  }
}
