/** A NAT-PMP client (RFC 6886): asks the home router to map a port to this computer, and renews the mapping. */
import { createSocket } from 'node:dgram';
import { addressRequest, mapRequest, readAddress, readMapped, type Mapped, type PortKind } from './nat-pmp-codec.ts';
import { ipv4ToNumber, ownAddresses } from './network-interfaces.ts';
import { onWake } from './wake-detector.ts';

/** The UDP port on which routers serve NAT-PMP. */
const ROUTER_PORT = 5_351;
/** The port and multicast group on which routers announce a restart or a new address (RFC 6886, section 3.2.1). */
const ANNOUNCE_PORT = 5_350;
const ANNOUNCE_GROUP = '224.0.0.1';
/** The requested lifetime of a mapping. RFC 6886 recommends two hours, with a renewal after half of that. */
const LIFETIME_S = 7_200;
/** The minimum interval between renewals, however short a lifetime the router grants. */
const MIN_RENEW_MS = 500;
/** The delay before asking again when no router answered, in case the router has been replaced. */
const RETRY_MS = 3_600_000;
/** The timeouts of three attempts. RFC 6886 starts with the same values, and continues for a minute. */
const WAITS_MS = [250, 500, 1_000];

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The external endpoint of a mapping, or `undefined` if no router mapped the port. */
export type OpenPort = Endpoint | undefined;

/**
 * Maps a port, and renews the mapping until the returned function is called.
 * @param kinds the protocols to map. The first must succeed; the others may fail
 * @param changed called with the result of each request or renewal
 * @param routers by default, the likely routers of this computer's networks
 */
export function openPort(
  port: number,
  kinds: readonly [PortKind, ...PortKind[]],
  changed: (open: OpenPort) => void,
  routers: () => readonly Endpoint[] = likelyRouters,
): () => Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  let isClosed = false;
  /** The routers that granted the mapping: at most one in each network. */
  let openers: readonly Endpoint[] = [];
  let last = Promise.resolve();
  let isWaiting = false;
  const ask = async (): Promise<void> => {
    clearTimeout(timer);
    isWaiting = false;
    if (isClosed) return;
    const answers = (await Promise.all(routers().map((router) => askRouter(router, port, kinds)))).filter(
      (each) => each !== undefined,
    );
    openers = answers.map(({ router }) => router);
    const [answer] = answers;
    if (isClosed) return;
    changed(answer?.open);
    timer = setTimeout(
      askAgain,
      answer === undefined ? RETRY_MS : Math.max(MIN_RENEW_MS, answer.lifetimeS * 500),
    ).unref();
  };
  const askAgain = (): void => {
    if (isWaiting) return;
    isWaiting = true;
    last = last.then(ask);
  };
  const stopWaking = onWake(askAgain);
  const stopListening = listenForAnnouncements(askAgain);
  askAgain();
  return async () => {
    isClosed = true;
    stopWaking();
    stopListening();
    clearTimeout(timer);
    await last;
    const end = (router: Endpoint, kind: PortKind): Promise<unknown> =>
      exchange(router, mapRequest(port, 0, kind), (answer) => readMapped(answer, kind), WAITS_MS.slice(0, 1));
    await Promise.all(openers.flatMap((router) => kinds.map((kind) => end(router, kind))));
  };
}

/** Calls back when a router announces its address. @returns a function that stops listening */
function listenForAnnouncements(onAnnouncement: () => void): () => void {
  const socket = createSocket({ type: 'udp4', reuseAddr: true });
  socket.on('error', () => undefined);
  socket.on('message', (message) => readAddress(message) !== undefined && onAnnouncement());
  socket.bind(ANNOUNCE_PORT, () => {
    try {
      socket.addMembership(ANNOUNCE_GROUP);
    } catch {
      // Most systems join the all-hosts multicast group by themselves.
    }
  });
  socket.unref();
  return () => socket.close();
}

async function askRouter(
  router: Endpoint,
  port: number,
  [first, ...others]: readonly [PortKind, ...PortKind[]],
): Promise<{ readonly router: Endpoint; readonly open: Endpoint; readonly lifetimeS: number } | undefined> {
  const map = (kind: PortKind): Promise<Mapped | undefined> =>
    exchange(router, mapRequest(port, LIFETIME_S, kind), (answer) => readMapped(answer, kind));
  const host = await exchange(router, addressRequest(), readAddress);
  const mapped = host === undefined ? undefined : await map(first);
  if (host === undefined || mapped === undefined) return undefined;
  await Promise.all(others.map(map));
  return { router, open: { host, port: mapped.externalPort }, lifetimeS: mapped.lifetimeS };
}

/** Retransmits a request until a valid answer arrives. @returns `undefined` if none does */
function exchange<T>(
  { host, port }: Endpoint,
  request: Uint8Array,
  read: (answer: Uint8Array) => T | undefined,
  waitsMs: readonly number[] = WAITS_MS,
): Promise<T | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    let timer: NodeJS.Timeout | undefined;
    const end = (answer: T | undefined): void => {
      clearTimeout(timer);
      socket
        .removeAllListeners()
        .on('error', () => undefined)
        .close();
      resolve(answer);
    };
    const send = (tries: number): void => {
      const waitMs = waitsMs[tries];
      if (waitMs === undefined) return end(undefined);
      socket.send(request);
      timer = setTimeout(() => send(tries + 1), waitMs);
    };
    // An error means that nothing listens at that address, or that this computer is offline.
    socket.on('error', () => end(undefined));
    socket.on('message', (message) => {
      const answer = read(message);
      if (answer !== undefined) end(answer);
    });
    // A connected socket accepts answers only from the router. A callback of `connect` would also be called on errors.
    socket.once('connect', () => send(0));
    socket.connect(port, host);
  });
}

/** Guesses the routers, since Node hides the default gateway. Most have the first or last address of their subnet. */
function likelyRouters(): readonly Endpoint[] {
  const networks = ownAddresses().filter(({ isIpv4 }) => isIpv4);
  const hosts = networks.flatMap(({ host, netmask }) => {
    const [own, mask] = [ipv4ToNumber(host), ipv4ToNumber(netmask)];
    const first = (own & mask) >>> 0;
    const last = (first | ~mask) >>> 0;
    return [first + 1, last - 1].filter((each) => each !== own && each > first && each < last);
  });
  return [...new Set(hosts)].map((host) => ({
    host: [24, 16, 8, 0].map((shift) => (host >>> shift) & 255).join('.'),
    port: ROUTER_PORT,
  }));
}
