/** Topics, bridges and the page refuse missing and wrong arguments with a HearsayError. */
import { expect, test } from '@jest/globals';
import { bridge, HearsayError } from '../../../src/index.ts';
import { bridgeGossipsub, libp2pTransport } from '../../../src/integrations/libp2p/index.ts';
import { showPage } from '../../../src/tools/web/index.ts';
import { TestNetwork } from '../../support/nodes.ts';

const WRONG = [null, 7.5, 'text', 1n, Symbol('wrong'), () => undefined] as never[];
const MISSING = [undefined, {}, []] as never[];

test('each argument is checked', async () => {
  const node = await new TestNetwork().node('ann');
  const [one, other] = [await node.join({ name: 'one' }), await node.join({ name: 'other' })];
  const libp2p = { services: { pubsub: { publish: () => undefined } } } as never;
  const required: Record<string, (given: never) => unknown> = {
    join: (given) => node.join(given),
    'join bootstrap': (given) => node.join({ name: 'three', bootstrap: [given] }),
    gossip: (given) => one.gossip(given),
    'bridge from': (given) => bridge(given, other),
    'bridge to': (given) => bridge(one, given),
    both: (given) => bridge.both(one, given),
    'gossipsub topic': (given) => bridgeGossipsub(given, libp2p),
    'gossipsub node': (given) => bridgeGossipsub(one, given),
    transport: (given) => libp2pTransport(given),
    'page node': (given) => showPage(given),
  };
  const optional: typeof required = {
    'bridge options': (given) => bridge(one, other, given),
    'both options': (given) => bridge.both(one, other, given),
    'both there': (given) => bridge.both(one, other, { there: given }),
    'gossipsub options': (given) => bridgeGossipsub(one, libp2p, given),
    'page options': (given) => showPage(node, given),
    'page app': (given) => showPage(node, { app: given }),
    'page port': (given) => showPage(node, { port: given }),
  };
  const faults: string[] = [];
  for (const [name, call] of Object.entries({ ...required, ...optional }))
    for (const given of name in required ? [...WRONG, ...MISSING] : WRONG) {
      const error = await Promise.resolve(given)
        .then(call)
        .then(
          () => 'accepted',
          (thrown: unknown) => thrown,
        );
      if (!(error instanceof HearsayError)) faults.push(`${name}(${String(given)}): ${String(error)}`);
    }
  expect(faults).toEqual([]);
});
