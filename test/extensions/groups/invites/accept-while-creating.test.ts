/** `node.group` creates a group under the name that a pending `accept` will use, as after a restart with `wait`. */
import { expect, jest, test } from '@jest/globals';
import { RunningGroups } from '../../../../src/extensions/groups/lifecycle/running-groups.ts';
import type { Group } from '../../../../src/index.ts';
import { TestNetwork } from '../../../support/nodes.ts';

test('a group that is created while the welcome arrives becomes the joined one', async () => {
  const net = new TestNetwork();
  const [ann, bob] = [await net.node('ann'), await net.node('bob')];
  const trip = await ann.group('trip');
  await trip.send('hello');
  let created!: Promise<Group>;
  const replace = jest.spyOn(RunningGroups.prototype, 'replace');
  replace.mockImplementationOnce(function (this: RunningGroups, ...given) {
    replace.mockRestore();
    created = bob.group('trip');
    return this.replace(...given);
  });
  const joined = await bob.accept(await trip.invite(), { as: 'trip' });
  expect(await created).toBe(joined);
  await bob.close();
  const again = await (await net.node('bob', {}, bob.remains)).group('trip');
  expect([again.people.length, again.history.map(({ data }) => data)]).toEqual([2, ['hello']]);
});
