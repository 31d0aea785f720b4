import { expect, jest, test } from '@jest/globals';
import { registered } from '../../../../../src/extensions/keepers/server/open/push/push-rules.ts';
import { Registrations } from '../../../../../src/extensions/keepers/server/open/push/registrations.ts';
import { openEmbedded } from './storage/embedded.ts';
import { targetOf } from './fake-push.ts';

test('a rule that changes no registration costs the relay no write and no purge', async () => {
  const { database } = await openEmbedded();
  const commit = jest.spyOn(database, 'commit');
  const registrations = new Registrations({ database, totals: {} } as never);
  const request = { target: targetOf('ann'), isVisible: false, hasSeen: false, blocked: [], unheard: [] };
  await registrations.update('ann', (was) => registered(was, request, 'a', 0));
  await registrations.update('ann', (was) => was);
  await registrations.delete('bob');
  expect(commit).toHaveBeenCalledTimes(1);
});
