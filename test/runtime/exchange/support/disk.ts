/** The journal of an exchange in tests: a list of parts. */
import { CHECKPOINT_HEAD } from '../../../../src/runtime/exchange/journal-entries.ts';
import type { Exchange, RelayTerms } from '../../../../src/runtime/exchange/exchange.ts';

export interface DiskPart {
  readonly position: number;
  readonly part: Uint8Array;
}

export function isCheckpoint({ part }: DiskPart): boolean {
  return (part[0]! | (part[1]! << 8)) === CHECKPOINT_HEAD;
}

/**
 * Restores an exchange as a node does.
 * @param usesCheckpoint `false`: it replays all parts
 * @returns the number of parts that it read
 */
export function restoreFrom(exchange: Exchange<RelayTerms>, disk: readonly DiskPart[], usesCheckpoint = true): number {
  const spans = disk.map(({ position, part }) => ({ position, length: part.length }));
  const at = usesCheckpoint ? disk.findLastIndex(isCheckpoint) : -1;
  const offset = spans.slice(0, at).reduce((sum, { length }) => sum + length, 0);
  const isResumed = at >= 0 && exchange.resume(disk[at]!.part.slice(), { ...spans[at]!, offset }, spans);
  for (const { part, position } of disk.slice(isResumed ? at + 1 : 0)) exchange.restore(part, position);
  return disk.length - (isResumed ? at : 0);
}
