/** Opens connections with one end of a data channel, whichever library is behind it. */
import { Buffer, nextTurn, unref } from '#platform';
import { unreachable } from '../transport.ts';
import type { Connection } from '../transport.ts';
import type { RtcAddress } from './address.ts';
import type { DataConnection } from './data-connection.ts';
import type { EndpointDescription, HolePunchOptions } from './description.ts';

/** We give up a dial after this much time, as over WebSockets. */
const DIAL_TIMEOUT_MS = 5_000;
/**
 * The same for a meeting. What the ends tell each other may have to queue behind 1 MiB on a carried link, which takes 8
 * s.
 */
const HOLE_PUNCH_TIMEOUT_MS = 30_000;

/** How long an end may look for its candidates. Friends who are there answer at once. */
const GATHER_TIMEOUT_MS = 1_000;

export interface RtcEndpoint {
  readonly connection: DataConnection;
  /** Offers a connection, or answers an offer. */
  begin(offer?: EndpointDescription): Promise<void> | void;
  /** Resolves when it has found out where others may reach it. */
  readonly gathered: Promise<void>;
  /** How the other end is told about it. */
  own(): EndpointDescription;
  /** The other end's answer to our offer. */
  answered(answer: EndpointDescription): Promise<void> | void;
}

export interface EndpointOptions {
  readonly remoteHost: string;
  readonly stun: HolePunchOptions['stun'];
  onOpen(): void;
  /** It never opened, or it is gone. */
  onLost(): void;
}

type Open = (options: EndpointOptions) => RtcEndpoint;

/** Connects to an end of which we know only the address. */
export function dial(open: Open, to: RtcAddress, signal: AbortSignal): Promise<Connection> {
  return connect(open, { remoteHost: to.host, stun: [] }, to.url, signal, DIAL_TIMEOUT_MS, async (end) => {
    await end.begin();
    await end.answered(listenerAt(to, end.own().password));
  });
}

/**
 * The end that listens there. It has never heard of us. So we call it by a name that holds our own password and the
 * door we are at: its first packet then tells it everything. Its password is its fingerprint.
 * @param password ours
 */
function listenerAt({ host, port, fingerprint, door }: RtcAddress, password: string): EndpointDescription {
  const digits = Buffer.from(fingerprint, 'base64').toString('hex'); // Reads base64url, too.
  const name = Buffer.from(password).toString('hex') + door;
  return { name, password: digits, fingerprint: digits, part: 'answer', candidates: [{ host, port }] };
}

export function holePunch(open: Open, { offer, tell, signal, ...options }: HolePunchOptions): Promise<Connection> {
  return connect(open, options, 'rtc:', signal, HOLE_PUNCH_TIMEOUT_MS, async (end) => {
    await end.begin(offer);
    await Promise.race([end.gathered, new Promise((resolve) => unref(setTimeout(resolve, GATHER_TIMEOUT_MS)))]);
    const answer = await tell(end.own());
    if (answer !== undefined) await end.answered(answer);
  });
}

function connect(
  open: Open,
  options: Omit<EndpointOptions, 'onOpen' | 'onLost'>,
  address: string,
  signal: AbortSignal,
  timeoutMs: number,
  agree: (end: RtcEndpoint) => Promise<void>,
): Promise<Connection> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(unreachable(address, signal.reason));
    const done = (): void => {
      clearTimeout(timeout);
      signal.removeEventListener('abort', cancel);
    };
    const end = open({
      ...options,
      onOpen: () => {
        done();
        resolve(end.connection);
      },
      onLost: () => {
        done();
        reject(unreachable(address, signal.reason));
      },
    });
    const cancel = (): void => end.connection.terminate();
    const timeout = unref(setTimeout(cancel, timeoutMs));
    signal.addEventListener('abort', cancel, { once: true });
    // Browsers do not like to be closed from within their own calls.
    agree(end).catch(() => nextTurn(cancel));
  });
}
