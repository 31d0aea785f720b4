/** The networks that this computer is in, and its address in each. */
import { readFileSync } from 'node:fs';
import os from 'node:os';

/** This computer in one of its networks. */
export interface OwnAddress {
  readonly host: string;
  readonly netmask: string;
  readonly isIpv4: boolean;
  /** The name of the network's interface, such as `eth0`. */
  readonly network: string;
}

/** The last answer of the system. */
let known: readonly OwnAddress[] = [];

/**
 * All addresses but loopback, in the system's order. The system refuses without a free file descriptor, always on
 * Android, and in some services. Then this is its last answer, or empty.
 */
export function ownAddresses(): readonly OwnAddress[] {
  try {
    known = Object.entries(os.networkInterfaces()).flatMap(([network, found = []]) =>
      found
        .filter(({ internal }) => !internal)
        .map(({ address, netmask, family }) => ({ host: address, netmask, isIpv4: family === 'IPv4', network })),
    );
  } catch {
    // The last answer is better than none.
  }
  return known;
}

/**
 * This computer's addresses, IPv4 first, and of each kind the likeliest first: where others in the same network can
 * dial it.
 */
export function localHosts(): readonly string[] {
  const outward = defaultRouteInterfaces();
  const all = ownAddresses();
  // The system names its networks in the order in which they came. Of those in this computer, the latest is the
  // likeliest to be another kind, say a cable that was just plugged in.
  const likeliest = [
    ...all.filter((own) => !hasFirstHostAddress(own)),
    ...all.filter(hasFirstHostAddress).toReversed(),
  ];
  return moveToFront(
    moveToFront(likeliest, ({ network }) => outward.has(network)),
    ({ isIpv4 }) => isIpv4,
  ).map(({ host }) => host);
}

/** The same items, in the same order, but those that pass the test come first. */
function moveToFront<Item>(items: readonly Item[], test: (item: Item) => boolean): readonly Item[] {
  return [...items.filter(test), ...items.filter((item) => !test(item))];
}

/**
 * Whether we have the first address of the network, as routers do. Then it is most likely a network of containers or
 * virtual machines in this computer.
 */
function hasFirstHostAddress({ host, netmask, isIpv4 }: OwnAddress): boolean {
  return isIpv4 ? (ipv4ToNumber(host) & ~ipv4ToNumber(netmask)) === 1 : host.endsWith('::1');
}

/** An IPv4 address as a number. */
export function ipv4ToNumber(ipv4: string): number {
  return ipv4.split('.').reduce((number, part) => number * 256 + Number(part), 0);
}

/** The interfaces that lead to the rest of the world. Only Linux says which, and only Linux has many others. */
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
