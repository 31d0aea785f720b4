/** Frames of rumors as peers send them, for an agent called `lines`. */
import { RumorFrameReader, RumorFrameWriter, recordOf } from '../../src/runtime/exchange/rumor-frame-format.ts';
import { encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { encodeRumor, rumorId } from '../../src/marks/rumor-format.ts';

/** A rumor of any mark and payload, with the id that it should have. */
export function recordFor(payload: Uint8Array, mark = 'line'): Uint8Array {
  const { bytes, payload: own } = encodeRumor(mark, payload);
  return recordOf(Buffer.from(rumorId('lines', mark, own), 'hex'), bytes);
}

/** @param hops how much further the receiver may pass them on */
export function frameOf(hops: number, ...records: readonly Uint8Array[]): Uint8Array {
  const writer = new RumorFrameWriter();
  for (const record of records) writer.rumor(record, hops);
  return writer.take().slice();
}

export function linesFrame(hops: number, ...lines: readonly string[]): Uint8Array {
  return frameOf(hops, ...lines.map((line) => recordFor(encodePayload(line))));
}

/** Kind and id of each record in a frame. */
export function recordsIn(frame: Uint8Array): readonly { readonly kind: number; readonly id: Uint8Array }[] {
  const records: { kind: number; id: Uint8Array }[] = [];
  const reader = new RumorFrameReader();
  for (reader.open(frame); reader.next();) records.push({ kind: reader.kind, id: reader.id });
  return records;
}
