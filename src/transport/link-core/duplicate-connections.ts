/**
 * Decides which of two connections to the same peer carries the link, and closes the other without losing messages. The
 * header of link-core.ts has the full rule. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionState } from './connection-table.ts';
import type { LinkContext } from './link-context.ts';

/** From this age on a link counts as a success, and a second connection is a new attempt, not a simultaneous dial. */
export const STABLE_MS = 5_000;

/** How long a link may stay silent after its peer dials through a relay (our choice: the handshake timeout). */
const PROBE_TIMEOUT_MS = 5_000;

/** The goaway reason on the connection that is dropped when two connections lead to the same peer. */
export const DUPLICATE = 'duplicate';

export class DuplicateConnections {
  readonly #context: LinkContext;

  constructor(context: LinkContext) {
    this.#context = context;
  }

  resolve(peer: PeerId, current: ConnectionState, challenger: ConnectionState): void {
    if (!this.#beats(peer, challenger, current)) {
      // A relayed duplicate suggests that the peer has lost the direct connection without this node noticing.
      if (challenger.isRelayed) this.#context.probe(current, PROBE_TIMEOUT_MS);
      return this.#lose(peer, challenger);
    }
    this.#switch(peer, current, challenger);
    this.#lose(peer, current);
  }

  /** Moves the link to another connection to the same peer, if there is one that neither side has given up. */
  fallBack(lost: ConnectionState): boolean {
    const spare = this.#context.connections.in('losing').find((other) => other.peer === lost.peer && !other.saidGoaway);
    if (spare?.peer === undefined) return false;
    this.#switch(spare.peer, lost, spare);
    return true;
  }

  #beats(peer: PeerId, challenger: ConnectionState, current: ConnectionState): boolean {
    if (current.heardGoaway) return true;
    if (challenger.isRelayed !== current.isRelayed) return current.isRelayed;
    if (challenger.dialled === current.dialled) return true;
    if (this.#context.nowMs - current.sinceMs > STABLE_MS) return true;
    return challenger.dialled === this.#decidesFor(peer);
  }

  /** Whether this node decides which of two duplicate connections to drop: the peer with the smaller id does. */
  #decidesFor(peer: PeerId): boolean {
    return this.#context.self < peer;
  }

  #switch(peer: PeerId, from: ConnectionState, to: ConnectionState): void {
    this.#context.assignLink(peer, to);
    this.#context.emit({ type: 'Switch', peer, connection: to.id });
    if (from.congested) this.#context.emit({ type: 'Drained', peer });
  }

  /** Handles a goaway on a duplicate. The side that gets one after sending its own closes: nothing is in flight. */
  givenUp(peer: PeerId, connection: ConnectionState): void {
    connection.heardGoaway = true;
    if (connection.saidGoaway) this.#context.leave(connection, DUPLICATE);
    // The peer has migrated, but the new handshake may be incomplete here. Until then, the peer reads the old one.
    else if (connection.stage === 'losing' || this.fallBack(connection)) this.#lose(peer, connection);
  }

  #lose(peer: PeerId, connection: ConnectionState): void {
    if (connection.stage !== 'losing') this.#context.connections.move(connection, 'losing', this.#context.nowMs);
    if (!this.#decidesFor(peer) && !connection.heardGoaway) return;
    connection.saidGoaway = true;
    this.#context.emit({ type: 'Goaway', connection: connection.id, reason: DUPLICATE });
  }
}
