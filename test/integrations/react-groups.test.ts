import { expect, test } from '@jest/globals';
import { act, createElement, type ReactElement } from 'react';
import * as Y from 'yjs';
import type { Group } from '../../src/index.ts';
import { useGroup, useShared, type SharedValue } from '../../src/integrations/react.ts';
import { Friends, history } from '../extensions/groups/support/friends.ts';
import { render } from '../support/react-page.ts';

function Chat({ group }: { readonly group: Group<string> }): ReactElement {
  const { messages, people } = useGroup(group);
  return createElement(
    'p',
    null,
    `${people.map(({ name }) => name).join(', ')}: ${messages.map(({ data }) => data).join(' / ')}`,
  );
}

test('a component shows the messages and people of a group, and follows them', async () => {
  const [[, ann]] = await new Friends().group('Ann');
  await ann.send('hi');
  const chat = await render(createElement(Chat, { group: ann }));
  expect(chat.element.textContent).toBe('Ann: hi');
  await act(async () => {
    await ann.send('ok');
    await ann.send('ok');
    await history(ann, ({ length }) => length === 3);
  });
  expect(chat.element.textContent).toBe('Ann: hi / ok / ok');
  await chat.unmount();
});

test('a component shows a shared list, follows it, and changes to another one', async () => {
  const doc = new Y.Doc();
  const [food, drinks] = [doc.getArray<string>('food'), doc.getArray<string>('drinks')];
  food.push(['bread']);
  drinks.push(['tea']);
  const List = ({ of }: { readonly of: typeof food }): ReactElement =>
    createElement('p', null, useShared(of as SharedValue<readonly string[]>).join(', '));
  const list = await render(createElement(List, { of: food }));
  await act(async () => food.push(['cheese']));
  expect(list.element.textContent).toBe('bread, cheese');
  await list.update(createElement(List, { of: drinks }));
  expect(list.element.textContent).toBe('tea');
  await list.unmount();
});

test('a component begins with the latest messages, and shows older ones when somebody scrolls up', async () => {
  const friends = new Friends();
  const before = await friends.node('Ann');
  const written = await before.group<string>('trip');
  for (const text of ['1', '2', '3', '4', '5']) await written.send(text);
  await before.close();
  const ann = await (await friends.again(before, 'Ann')).group<string>('trip', { latest: 2 });
  let seen!: ReturnType<typeof useGroup<string>>;
  const Scrolled = (): null => {
    seen = useGroup(ann);
    return null;
  };
  const chat = await render(createElement(Scrolled));
  const shown = (): unknown[] => [seen.messages.map(({ data }) => data).join(' '), seen.hasOlder];
  expect(shown()).toEqual(['4 5', true]);
  await act(() => seen.showOlder(2));
  expect(shown()).toEqual(['2 3 4 5', true]);
  await act(() => seen.showOlder());
  expect(shown()).toEqual(['1 2 3 4 5', false]);
  await chat.unmount();
});
