/** The saved form of an object's calls among friends (data format 7). docs/reference/storage.md has the keys. */
import { HALF_ID_BYTES, writeHex, type PeerId, type RumorId } from '../../../base/ids.ts';
import { claimedAuthor } from '../../../marks/define-marks.ts';
import { rumorId } from '../../../marks/rumor-format.ts';
import type { Call } from './call-codec.ts';

/** A call, and the links that it may still cross from this node. */
export interface LoggedCall {
  readonly call: Call;
  readonly hops: number;
}

/** A call without its id and author, which its payload gives. `scope` is its audience, or `false` for a local call. */
export type StoredCall = readonly [method: string, payload: Uint8Array, count: number, scope?: string | false];

/** A call that is in no segment yet. */
export type StoredLooseCall = readonly [hops: number, call: StoredCall];

/** A call as 0.3 saved it, alone or in a segment. */
export interface LegacyCall extends Call {
  readonly mayTravel: boolean;
}

/** The part of a segment that stays in RAM. Only `hops` ever changes, and the segment gives all other fields. */
export interface Head {
  /** The lowest and the highest timestamp. */
  readonly low: number;
  readonly high: number;
  /** The first half of each id, as in the exchange's Offers. */
  readonly ids: Uint8Array;
  readonly hops: Uint8Array;
  /** `null` stands for unsigned calls. */
  readonly authors: readonly (PeerId | null)[];
  readonly audiences: readonly string[];
}

/** About what a call takes besides its method and payload, in a segment and its head. */
const OVERHEAD_BYTES = 32;

export function bytesOf({ method, payload }: Call): number {
  return method.length + payload.length + OVERHEAD_BYTES;
}

export function halfOf(id: string): string {
  return id.slice(0, 2 * HALF_ID_BYTES);
}

export function toStored({ method, payload, count, isLocal, audience }: Call): StoredCall {
  const scope = isLocal === true ? false : audience;
  return scope === undefined ? [method, payload, count] : [method, payload, count, scope];
}

/** The signature was verified before the call was logged. */
export function fromStored([method, payload, count, scope]: StoredCall, id: RumorId): Call {
  const by = claimedAuthor(payload);
  const call = by === undefined ? { count, id, method, payload } : { count, id, method, payload, by };
  if (scope === undefined) return call;
  return scope === false ? { ...call, isLocal: true } : { ...call, audience: scope };
}

/** @param logged in order, and at least one */
export function headOf(logged: readonly LoggedCall[]): Head {
  const ids = new Uint8Array(logged.length * HALF_ID_BYTES);
  for (const [at, { call }] of logged.entries()) writeHex(call.id, ids, at * HALF_ID_BYTES, HALF_ID_BYTES);
  return {
    low: logged[0]!.call.count,
    high: logged.at(-1)!.call.count,
    ids,
    hops: Uint8Array.from(logged, ({ hops }) => hops),
    authors: [...new Set(logged.map(({ call }) => call.by ?? null))],
    audiences: [...new Set(logged.flatMap(({ call }) => call.audience ?? []))],
  };
}

const encoder = new TextEncoder();

/** 128 bits of a SHA-256, in hex. */
export function digestOf(value: string | Uint8Array): string {
  return halfOf(rumorId('object', 'gossip-digest', typeof value === 'string' ? encoder.encode(value) : value));
}
