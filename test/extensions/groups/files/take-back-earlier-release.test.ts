/** Files that were taken back, on the disks of 0.2. */
import { expect, test } from '@jest/globals';
import { befriend, next } from '../../../support/nodes.ts';
import { SECOND, versionOf } from '../../../support/version.ts';
import { Devices, GONE, photo, share, type Trip } from './take-back.ts';

test('files that release 9ff840f kept after a take-back go at the next start, although the app shows only the latest', async () => {
  const devices = new Devices();
  const old = await devices.start('ann', await versionOf(SECOND));
  const before: Trip = await old.group('trip');
  const wrong = await before.attach(photo(1));
  await before.send([wrong]);
  await before.takeBack(before.history[0]!.id);
  await before.send([]);
  await old.close();
  expect(devices.has('ann', wrong)).toEqual([true]);
  const ann = await devices.start('ann');
  await expect((await ann.group('trip', { latest: 1 })).file(wrong).blob()).rejects.toMatchObject(GONE);
  await ann.close();
  expect(devices.has('ann', wrong)).toEqual([false]);
});

test('a keeper of release 9ff840f keeps files, and its refusal to delete one keeps nobody online', async () => {
  const devices = new Devices();
  const { ann, hers, his } = await devices.pair();
  await befriend(await devices.start('cat', await versionOf(SECOND)), ann);
  const id = await share(hers, his, await hers.attach(photo(1)));
  await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true);
  const pending = next(hers.keepers$, ([keeper]) => keeper?.hasAll === false);
  await hers.takeBack(id);
  await pending;
  expect(await next(hers.keepers$, ([keeper]) => keeper?.hasAll === true)).toMatchObject([{ name: 'cat' }]);
  expect(ann.reach.offline).toMatch(/You can go offline/);
});
