import { test } from '@jest/globals';
import { createNode } from '../../../../../src/index.ts';
import { createEmbedded } from '../../../../store/keeper/embedded.ts';
import { FIFTH, versionOf } from '../../../../support/version.ts';
import { closedLater, earlierClientsSuite, relayOptions, Trio } from './earlier-clients.ts';

earlierClientsSuite(createEmbedded);

test("today's clients leave a key, a message and a file at a relay of 0.5", async () => {
  const relay = closedLater(await (await versionOf(FIFTH)).createNode(relayOptions()));
  const trio = new Trio(createNode);
  await trio.leaveNewsAt(relay);
  await trio.expectNewsAt(relay);
});
