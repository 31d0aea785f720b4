import { expect, test } from '@jest/globals';
import { firstValueFrom } from 'rxjs';
import { defineMarks, withGossip } from '../../src/index.ts';
import { checkOptions } from '../../src/node/options.ts';
import { Friends } from '../extensions/groups/support/friends.ts';

const marks = defineMarks({});
const bad = (field: string): object => ({ code: 'HEARSAY_BAD_CONFIG', field });

test.each([
  ['relay', 'carry', 'anybody'],
  ['storeForFriends', 'keep', false],
] as const)('`%s` of a node means the same as `%s`, and the two exclude each other', async (name, former, value) => {
  const checked = (options: object): Promise<object> => checkOptions({ dir: 'unused', ...options });
  expect(await checked({ [name]: value })).toEqual(await checked({ [former]: value }));
  expect(await checked({ [name]: value })).not.toEqual(await checked({}));
  await expect(checked({ [name]: 'no' })).rejects.toMatchObject(bad(name));
  await expect(checked({ [former]: 'no' })).rejects.toMatchObject(bad(former));
  await expect(checked({ [name]: value, [former]: value })).rejects.toMatchObject(bad(former));
});

test('`durable` of withGossip means the same as `keep`, and the two exclude each other', () => {
  expect(withGossip({}, { marks }).keepsRumors).toBe(true);
  expect(withGossip({}, { marks, durable: false }).keepsRumors).toBe(false);
  expect(withGossip({}, { marks, keep: false }).keepsRumors).toBe(false);
  expect(() => withGossip({}, { marks, durable: true, keep: false })).toThrow('`durable` replaces it');
});

test.each(['retention', 'keep'])('`%s` bounds the history of a group, also of one that is open', async (name) => {
  const [[node]] = await new Friends().group('Ann');
  await node.group('short');
  const group = await node.group('short', { [name]: { messages: 2 } });
  for (const text of ['one', 'two', 'three']) await group.send(text);
  expect(group.history.map(({ data }) => data)).toEqual(['two', 'three']);
  await expect(node.group('short', { [name]: { messages: 0 } })).rejects.toMatchObject(bad(`${name}.messages`));
});

test.each([{ ephemeral: true }, { keep: false }])(
  'a message sent with %j is shown, and not stored',
  async (options) => {
    const [[, group]] = await new Friends().group('Ann');
    const shown = firstValueFrom(group.messages$);
    await group.send('typing', options);
    expect(await shown).toMatchObject({ data: 'typing', kept: false });
    expect(group.history).toEqual([]);
  },
);

test('a group refuses an option that is given under both of its names', async () => {
  const [[node, group]] = await new Friends().group('Ann');
  await expect(group.send('x', { ephemeral: true, keep: true })).rejects.toMatchObject(bad('keep'));
  await expect(node.group('other', { retention: {}, keep: {} })).rejects.toMatchObject(bad('keep'));
  await expect(node.group('other', { files: { quota: 1, keep: 1 } })).rejects.toMatchObject(bad('keep'));
  expect(group.history).toEqual([]);
});
