/**
 * Recovers an exchange from the journal: loads its newest checkpoint, and replays the journal entries after it. I/O
 * adapter.
 */
import { nextTurn } from '#platform';
import { CHECKPOINT_HEAD } from '../../exchange/journal-entries.ts';
import type { Exchange, RelayTerms } from '../../exchange/exchange.ts';
import type { RumorPart, Store } from '../../../store/store.ts';

/** The parts of the journal replayed before yielding to the event loop (our choice: about a millisecond). */
const PARTS_AT_ONCE = 256;

/** Rebuilds an agent's log from its newest checkpoint and the entries after it, or from all entries if that fails. */
export async function readLog(store: Store, agent: string, exchange: Exchange<RelayTerms>): Promise<void> {
  const parts = await store.findRumors(agent);
  const read = ({ position, length }: RumorPart): Promise<Uint8Array | undefined> =>
    new Promise((resolve) => store.readRumor(position, length, resolve));
  const newest = parts.findLastIndex(({ head }) => head === CHECKPOINT_HEAD);
  const part = parts[newest];
  const first = part && (await read(part));
  const isResumed = first !== undefined && exchange.resume(first, part!, parts);
  for (let at = isResumed ? newest + 1 : 0; at < parts.length; at += 1) {
    const bytes = await read(parts[at]!);
    if (bytes !== undefined) exchange.restore(bytes, parts[at]!.position);
    if (at % PARTS_AT_ONCE === PARTS_AT_ONCE - 1) await new Promise<void>(nextTurn);
  }
}
