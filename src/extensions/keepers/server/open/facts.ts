/** The facts by which subscribers learn a head, its changes and its content. None goes beyond the given head. */
import { ownedKindOf } from '../../outbox-wire.ts';
import { OutgoingFact } from '../../../../runtime/host/subscriptions/outgoing-fact.ts';
import type { KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';
import { firstToRead, stateOfChain } from '../store-rules.ts';
import type { ChainState, KeeperStoreState } from '../../wire.ts';
import {
  asMailbox,
  asStore,
  boxKey,
  isStorePath,
  itemKey,
  lastPartOf,
  type Chain,
  type Head,
  type StoreHead,
} from './records.ts';

/** The default size of a payload, for which wire.ts chooses its limits. */
const MAX_FACT_BYTES: number = 2 ** 16;
/** A reader saves its position after each page, so one must fit a short visit on a slow link (our choice). */
const OUTBOX_PAGE_BYTES: number = 64 * 1024;

export function factOf(mark: string, data: unknown): OutgoingFact {
  return new OutgoingFact({ mark, data }, MAX_FACT_BYTES);
}

/** Subscribers see a deleted chain as an empty one. */
function stateOf(chain: Chain | undefined): ChainState {
  return chain === undefined ? [0, '', '', 0, false] : stateOfChain(chain, chain.first, chain.neededBytes);
}

/** The state of a store, with only the chains that differ from those of `told`. */
export function stateSince(told: StoreHead | undefined, store: StoreHead | undefined): KeeperStoreState {
  const chains: Record<string, ChainState> = {};
  for (const name of Object.keys({ ...told?.chains, ...store?.chains })) {
    const known = told?.chains[name];
    const state = stateOf(store?.chains[name]);
    if (known === undefined || stateOf(known).some((field, i) => field !== state[i])) chains[name] = state;
  }
  return { ...flagsOf(store), chains };
}

function flagsOf(store: StoreHead | undefined): Omit<KeeperStoreState, 'chains'> {
  const { isClosed = false, hold, nearLimit, refused } = store ?? {};
  return {
    isClosed,
    ...(hold !== undefined && { isHeld: true }),
    ...(nearLimit !== undefined && { nearLimit }),
    ...(refused !== undefined && { isFull: true }),
  };
}

export async function newsIn(
  database: KeeperDatabase,
  path: string,
  told: Head | undefined,
  head: Head | undefined,
): Promise<readonly OutgoingFact[]> {
  if (isStorePath(path)) {
    const state = stateSince(asStore(told), asStore(head));
    const isNew =
      Object.keys(state.chains).length > 0 ||
      JSON.stringify(flagsOf(asStore(told))) !== JSON.stringify(flagsOf(asStore(head)));
    return isNew ? [factOf('shelf', state)] : [];
  }
  const known = new Set(asMailbox(told).boxes.map(({ number }) => number));
  const boxes = asMailbox(head).boxes.filter(({ number }) => !known.has(number));
  if (boxes.length === 0) return [];
  const contents = await database.get(boxes.map(({ number }) => boxKey(path, number)));
  return boxes.flatMap(({ number, by }, i) =>
    contents[i] ? factOf('letter', { number, by: by.replace(/^o/, ''), bytes: contents[i] }) : [],
  );
}

/** One page of a chain's items. */
export async function itemsAfter(
  database: KeeperDatabase,
  path: string,
  store: StoreHead | undefined,
  { chain: name, after }: { readonly chain: string; readonly after: number },
): Promise<readonly OutgoingFact[]> {
  const chain = store?.chains[name];
  if (chain === undefined) return [factOf('end', after)];
  const first = Math.max(chain.first, firstToRead(chain, after));
  const pageBytes = ownedKindOf(lastPartOf(path)) === 'outbox' ? OUTBOX_PAGE_BYTES : undefined;
  const items = await database.range(itemKey(path, name, first), itemKey(path, name, chain.last + 1), pageBytes);
  const last = items.at(-1);
  const end = last === undefined ? after : Number(lastPartOf(last[0]));
  return [...items.map(([, item]) => factOf('item', item)), factOf('end', end)];
}
