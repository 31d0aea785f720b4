/**
 * Decides which of two connections to the same peer carries the link, and closes the other without losing messages. The
 * header of link-core.ts has the full rule. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { ConnectionState } from './connection-table.ts';
import type { LinkContext } from './shared-core-state.ts';

/**
 * The age from which a link counts as successfully established. A second connection to the peer then counts as a
 * reconnect and not as a simultaneous dial.
 */
export const STABLE_MS = 5_000;

/**
 * How long a direct link may take to answer a ping, once a relayed connection to the same peer suggests that the link
 * is dead (our choice). A new connection gets the same time for its handshake.
 */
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
      // If the peer connects through a relay although it already has a link, it may have lost that link's connection
      // without this node noticing. So ping the peer on that connection.
      if (challenger.isRelayed) this.#context.probe(current, PROBE_TIMEOUT_MS);
      return this.#lose(peer, challenger);
    }
    this.#switch(peer, current, challenger);
    this.#lose(peer, current);
  }

  /**
   * Moves a link from the connection `lost` to a duplicate connection to the same peer. The duplicate is usable only if
   * this node has not yet sent `goaway` on it, the frame that announces that its sender will send nothing more.
   * @returns whether there was such a connection
   */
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

  /**
   * Handles the peer's goaway on a duplicate connection that is being dropped. Both sides send goaway on it. The side
   * that receives one after sending its own closes the connection, because nothing is in flight then.
   */
  givenUp(peer: PeerId, connection: ConnectionState): void {
    connection.heardGoaway = true;
    if (connection.saidGoaway) this.#context.leave(connection, DUPLICATE);
    // The peer has moved the link to another connection, whose handshake may not be complete at this end yet. Until it
    // is, this node keeps sending on the old connection, which the peer still reads.
    else if (connection.stage === 'losing' || this.fallBack(connection)) this.#lose(peer, connection);
  }

  #lose(peer: PeerId, connection: ConnectionState): void {
    if (connection.stage !== 'losing') this.#context.connections.move(connection, 'losing', this.#context.nowMs);
    if (!this.#decidesFor(peer) && !connection.heardGoaway) return;
    connection.saidGoaway = true;
    this.#context.emit({ type: 'Goaway', connection: connection.id, reason: DUPLICATE });
  }
}
