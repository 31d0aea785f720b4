/** Parses `stun:` URIs (RFC 7064). Sans-I/O. */
import { parseIp } from '../address/ip.ts';
import type { Candidate } from './ice-dtls-parameters.ts';

const STUN_URI = /^stun:(?:\[(?<ipv6>[\da-f:.]+)\]|(?<name>[a-z\d.-]{1,253}))(?::(?<digits>\d{1,5}))?$/i;
const DEFAULT_PORT = 3478;

export function parseStunUri(uri: string): Candidate | undefined {
  const { ipv6, name, digits = DEFAULT_PORT } = STUN_URI.exec(uri)?.groups ?? {};
  const host = ipv6 !== undefined && parseIp(ipv6) !== undefined ? ipv6 : name;
  const port = Number(digits);
  return host !== undefined && port >= 1 && port <= 65_535 ? { host, port } : undefined;
}
