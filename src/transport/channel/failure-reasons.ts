/**
 * Reasons why a secure channel failed or closed. The node that was dialled only counts them, for diagnostics. The node
 * that dialled turns them into the error with which its dial fails.
 */
import { HearsayError } from '../../base/errors.ts';

export interface ChannelFault {
  /**
   * A stable reason code. Before authentication: `bad-certificate`, `clock-skew`, `not-hearsay`, `refused`, `self`,
   * `wrong-key` (the network's password), `wrong-network`, `wrong-peer`, `wrong-version`. After it: a `FrameFault`, or
   * `bad-seal`. At any time: the reason with which the transport or one side closed the channel.
   */
  readonly reason: string;
  /** The peer's own reason, if `reason` is `refused`. */
  readonly detail?: string;
  /** Both clocks in ms since 1970, if `reason` is `clock-skew`. The peer's may be as old as its certificate. */
  readonly clocks?: { readonly oursMs: number; readonly theirsMs: number };
}

/** The goaway reason for a peer whose release is refused. That peer shows the text as it is. */
export const TOO_OLD = 'update hearsay to 0.12 or later';

/** The remedy for `wrong-version`, where a node may not know which of the two is older. */
export const UPDATE_THE_OLDER = 'Update hearsay at the older of the two: releases before 0.12 are refused';

/** Error messages by reason. A Map, because a peer may choose the reason, such as `__proto__`. */
const MESSAGES: ReadonlyMap<string, (address: string) => string> = new Map([
  ['bad-certificate', (address) => `The peer at ${address} could not prove its identity.`],
  ['not-hearsay', (address) => `Something other than hearsay answers at ${address}. Check the address.`],
  ['self', (address) => `${address} is an address of this node itself.`],
  ['timeout', (address) => `The peer at ${address} did not finish the handshake in time.`],
  [
    'wrong-key',
    (address) =>
      `The node at ${address} does not have the same network password. Set the same \`password\` on both sides.`,
  ],
  [
    'wrong-network',
    (address) => `The node at ${address} belongs to another network. Set the same \`network\` on both sides.`,
  ],
  ['wrong-peer', (address) => `The peer at ${address} is not the expected one. Check the peer id behind \`#\`.`],
  ['wrong-version', (address) => `The node at ${address} speaks another version of the protocol. ${UPDATE_THE_OLDER}.`],
]);

/** `HEARSAY_CLOCK_SKEW`, `HEARSAY_REFUSED`, or `HEARSAY_HANDSHAKE_FAILED` with the reason as its value. */
export function handshakeError(
  { reason, detail, clocks }: ChannelFault,
  address: string,
  cause?: unknown,
): HearsayError {
  const field = `handshake with ${address}`;
  if (clocks !== undefined) {
    const theirs = shownTime(clocks.theirsMs);
    const message = `The clocks are more than 24 hours apart: ${shownTime(clocks.oursMs)} here, ${theirs} at ${address}. Set the wrong one.`;
    return new HearsayError('HEARSAY_CLOCK_SKEW', { field, message, value: theirs });
  }
  if (reason === 'refused')
    return new HearsayError('HEARSAY_REFUSED', {
      field,
      message: `The peer at ${address} refused the connection: ${detail}.`,
      value: detail,
    });
  const message = MESSAGES.get(reason)?.(address) ?? `The handshake with ${address} failed: ${reason}.`;
  return new HearsayError('HEARSAY_HANDSHAKE_FAILED', { field, message, value: reason, cause });
}

/** The error for a peer that is known to run a refused release. */
export function tooOldError(): HearsayError {
  const message = `The other node runs hearsay 0.11 or earlier, which this release refuses. Ask its user to ${TOO_OLD}.`;
  return new HearsayError('HEARSAY_HANDSHAKE_FAILED', { field: 'peer', message, value: 'wrong-version' });
}

/** Whether the error means that a dial failed because the server at that address does not speak hearsay's protocol. */
export function isNotHearsay(error: unknown): boolean {
  return error instanceof HearsayError && error.code === 'HEARSAY_HANDSHAKE_FAILED' && error.value === 'not-hearsay';
}

/**
 * Whether a program of another protocol has answered, such as a mail server. An HTTP response or a TLS alert does not
 * count: a proxy sends those while the node behind it starts, or while it waits for its certificate.
 */
export function isForeignProgram(error: unknown): boolean {
  if (!isNotHearsay(error)) return false;
  const { statusCode, code, message } = Object((error as Error).cause) as Readonly<Record<string, unknown>>;
  return statusCode === undefined && code !== 'HPE_HEADER_OVERFLOW' && !/\balert\b/.test(String(message));
}

/** Formats a time from a peer, which may be any number and so no valid date. */
function shownTime(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? `${ms} ms since 1970` : date.toISOString();
}
