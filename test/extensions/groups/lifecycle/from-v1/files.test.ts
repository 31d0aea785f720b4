/** The files of a group of protocol v1 that are not on the device that moves it. Real nodes of 0.12, with disks. */
import { expect, test } from '@jest/globals';
import type { Attachment, HearsayNode } from '../../../../../src/index.ts';
import { befriend, next } from '../../../../support/nodes.ts';
import { PREVIOUS, versionOf } from '../../../../support/version.ts';
import { Devices, photo, type Trip } from '../../files/take-back.ts';
import { saveGroupOfV1 } from '../../support/previous-release.ts';

const previous = await versionOf(PREVIOUS);

/** Ann and Bob run 0.12, and Bob has the group open. */
async function pair(devices: Devices): Promise<{ ann: HearsayNode; bob: HearsayNode; his: Trip }> {
  const founder = await devices.start('ann');
  await saveGroupOfV1(founder);
  await founder.close();
  const [ann, bob] = [await devices.start('ann', previous), await devices.start('bob', previous)];
  return { ann, bob, his: await bob.accept(await (await ann.group('trip')).invite()) };
}

async function expectFile(node: HearsayNode, sent: Attachment): Promise<void> {
  const trip: Trip = await node.group('trip');
  await next(trip.history$, ({ length }) => length === 1);
  expect([trip.protocolVersion, trip.history[0]!.data]).toEqual([2, [sent]]);
  expect(new Uint8Array(await (await trip.file(sent).blob()).arrayBuffer())).toEqual(photo(1));
}

test('a file that only a keeper has arrives after the move', async () => {
  const devices = new Devices();
  const { ann, bob, his } = await pair(devices);
  const keeper = await devices.start('cat', previous);
  for (const member of [ann, bob]) await befriend(keeper, member);
  await ann.close();
  const sent = await his.attach(photo(1));
  await his.send([sent]);
  await next(his.keepers$, ([one]) => one?.hasAll === false);
  await next(his.keepers$, ([one]) => one?.hasAll === true);
  await bob.close();
  await expectFile(await devices.start('ann'), sent);
});

test('a device that left while nobody was online delivers its file after the move', async () => {
  const devices = new Devices();
  const { ann, bob, his } = await pair(devices);
  await ann.close();
  const sent = await his.attach(photo(1));
  await his.send([sent]);
  await his.leave();
  await bob.close();
  await devices.start('bob');
  await expectFile(await devices.start('ann'), sent);
});
