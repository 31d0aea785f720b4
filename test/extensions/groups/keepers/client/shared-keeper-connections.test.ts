import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../../src/base/ids.ts';
import { KeeperRegistry } from '../../../../../src/extensions/groups/keepers/client/keeper-registry.ts';
import { connectionsOf } from '../../../../../src/extensions/groups/keepers/client/shared-keeper-connections.ts';
import type { KeeperStoreEvents } from '../../../../../src/extensions/keepers/keeper-store-client.ts';
import { encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import type { RemoteAgents, Watcher } from '../../../../../src/runtime/common/remote-agent-interfaces.ts';

const [ANN, CAT] = ['a'.repeat(64), 'c'.repeat(64)] as [PeerId, PeerId];

/** A friend, and the subscriptions that it gets. */
class Friend implements RemoteAgents {
  readonly open: Map<string, Watcher> = new Map();
  asked = 0;

  watch(_peer: PeerId, _topic: string, path: string, watcher: Watcher): ReturnType<RemoteAgents['watch']> {
    this.asked += 1;
    this.open.set(path, watcher);
    return { receipts: () => undefined, end: () => void this.open.delete(path) };
  }

  disconnect(): void {}
  reconsider(): void {}
  readonly poked: string[] = [];
  poke(_peer: PeerId, _topic: string, mark: string): void {
    this.poked.push(mark);
  }
}

const follower = (heard: string[], name: string): KeeperStoreEvents => ({
  linked: () => heard.push(`${name} linked`),
  receivedState: ({ isClosed }) => heard.push(`${name} told ${isClosed}`),
  lost: () => heard.push(`${name} lost`),
  refused: () => undefined,
});

test('a friend with an older version gets one question for all groups', () => {
  const [friend, heard] = [new Friend(), [] as string[]];
  const links = connectionsOf(new KeeperRegistry(ANN, friend, 'keeper'));
  const ends = ['1', '2', '3'].map((storeId) => links.follow(CAT, storeId, follower(heard, storeId)));
  friend.open.get('/shelf/1')!.acked('forbidden');
  expect([friend.asked, [...friend.open.keys()]]).toEqual([1, ['/shelf/1']]);
  // Another group asks in the place of one that was closed.
  ends[0]!();
  expect([friend.asked, [...friend.open.keys()]]).toEqual([2, ['/shelf/2']]);
  // The friend has a newer version by now.
  friend.open.get('/shelf/2')!.acked(undefined);
  friend.open.get('/shelf/3')!.acked(undefined);
  expect(heard).toEqual(['2 linked', '3 linked']);
});

test('what is no state of a store never reaches a group', () => {
  const [friend, heard] = [new Friend(), [] as string[]];
  connectionsOf(new KeeperRegistry(ANN, friend, 'keeper')).follow(CAT, '1', follower(heard, '1'));
  const watcher = friend.open.get('/shelf/1')!;
  for (const data of [null, 7, {}, { isClosed: true, chains: { a: [1] } }, { isClosed: 1, chains: {} }])
    watcher.fact('shelf', encodePayload(data));
  watcher.fact('shelf', Uint8Array.of(0xff));
  watcher.fact('shelf', encodePayload({ isClosed: true, chains: {} }));
  expect(heard).toEqual(['1 told true']);
});

test('a reader gets at most two megabytes at once, whatever the keeper sends', () => {
  const friend = new Friend();
  const read: (readonly [number, number])[] = [];
  connectionsOf(new KeeperRegistry(ANN, friend, 'keeper')).read(CAT, '1', 'log', 0, (items, last) =>
    read.push([items.length, last]),
  );
  const watcher = friend.open.get('/shelf/1/log/0')!;
  const item = encodePayload(new Uint8Array(64_000));
  for (let i = 0; i < 100; i += 1) watcher.fact('item', item);
  expect(read).toEqual([[33, 0]]);
  expect(friend.open.size).toBe(0);
});

test('a sealed box goes to the group that can open it, also if that opens later, and is taken out once it is on disk', () => {
  const friend = new Friend();
  const registry = new KeeperRegistry(ANN, friend, 'keeper');
  const links = connectionsOf(registry);
  links.follow(CAT, '1', follower([], '1'));
  friend.open.get('/shelf/1')!.acked(undefined);
  const mailbox = friend.open.get(`/letters/${ANN}`)!;
  const send = (number: number): void =>
    mailbox.fact('letter', encodePayload({ number, by: CAT, bytes: Uint8Array.of(number) }));
  const opened: number[] = [];
  const opens =
    (wanted: number) =>
    ([first]: Uint8Array, took: () => void): boolean => {
      if (first !== wanted) return false;
      opened.push(wanted);
      took();
      return true;
    };
  registry.onMailboxItems(opens(1));
  send(1);
  send(2);
  expect([opened, friend.poked]).toEqual([[1], ['took']]);
  registry.onMailboxItems(opens(2));
  expect([opened, friend.poked]).toEqual([
    [1, 2],
    ['took', 'took'],
  ]);
});

test('nothing is asked of a friend whom our user has dropped, so nobody dials that one any more', () => {
  const friend = new Friend();
  const registry = new KeeperRegistry(ANN, friend, 'keeper');
  const links = connectionsOf(registry);
  registry.palChanged({ type: 'meet', peer: CAT });
  const end = links.follow(CAT, '1', follower([], '1'));
  // As groups do.
  registry.onFriends(() => end());
  friend.open.get('/shelf/1')!.acked(undefined);
  expect([...friend.open.keys()]).toEqual(['/shelf/1', `/letters/${ANN}`]);
  registry.palChanged({ type: 'part', peer: CAT });
  expect([...friend.open.keys()]).toEqual([]);
});

test('nothing is asked of a keeper, friend or not, once no group uses it', () => {
  const friend = new Friend();
  const links = connectionsOf(new KeeperRegistry(ANN, friend, 'keeper'));
  const ends = ['1', '2'].map((storeId) => links.follow(CAT, storeId, follower([], storeId)));
  friend.open.get('/shelf/1')!.acked(undefined);
  ends[0]!();
  expect([...friend.open.keys()]).toEqual([`/letters/${ANN}`, '/shelf/2']);
  ends[1]!();
  expect([...friend.open.keys()]).toEqual([]);
  // A group that comes later gets its sealed boxes again.
  links.follow(CAT, '3', follower([], '3'));
  friend.open.get('/shelf/3')!.acked(undefined);
  expect([...friend.open.keys()]).toEqual(['/shelf/3', `/letters/${ANN}`]);
});
