import { expect, test } from '@jest/globals';
import { linkForAnyMember } from '../../../src/tools/cli/chat/chat.ts';
import { HearsayError } from '../../../src/base/errors.ts';
import { refusalOf } from '../../../src/extensions/groups/core/refusals.ts';

const failingWith = (error: Error) => linkForAnyMember({ invite: () => Promise.reject(error) }, {});

test.each([
  ['the group is full', refusalOf('full', 'trip')],
  ['the device could not withdraw the link', refusalOf('no-removals-left', 'trip')],
])('the chat falls back to a direct link if %s', async (_reason, error) => {
  expect(await failingWith(error)).toBeUndefined();
});

test.each([
  new HearsayError('HEARSAY_STORE_FAILED', { field: 'dir', message: 'The disk is full.' }),
  new HearsayError('HEARSAY_BAD_CONFIG', { field: 'people', message: 'Too many people.' }),
  refusalOf('not-a-member', 'trip'),
])('the chat does not hide another error behind a direct link: $message', async (error) => {
  await expect(failingWith(error)).rejects.toBe(error);
});
