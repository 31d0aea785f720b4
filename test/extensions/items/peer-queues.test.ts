/** The lasting pokes of items that wait for one peer. */
import { expect, test } from '@jest/globals';
import { MAX_BYTES_PER_PEER } from '../../../src/runtime/host/lasting/lasting-poke-table.ts';
import { parseWire } from '../../../src/extensions/items/format/item-names.ts';
import type { SharedRecord } from '../../../src/extensions/items/format/shared-records.ts';
import { Town } from './lenders.ts';
import { LoneCore, NOW, PHONE } from './lone-core.ts';

test('edits of one item leave one head for an absent friend, and one record for an absent device', async () => {
  const town = new Town();
  const [ann, bob] = await town.line(['Ann', 'Bob']);
  const phone = await town.secondDevice(ann, 'Phone');
  await ann.post('tent');
  await town.settle();
  await town.stop(bob, phone);
  for (let edit = 0; edit < 20; edit += 1) await ann.post('tent', `edit ${edit}`);
  await town.settle();
  expect(ann.app.status.unconfirmed).toBeLessThanOrEqual(3);
  for (const one of [bob, phone]) await town.start(one);
  await town.settle();
  expect([bob.shown, phone.shown]).toEqual([['edit 19'], ['edit 19']]);
});

test.each(['empty', 'full'])('a new device gets more records than its %s queue holds, across restarts', (queue) => {
  const node = new LoneCore();
  const letter = { mark: 'answer', payload: new Uint8Array(8_000), item: '', conversation: '', until: NOW + 1 };
  const ids = Array.from({ length: 600 }, (_, at) => `${at}`);
  for (const id of ids) node.core.context.letters.set(id, { ...letter, sentAt: +id, isMine: false, isShown: true });
  node.admitted.push(PHONE);
  node.core.greet(PHONE);
  if (queue === 'full') {
    node.take();
    node.core.acknowledged('own', '', PHONE, 'full');
    node.core.acknowledged('head', 'any', PHONE, undefined);
  }
  const got: string[] = [];
  for (let page = node.take(); page.length > 0; page = node.take()) {
    expect(page.length * letter.payload.length).toBeLessThan(MAX_BYTES_PER_PEER / 2);
    node.restart();
    for (const { data, wire } of page.filter((effect) => effect.type === 'poke')) {
      got.push(...(data as SharedRecord[]).map(({ address }) => address));
      node.core.acknowledged('own', parseWire(wire)?.address ?? '', PHONE, undefined);
    }
  }
  expect(got).toEqual(ids);
});
