/** `node.group` and `node.accept` never resolve with a group that is closed, whoever closes it meanwhile. */
import { expect, test } from '@jest/globals';
import type { Group } from '../../../../src/index.ts';
import { Friends, linesOf } from '../support/friends.ts';

/** As the cleanup of a React effect does. */
const closeOnceOpen = (opening: Promise<Group<string>>): Promise<void> => opening.then((group) => group.close());

async function linesAfterSending(opening: Promise<Group<string>>): Promise<string[]> {
  const group = await opening;
  await group.send('hello');
  return linesOf(group);
}

test.each([1, 2, 5])(
  'a group works after %i callers of the same turn have each opened and closed it',
  async (count) => {
    const ann = await new Friends().node('Ann');
    const closings = Array.from({ length: count }, () => closeOnceOpen(ann.group('trip')));
    expect(await linesAfterSending(ann.group('trip'))).toEqual(['Ann: hello']);
    await Promise.all(closings);
  },
);

test.each([{}, { retention: { messages: 5 } }, { create: false }])(
  'a group works if its close begins just after node.group was called with %j',
  async (options) => {
    const ann = await new Friends().node('Ann');
    const first = ann.group<string>('trip');
    await first;
    const closing = closeOnceOpen(first);
    expect(await linesAfterSending(ann.group('trip', options))).toEqual(['Ann: hello']);
    await closing;
  },
);

test('a link that is accepted twice gives a working group, although the first caller closes its own', async () => {
  const friends = new Friends();
  const [[[, trip]], bob] = [await friends.group('Ann'), await friends.node('Bob')];
  const link = await trip.invite();
  const closing = closeOnceOpen(bob.accept(link));
  expect(await linesAfterSending(bob.accept(link))).toEqual(['Bob: hello']);
  await closing;
});

test('callers of the same turn share one object, which one close stops', async () => {
  const ann = await new Friends().node('Ann');
  const [one, other] = await Promise.all([ann.group('trip'), ann.group('trip')]);
  expect(other).toBe(one);
  await one.close();
  await expect(other.send('hello')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
});

test('a closed node refuses to open a group that was open', async () => {
  const [[ann]] = await new Friends().group('Ann');
  await ann.close();
  await expect(ann.group('trip')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
});
