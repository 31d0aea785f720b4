/** Ann has sent a scan from her laptop, and makes a backup on her phone, which has not loaded it. */
import { expect, test } from '@jest/globals';
import '../../../support/cheap-scrypt.ts';
import { next } from '../../../support/nodes.ts';
import { send, start } from '../backup-files.ts';

async function linked(size = 3) {
  const laptop = await start();
  const album = await laptop.group('album');
  const scan = await send(album, 'scan.jpg', size);
  const phone = await start({ link: await laptop.me.link({ confirm: () => true }) });
  await next((await phone.group('album')).history$, ({ length }) => length === 1);
  const notHere = [{ group: 'album', file: scan.file, size, name: 'scan.jpg', reason: 'not-here' }];
  return { laptop, album, phone, scan, notHere };
}

test('the backup fetches the file from the laptop, also for a group that is closed', async () => {
  const { laptop, phone, scan } = await linked();
  await (await phone.group('album')).close();
  const backup = await phone.me.backup();
  expect(backup.leftOut).toEqual([]);
  await Promise.all([laptop.close(), phone.close()]);
  const album = await (await start({ backup })).group('album');
  expect(await (await album.file(scan).blob()).text()).toBe('sss');
});

test('without the laptop it fails and names the file, unless forced', async () => {
  const { laptop, phone, notHere } = await linked();
  await laptop.close();
  await expect(phone.me.backup()).rejects.toMatchObject({
    code: 'HEARSAY_UNREACHABLE',
    value: ['album/file/scan.jpg'],
  });
  expect([phone.me.backups, phone.me.backedUpMs]).toEqual([[], undefined]);
  expect((await phone.me.backup({ force: true })).leftOut).toEqual(notHere);
});

test('a file that none of the devices has is only left out', async () => {
  const { album, phone, scan, notHere } = await linked();
  await album.file(scan).delete();
  expect((await phone.me.backup()).leftOut).toEqual(notHere);
});

test('a file that would not fit is only left out', async () => {
  const { laptop, phone, notHere } = await linked(64 * 2 ** 20 + 1);
  await laptop.close();
  expect((await phone.me.backup()).leftOut).toEqual(notHere);
});
