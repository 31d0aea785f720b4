/** The pals of a node whose friend replaces a device. */
import { expect, test } from '@jest/globals';
import { changeDevices } from '../../../src/extensions/devices/signed-device-lists.ts';
import type { PalsApi } from '../../../src/pals/pals-api.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { TestNetwork } from '../../support/nodes.ts';

test('a new device that the user drops during the change stays dropped', async () => {
  const { pals } = await new TestNetwork().node('Ann');
  const [lost, added] = [createIdentity().id, createIdentity().id];
  await pals.meet(lost);
  const meet = pals.meet.bind(pals);
  pals.meet = async (device, lists) => {
    pals.meet = meet;
    await meet(device, lists);
    await pals.part(device);
  };
  await changeDevices(pals as PalsApi, lost, [lost], [added]);
  expect(pals.targets()).toEqual([]);
});
