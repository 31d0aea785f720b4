/** What a group asks of keepers, and what it forgets when they are gone. */
import { expect, test } from '@jest/globals';
import { StoreRequests } from '../../../../../src/extensions/groups/keepers/client/store-requests.ts';
import type { KeeperAdapterPort } from '../../../../../src/extensions/groups/keepers/client/keeper-ports.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';
import type {
  KeeperStoreClient,
  KeeperStoreEvents,
} from '../../../../../src/extensions/keepers/keeper-store-client.ts';

const [ANN, CAT, DAN] = ['a', 'c', 'd'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];

test('a question to a keeper whose link is lost ends with the link', () => {
  const ended: string[] = [];
  let events: KeeperStoreEvents | undefined;
  const keepers = {
    follow: (_keeper: PeerId, _shelf: string, on: KeeperStoreEvents) => {
      events = on;
      return () => undefined;
    },
    ask: (_keeper: PeerId, storeId: string) => () => void ended.push(storeId),
  } as unknown as KeeperStoreClient;
  const port = { our: ANN, runEvent: () => undefined } as unknown as KeeperAdapterPort;
  const talk = new StoreRequests(port, keepers, keepers);
  talk.perform({ type: 'ask', keeper: DAN, storeId: 'another', chain: 'log' });
  talk.perform({ type: 'follow', keeper: CAT, storeId: 'trip', isMemberHosted: false });
  talk.perform({ type: 'ask', keeper: CAT, storeId: 'trip', chain: 'log' });
  events!.lost();
  expect(ended).toEqual(['trip']);
});
