import { expect, test } from '@jest/globals';
import type { NodeEvent } from '../../src/gossip.ts';
import type { NodeSetup } from '../../src/node/root/extensions-part.ts';
import { Problems } from '../../src/node/problems/problems.ts';
import { TrustGate } from '../../src/node/root/trust-gate.ts';
import { ANN, CAT } from '../pals/friends.ts';
import { turn } from '../support/until.ts';

test('a peer who proves to be ahead during the start is reported once the caller can have subscribed', async () => {
  const events: NodeEvent[] = [];
  const setup = { store: { trust: { isLost: false } }, events: { emit: (event: NodeEvent) => events.push(event) } };
  const gate = new TrustGate(setup as unknown as NodeSetup, new Problems(ANN, false), () => undefined);
  gate.wentBack(CAT);
  await turn();
  gate.started();
  expect(events).toEqual([]);
  await turn();
  expect(events).toEqual([{ type: 'gone-back', peer: CAT }]);
});
