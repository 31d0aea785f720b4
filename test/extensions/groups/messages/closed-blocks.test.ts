/** Blocks of app entries that a start leaves closed, and all that needs them later. */
import { expect, jest, test } from '@jest/globals';
import { updatesForFiles } from '../../../../src/extensions/groups/attachments/updates-for-files.ts';
import { appBlocksKey, closedBlocksKey } from '../../../../src/extensions/groups/core/group-storage.ts';
import { entryContentOf } from '../../../../src/extensions/in-group/app-message-codec.ts';
import { CircleOfV2, type Member } from '../support/circle.ts';

const PHOTO = { file: `${'a'.repeat(64)}-5`, name: 'photo.jpg', type: 'image/jpeg', key: 'b'.repeat(43) };

/** Ann writes four blocks and six more entries. @param other what she says in place of some calls, by number */
function written(other: Readonly<Record<number, 'chat' | 'photo'>> = {}): Member {
  const ann = new CircleOfV2('Ann').members[0]!;
  for (let number = 1; number <= 1_030; number += 1) {
    const call = { session: '0'.repeat(12), number, count: number, mark: 'add' };
    const said = entryContentOf('list', { ...call, data: other[number] === 'photo' ? { photo: PHOTO } : number });
    ann.act((core) => core.append(other[number] === 'chat' ? { data: 'hello' } : said));
  }
  ann.restart();
  return ann;
}

const openAt = ({ core, creator }: Member): number => core.apps.log.lines.get(creator)!.length;
const numbersAt = ({ core }: Member): number[] => core.apps.log.entries.map(({ number }) => number);
const ALL = Array.from({ length: 1_030 }, (_, i) => i + 1);

test('a start opens the last block, and a question opens only the block that it is about', () => {
  const ann = written();
  const { log } = ann.core.apps;
  const { bytes } = log;
  expect([openAt(ann), ann.core.apps.isComplete]).toEqual([256 + 6, true]);
  expect([log.countBefore(ann.creator, 800), openAt(ann)]).toEqual([799, 256 + 6]);
  expect([log.get(ann.creator, 512)?.data, openAt(ann)]).toEqual([['add', 512, 512], 2 * 256 + 6]);
  expect([log.by(ann.creator, 512).length, openAt(ann)]).toEqual([1_030 - 512, 3 * 256 + 6]);
  expect(numbersAt(ann)).toEqual(ALL);
  expect(bytes).toBe(log.entries.reduce((sum, { size }) => sum + size!, 0));
});

test('a newcomer gets the entries of closed blocks, and a member who lacks only newer ones opens none', () => {
  const ann = written();
  const bob = ann.circle.join('Bob');
  expect([numbersAt(bob), bob.core.apps.isComplete]).toEqual([ALL, true]);
  bob.disconnect();
  ann.restart();
  ann.say('later');
  bob.connect();
  expect([bob.texts, openAt(ann)]).toEqual([['later'], 256 + 6]);
});

test('a block with chat or a file is open after a start, so the chat shows and the file is known', () => {
  const ann = written({ 100: 'photo', 300: 'chat' });
  const [all] = updatesForFiles(ann.core.snapshot, ann.core);
  const data = all?.type === 'all' ? all.entries.map((entry) => entry.data) : [];
  expect([ann.texts, openAt(ann)]).toEqual([['hello'], 1_030 - 256 - 1]);
  expect(data).toContainEqual(['add', 100, { photo: PHOTO }]);
});

test('a block that is made anew with chat loses the notes that it had as a block of calls', () => {
  const ann = new CircleOfV2('Ann').members[0]!;
  for (const keyOf of [appBlocksKey, closedBlocksKey]) ann.saved.set(keyOf(ann.creator), [0]);
  ann.restart();
  for (let i = 0; i < 256; i += 1) ann.say(i);
  ann.restart();
  expect(ann.texts).toHaveLength(256);
});

test('a gap before a closed block is a hole, and a member fills it', () => {
  const ann = written();
  const bob = ann.circle.join('Bob');
  bob.disconnect();
  bob.saved.delete(`block/${ann.creator}/1`);
  bob.start();
  expect([...bob.core.apps.log.holes]).toEqual([[ann.creator, new Set([512])]]);
  bob.connect();
  expect([numbersAt(bob), bob.core.apps.isComplete]).toEqual([ALL, true]);
});

const blocksRead = (member: Member, work: () => void): number => {
  const get = jest.spyOn(member.saved, 'get');
  work();
  const { length } = get.mock.calls.filter(([key]) => key.startsWith('block/'));
  get.mockRestore();
  return length;
};

function call(member: Member, data: unknown, count = 1): void {
  const said = entryContentOf('list', { session: '0'.repeat(12), number: 1, count: 1, mark: 'add', data });
  member.publish('said', (core) => Array.from({ length: count }, () => core.append(said)));
}

test.each([10, 2_000])('calls of %i bytes leave RAM with their block, and a start reads only the last', (bytes) => {
  const ann = new CircleOfV2('Ann').members[0]!;
  call(ann, 'x'.repeat(bytes), 512);
  call(ann, 'last');
  expect(ann.core.apps.log.entries.filter(({ isUnloaded }) => !isUnloaded)).toMatchObject([{ number: 513 }]);
  const get = jest.spyOn(ann.saved, 'get');
  ann.restart();
  ann.circle.pass(10_000);
  expect(new Set(get.mock.calls.flat().filter((key) => /^(m|block)\//.test(key)))).toEqual(
    new Set([`m/${ann.creator}/513`]),
  );
  expect(numbersAt(ann.circle.join('Bob'))).toEqual(ALL.slice(0, 513));
});

test('the chat and the files of a mixed block need no read after the start', () => {
  const ann = written({ 100: 'photo', 300: 'chat', 600: 'chat' });
  const contents = (): void => {
    expect([ann.texts, ann.core.apps.log.get(ann.creator, 100)?.data]).toEqual([
      ['hello', 'hello'],
      ['add', 100, { photo: PHOTO }],
    ]);
  };
  expect(blocksRead(ann, contents)).toBe(0);
});

test('a newcomer gets the entries of all authors in timestamp order, and each block is read about once', () => {
  const [ann, bob] = new CircleOfV2('Ann', 'Bob').members as [Member, Member];
  for (let turn = 0; turn < 16; turn += 1) call(turn % 2 === 0 ? ann : bob, 'x'.repeat(700), 64);
  bob.disconnect();
  expect(blocksRead(ann, () => ann.circle.join('Cat'))).toBeLessThanOrEqual(8);
  const deltas = ann.circle.members[2]!.news.flatMap((one) => (one.type === 'apps' ? [one.added] : []));
  const orders = deltas.flatMap((entries) => entries.map(({ order }) => order).sort((a, b) => a - b));
  expect(deltas.length).toBeGreaterThan(2);
  expect(orders).toEqual(ALL.slice(0, 1_024));
});
