import { expect, test } from '@jest/globals';
import { Friends } from '../groups/support/friends.ts';

test.each(['before its use', 'while the user is asked'])('a link for a device is revoked %s', async (when) => {
  const friends = new Friends();
  const laptop = await friends.node('Ann');
  const link: string = await laptop.me.link({ confirm: () => laptop.pals.uninvite(link).then(() => true) });
  const other = await laptop.me.link({ confirm: () => true });
  if (when === 'before its use') await laptop.pals.uninvite(link);
  const code = when === 'before its use' ? 'HEARSAY_BAD_INVITE' : 'HEARSAY_REFUSED';
  await expect(friends.node('phone', { link })).rejects.toMatchObject({ code });
  expect(laptop.me.devices).toHaveLength(1);
  await friends.node('tablet', { link: other });
  expect(laptop.me.devices).toHaveLength(2);
});
