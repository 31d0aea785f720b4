/** The wire format of proxy passing: a poke with a rumor and its remaining hops. */
import { isBytes } from '../../base/util/is-bytes.ts';
import { parseRumor, type RumorFault, type WireRumor } from '../../marks/rumor-format.ts';

/** The mark of pokes that hand a rumor to a proxy. */
export const GOSSIP_RUMOR = 'gossip-rumor';

/** Encodes a rumor for proxy passing: the remaining hops as a u8, then the rumor. */
export function passedRumor(rumor: Uint8Array, hops: number): Uint8Array {
  const bytes = new Uint8Array(1 + rumor.length);
  bytes[0] = hops;
  bytes.set(rumor, 1);
  return bytes;
}

/** Parses the output of {@link passedRumor}. Never throws. */
export function parsePassed(
  data: unknown,
  maxPayloadBytes: number,
): { readonly hops: number; readonly rumor: WireRumor } | RumorFault {
  if (!isBytes(data)) return 'not-bytes';
  const rumor = parseRumor(data.subarray(1), maxPayloadBytes);
  return typeof rumor === 'string' ? rumor : { hops: data[0]!, rumor };
}
