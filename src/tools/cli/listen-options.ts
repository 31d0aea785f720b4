/** Turns `--port` and `--host-alias` into a node's listen and announce addresses. */
import { expect } from '../../base/errors.ts';
import type { NodeOptions } from '../../full/node-options.ts';
import { readAddress } from '../../transport/address/address.ts';
import { rtcTransport } from '../../transport/rtc/rtc-transport.ts';
import { wsTransport } from '../../transport/ws/ws.ts';
import { friendPage, friendPageOf } from '../web/server/friend-page.ts';

export const MAX_PORT = 65_535;
/** The value of `--host-alias` that makes a node listen on loopback only. */
export const LOCAL = 'localhost';

/**
 * Without an alias, the node listens on all interfaces.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS`
 */
export async function listenOptions(
  alias: string | undefined,
  scheme: 'ws' | 'wss',
  port: number,
): Promise<Pick<NodeOptions, 'listen' | 'announce'>> {
  expect(isPort(port), '--port', `to be a whole number from 0 to ${MAX_PORT}`, port);
  // Without `listen`, the node picks a port and reuses it at later starts.
  if (alias === undefined) return port === 0 && scheme === 'ws' ? {} : { listen: `${scheme}://0.0.0.0:${port}` };
  if (alias === LOCAL) return { listen: `${scheme}://${LOCAL}:${port}` };
  if (alias === 'router') return { listen: `${scheme}://0.0.0.0:${port}`, announce: alias };
  const isAddress = alias.includes('/');
  expect(isAddress || port !== 0, '--port', 'to be given with --host-alias, because others need both', port);
  const host = alias.includes(':') && !alias.startsWith('[') ? `[${alias}]` : alias;
  const announced = isAddress ? alias : `${scheme}://${host}:${port}`;
  const everywhere = (await readAddress(announced)).host.includes(':') ? '[::]' : '0.0.0.0';
  return { listen: `${scheme}://${everywhere}:${port}`, announce: [announced] };
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 0 && port <= MAX_PORT;
}

/** Returns transports that also serve the friend page, with which an invited friend runs a node in a browser. */
export function pageForFriends(): Required<Pick<NodeOptions, 'transports'>> {
  return { transports: [wsTransport({ page: friendPage }), rtcTransport()] };
}

/** Returns an invite as a URL for browsers, if the node with these addresses serves the friend page. */
export async function inBrowser(link: string, addresses: readonly string[]): Promise<string | undefined> {
  const page = await friendPageOf({ addresses });
  return page === undefined ? undefined : `${page}#${link}`;
}
