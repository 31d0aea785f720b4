/** Per-link statistics, for metrics and status output. */
import type { PeerId } from '../../base/ids.ts';
import type { Link } from '../../base/metrics-types.ts';
import { parseAddress } from '../address/address.ts';
import { pathSuffixIn } from '../address/url-paths.ts';
import type { OpenLink } from './link-effect-runner.ts';
import type { ConnectionIoAdapter } from './connection-io-adapter.ts';

/** Lists all links. Also pings each peer, so that the next call has a fresh round-trip time. */
export function listLinks(openLinks: ReadonlyMap<PeerId, OpenLink>, connections: ConnectionIoAdapter): readonly Link[] {
  const hosts = new Map<string, PeerId>();
  for (const [peer, { connection }] of openLinks) {
    const address = connections.get(connection)?.address;
    if (address !== undefined) hosts.set(parseAddress(address).url, peer);
  }
  return [...openLinks].map(([peer, { connection, channel }]) => {
    const { address, isRelayed = false, via } = connections.get(connection) ?? {};
    const { sentBytes, receivedBytes, rttMs, version } = channel;
    channel.ping();
    return {
      peer,
      isCarried: isRelayed,
      via: via ?? (isRelayed && address !== undefined ? hosts.get(relayOf(address)) : undefined),
      address,
      sentBytes,
      receivedBytes,
      rttMs,
      version,
    };
  });
}

/** Strips `/to/<reservation id>` from a relayed peer's address, which leaves the URL on which the relay listens. */
function relayOf(address: string): string {
  const { url } = parseAddress(address);
  return url.slice(0, url.length - pathSuffixIn(url).length);
}
