import { describe, test } from '@jest/globals';
import { createNode } from '../../../../../src/index.ts';
import { createEmbedded } from './storage/embedded.ts';
import { PREVIOUS, versionOf } from '../../../../support/version.ts';
import { closedLater, previousClientsSuite, relayOptions, Trio } from './earlier-clients.ts';

describe('the previous release', () => previousClientsSuite(createEmbedded));

test("today's clients leave a key, a message and a file at a relay of the previous release", async () => {
  const relay = closedLater(await (await versionOf(PREVIOUS)).createNode(relayOptions()));
  const trio = new Trio(createNode);
  await trio.leaveNewsAt(relay);
  await trio.expectNewsAt(relay);
});
