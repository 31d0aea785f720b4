/** Lists this computer's network interfaces, and ranks their addresses by how likely peers can dial them. */
import { readFileSync } from 'node:fs';
import os from 'node:os';

/** This computer's address on one interface. */
export interface OwnAddress {
  readonly host: string;
  readonly netmask: string;
  readonly isIpv4: boolean;
  /** The name of the network's interface, such as `eth0`. */
  readonly network: string;
}

/** The result of the last successful `os.networkInterfaces()`. */
let known: readonly OwnAddress[] = [];

/**
 * All addresses except loopback, in the system's order. The system call fails without a free file descriptor, always on
 * Android, and in a systemd service that may not open netlink sockets. The last successful result is then returned, or
 * an empty list.
 */
export function ownAddresses(): readonly OwnAddress[] {
  try {
    known = Object.entries(os.networkInterfaces()).flatMap(([network, found = []]) =>
      found
        .filter(({ internal }) => !internal)
        .map(({ address, netmask, family }) => ({ host: address, netmask, isIpv4: family === 'IPv4', network })),
    );
  } catch {
    // The system could not list its network interfaces, so return the addresses from the last successful call, if any.
  }
  return known;
}

/**
 * The addresses at which peers in the same network can dial this computer: IPv4 before IPv6, and within each family the
 * most likely first.
 */
export function localHosts(): readonly string[] {
  const outward = defaultRouteInterfaces();
  const all = ownAddresses();
  // The system lists interfaces in the order of their creation. Among those that look virtual, the newest is the most
  // likely to be a real one, such as a cable that was just plugged in.
  const likeliest = [
    ...all.filter((own) => !hasFirstHostAddress(own)),
    ...all.filter(hasFirstHostAddress).toReversed(),
  ];
  return moveToFront(
    moveToFront(likeliest, ({ network }) => outward.has(network)),
    ({ isIpv4 }) => isIpv4,
  ).map(({ host }) => host);
}

/** A stable partition: the items that pass the test come first. */
function moveToFront<Item>(items: readonly Item[], test: (item: Item) => boolean): readonly Item[] {
  return [...items.filter(test), ...items.filter((item) => !test(item))];
}

/** Whether this computer has its subnet's first address, which suggests a subnet of containers or virtual machines. */
function hasFirstHostAddress({ host, netmask, isIpv4 }: OwnAddress): boolean {
  return isIpv4 ? (ipv4ToNumber(host) & ~ipv4ToNumber(netmask)) === 1 : host.endsWith('::1');
}

/** Whether an IPv4 address is loopback, or in the subnet of one of this computer's interfaces. */
export function isOnLink(ipv4: string): boolean {
  const isInSubnet = ({ host, netmask, isIpv4 }: OwnAddress): boolean =>
    isIpv4 && ((ipv4ToNumber(host) ^ ipv4ToNumber(ipv4)) & ipv4ToNumber(netmask)) === 0;
  return ipv4.startsWith('127.') || ownAddresses().some(isInSubnet);
}

export function ipv4ToNumber(ipv4: string): number {
  return ipv4.split('.').reduce((number, part) => number * 256 + Number(part), 0);
}

/**
 * The interfaces that have a default route. Empty on systems other than Linux: only Linux has its routing table in
 * /proc, and only Linux tends to have many virtual interfaces.
 */
function defaultRouteInterfaces(): ReadonlySet<string> {
  const ipv4 = rowsOf('/proc/net/route').filter(([, to, , , , , , mask]) => to === '00000000' && mask === '00000000');
  const ipv6 = rowsOf('/proc/net/ipv6_route').filter(([to = '', bits]) => /^0{32}$/.test(to) && bits === '00');
  return new Set([...ipv4.map(([name = '']) => name), ...ipv6.map((row) => row.at(-1) ?? '')]);
}

function rowsOf(path: string): readonly (readonly string[])[] {
  try {
    return readFileSync(path, 'latin1')
      .split('\n')
      .map((line) => line.trim().split(/\s+/));
  } catch {
    return [];
  }
}
