import { expect, test } from '@jest/globals';
import { merged, StoreDevice } from './store-device.ts';

test('a checkpoint after more changes than can be undone has them all, and a late change still finds its place', () => {
  const device = (name: string, clock = 0) => new StoreDevice(name, { n: 0, last: '' }, { counters: ['n'], clock });
  const [ann, bob, cat] = [device('ann'), device('bob', 2_050), device('cat')];
  for (let n = 1; n <= 2_100; n += 1) {
    Object.assign(ann.value, { n, last: `ann ${n}` });
    ann.replica.update();
  }
  cat.disk.log = [...ann.save().disk.log];
  for (const { call, count } of cat.disk.log)
    cat.replica.append(...call, { id: `ann${count}`, count, by: undefined, isMine: false });
  expect(cat.checkpoint().save().value).toEqual({ n: 2_100, last: 'ann 2100' });
  bob.edit((state) => Object.assign(state, { n: 1, last: 'bob' }));
  expect(merged(bob, cat)).toEqual({ n: 2_101, last: 'ann 2100' });
});
