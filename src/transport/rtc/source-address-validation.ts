/**
 * Source address validation at the UDP port of an `rtc://` listener. The source of a UDP packet can be spoofed, so each
 * caller must first answer a STUN request sent to its address. Until then this node spends only 12 random bytes and one
 * of {@link MAX_CHALLENGES} table entries on the caller, and no native code sees its packets.
 */
import { randomBytes } from 'node:crypto';
import { ofLargestOwner } from '../../base/util/fair-eviction.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { hostPrefix } from '../address/address.ts';
import { ICE_TEXT } from './ice-dtls-parameters.ts';
import { readRequest, readSuccess, TRANSACTION_BYTES, writeRequest } from './stun.ts';

/**
 * The most dialling peers whose source address is being verified at one time (our choice). This node sends a STUN
 * request to each such address, and remembers the request until it is answered or newer ones evict it. Even under a
 * flood of 10,000 spoofed packets a second, a genuine peer has 100 ms to answer.
 */
export const MAX_CHALLENGES = 1_024;
/**
 * The most callers that have proved their source address but whose connection is not open yet: in all, and from one
 * address range. The numbers are the same as the default limits on connections with an unfinished Noise handshake.
 */
const MAX_OPENING = 64;
const MAX_OPENING_PER_RANGE = 8;

export interface UdpSender {
  readonly host: string;
  readonly port: number;
  /** The IP address of this machine at which the sender's packet arrived, if known. */
  readonly asked?: string | undefined;
}

/**
 * A remote peer that is dialling this node over WebRTC: its UDP address, and the ICE credentials that it stated in its
 * first packet.
 */
export interface Caller extends UdpSender {
  /**
   * The ICE username fragment by which the dialling peer addresses this node. The peers have no signalling channel over
   * which to exchange ICE credentials, so the dialler puts its own ICE password, in hex, into this fragment. If it uses
   * this node as a circuit relay, it appends `/wait` to wait there for incoming connections, or `/to/<reservation id>`
   * to be connected to the peer that holds that reservation.
   */
  readonly called: string;
  readonly name: string;
  readonly password: string;
  readonly relayPath: string;
  /** The latest ICE connectivity check (a STUN packet) from the dialling peer, which this node has not answered yet. */
  readonly packet: Buffer;
}

interface Challenged extends Caller {
  readonly challenge: Buffer;
}

/** The STUN username of a caller: `<this node's username fragment>:<the caller's>`. */
const CALL =
  /^(?<called>(?<password>(?:[0-9a-f]{2}){22,64})(?<relayPath>\/wait|\/to\/[0-9a-f]{32})?):(?<name>[A-Za-z0-9+/]{4,256})$/;

export class AddressValidator {
  readonly #password: string;
  readonly #send: (packet: Buffer, to: UdpSender) => void;
  /**
   * The callers that have yet to answer the STUN request which tests their source address, by that address, oldest
   * first.
   */
  readonly #challenged = new Map<string, Challenged>();

  /** @param password this node's ICE password, which is part of its address */
  constructor(password: string, send: (packet: Buffer, to: UdpSender) => void) {
    this.#password = password;
    this.#send = send;
  }

  /**
   * Handles a packet from a source address that has no connection yet.
   * @returns the caller, once it has proved that address by answering the STUN request that this node sent there
   */
  received(packet: Buffer, from: UdpSender): Caller | undefined {
    const key = keyOf(from);
    const known = this.#challenged.get(key);
    if (known !== undefined && readSuccess(packet)?.equals(known.challenge) === true) {
      this.#challenged.delete(key);
      return known;
    }
    const request = readRequest(packet, this.#password);
    const caller = request === undefined ? undefined : callerOf(request.username, packet, from);
    if (caller === undefined) return undefined;
    const asked =
      known?.called === caller.called ? { ...known, packet } : { ...caller, challenge: randomBytes(TRANSACTION_BYTES) };
    this.#challenged.set(key, asked);
    keepNewest(this.#challenged, MAX_CHALLENGES);
    const challenge = writeRequest(
      { transaction: asked.challenge, username: `${asked.name}:${asked.called}` },
      asked.password,
    );
    // Send the STUN request that verifies the packet's source address only if it is no larger than the packet. That
    // address may be spoofed, and a larger reply would let an attacker use this node to amplify traffic against a
    // victim.
    if (challenge.length <= packet.length) this.#send(challenge, from);
    return undefined;
  }
}

export function keyOf({ host, port }: UdpSender): string {
  return `${host} ${port}`;
}

/**
 * Whether one more dialling peer at `host` may start to open a connection. It may not if its IP address range already
 * has too many connections opening. If the limit for all ranges together is reached, this makes room by cancelling the
 * oldest attempt of the range that has the most.
 */
export function makeRoom(opening: readonly { readonly caller: Caller; cancel(): void }[], host: string): boolean {
  const rangeOf = ({ caller }: { readonly caller: Caller }): string => hostPrefix(caller.host);
  if (opening.filter((other) => rangeOf(other) === hostPrefix(host)).length >= MAX_OPENING_PER_RANGE) return false;
  if (opening.length >= MAX_OPENING) ofLargestOwner(opening, rangeOf)[0]?.cancel();
  return true;
}

function callerOf(username: string, packet: Buffer, from: UdpSender): Caller | undefined {
  const { called = '', name = '', password: digits = '', relayPath = '' } = CALL.exec(username)?.groups ?? {};
  const password = Buffer.from(digits, 'hex').toString('latin1');
  return ICE_TEXT.test(password) ? { ...from, called, name, password, relayPath, packet } : undefined;
}
