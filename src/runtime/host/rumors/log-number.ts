/** Implements `WrapperHost.logNumberOf`. */
import { HALF_ID_BYTES, writeHex, type RumorId } from '../../../base/ids.ts';
import type { RumorTable } from '../../exchange/rumor-table.ts';

export function logNumberOf(rumors: RumorTable<unknown> | undefined, id: RumorId | undefined): number {
  if (rumors === undefined || id === undefined) return rumors?.last ?? 0;
  const half = new Uint8Array(HALF_ID_BYTES);
  writeHex(id, half, 0, HALF_ID_BYTES);
  return rumors.numbers[rumors.find(half, 0)] ?? 0;
}
