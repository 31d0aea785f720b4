/**
 * An app without items refuses their pokes. On a link the sender then offers a rumor instead, but an outbox takes no
 * refusal back, so the reader makes that rumor.
 */
import { encodeRumor, rumorId } from '../../../marks/rumor-format.ts';
import { RUMOR_OF_POKE } from '../../items/format/item-names.ts';
import { halfOf } from '../apps/attached-app.ts';
import type { Entry, RumorEntry } from '../format/entries.ts';

/** @param hops those left at the reader, since a poke does not say how far its item has gone */
export function itemPokesAsRumors(entries: readonly Entry[], app: string, hops: number): readonly RumorEntry[] {
  return entries.flatMap((entry) => {
    const mark = entry.type === 'poke' ? RUMOR_OF_POKE.get(entry.mark) : undefined;
    if (entry.type !== 'poke' || mark === undefined) return [];
    const id = halfOf(rumorId(app, mark, entry.payload));
    return { type: 'rumor', id, hops, body: encodeRumor(mark, entry.payload).bytes };
  });
}
