/** Asks the home router to forward a port to this computer, by NAT-PMP, and keeps it open. */
import { createSocket } from 'node:dgram';
import { addressRequest, mapRequest, readAddress, readMapped } from './nat-pmp.ts';
import type { Mapped, PortKind } from './nat-pmp.ts';
import { ipv4ToNumber, ownAddresses } from './network-interfaces.ts';
import { onWake } from './wake-detector.ts';

/** The port of NAT-PMP. */
const ROUTER_PORT = 5_351;
/** Where routers tell everybody in the network that they have started, or have another address (RFC 6886, 3.2.1). */
const ANNOUNCE_PORT = 5_350;
const ANNOUNCE_GROUP = '224.0.0.1';
/** RFC 6886 recommends two hours, and to renew it after half of that. */
const LIFETIME_S = 7_200;
/** Renewals, however short a lifetime the router grants. */
const MIN_RENEW_MS = 500;
/** A router that did not answer is asked again, in case another one took its place. */
const RETRY_MS = 3_600_000;
/** How long to wait for each of three answers. RFC 6886 begins like this, and goes on for a minute. */
const WAITS_MS = [250, 500, 1_000];

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Where others can dial the port, or `undefined` if the router opened none. */
export type OpenPort = Endpoint | undefined;

/**
 * Opens a port until the result is called.
 * @param kinds the first one has to be opened. The others may fail
 * @param changed called after each question to the router
 * @param routers by default, those that are likely in our networks
 */
export function openPort(
  port: number,
  kinds: readonly [PortKind, ...PortKind[]],
  changed: (open: OpenPort) => void,
  routers: () => readonly Endpoint[] = likelyRouters,
): () => Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  let isClosed = false;
  /** Those that opened it: one in each network, at most. */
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

/** Calls back when a router has news. @returns ends that */
function listenForAnnouncements(onAnnouncement: () => void): () => void {
  const socket = createSocket({ type: 'udp4', reuseAddr: true });
  socket.on('error', () => undefined);
  socket.on('message', (message) => readAddress(message) !== undefined && onAnnouncement());
  socket.bind(ANNOUNCE_PORT, () => {
    try {
      socket.addMembership(ANNOUNCE_GROUP);
    } catch {
      // Most systems are in this group by themselves.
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

/** Sends a request until there is an answer. @returns `undefined` if there is none */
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
    // Nothing listens there, or we are offline.
    socket.on('error', () => end(undefined));
    socket.on('message', (message) => {
      const answer = read(message);
      if (answer !== undefined) end(answer);
    });
    // Only the router can answer on a connected socket. Given a callback, Node would call it with the error, too.
    socket.once('connect', () => send(0));
    socket.connect(port, host);
  });
}

/** Node does not know the router. In most homes it has the first or the last address of the network. */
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
