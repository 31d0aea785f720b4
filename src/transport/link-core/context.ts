/** State that the parts of the link core share. Pure. */
import type { PeerId } from '../../base/ids.ts';
import { Connections } from './connections.ts';
import type { ConnectionState } from './connections.ts';
import type { LinkEffect, LinkLimits, LinkNeed } from './events.ts';
import { checkIntervalMs, startProbe } from './liveness.ts';

export class LinkContext {
  readonly self: PeerId;
  readonly limits: LinkLimits;
  readonly needOf: (peer: PeerId) => LinkNeed;
  readonly connections: Connections;
  /** The connection that carries the link to each peer. Oldest link first. */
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
    this.connections = new Connections(limits);
  }

  /** Whether one more may be dialled, with so many under way. Links that are not needed would give way. */
  mayDial(underWay: number): boolean {
    const { maxLinks } = this.limits;
    if (underWay + this.links.size < maxLinks) return true;
    return underWay + [...this.links.keys()].filter((peer) => this.needOf(peer) === 'needed').length < maxLinks;
  }

  emit(effect: LinkEffect): void {
    this.effects.push(effect);
  }

  /** Lets this connection carry the link to the peer from now on. */
  assignLink(peer: PeerId, connection: ConnectionState): void {
    this.connections.move(connection, 'linked', this.nowMs);
    connection.heardAtMs = this.nowMs;
    this.links.set(peer, connection);
    this.checkWithin(checkIntervalMs(this.limits));
  }

  /** Says goodbye on a connection, and keeps reading until it is closed. */
  leave(connection: ConnectionState, reason: string): void {
    this.emit({ type: 'Close', connection: connection.id, reason });
    this.connections.move(connection, 'leaving', this.nowMs);
  }

  /** Ends a link soon, unless the peer answers a ping. */
  probe(connection: ConnectionState, patienceMs: number): void {
    startProbe(connection, patienceMs, this.nowMs);
    this.emit({ type: 'Ping', connection: connection.id });
    this.checkWithin(patienceMs);
  }

  checkWithin(delayMs: number): void {
    this.nextCheckMs = Math.min(this.nextCheckMs, this.nowMs + delayMs);
  }
}
