/** What people read about friends who keep for their groups. */
import { expect, test } from '@jest/globals';
import type { Attachment, Group, Keeper, Person } from '../../../../../src/index.ts';
import { offlineText } from '../../../../../src/extensions/groups/keepers/client/keeper-status-text.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';

const keeper = (name: string, hasAll = true): Keeper => ({ id: name as PeerId, ...(name !== 'x' && { name }), hasAll });
const lacking = (name: string, ...files: readonly string[]): Keeper => ({
  ...keeper(name),
  notKept: files.map((file) => ({ name: file }) as Attachment),
});
type Shown = Pick<Group, 'keepers' | 'people'>;
const group = (keepers: readonly Keeper[], ...isMe: readonly boolean[]): Shown => ({
  keepers,
  people: isMe.map((me) => ({ me }) as Person),
});
const shared = (...keepers: readonly Keeper[]): Shown => group(keepers, true, false);

test.each<[string, readonly Shown[], string | undefined]>([
  ['without others there is nothing to say', [group([], true)], undefined],
  ['a friend keeps', [shared(keeper('Bob'))], "Bob's computer keeps your messages. You can go offline."],
  [
    'one of two is enough',
    [shared(keeper('Bob', false), keeper('Dan'))],
    "Dan's computer keeps your messages. You can go offline.",
  ],
  [
    'a friend without a name keeps',
    [shared(keeper('x'))],
    "A friend's computer keeps your messages. You can go offline.",
  ],
  [
    'each group has another friend',
    [shared(keeper('Bob')), shared(keeper('Dan'))],
    'The computers of your friends keep your messages. You can go offline.',
  ],
  [
    'a file is not kept',
    [shared(lacking('Bob', 'film.mp4'))],
    "Bob's computer keeps your messages, but not film.mp4. Your friends only get that file while somebody who has it is online.",
  ],
  [
    'files of two groups are not kept',
    [shared(lacking('Bob', 'a.jpg')), shared(lacking('Bob', 'b.jpg'))],
    "Bob's computer keeps your messages, but not 2 of your files. Your friends only get those while somebody who has them is online.",
  ],
  [
    'another friend keeps the file',
    [shared(lacking('Bob', 'a.jpg'), keeper('Dan'))],
    "Dan's computer keeps your messages. You can go offline.",
  ],
  [
    'one group is late',
    [shared(keeper('Bob')), shared(keeper('Dan', false))],
    "Dan's computer does not have everything yet.",
  ],
  [
    'nobody keeps for one group',
    [shared(keeper('Bob')), shared()],
    'Your friends only get your messages while somebody who has them is online. No computer that could keep them is reachable: no relay, and no friend who runs hearsay all day.',
  ],
])('%s', (_name, groups, text) => {
  expect(offlineText(...groups)).toBe(text);
});
