/**
 * Who wants to talk at an `rtc://` port. A packet's sender can be forged, so each caller first has to answer a question
 * that we send there. Until it has, it costs us 12 random bytes and a place among {@link MAX_CHALLENGES}, and no native code
 * sees a byte of it.
 */
import { randomBytes } from 'node:crypto';
import { ofLargestOwner } from '../../base/util/largest-owner.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import { hostPrefix } from '../address/address.ts';
import { ICE_TEXT } from './description.ts';
import { readRequest, readSuccess, TRANSACTION_BYTES, writeRequest } from './stun.ts';

/** Our choice: at 10,000 forged packets a second, a real caller still has 100 ms to answer. */
export const MAX_CHALLENGES = 1_024;
/**
 * Callers that have answered, and whose connection is not open yet: in all, and of one address range. As many as there
 * are half-open links.
 */
const MAX_OPENING = 64;
const MAX_OPENING_PER_RANGE = 8;

export interface UdpSender {
  readonly host: string;
  readonly port: number;
  /** The address of ours that it wrote to, if we know that. */
  readonly asked?: string | undefined;
}

/** What a caller said about itself in its first packet. */
export interface Caller extends UdpSender {
  /** The name by which it calls us: its own password in hex, then the path of a door, if it is for one. */
  readonly called: string;
  readonly name: string;
  readonly password: string;
  readonly door: string;
  /** Its latest packet, which is still to be answered. */
  readonly packet: Buffer;
}

interface Challenged extends Caller {
  readonly challenge: Buffer;
}

/** `<our name>:<the caller's name>` */
const CALL =
  /^(?<called>(?<password>(?:[0-9a-f]{2}){22,64})(?<door>\/wait|\/to\/[0-9a-f]{32})?):(?<name>[A-Za-z0-9+/]{4,256})$/;

export class AddressValidator {
  readonly #password: string;
  readonly #send: (packet: Buffer, to: UdpSender) => void;
  /** By address, the oldest first. */
  readonly #challenged = new Map<string, Challenged>();

  /** @param password ours, which is in our address */
  constructor(password: string, send: (packet: Buffer, to: UdpSender) => void) {
    this.#password = password;
    this.#send = send;
  }

  /** Takes a packet from somebody we do not talk with. @returns the caller, once it has answered */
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
    // Nobody can use us to send a victim more than he sends us.
    if (challenge.length <= packet.length) this.#send(challenge, from);
    return undefined;
  }
}

export function keyOf({ host, port }: UdpSender): string {
  return `${host} ${port}`;
}

/**
 * Whether there is a place for one more caller from this host. If all are taken, the oldest of the address range with
 * the most gives way.
 */
export function makeRoom(opening: readonly { readonly caller: Caller; cancel(): void }[], host: string): boolean {
  const rangeOf = ({ caller }: { readonly caller: Caller }): string => hostPrefix(caller.host);
  if (opening.filter((other) => rangeOf(other) === hostPrefix(host)).length >= MAX_OPENING_PER_RANGE) return false;
  if (opening.length >= MAX_OPENING) ofLargestOwner(opening, rangeOf)[0]?.cancel();
  return true;
}

function callerOf(username: string, packet: Buffer, from: UdpSender): Caller | undefined {
  const { called = '', name = '', password: digits = '', door = '' } = CALL.exec(username)?.groups ?? {};
  const password = Buffer.from(digits, 'hex').toString('latin1');
  return ICE_TEXT.test(password) ? { ...from, called, name, password, door, packet } : undefined;
}
