/** Implements the option `keepers`: finds the peer at each of its addresses, and offers it to the node's groups. */
import { isPeerId, type PeerId } from '../base/ids.ts';
import type { KeeperRegistry } from '../extensions/groups/keepers/client/keeper-registry.ts';
import { dataIn, encodePayload } from '../marks/payload-cbor-codec.ts';
import type { NodeEvents } from '../network/peers/node-events.ts';
import type { Store } from '../store/store.ts';
import { parseAddress } from '../transport/address/address.ts';

const KEY = 'keepers';

/** The peers are saved, since a group that rotates its key while offline must know where its old stores are. */
export async function followNamedKeepers(
  addresses: readonly string[],
  registry: KeeperRegistry,
  store: Pick<Store, 'readMeta' | 'writeMeta'>,
  events: NodeEvents,
): Promise<void> {
  const saved = dataIn(await store.readMeta(KEY));
  const peers = new Map(
    (Array.isArray(saved) ? (saved as [string, PeerId][]) : []).filter(
      ([address, peer]) => addresses.includes(address) && isPeerId(peer),
    ),
  );
  const offer = (): void => {
    registry.unmet = addresses.filter((address) => !peers.has(address)).map((address) => parseAddress(address).url);
    registry.name(new Map([...peers].map(([address, peer]) => [peer, parseAddress(address).url])));
  };
  offer();
  events.stream.subscribe((event) => {
    if (event.type !== 'bootstrapped' || !addresses.includes(event.address)) return;
    if (peers.get(event.address) === event.peer) return;
    store.writeMeta(KEY, encodePayload([...peers.set(event.address, event.peer)]));
    offer();
  });
  const urls = addresses.map((address) => parseAddress(address).url);
  events.stream.subscribe((event) => {
    if (event.type === 'link-up') registry.hasClockSkew = false;
    if (event.type === 'dial-failed' && event.error.code === 'HEARSAY_CLOCK_SKEW')
      registry.hasClockSkew ||= urls.includes(parseAddress(event.address).url);
  });
  registry.refused = (peer, reason) => events.emit({ type: 'keeper-refused', peer, reason });
}
