/** Documents in a keeper's store of an earlier group key, against a keeper that accepts every upload. */
import { expect, test } from '@jest/globals';
import { storeOutside } from '../../../../../../src/extensions/groups/keepers/client/earlier-stores/keepers-that-joined.ts';
import { pinBeforeRotation } from '../../../../../../src/extensions/groups/keepers/client/earlier-stores/pinned-chains.ts';
import { RetiredStores } from '../../../../../../src/extensions/groups/keepers/client/earlier-stores/retired-stores.ts';
import type { GroupKeepersPort } from '../../../../../../src/extensions/groups/keepers/client/keeper-ports.ts';
import type { KeeperSyncPort } from '../../../../../../src/extensions/groups/keepers/client/keeper-sync-port.ts';
import { KeeperSync } from '../../../../../../src/extensions/groups/keepers/client/keeper-sync.ts';
import {
  remoteStoreOf,
  type RemoteStore,
} from '../../../../../../src/extensions/groups/keepers/client/remote-store-state.ts';
import { hashOfItem } from '../../../../../../src/extensions/keepers/server/item-hash.ts';
import type { ChainState, Put } from '../../../../../../src/extensions/keepers/wire.ts';
import { storeKeysAt } from '../../../../../../src/extensions/groups/keys/keeper-store-keys.ts';
import { dataIn, encodePayload } from '../../../../../../src/marks/payload-cbor-codec.ts';
import { idOf } from '../../../support/members.ts';

const KEEPER = idOf(9);
type Stores = Map<string, Put[]>;
/** A group key, alone or with the keeper's state. While the keeper is offline, its answers are held back. */
type Step = number | { readonly key: number; readonly isMember?: boolean; readonly isOffline?: boolean };

/** Runs a device that starts under the first of these keys, follows the rotations, and then opens the document. */
function visit(stores: Stores, saved: Map<string, unknown>, keys: readonly Step[], lines?: string[]): string[] {
  const queue: (() => void)[] = [];
  const followed: string[] = [];
  let now: Exclude<Step, number> = { key: 0 };
  const puts = (id: string): Put[] => stores.get(id) ?? [];
  const items = (id: string): Uint8Array[] => puts(id).flatMap(({ item }) => (item.length > 0 ? [item] : []));
  const stateOf = (id: string, { chain, mark }: Put): [string, ChainState] => [
    chain,
    [items(id).length, hashOfItem(items(id).at(-1)!), mark, 0, false],
  ];
  const sync: KeeperSync = new KeeperSync(
    {
      our: idOf(1),
      retired: new RetiredStores({ version: 3, saved, save: (name, value) => void saved.set(name, value) }),
      isGroupMember: () => now.isMember === true,
      mayBegin: () => true,
      wants: () => true,
      storeAt: (keeper) => (keeper === KEEPER ? storeKeysAt(KEEPER, new Uint8Array(32).fill(now.key)) : undefined),
      hashOf: hashOfItem,
      encode: (value) => encodePayload(value),
      decode: dataIn,
      follow: (_keeper, id) =>
        queue.push(() => {
          followed.push(id);
          sync.linked(id);
          const chains = Object.fromEntries(puts(id).map((put) => stateOf(id, put)));
          sync.receivedState(id, { isClosed: false, chains }, 0);
        }),
      ask: (_keeper, id, chain) => queue.push(() => sync.summarized(id, chain, puts(id).at(-1)!.summary, 0)),
      read: (_keeper, id, chain, after) =>
        queue.push(() => {
          for (const item of items(id).slice(after)) sync.item(id, chain, item, 0);
          sync.ended(id, chain, items(id).length, 0);
        }),
      put: (_keeper, put) => {
        stores.set(put.shelf, [...puts(put.shelf), put]);
        queue.push(() => sync.answered(put.shelf, put.chain, undefined, 0));
      },
      unfollow: () => undefined,
      close: () => undefined,
      remember: () => undefined,
      forget: () => undefined,
      merged: () => undefined,
      accuse: () => undefined,
    },
    [],
  );
  const settle = (): void => {
    for (let ticks = 0; ticks < 3; ticks += 1) {
      sync.tick(0);
      while (queue.length > 0) queue.shift()!();
    }
  };
  for (const step of keys) {
    now = typeof step === 'number' ? { key: step } : step;
    sync.use(now.isMember ? [idOf(1)] : [idOf(1), KEEPER], 0);
    if (!now.isOffline) settle();
  }
  if (lines === undefined) return followed;
  const listIn = (theirs: unknown): string[] => (theirs ?? []) as string[];
  sync.add('shared/list', {
    summary: () => [...lines].sort(),
    lacks: (theirs) => listIn(theirs).some((line) => !lines.includes(line)),
    missing: (theirs) => {
      const missing = lines.filter((line) => !listIn(theirs).includes(line));
      return missing.length === 0 ? undefined : encodePayload(missing);
    },
    merge: (bytes) => lines.push(...listIn(dataIn(bytes)).filter((line) => !lines.includes(line))) > 0,
  });
  settle();
  return followed;
}

/** The author has uploaded two changes under key 1. The device with `saved` has then rotated, with nothing open. */
function rotated(): { stores: Stores; saved: Map<string, unknown> } {
  const [stores, saved] = [new Map<string, Put[]>(), new Map<string, unknown>()];
  for (const line of ['milk', 'tea']) visit(stores, new Map(), [1], [line]);
  visit(stores, saved, [1, 2, 3]);
  return { stores, saved };
}

function opened(stores: Stores, saved: Map<string, unknown>): string[] {
  const lines: string[] = [];
  visit(stores, saved, [3], lines);
  return lines.sort();
}

test('a document that nobody had open during key rotations is read after a restart, and moves to the new store', () => {
  const { stores, saved } = rotated();
  expect(visit(stores, saved, [3])).toHaveLength(1);
  expect(opened(stores, saved)).toEqual(['milk', 'tea']);
  expect(saved.get('keeper-retired')).toBeUndefined();
  expect(opened(stores, new Map())).toEqual(['milk', 'tea']);
});

test('items that a removed member appends to the earlier store are not merged', () => {
  const { stores, saved } = rotated();
  visit(stores, new Map(), [1], ['forged']);
  expect(opened(stores, saved)).toEqual(['milk', 'tea']);
});

test('an earlier store that a removed member has written anew is not merged', () => {
  const { stores, saved } = rotated();
  stores.clear();
  visit(stores, new Map(), [1], ['forged']);
  expect(opened(stores, saved)).toEqual([]);
});

test.each<{ when: string; steps: Step[]; lines: string[] }>([
  { when: 'while it is a member', steps: [{ key: 1, isMember: true }], lines: ['milk'] },
  { when: 'only after its removal', steps: [{ key: 1, isMember: true, isOffline: true }], lines: [] },
])('if a keeper that has joined answers $when, a device merges $lines from its store', ({ steps, lines }) => {
  const [stores, saved] = [new Map<string, Put[]>(), new Map<string, unknown>()];
  visit(stores, new Map(), [1], ['milk']);
  visit(stores, saved, [{ key: 1, isOffline: true }, ...steps, 3]);
  visit(stores, new Map(), [1], ['forged']);
  expect(opened(stores, saved)).toEqual(lines);
});

test('a store that is pinned at a former member does not become the current store again', () => {
  const retired = new RetiredStores({ version: 3, saved: new Map(), save: () => undefined });
  const [pinned, next] = [1, 2].map((key) => storeKeysAt(KEEPER, new Uint8Array(32).fill(key)));
  retired.repin(KEEPER, pinned!, [['chain', 'tip']]);
  const idUnder = (store: typeof pinned): string | undefined => {
    const port = { ring: { storeAtKeeper: () => store }, members: { members: new Map([[KEEPER, {}]]) } };
    return storeOutside(port as unknown as GroupKeepersPort, retired, KEEPER)?.id;
  };
  expect([pinned, next].map(idUnder)).toEqual([undefined, next!.id]);
});

test('a device remembers four earlier stores with unopened documents at a keeper', () => {
  const [stores, saved] = [new Map<string, Put[]>(), new Map<string, unknown>()];
  const keys = [4, 5, 6, 7, 8];
  for (const key of keys) visit(stores, new Map(), [key], [`line ${key}`]);
  visit(stores, saved, [...keys, 3]);
  expect(opened(stores, saved)).toEqual(['line 5', 'line 6', 'line 7', 'line 8']);
});

/** A store whose chains of these replicas each end in the item with the hash `tip`. */
function storeOf(key: number, names: readonly string[], tip: string): RemoteStore {
  const sealed = storeKeysAt(KEEPER, new Uint8Array(32).fill(key));
  const states = new Map(names.map((name): [string, ChainState] => [sealed.chain(name).id, [1, tip, '', 0, false]]));
  return { ...remoteStoreOf(KEEPER, sealed, false), states };
}

test.each<{ current: string; change: Partial<RemoteStore>; tip: string }>([
  { current: 'is open', change: {}, tip: 'later' },
  { current: 'is closed', change: { isClosed: true }, tip: 'first' },
  { current: 'does not exist', change: { states: new Map() }, tip: 'first' },
  { current: 'has not answered', change: { states: undefined }, tip: 'first' },
])('a document from before an upgrade is pinned at the $tip item if the current store $current', ({ change, tip }) => {
  const retired = new RetiredStores({ version: 3, saved: new Map(), save: () => undefined });
  const pin = (current: RemoteStore, last: string): void => {
    const earlier: RemoteStore = { ...storeOf(1, ['roll', 'shared/list'], last), isArchive: true };
    pinBeforeRotation({ retired } as KeeperSyncPort, [earlier, current], ['roll']);
  };
  const current = storeOf(2, ['roll'], 'any');
  pin(current, 'first');
  pin({ ...current, ...change }, 'later');
  expect(retired.pinnedAt(KEEPER).map(([, pins]) => [...pins.values()])).toEqual([[tip]]);
});
