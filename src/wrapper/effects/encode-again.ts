/** Rebuilds the bytes of a first answer from the agent's data, so that they need not wait in a subscriber's queue. */
import type { Bowl } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { prefixBytesOf, type Author, type MarkCodec } from '../../marks/define-marks.ts';
import { utf8Length } from '../../marks/name-validation.ts';
import { encodeRumor, rumorId } from '../../marks/rumor-format.ts';
import type { EncodedRumor } from '../rumor/decode-body.ts';

const BLANK_SIGNATURE = new Uint8Array(64);
/** A rumor's kind, and the length of its mark. */
const HEADER_BYTES = 2;

/** For a payload whose signature is known, and replaces this one. */
export function blankAuthor(our: PeerId): Author {
  return { our, sign: () => BLANK_SIGNATURE };
}

/** The function holds the rumor's signature and nonce. It gives `undefined` if the agent has changed the data since. */
export function encoderOf(
  { id, body }: EncodedRumor,
  marks: MarkCodec,
  { our, agent, limits }: Bowl,
): () => Uint8Array | undefined {
  const { mark, data } = body.shown;
  const prefix = new Uint8Array(body.bytes.subarray(0, HEADER_BYTES + utf8Length(mark) + prefixBytesOf(marks, mark)));
  return () => {
    try {
      const { bytes, payload } = encodeRumor(mark, marks.encode(mark, data, limits.maxPayloadBytes, blankAuthor(our)));
      bytes.set(prefix);
      return rumorId(agent, mark, payload) === id ? bytes : undefined;
    } catch {
      return undefined;
    }
  };
}
