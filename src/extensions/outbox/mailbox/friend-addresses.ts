/**
 * Gives the network layer each friend's address at the common relays. An introduction has only reservation ids, and
 * each URL comes from the own `keepers`, so no friend can make this node dial another host.
 */
import type { PeerId } from '../../../base/ids.ts';
import { parseAddress } from '../../../transport/address/address.ts';
import { relayAddress } from '../../../transport/address/url-paths.ts';
import type { OutboxPort } from '../outbox-port.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';

export class FriendAddresses {
  readonly #records: OutboxRecords;
  readonly #port: Pick<OutboxPort, 'located'>;
  /** Only changes are passed on, since each one ends a peer's back-off. */
  #given = new Map<PeerId, string>();

  constructor(records: OutboxRecords, port: Pick<OutboxPort, 'located'>) {
    this.#records = records;
    this.#port = port;
  }

  review(friends: readonly PeerId[]): void {
    const { contacts, relays } = this.#records;
    const urls = Object.entries(relays.saved.byAddress).map(([at, keeper]) => ({ url: parseAddress(at).url, keeper }));
    const before = this.#given;
    this.#given = new Map();
    for (const peer of friends) {
      const addresses = urls.flatMap(({ url, keeper }) => {
        const reservation = contacts.of(peer).at?.[keeper];
        return typeof reservation === 'string' ? relayAddress(url, reservation) : [];
      });
      this.#given.set(peer, addresses.join());
      if (addresses.join() !== (before.get(peer) ?? '')) this.#port.located(peer, addresses);
    }
  }
}
