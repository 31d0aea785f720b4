/** What a group asks of keepers, and what it forgets when they are gone. */
import { expect, test } from '@jest/globals';
import { KeeperTalk } from '../../../../src/groups/keepers/client/keeper-talk.ts';
import type { KeeperTalkPort } from '../../../../src/groups/keepers/client/keeper-talk.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import type { ShelfEvents } from '../../../../src/groups/keepers/client/shelf-links.ts';

const [ANN, CAT, DAN] = ['a', 'c', 'd'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];

test('a question to a keeper whose link is lost ends with the link', () => {
  const ended: string[] = [];
  let events: ShelfEvents | undefined;
  const keepers = {
    follow: (_keeper: PeerId, _shelf: string, on: ShelfEvents) => {
      events = on;
      return () => undefined;
    },
    ask: (_keeper: PeerId, shelf: string) => () => void ended.push(shelf),
  };
  const port = { our: ANN, keepers, members: keepers, said: () => undefined } as unknown as KeeperTalkPort;
  const talk = new KeeperTalk(port);
  talk.perform({ type: 'ask', keeper: DAN, shelf: 'another', chain: 'log' });
  talk.perform({ type: 'follow', keeper: CAT, shelf: 'trip', isInside: false });
  talk.perform({ type: 'ask', keeper: CAT, shelf: 'trip', chain: 'log' });
  events!.lost();
  expect(ended).toEqual(['trip']);
});
