/** Ann has written a document on her laptop, and makes a backup on her phone, which has never opened it. */
import { expect, test } from '@jest/globals';
import '../../../support/cheap-scrypt.ts';
import type { Backup } from '../../../../src/index.ts';
import { openDoc, whenSaved } from '../../../../src/integrations/yjs/index.ts';
import { Timed } from '../../groups/support/timed.ts';

async function linked() {
  const world = new Timed();
  const [laptop] = await world.group('Ann');
  const doc = openDoc(laptop.trip, 'thesis');
  doc.getText().insert(0, 'Chapter one');
  await world.until(whenSaved(doc));
  const phone = await laptop.link();
  const restored = async (backup: Backup): Promise<string> => {
    for (const device of [laptop, phone]) await device.stop();
    const text = openDoc((await world.device('Ann', { backup })).trip, 'thesis').getText();
    await world.settle();
    return text.toJSON();
  };
  return { world, laptop, phone, restored };
}

test('the backup fetches the document from the laptop', async () => {
  const { world, phone, restored } = await linked();
  expect(await restored(await world.until(phone.node.me.backup()))).toBe('Chapter one');
});

test('without the laptop it fails and names the document, also in a group that is not open, unless forced', async () => {
  const { world, laptop, phone, restored } = await linked();
  for (const device of [laptop, phone]) await device.stop();
  const { me } = (await phone.start({}, false)).node;
  await expect(world.until(me.backup())).rejects.toMatchObject({
    code: 'HEARSAY_UNREACHABLE',
    value: ['trip/doc/thesis'],
  });
  expect(me.backups).toEqual([]);
  expect(await restored(await world.until(me.backup({ force: true })))).toBe('');
});
