/** Dialling and hole punching on top of a WebRTC endpoint, for both the browser's and the native implementation. */
import { Buffer, nextTurn, unref } from '#platform';
import { unreachable } from '../transport.ts';
import type { Connection } from '../transport.ts';
import type { RtcAddress } from './address.ts';
import type { DataConnection } from './data-channel-connection.ts';
import type { EndpointDescription, HolePunchOptions } from './ice-dtls-parameters.ts';

/** The timeout of a dial, the same as over WebSockets. */
const DIAL_TIMEOUT_MS = 5_000;
/**
 * The timeout of a hole-punching attempt. The WebRTC offer and answer travel over a relayed link, where they may have
 * to wait behind 1 MiB of other data. Relaying that much takes 8 s.
 */
const HOLE_PUNCH_TIMEOUT_MS = 30_000;

/** The timeout of ICE candidate gathering. A STUN server that is online answers at once. */
const GATHER_TIMEOUT_MS = 1_000;

export interface RtcEndpoint {
  readonly connection: DataConnection;
  /**
   * Starts WebRTC negotiation on this side of the connection. Without an argument, it creates an offer. Given the
   * remote side's offer, it creates the answer.
   */
  begin(offer?: EndpointDescription): Promise<void> | void;
  /** Resolves when ICE candidate gathering is complete. */
  readonly gathered: Promise<void>;
  /** Returns this endpoint's ICE and DTLS parameters, which are sent to the other endpoint as an offer or an answer. */
  own(): EndpointDescription;
  /** Applies the other endpoint's answer to this endpoint's offer. */
  answered(answer: EndpointDescription): Promise<void> | void;
}

export interface EndpointOptions {
  readonly remoteHost: string;
  readonly stun: HolePunchOptions['stun'];
  onOpen(): void;
  /** The data channel failed to open, or has closed. */
  onLost(): void;
}

type Open = (options: EndpointOptions) => RtcEndpoint;

/** Connects to a listening node without signalling, from its `rtc://` address alone. */
export function dial(open: Open, to: RtcAddress, signal: AbortSignal): Promise<Connection> {
  return connect(open, { remoteHost: to.host, stun: [] }, to.url, signal, DIAL_TIMEOUT_MS, async (end) => {
    await end.begin();
    await end.answered(listenerAt(to, end.own().password));
  });
}

/**
 * Synthesises the WebRTC answer of a listening node from its address. There is no signalling, so the listener's ICE
 * username fragment is made to hold the dialler's ICE password and the URL path that the dialler asks for, if it dials
 * a circuit relay: the first STUN packet then tells the listener all it needs. The listener's ICE password is its
 * certificate's fingerprint.
 * @param password the dialler's ICE password
 */
function listenerAt({ host, port, fingerprint, relayPath }: RtcAddress, password: string): EndpointDescription {
  const digits = Buffer.from(fingerprint, 'base64').toString('hex'); // also decodes base64url
  const name = Buffer.from(password).toString('hex') + relayPath;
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
    // If setting up the connection with the peer fails, close the connection in the next event-loop turn and not at
    // once. Browsers handle it badly when a WebRTC connection is closed while one of their WebRTC calls is still
    // running.
    agree(end).catch(() => nextTurn(cancel));
  });
}
