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

/** Pending challenges (our choice: at 10,000 spoofed packets a second, a real caller still has 100 ms to answer). */
export const MAX_CHALLENGES = 1_024;
/** The most validated callers still opening, in all and from one range: as the limits on Noise handshakes. */
const MAX_OPENING = 64;
const MAX_OPENING_PER_RANGE = 8;

export interface UdpSender {
  readonly host: string;
  readonly port: number;
  /** The IP address of this machine at which the sender's packet arrived, if known. */
  readonly asked?: string | undefined;
}

/** The ICE credentials that a caller stated in its first packet. */
export interface Caller extends UdpSender {
  /** The ICE username fragment that the caller uses for this node: its own password in hex, then any relay path. */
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
  /** Callers with a pending challenge, by source address, oldest first. */
  readonly #challenged = new Map<string, Challenged>();

  /** @param password this node's ICE password, which is part of its address */
  constructor(password: string, send: (packet: Buffer, to: UdpSender) => void) {
    this.#password = password;
    this.#send = send;
  }

  /** Handles a packet from a source without a connection. @returns the caller, once it has answered its challenge */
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
    // No amplification: a spoofed source never gets more bytes than the attacker sent.
    if (challenge.length <= packet.length) this.#send(challenge, from);
    return undefined;
  }
}

export function keyOf({ host, port }: UdpSender): string {
  return `${host} ${port}`;
}

/**
 * Whether another caller from this host may open a connection. If all slots are taken, evicts the oldest caller of the
 * address range with the most.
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
