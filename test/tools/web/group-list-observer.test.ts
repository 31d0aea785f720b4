/** What a page learns of groups. */
import { expect, test } from '@jest/globals';
import { BehaviorSubject, concat, defer, NEVER, of } from 'rxjs';
import { HearsayError } from '../../../src/base/errors.ts';
import type { HearsayNode } from '../../../src/full/hearsay-node.ts';
import { GroupListObserver } from '../../../src/tools/web/group-list-observer.ts';
import { ViewModel } from '../../../src/tools/web/view-model.ts';
import { autoGroupName } from '../../../src/tools/web/default-gossip-app.ts';

const said = (id: string, at: number, more: object = {}): object => ({
  id,
  at,
  from: { id: 'bob', name: 'Bob', me: false },
  data: id,
  kept: true,
  ...more,
});
const BOB = { id: 'bob', name: 'Bob', me: false, online: true };

function follows(name: string, people: readonly object[]) {
  const history$ = new BehaviorSubject<readonly object[]>([]);
  const left: string[] = [];
  const group = {
    name,
    people,
    people$: new BehaviorSubject(people),
    protocol: {},
    keepers: [],
    keepers$: new BehaviorSubject([]),
    history: [],
    history$,
    messages$: NEVER,
    events$: NEVER,
    leave: () => left.push(name),
  };
  const picture = new ViewModel({ me: { id: 'ann', name: 'Ann', devices: [] }, app: 'gossip', canPractise: false });
  const node = { groups: [name], group: () => Promise.resolve(group) } as unknown as HearsayNode;
  const put = (index: number, count: number, ...messages: readonly object[]): void =>
    history$.next(history$.value.toSpliced(index, count, ...messages));
  const add = (message: object, index: number): void => put(index, 0, message);
  return { picture, node, group, left, put, add, ready: new GroupListObserver(node, picture).refresh() };
}

test('a message that comes late stands where the group has it, whatever the clocks say', async () => {
  const { picture, add, ready } = follows('trip', [BOB]);
  await ready;
  add(said('first', 5), 0);
  add(said('third', 1), 1);
  add(said('late', 9), 1);
  add(said('earliest', 7), 0);
  const order = [...picture.messages.values()].sort((a, b) => a.order! - b.order!).map(({ id }) => id);
  expect(order).toEqual(['earliest', 'first', 'late', 'third']);
});

test('a message that its author changes keeps its position, and one that is taken back goes', async () => {
  const { picture, put, ready } = follows('trip', [BOB]);
  await ready;
  put(0, 0, said('one', 1), said('two', 2), said('three', 3));
  put(0, 2, said('one', 1, { data: 'ONE', edited: true }));
  const left = [...picture.messages.values()].map(({ text, edited, order }) => [text, edited === true, order]);
  expect(left).toEqual([
    ['ONE', true, 1],
    ['three', false, 3],
  ]);
});

test('a message of ours says who has it, and who gets it when back', async () => {
  const { picture, add, ready } = follows('trip', [BOB, { ...BOB, id: 'cat', online: false }]);
  await ready;
  add(said('mine', 1, { from: { id: 'ann', name: 'Ann', me: true }, reached: ['bob'] }), 0);
  expect(picture.messages.get('mine')?.fates).toEqual([
    { peer: 'bob', state: 'has' },
    { peer: 'cat', state: 'away' },
  ]);
});

test('a file that could not be loaded shows how the next try comes along', async () => {
  const file = { file: `${'a'.repeat(64)}-9`, size: 9, name: 'photo.jpg', type: 'image/jpeg', key: 'k'.repeat(43) };
  const { picture, add, group, ready } = follows('trip', [BOB]);
  const tries = [of({ loadedBytes: 3, from: 1 }), concat(of({ loadedBytes: 6, from: 1 }), NEVER)];
  Object.assign(group, { file: () => ({ progress$: defer(() => tries.shift()!) }) });
  await ready;
  add(said('with a photo', 1, { data: { text: '', files: [file] } }), 0);
  await new Promise<void>((resolve) => {
    picture.read((line) => void (line.is === 'file' && line.file.loadedBytes === 6 && resolve()));
  });
});

test('a talk to which nobody came goes once its invite has expired, and a newer one stays', async () => {
  const day = 24 * 60 * 60 * 1_000;
  const [old, young] = [
    follows(autoGroupName(Date.now() - 9 * day), []),
    follows(autoGroupName(Date.now() - 6 * day), []),
  ];
  await Promise.all([old.ready, young.ready]);
  expect([old.left.length, young.left.length]).toEqual([1, 0]);
});

test('a group that does not open keeps no other one from the page', async () => {
  const { picture, node } = follows('trip', [BOB]);
  const open = node.group;
  const broken = {
    groups: ['full', 'trip'],
    group: (name: string) => (name === 'full' ? Promise.reject(new Error('The disk is full.')) : open(name)),
  } as unknown as HearsayNode;
  await new GroupListObserver(broken, picture).refresh();
  const groups: string[] = [];
  const troubles: string[] = [];
  picture.read((line) => {
    if (line.is !== 'all') return;
    groups.push(...line.groups.map(({ name }) => name));
    troubles.push(...line.happenings.map(({ text }) => text));
  });
  expect([groups, troubles]).toEqual([['trip'], ['The disk is full.']]);
});

test('a group that the user leaves while the page opens another one does not come back', async () => {
  const { node, picture } = follows('trip', [BOB]);
  const groups = ['trip', 'left'];
  const group = async (name: string, { create = true } = {}): Promise<object> => {
    if (name === 'trip') groups.pop();
    if (!groups.includes(name) && !create)
      throw new HearsayError('HEARSAY_NOT_A_MEMBER', { field: 'name', message: 'You left it.' });
    if (!groups.includes(name)) groups.push(name);
    return node.group(name);
  };
  const leaving = {
    group,
    get groups() {
      return [...groups];
    },
  };
  await new GroupListObserver(leaving as unknown as HearsayNode, picture).refresh();
  picture.read((line) => void (line.is === 'all' && expect(line.happenings).toEqual([])));
  expect(groups).toEqual(['trip']);
});

test('a change of the people does not read the payloads again', async () => {
  const { group, add, ready } = follows('trip', [BOB]);
  await ready;
  let reads = 0;
  const data = Object.defineProperty({}, 'large', { enumerable: true, get: () => (reads += 1) });
  add(said('one', 1, { data }), 0);
  const before = reads;
  group.people$.next([{ ...BOB, status: 'typing' }]);
  expect([before > 0, reads]).toEqual([true, before]);
});

test('a long message says that it is cut, and neither it nor data of an app can be changed', async () => {
  const { picture, put, ready } = follows('trip', [BOB]);
  await ready;
  put(0, 0, said('long', 1, { data: 'a'.repeat(2_007) }), said('app', 2, { data: { n: 1 } }), said('short', 3));
  expect([...picture.messages.values()].map(({ text, isFixed }) => [text.slice(-22), isFixed])).toEqual([
    [' … (7 more characters)', true],
    ['{"n":1}', true],
    ['short', undefined],
  ]);
});
