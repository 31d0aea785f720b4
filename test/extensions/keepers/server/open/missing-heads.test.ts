/** A keeper's work on a store or a mailbox that has nothing in it. */
import { expect, jest, test } from '@jest/globals';
import { expired } from '../../../../../src/extensions/keepers/server/open/changes.ts';
import { newsIn } from '../../../../../src/extensions/keepers/server/open/facts.ts';
import type { KeeperDatabase } from '../../../../../src/store/keeper/keeper-database.ts';

test('the cleanup skips a head that another instance has deleted meanwhile', () => {
  expect(expired('gone', undefined, 1_000, 2_000)).toBeUndefined();
});

test('an empty mailbox costs no query for its boxes', async () => {
  const get = jest.fn<KeeperDatabase['get']>();
  expect(await newsIn({ get } as unknown as KeeperDatabase, 'mailbox', undefined, undefined)).toEqual([]);
  expect(get).not.toHaveBeenCalled();
});
