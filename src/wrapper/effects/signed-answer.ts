/** Rebuilds somebody else's signed message from its data and `heard.signature`, for an answer of `onWatch`. */
import type { Bowl, FactEffect } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { RumorId } from '../../base/ids.ts';
import { concat } from '../../base/util/concat.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { signatureIn, type MarkCodec } from '../../marks/define-marks.ts';
import { encodeRumor, rumorId } from '../../marks/rumor-format.ts';
import type { Body } from '../rumor/decode-body.ts';

const BLANK_SIGNATURE = new Uint8Array(64);

/** @throws HearsayError `HEARSAY_BAD_DATA` unless the author signed just these data, and those of `marks.encode` */
export function signedAnswer(
  { mark, data, signature }: FactEffect,
  marks: MarkCodec,
  { our, agent, limits }: Bowl,
): { readonly id: RumorId; readonly body: Required<Body> } {
  const blank = marks.encode(mark, data, limits.maxPayloadBytes, { our, sign: () => BLANK_SIGNATURE });
  if (isBytes(signature) && signature.length === signatureIn(marks, mark, blank)?.length) {
    const payload = concat([signature, blank.subarray(signature.length)]);
    const found = marks.decode(mark, payload, agent);
    if (found.verdict === 'valid' && found.by !== undefined) {
      const body = { shown: { mark, data, by: found.by }, bytes: encodeRumor(mark, payload).bytes };
      return { id: rumorId(agent, mark, payload), body };
    }
  }
  throw new HearsayError('HEARSAY_BAD_DATA', {
    field: 'signature',
    message: `An answer under \`${mark}\` does not match its signature. Give \`heard.signature\` with the data as their author sent them.`,
  });
}
