/** Applies the user's trust to an agent's backlogs, and tells their audit whom that trust entitles. I/O adapter. */
import type { PeerId } from '../../../base/ids.ts';
import type { Peer } from '../../exchange/peer.ts';
import { OUTBOX } from '../../exchange/peer-table.ts';
import type { Standing } from '../host-port.ts';
import type { AgentRumorsPort, ExchangeIoAdapter } from './exchange-io-adapter.ts';

export class BacklogReview {
  readonly #port: AgentRumorsPort;
  readonly #io: ExchangeIoAdapter;

  constructor(port: AgentRumorsPort, io: ExchangeIoAdapter) {
    this.#port = port;
    this.#io = io;
  }

  /**
   * @param after a new backlog begins after the rumor with this number
   * @param only the one peer whose standing may have changed
   * @param changedAt the number of the last rumor before the change, if the log has later ones
   */
  run(standingOf: (peer: PeerId) => Standing, after: number, only?: PeerId, changedAt?: number): void {
    const { exchange, outbox } = this.#io;
    const known = only ?? [...this.#port.known(), ...[...exchange.peers.all()].map(({ id }) => id as PeerId)];
    const ids = [...new Set([known].flat())].filter((id) => id !== OUTBOX || outbox === undefined);
    const standings = ids.map((id) => [id, this.#port.isTarget(id) ? standingOf(id) : 'parted'] as const);
    // A friend's new device inherits from the removed one, so backlogs begin before any ends.
    for (const [id, standing] of standings) if (standing === 'owed') this.#begin(id, changedAt ?? after, changedAt);
    exchange.fates.friends.together(() => {
      for (const [id, standing] of standings) if (standing !== 'owed') this.#end(id, standing, changedAt);
    });
  }

  #begin(id: PeerId, after: number, changedAt: number | undefined): void {
    const { backlogs, fates, last } = this.#io.exchange;
    const { clock, friends, runner } = this.#port;
    const known = this.#io.exchange.known(id);
    if (known?.backlog === 'barred') backlogs.readmit(known, changedAt);
    if (!runner.traits.awaitsPals) return;
    if (backlogs.mayAwait(id)) {
      const pal = this.#io.exchange.peer(id, true);
      backlogs.await(pal, after, clock.now(), this.#port.unblockedMs(id));
      backlogs.inherit(pal, this.#siblingsOf(id));
    }
    const pal = this.#io.exchange.known(id);
    const start = pal?.hasBacklog === true ? pal.cursor : last;
    if (friends.isOwn(id)) fates.friends.close(id);
    else fates.friends.open(id, start, backlogs.hasRoomFor(id) ? 'unexplained' : 'many-friends');
  }

  #end(id: PeerId, standing: Exclude<Standing, 'owed'>, changedAt: number | undefined): void {
    const { backlogs, fates, last } = this.#io.exchange;
    const pal = this.#io.exchange.known(id);
    const isOwn = this.#port.friends.isOwn(id);
    if (isOwn) fates.friends.close(id);
    if (pal?.hasBacklog === true) backlogs.bar(pal, standing === 'excluded' ? 'excluded' : 'parted', changedAt);
    if (standing === 'left' && !isOwn) fates.friends.open(id, last, 'not-mutual');
    else fates.friends.close(id);
  }

  /** The friend's other devices, also those that it has removed. */
  #siblingsOf(id: PeerId): readonly Peer[] {
    const { friends } = this.#port;
    if (!friends.hasOtherDevices(id) || friends.isOwn(id)) return [];
    const isSibling = (other: Peer): boolean => other.id !== id && friends.devicesOf(other.id as PeerId).includes(id);
    return this.#io.exchange.peers.devices().filter(isSibling);
  }
}
