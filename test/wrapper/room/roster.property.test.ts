import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { recordIn, wireFormOf } from '../../../src/wrapper/room/member-record.ts';
import { RosterNetwork } from './roster-network.ts';

const NODES = 6;
const node = fc.nat(NODES - 1);
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ type: fc.constant('link'), one: node, other: node }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('cut'), one: node, other: node }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('present'), one: node, value: fc.nat(200) }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constantFrom('restart', 'restore'), one: node }) },
  { weight: 4, arbitrary: fc.record({ type: fc.constant('deliver'), picks: fc.array(fc.nat(), { maxLength: 12 }) }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('wait'), ms: fc.constantFrom(30, 1_000, 6_000, 59_000) }) },
);

test('once the network is quiet, each member lists just those whom links lead to, with their last values', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const network = new RosterNetwork(NODES);
      for (const one of steps) {
        if ('picks' in one) network.deliver(one.picks);
        else if ('ms' in one) network.wait(one.ms);
        else if ('value' in one) network.present(one.one, one.value);
        else if ('other' in one) network[one.type](one.one, one.other);
        else network.restart(one.one, one.type === 'restore');
      }
      network.settle(10_000);
      for (let at = 0; at < NODES; at += 1) expect(network.listAt(at)).toEqual(network.trueListAt(at));
    }),
    { numRuns: 500 },
  );
});

test('no data make the parser of records throw, and a parsed record reads the same from its wire form', async () => {
  const bytes = fc.uint8Array({ maxLength: 70 });
  const field = fc.oneof(fc.constant('ab'.repeat(32)), fc.integer({ min: -1, max: 2 }), bytes, fc.anything());
  const likely = fc.tuple(fc.constant('ab'.repeat(32)), fc.nat(2), fc.nat(), field, bytes, bytes, field);
  await fc.assert(
    fc.property(fc.oneof(likely, fc.array(field, { maxLength: 8 }), fc.anything()), (data) => {
      const record = recordIn(data);
      expect(record && recordIn(wireFormOf(record, true))).toEqual(record);
    }),
  );
});
