import { describe, expect, test } from '@jest/globals';
import { withGossip } from '../../../../src/index.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';
import { THIRD, versionOf } from '../../../support/version.ts';
import { PLACES } from './pair.ts';
import { List } from './shared.ts';

describe.each(PLACES)('%s', (place) => {
  test.each([0, 1_200])(
    'an object of release 0.3 with %i calls is replayed once, and adopts nothing',
    async (length) => {
      const [world, items] = [new Timed(), Array.from({ length }, (_, n) => String(n))];
      const run = async (device: Device, wrap: typeof withGossip, more = {}) => {
        const list = new List();
        const snapshot = { save: () => list.items, load: (all: readonly string[]) => list.load(all) };
        const shared = wrap(list, { methods: { add: String }, reset: () => list.load([]), snapshot, ...more });
        const where = place === 'in a group' ? { in: await device.open() } : {};
        return { list, app: await world.until(device.node.run('app', shared, where)) };
      };
      const old = await world.device('Ann', {}, (await versionOf(THIRD, 'node/node')).startNode);
      const { app } = await run(old, (await versionOf(THIRD)).withGossip);
      await world.until(Promise.all(items.map(app.call.add)));
      await world.settle();
      await old.stop();
      for (const replayed of [length, length % 1_024]) {
        const ann = await world.device('Ann', { identity: old.identity, store: old.store });
        const { list } = await run(ann, withGossip, { adopt: () => [['add', 'adopted']] });
        expect([list.items, list.adds]).toEqual([items, replayed]);
        await ann.stop();
      }
    },
  );
});
