/** Connects the search in the local network to a node's links and pals. */
import { makeNearby } from '#nearby';
import type { Clock } from '../../base/clock.ts';
import type { Nearby } from '../../network/nearby/nearby-types.ts';
import type { NodeEvents } from '../../network/peers/node-events.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import { parseAddress, privateNetworkOf } from '../../transport/address/address.ts';
import type { CheckedOptions } from '../options/check-options.ts';

type Port = Parameters<typeof makeNearby>[0];

export function createNearby(
  node: Pick<Port, 'id' | 'name'> & { readonly pals: ReturnType<Port['pals']> },
  options: CheckedOptions,
  clock: Clock,
  networkLayer: NetworkLayer,
  events: NodeEvents,
  run: Port['run'],
): Nearby {
  const { nearby, listen } = options;
  const name = (): string => node.name;
  const isLocal =
    listen.length > 0 && listen.every((address) => privateNetworkOf(parseAddress(address).host) === 'loopback');
  const search = makeNearby({
    id: node.id,
    clock,
    get name() {
      return name();
    },
    showsPals: nearby === 'pals',
    host: isLocal ? '127.0.0.1' : '0.0.0.0',
    pals: () => node.pals,
    missing: () => networkLayer.missing(),
    topics: () => networkLayer.overlays.topics,
    visit: (topic, address) => networkLayer.visit(topic, address),
    openGate: (address, admits) => networkLayer.openGate(address, admits),
    meet: (peer, address) => networkLayer.tryAt(peer, address),
    greet: (address) => networkLayer.greet(address),
    run,
    failed: (error) => events.emit({ type: 'nearby-failed', error }),
  });
  events.stream.subscribe((event) => {
    if (event.type === 'neighbor-down' || (event.type === 'link-down' && networkLayer.isPal(event.peer)))
      search.missed();
    if (event.type === 'dial-failed') search.dialFailed();
  });
  return search;
}
