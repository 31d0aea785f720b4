/** Decodes a rumor's content into the data for the agent. The gossip core treats this content as opaque. */
import type { MarkedData, Mark } from '../../base/agent.ts';
import { assert } from '../../base/errors.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { signatureIn, withSignature, type MarkCodec, type MarkVerdict } from '../../marks/define-marks.ts';
import { GOSSIP_UNKNOWN } from '../../marks/name-validation.ts';
import type { Verdict } from '../core/inputs-and-effects.ts';
import { KNOWN_KINDS, type WireRumor } from '../../marks/rumor-format.ts';

/** A rumor's data as the agent sees them. `by` is the proven author of a signed message. */
export interface ShownData extends MarkedData {
  readonly by?: PeerId;
  readonly signature?: Uint8Array;
}

export interface Body {
  /** The mark and data that the agent receives. Unreadable or invalid data come under the mark `gossip-unknown`. */
  readonly shown: ShownData;
  /** The encoded rumor. Absent for a readable rumor that came over a link, because the exchange stores its bytes. */
  readonly bytes?: Uint8Array;
  /** For a first answer: gives `bytes` again, so that the subscriber's queue need not hold them. */
  readonly load?: () => Uint8Array | undefined;
}

/** A rumor that this node has encoded. */
export interface EncodedRumor {
  readonly id: RumorId;
  readonly body: Body & { readonly bytes: Uint8Array };
}

export function bytesOf({ bytes }: Body): Uint8Array {
  assert(bytes !== undefined, 'a rumor that we hold or quarantine has its bytes');
  return bytes;
}

const VALID: Verdict = Object.freeze({ type: 'valid' });
const UNKNOWN_MARK: Verdict = Object.freeze({ type: 'unknown', what: 'mark' });
const UNKNOWN_KIND: Verdict = Object.freeze({ type: 'unknown', what: 'kind' });

/**
 * Checks a rumor against its schema, and decodes it. Never throws.
 * @param agent the name of the app
 */
export function readBody(
  marks: MarkCodec,
  { kind, mark, payload }: WireRumor,
  agent: string,
): { readonly verdict: Verdict; readonly shown: ShownData } {
  if (!KNOWN_KINDS.includes(kind))
    return { verdict: UNKNOWN_KIND, shown: unknownData(mark, undefined, 'unknown-kind') };
  const found = marks.decode(mark, payload, agent);
  const shown = shownAs(mark, found);
  if (shown.by !== undefined) withSignature(shown, signatureIn(marks, mark, payload));
  if (found.verdict !== 'invalid') return { verdict: found.verdict === 'valid' ? VALID : UNKNOWN_MARK, shown };
  const { reason, error } = found;
  return { verdict: { type: 'invalid', reason, ...(error !== undefined && { error }) }, shown };
}

function shownAs(mark: Mark, found: MarkVerdict): ShownData {
  switch (found.verdict) {
    case 'valid':
      return found.by === undefined ? { mark, data: found.data } : { mark, data: found.data, by: found.by };
    case 'unknown':
      return unknownData(mark, found.data, 'unknown-mark');
    case 'invalid':
      return unknownData(mark, found.data, found.reason);
  }
}

function unknownData(mark: Mark, data: unknown, reason: string): MarkedData {
  return { mark: GOSSIP_UNKNOWN, data: { mark, data, reason } };
}
