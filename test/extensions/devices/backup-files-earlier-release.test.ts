/** Backups with files, from and for 0.2. */
import { expect, test } from '@jest/globals';
import { SECOND, versionOf } from '../../support/version.ts';
import { send, start } from './backup-files.ts';

test('a backup of release 9ff840f opens, also from an ArrayBuffer, and that release opens one with files', async () => {
  const second = await versionOf(SECOND);
  const old = await start(undefined, second);
  await (await old.group('notes')).send('Buy stamps');
  const { data, words } = await old.me.backup();
  await old.close();
  const ann = await start({ data: new Uint8Array(data).buffer as unknown as Uint8Array, words });
  const notes = await ann.group('notes');
  const scan = await send(notes, 's', 3);
  const backup = await ann.me.backup();
  await ann.close();
  const { history } = await (await start(backup, second)).group('notes');
  expect(history.map((message) => message.data)).toEqual(['Buy stamps', scan]);
});
