/** Finds a rumor in the log by its id. */
import { HALF_ID_BYTES, writeHex, type RumorId } from '../../../base/ids.ts';
import type { RumorTable } from '../../exchange/rumor-table.ts';

const half = new Uint8Array(HALF_ID_BYTES);

/** The first half of a rumor id, as frames and the log use it. The next call overwrites the result. */
export function halfOf(id: string): Uint8Array {
  writeHex(id, half, 0, HALF_ID_BYTES);
  return half;
}

/** Implements `WrapperHost.logNumberOf`. */
export function logNumberOf(rumors: RumorTable<unknown> | undefined, id: RumorId | undefined): number {
  if (rumors === undefined || id === undefined) return rumors?.last ?? 0;
  return rumors.numbers[rumors.find(halfOf(id), 0)] ?? 0;
}
