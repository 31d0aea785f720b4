/**
 * Parsing and classification of peer addresses (docs/protocol/links.md#addresses): `ws://host:port`,
 * `wss://host[:port]`, `memory://name`, and any other `scheme://host` that a transport serves. With `#<peer id>` at the
 * end, only that peer may answer. They are parsed as WHATWG URLs; names are not resolved here. Users may also write
 * multiaddrs, which start with a slash. {@link readAddress} turns them into URLs.
 */
import { assert, HearsayError } from '../../base/errors.ts';
import { isPeerId, type PeerId } from '../../base/ids.ts';
import { isInRange, parseIp, type Ip } from './ip.ts';
import { fromMultiaddr } from './multiaddr.ts';
import { parseUrl } from './parse-url.ts';

export interface Address {
  /** The normalised URL that a transport gets: no peer id, lone slash or default port, and a canonical host. */
  readonly url: string;
  /** The URL scheme without the colon, such as `ws`. */
  readonly scheme: string;
  /**
   * A host name, or an IP address without brackets. Never empty. For `libp2p://<libp2p peer id>/<multiaddr>`, the host
   * of the multiaddr, or the libp2p peer id if there is no multiaddr.
   */
  readonly host: string;
  /** The port, by default 80 for `ws` and 443 for `wss`. `undefined` for schemes without ports. */
  readonly port: number | undefined;
  /** The peer that must answer at this address. */
  readonly peer?: PeerId;
}

/** Longest address, in characters: 253 for a DNS name, 64 for a peer id, and the rest for scheme, port and path. */
export const MAX_ADDRESS_LENGTH = 512;

/** The host in a multiaddr. */
const MULTIADDR_HOST = /^\/(?:ip4|ip6|dns|dns4|dns6|dnsaddr)\/([^/]+)/;

const DEFAULT_PORTS: Readonly<Record<string, number>> = { ws: 80, wss: 443 };

/**
 * Reads an address from a person or a config: a URL or a multiaddr. Hosts show a service's address with `https://`, so
 * that stands for `wss://`, and `http://` for `ws://`.
 * @param option the option that has the address, for the error's message. Programs rely on its `field` being `address`
 * @param schemes those of the node's transports, one of which may serve `http` itself
 * @throws HearsayError `HEARSAY_BAD_ADDRESS`
 */
export async function readAddress(
  text: string,
  option: string = 'address',
  schemes: readonly string[] = [],
): Promise<Address> {
  try {
    expectText(text);
    // If the first URL ends in a slash, a URL parser takes the second for its path.
    if (/\S[\s,;]+[a-z][\w+]*:\/\//i.test(text)) throw bad('to have one address in each string. Give a list', text);
    const address = await fromUrlOrMultiaddr(text);
    // The user would take it for a check of who answers.
    if (text.startsWith('/') && text.includes('/p2p/'))
      throw bad('to be without `/p2p/…`. A peer id of hearsay goes behind `#`', text);
    if (!/^https?$/.test(address.scheme) || schemes.includes(address.scheme)) return address;
    return parseAddress(formatAddress(address.url.replace('http', 'ws'), address.peer));
  } catch (error) {
    if (!(error instanceof HearsayError) || error.rule === undefined || error.field !== 'address') throw error;
    const { code, field, rule, value, message } = error;
    throw new HearsayError(code, { field, rule, value, message: message.replace(field, option) });
  }
}

/**
 * Parses a URL or a multiaddr. Unlike {@link readAddress}, it skips a `/p2p/…`, which TXT records have.
 * @throws HearsayError `HEARSAY_BAD_ADDRESS`
 */
export async function fromUrlOrMultiaddr(text: string): Promise<Address> {
  expectText(text);
  if (!text.startsWith('/')) return parseAddress(text);
  // Like a URL, a multiaddr may end in `#<peer id>`, which is hearsay's own extension and is split off first.
  const [multiaddr = '', ...peer] = text.split(/(?=#)/);
  const url = await fromMultiaddr(multiaddr);
  if (url === undefined) throw bad('to be a multiaddr such as /ip4/192.0.2.1/tcp/7700/ws', text);
  return fromUrl(url + peer.join(''), text);
}

/**
 * Parses an address that is a URL. The peer id may have capitals.
 * @throws HearsayError `HEARSAY_BAD_ADDRESS`
 */
export function parseAddress(text: string): Address {
  expectText(text);
  return fromUrl(text, text);
}

function expectText(text: unknown): asserts text is string {
  if (typeof text !== 'string' || text.length > MAX_ADDRESS_LENGTH)
    throw bad(`to be text of at most ${MAX_ADDRESS_LENGTH} characters`, text);
}

/** @param text the original text, for the error */
function fromUrl(url: string, text: string): Address {
  const parsed = parseUrl(url);
  if (parsed === undefined) throw bad('to be a URL such as ws://192.0.2.1:7700', text);
  const scheme = parsed.protocol.slice(0, -1);
  if (parsed.hostname === '') throw bad('to name a host after `://`', text);
  if (parsed.username !== '' || parsed.password !== '') throw bad('to carry no user name and no password', text);
  if (parsed.search !== '') throw bad('to carry no `?` query', text);
  const peer = parsed.hash.slice(1).toLowerCase();
  if (peer !== '' && !isPeerId(peer)) throw bad('to have a peer id of 64 hex digits behind `#`', text);

  const path = parsed.pathname === '/' ? '' : parsed.pathname;
  // A libp2p multiaddr without a host, such as `/unix/…`, may lead to a socket of this machine.
  const host = scheme === 'libp2p' && path !== '' ? (MULTIADDR_HOST.exec(path)?.[1] ?? 'localhost') : parsed.hostname;
  return {
    url: `${scheme}://${parsed.host}${path}`,
    scheme,
    host: host.replace(/^\[(.*)\]$/, '$1'),
    port: parsed.port === '' ? DEFAULT_PORTS[scheme] : Number(parsed.port),
    ...(peer !== '' && { peer }),
  };
}

/** Whether text from a peer is an address in normal form, without a peer id. Never throws. */
export function isAddress(text: string): boolean {
  try {
    return parseAddress(text).url === text;
  } catch {
    return false;
  }
}

export function formatAddress(url: string, peer?: PeerId): string {
  return peer === undefined ? url : `${url}#${peer}`;
}

/** An address range that names different hosts on every machine or LAN. `nowhere`: reserved, such as multicast. */
export type PrivateNetwork =
  'nowhere' | '10/8' | '100.64/10' | 'loopback' | 'link-local' | '172.16/12' | '192.168/16' | 'unique-local';

/** A CIDR range: an IP address and a prefix length out of 128 bits. */
interface Range {
  readonly ip: Ip;
  readonly bits: number;
}

// The IP ranges that are not public. Each IPv4 range also matches its IPv4-mapped IPv6 form, `::ffff:a.b.c.d`.
const PRIVATE_RANGES: readonly (readonly [Range, PrivateNetwork])[] = [
  [range('0.0.0.0', 8), 'nowhere'], // "this network", RFC 1122: on Linux, a dial reaches the local host
  [range('10.0.0.0', 8), '10/8'], // RFC 1918
  [range('100.64.0.0', 10), '100.64/10'], // carrier-grade NAT, RFC 6598
  [range('127.0.0.0', 8), 'loopback'],
  [range('169.254.0.0', 16), 'link-local'], // RFC 3927; cloud metadata lives there
  [range('172.16.0.0', 12), '172.16/12'], // RFC 1918
  [range('192.0.0.0', 24), 'nowhere'], // IETF protocol assignments, RFC 6890
  [range('192.168.0.0', 16), '192.168/16'], // RFC 1918
  [range('198.18.0.0', 15), 'nowhere'], // benchmarks, RFC 2544
  [range('224.0.0.0', 3), 'nowhere'], // multicast, reserved, broadcast
  [range('::', 128), 'nowhere'],
  [range('::1', 128), 'loopback'],
  // These may embed a private IPv4 address: IPv4-compatible (RFC 4291), translated (RFC 2765) and 6to4 (RFC 7526).
  [range('::', 96), 'nowhere'],
  [range('::ffff:0:0:0', 96), 'nowhere'],
  [range('2002::', 16), 'nowhere'],
  [range('fc00::', 7), 'unique-local'], // RFC 4193
  [range('fec0::', 10), 'nowhere'], // site-local, RFC 3879
  [range('fe80::', 10), 'link-local'], // RFC 4291
  [range('ff00::', 8), 'nowhere'], // multicast
  [range('64:ff9b::', 32), 'nowhere'], // IPv4 through a translator, RFC 6052, RFC 8215. Reaches private addresses too.
];
const UNSPECIFIED: readonly Range[] = [range('0.0.0.0', 32), range('::', 128)];
const IPV4: Range = range('0.0.0.0', 0);

/** A host's private network, if any. Names are not resolved: only `localhost` and `.local` count (RFC 6761, 6762). */
export function privateNetworkOf(host: string): PrivateNetwork | undefined {
  const plain = withoutZone(host);
  const ip = parseIp(plain);
  if (ip !== undefined) return PRIVATE_RANGES.find(([each]) => holds(each, ip))?.[1];
  if (/(^|\.)localhost\.?$/i.test(plain)) return 'loopback';
  return /(^|\.)local\.?$/i.test(plain) ? 'link-local' : undefined;
}

/** Whether an address can be dialled. `0.0.0.0`, `::` and port 0 are for listening only. */
export function isDialable(address: Address): boolean {
  const ip = parseIp(address.host);
  return address.port !== 0 && !(ip !== undefined && UNSPECIFIED.some((each) => holds(each, ip)));
}

/** The range that one attacker is assumed to hold: an IPv4 address, even mapped, an IPv6 /64, or any other host. */
export function hostPrefix(host: string): string {
  const plain = withoutZone(host);
  const ip = parseIp(plain);
  if (ip === undefined) return plain;
  if (holds(IPV4, ip)) return ip.slice(6).map(twoBytes).join('.');
  return `${ip
    .slice(0, 4)
    .map((group) => group.toString(16))
    .join(':')}::/64`;
}

/** @param bits the prefix length as in CIDR notation: out of 32 for IPv4, out of 128 for IPv6 */
function range(text: string, bits: number): Range {
  const ip = parseIp(text);
  assert(ip !== undefined, 'a range starts with an IP address');
  return { ip, bits: text.includes(':') ? bits : 96 + bits };
}

function holds({ ip, bits }: Range, host: Ip): boolean {
  return isInRange(host, ip, bits);
}

function twoBytes(group: number): string {
  return `${group >> 8}.${group & 0xff}`;
}

/** Strips the network interface that sockets append to a link-local address, as in `fe80::1%eth0`. */
function withoutZone(host: string): string {
  return host.replace(/%.*$/, '');
}

function bad(rule: string, text: unknown): HearsayError {
  // The user info may hold a password, and the query a token.
  const value = typeof text === 'string' ? text.replace(/^(\w+:\/\/)?.*@/s, '$1…@').replace(/\?.*/s, '?…') : text;
  return new HearsayError('HEARSAY_BAD_ADDRESS', { field: 'address', rule, value });
}
