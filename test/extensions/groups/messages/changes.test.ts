/** What a chat needs: changed messages, who has them, and what is new since last time. */
import { expect, test } from '@jest/globals';
import { next } from '../../../support/nodes.ts';
import { History } from '../../../../src/extensions/groups/history/history.ts';
import type { Entry } from '../../../../src/extensions/groups/messages/message-log.ts';
import { Friends, history, linesOf } from '../support/friends.ts';
import { idOf } from '../support/members.ts';

test('an author changes a message and takes another back, and so it stays for all, also after a restart', async () => {
  const friends = new Friends();
  const [[annNode, ann], [, bob]] = await friends.group('Ann', 'Bob');
  const heard: string[] = [];
  bob.messages$.subscribe(({ data }) => heard.push(data));
  for (const text of ['At sevn', 'I mean it', 'Bring cake']) await ann.send(text);
  await ann.edit(ann.history[0]!.id, 'At seven');
  await ann.takeBack(ann.history[1]!.id);
  await history(bob, (lines) => lines.join(', ') === 'Ann: At seven, Ann: Bring cake');
  expect([bob.history.map(({ edited }) => edited), heard]).toEqual([
    [true, undefined],
    ['At sevn', 'I mean it', 'Bring cake'],
  ]);
  await expect(bob.edit(bob.history[0]!.id, 'At nine')).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
  await annNode.close();
  const again = await (await friends.again(annNode, 'Ann')).group<string>('trip');
  expect(linesOf(again)).toEqual(linesOf(bob));
});

test('what somebody changed alone comes along into the group of a friend as it reads now', async () => {
  const friends = new Friends();
  const [ann, bob] = [await friends.node('Ann'), await friends.node('Bob')];
  const alone = await bob.group<string>('trip');
  for (const text of ['milk', 'bread']) await alone.send(text);
  await alone.edit(alone.history[0]!.id, 'oat milk');
  await alone.takeBack(alone.history[1]!.id);
  const trip = await ann.group<string>('trip');
  await bob.accept(await trip.invite(), { as: 'trip', bring: true });
  expect(await history(trip, ({ length }) => length > 0)).toEqual(['Bob: oat milk']);
});

test('a message says who has it, and what is unread stays so until the user has seen it', async () => {
  const friends = new Friends();
  const [[, ann], [bobNode, bob]] = await friends.group('Ann', 'Bob');
  await ann.send('one');
  await next(ann.history$, ([message]) => message?.reached?.includes(bobNode.id) === true);
  await bob.markRead();
  await ann.send('two');
  await next(bob.history$, () => bob.unread.length === 1);
  await next(ann.history$, (messages) => messages[1]?.reached?.length === 1);
  await bobNode.close();
  await ann.send('three');
  expect(ann.history.map(({ reached }) => reached?.length)).toEqual([1, 1, 0]);
  const again = await (await friends.again(bobNode, 'Bob')).group<string>('trip');
  await next(again.history$, ({ length }) => length === 3);
  expect(again.unread.map(({ data }) => data)).toEqual(['two', 'three']);
  await again.markRead();
  expect(again.unread).toEqual([]);
  await next(ann.history$, (messages) => messages.every(({ reached }) => reached?.length === 1));
});

test('of several changes the last one counts, in whatever order they come, and nobody changes what others wrote', () => {
  const [ann, bob] = [idOf(1), idOf(2)];
  const entry = (author: typeof ann, number: number, order: number, text: string, id?: string): Entry => ({
    ...{ author, number, at: order, order, data: text, link: '', signed: new Uint8Array(0) },
    changes: id === undefined ? undefined : { id, isTakenBack: text === '' },
  });
  const first = `${ann}/${'1'.padStart(16, '0')}`;
  const said = [
    entry(ann, 1, 1, 'one'),
    entry(ann, 2, 3, 'two', first),
    entry(ann, 3, 5, 'three', first),
    entry(bob, 1, 9, '', first),
  ];
  for (const entries of [said, said.toReversed()]) {
    const all = new History<string>(ann, 'Ann', () => undefined);
    const people = [ann, bob].map((id) => ({ id, name: id.slice(0, 3), isIn: true, devices: [id], inside: [id] }));
    all.reread({ people });
    for (const one of entries) all.add([one], true);
    expect(all.messages.map(({ data }) => data)).toEqual(['three']);
    all.drop([said[2]!]);
    expect(all.messages.map(({ data }) => data)).toEqual(['two']);
  }
});
