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
/**
 * The pause after an unanswered request doubles from the first value to the second. The client never gives up, in case
 * the router has been replaced (our choice).
 */
const [MIN_RETRY_MS, MAX_RETRY_MS] = [2_000, 3_600_000];
/** The timeouts of three attempts. RFC 6886 starts with the same values, and continues for a minute. */
const WAITS_MS = [250, 500, 1_000];

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** The external endpoint of a mapping, or `undefined` if no router mapped the port. */
export type OpenPort = Endpoint | undefined;

/** A mapping that a router has granted. Its times are those of `performance.now`. */
interface Lease {
  readonly router: Endpoint;
  readonly open: Endpoint;
  readonly renewAtMs: number;
  readonly endsAtMs: number;
}

/**
 * Maps a port, and renews the mapping until the returned function is called. A mapping outlasts unanswered renewals
 * until its lease ends. After a wake or a router's announcement, it stays only if the router confirms it.
 * @param kinds the protocols to map. The first must succeed; the others may fail
 * @param changed called with the current mapping as soon as a router grants one, and after each request or renewal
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
  const leases = new Leases(port, kinds);
  let last = Promise.resolve();
  let isWaiting = false;
  let isInDoubt = false;
  const ask = async (): Promise<void> => {
    clearTimeout(timer);
    const mustConfirm = isInDoubt;
    isInDoubt = false;
    isWaiting = false;
    if (isClosed) return;
    const report = (): void => void (isClosed || changed(leases.open));
    await leases.renew(routers(), mustConfirm, report);
    report();
    if (!isClosed) timer = setTimeout(askAgain, leases.nextDelayMs()).unref();
  };
  const askAgain = (): void => {
    if (isWaiting) return;
    isWaiting = true;
    last = last.then(ask);
  };
  const doubt = (): void => {
    isInDoubt = true;
    askAgain();
  };
  const stopWaking = onWake(doubt);
  const stopListening = listenForAnnouncements(doubt);
  askAgain();
  return async () => {
    isClosed = true;
    stopWaking();
    stopListening();
    clearTimeout(timer);
    await last;
    await leases.release();
  };
}

/** The leases of one port: at most one in each network. */
class Leases {
  readonly #port: number;
  readonly #kinds: readonly [PortKind, ...PortKind[]];
  /** One place for each router that was asked last. The first lease is the one in use. */
  #held: (Lease | undefined)[] = [];
  #retryMs = MIN_RETRY_MS;

  constructor(port: number, kinds: readonly [PortKind, ...PortKind[]]) {
    this.#port = port;
    this.#kinds = kinds;
  }

  get open(): OpenPort {
    return this.#all[0]?.open;
  }

  get #all(): readonly Lease[] {
    return this.#held.filter((lease) => lease !== undefined);
  }

  /** @param mustConfirm whether a router's silence ends its lease */
  async renew(routers: readonly Endpoint[], mustConfirm: boolean, granted: () => void): Promise<void> {
    if (mustConfirm) this.#retryMs = MIN_RETRY_MS;
    this.#held = routers.map(({ host, port }) =>
      this.#all.find(({ router }) => router.host === host && router.port === port),
    );
    const ask = async (router: Endpoint, i: number): Promise<void> => {
      const kept = mustConfirm ? undefined : this.#held[i];
      const lease = await askRouter(router, this.#port, this.#kinds, kept);
      this.#held[i] = lease === kept && (kept?.endsAtMs ?? 0) <= performance.now() ? undefined : lease;
      if (lease !== undefined && lease !== kept) granted();
    };
    await Promise.all(routers.map(ask));
  }

  /** The time until the renewal. If that is overdue, the next step of the backoff, within what is left of the lease. */
  nextDelayMs(): number {
    const nowMs = performance.now();
    const { renewAtMs = nowMs, endsAtMs = Infinity } = this.#all[0] ?? {};
    const isOverdue = renewAtMs <= nowMs;
    const delayMs = isOverdue ? Math.min(this.#retryMs, endsAtMs - nowMs) : renewAtMs - nowMs;
    this.#retryMs = isOverdue ? Math.min(2 * this.#retryMs, MAX_RETRY_MS) : MIN_RETRY_MS;
    return Math.max(MIN_RENEW_MS, delayMs);
  }

  async release(): Promise<void> {
    const end = (router: Endpoint, kind: PortKind): Promise<unknown> =>
      exchange(router, mapRequest(this.#port, 0, kind), (answer) => readMapped(answer, kind), WAITS_MS.slice(0, 1));
    await Promise.all(this.#all.flatMap(({ router }) => this.#kinds.map((kind) => end(router, kind))));
  }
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

/** Asks for the external address, and then for the port. @returns a new lease, or `held` if it may still be good */
async function askRouter(
  router: Endpoint,
  port: number,
  [first, ...others]: readonly [PortKind, ...PortKind[]],
  held: Lease | undefined,
): Promise<Lease | undefined> {
  const map = (kind: PortKind): Promise<Mapped | undefined> =>
    exchange(router, mapRequest(port, LIFETIME_S, kind), (answer) => readMapped(answer, kind));
  const host = await exchange(router, addressRequest(), readAddress);
  if (host === undefined) return held;
  const mapped = await map(first);
  if (mapped === undefined) return host === held?.open.host ? held : undefined;
  if (mapped.lifetimeS === 0) return undefined;
  const [nowMs, lifetimeMs] = [performance.now(), Math.min(mapped.lifetimeS, LIFETIME_S) * 1_000];
  await Promise.all(others.map(map));
  const open = { host, port: mapped.externalPort };
  return { router, open, renewAtMs: nowMs + lifetimeMs / 2, endsAtMs: nowMs + lifetimeMs };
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
