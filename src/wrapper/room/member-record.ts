/** The two records that each member signs: its link state and its value (docs/protocol/rooms.md#records). Sans-I/O. */
import { verifyAgent } from '../../base/agent-signature-verifier.ts';
import { isPeerId, type PeerId } from '../../base/ids.ts';
import { concat } from '../../base/util/concat.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';

export const LINK_STATE = 0;
export const VALUE = 1;
export type Kind = typeof LINK_STATE | typeof VALUE;

/** The largest encoded value of `app.present` (our choice: each change reaches every member). */
export const MAX_VALUE_BYTES = 1_024;
/** The most links in a link state (our choice: far above an active view, for a member that many leaves dial). */
export const MAX_LINKS = 256;
/** A link state with the most links and the largest address record has under 5 KiB. The rest is for later fields. */
const MAX_STATE_BYTES = 8_192;
/** As in address-record.ts. */
const MAX_ADDRESS_BYTES = 512;
/** A link state names a link by this many hex digits of its id. A second key with the same ones takes 2^64 tries. */
const SHORT_ID_DIGITS = 16;
/** Encoded as the name of a signed mark is. No app can define this one, so no message can pass for a record. */
const DOMAIN = new TextEncoder().encode('\x0dgossip-member');

/** Orders one member's records without a clock. */
export interface Serial {
  /** Rises at each start, and at each change of who may see the member. */
  readonly epoch: number;
  readonly count: number;
}

export interface MemberRecord extends Serial {
  readonly id: PeerId;
  readonly kind: Kind;
  readonly body: Uint8Array;
  readonly signature: Uint8Array;
  /** Beside a link state: the address record with private addresses. It is signed apart, so a forwarder can omit it. */
  readonly wholeAddress?: Uint8Array | undefined;
}

/** Where a member of a room is. A link state among friends says nothing, since its links would be the friend graph. */
export interface LinkState {
  readonly links: ReadonlySet<string>;
  /** The public form of its address record. */
  readonly address: Uint8Array;
}

export function shortIdOf(id: PeerId): string {
  return id.slice(0, SHORT_ID_DIGITS);
}

export function isNewer(one: Serial, other: Serial | undefined): boolean {
  return other === undefined || one.epoch > other.epoch || (one.epoch === other.epoch && one.count > other.count);
}

export function encodeLinkState(state: LinkState | undefined): Uint8Array {
  return encodePayload(state === undefined ? [] : [[...state.links].sort(), state.address]);
}

export function linkStateIn(body: Uint8Array): LinkState | undefined {
  const [links, address] = itemsOf(dataIn(body));
  if (!Array.isArray(links) || links.length > MAX_LINKS || !isBytes(address)) return undefined;
  return { links: new Set(links.filter((link) => typeof link === 'string')), address };
}

export function signedPartOf({ kind, epoch, count, body }: Omit<MemberRecord, 'id' | 'signature'>): Uint8Array {
  return concat([DOMAIN, encodePayload([kind, epoch, count]), body]);
}

/** @param agent the name of the app */
export function isAuthentic(record: MemberRecord, agent: string): boolean {
  return verifyAgent(record.id, agent, signedPartOf(record), record.signature);
}

export function wireFormOf(record: MemberRecord, showsWholeAddress: boolean): readonly unknown[] {
  const { id, kind, epoch, count, body, signature, wholeAddress } = record;
  return [id, kind, epoch, count, body, signature, ...(showsWholeAddress ? [wholeAddress] : [])];
}

/** Never throws. @returns `undefined` if it is malformed, or of a later release's kind */
export function recordIn(data: unknown): MemberRecord | undefined {
  const [id, kind, epoch, count, body, signature, address] = itemsOf(data);
  if (!isPeerId(id) || (kind !== LINK_STATE && kind !== VALUE) || !isCount(epoch) || !isCount(count)) return undefined;
  if (!fits(body, kind === LINK_STATE ? MAX_STATE_BYTES : MAX_VALUE_BYTES) || !fits(signature, 64)) return undefined;
  const wholeAddress = kind === LINK_STATE && fits(address, MAX_ADDRESS_BYTES) ? address : undefined;
  return { id, kind, epoch, count, body, signature, wholeAddress };
}

export function itemsOf(data: unknown): readonly unknown[] {
  return Array.isArray(data) ? data : [];
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function fits(value: unknown, maxBytes: number): value is Uint8Array {
  return isBytes(value) && value.length <= maxBytes;
}
