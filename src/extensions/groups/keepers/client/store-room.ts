/** Judges how much room a group has left at a keeper. Sans-I/O. */
import { isFull, isReadOut, stateOf, type RemoteStore } from './remote-store-state.ts';

/** An item of its own costs an entry about 128 bytes of framing, and a keeper charges at least as much on top. */
const SAVED_PER_ITEM = 256;
/** A rotation uploads the history again, so it has to free a tenth of the room, and this many items (our choice). */
const MIN_GAIN = 0.1;
const MIN_ITEMS = 64;

/** Whether a store is short of room, and has so many small items that a new one would take markedly less. */
function isWorthPacking(store: RemoteStore): boolean {
  const chain = store.chains.get('log');
  if (chain === undefined || store.isClosed) return false;
  const [items] = stateOf(store, chain);
  const limit = store.report.nearLimit ?? Infinity;
  return items >= MIN_ITEMS && items * SAVED_PER_ITEM >= MIN_GAIN * limit;
}

export function isPackingDue(store: RemoteStore): boolean {
  return isWorthPacking(store) && isReadOut(store);
}

/** The fields of `Keeper`. Every member sees them, also one who uploads nothing. */
export function roomIn(store: RemoteStore | undefined): { readonly isFull?: true; readonly isNearlyFull?: true } {
  if (store === undefined) return {};
  if (isFull(store) || store.report.isFull === true) return { isFull: true };
  return store.report.nearLimit === undefined || isWorthPacking(store) ? {} : { isNearlyFull: true };
}
