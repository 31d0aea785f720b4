/** The hooks for apps and for shared values. Those for groups and files are tested in their folders. */
import { expect, test } from '@jest/globals';
import { act, createElement, useLayoutEffect, useMemo } from 'react';
import { renderToString } from 'react-dom/server';
import { of } from 'rxjs';
import * as Y from 'yjs';
import * as z from 'zod';
import { defineMarks, withGossip } from '../../src/index.ts';
import { useApp, useItems, useShared, useStatus } from '../../src/integrations/react.ts';
import { befriend, next, TestNetwork } from '../support/nodes.ts';
import { render } from '../support/react-page.ts';
import { List } from '../extensions/replicas/object/shared.ts';

test('`useApp` shows our calls and those of a friend, although each read makes a new array', async () => {
  const network = new TestNetwork();
  const [ann, bob, list] = [await network.node('ann'), await network.node('bob'), new List()];
  const atAnn = await ann.run('list', withGossip(list, { methods: { add: String }, hops: 1 }));
  const atBob = await bob.run('list', withGossip(new List(), { methods: { add: String }, hops: 1 }));
  await befriend(ann, bob);
  const page = await render(createElement(() => useApp(atAnn, () => list.items).join()));
  await act(() => atAnn.call.add('milk'));
  expect(page.element.textContent).toBe('milk');
  await act(async () => void (await Promise.all([next(atAnn.received$), atBob.call.add('eggs')])));
  expect(page.element.textContent).toBe('milk,eggs');
  await page.unmount();
});

test('a component that memoises on the result of `useApp` shows data that were mutated in place', async () => {
  const board = { columns: [{ cards: ['milk'] }], add: (card: string) => board.columns[0]!.cards.push(card) };
  const app = await (
    await new TestNetwork().node('ann')
  ).run('board', withGossip(board, { methods: { add: String }, hops: 1 }));
  const Cards = (): string => {
    const { cards } = useApp(app, () => board.columns)[0]!;
    return useMemo(() => cards.join(), [cards]);
  };
  const page = await render(createElement(Cards));
  await act(() => app.call.add('eggs'));
  expect(page.element.textContent).toBe('milk,eggs');
  await page.unmount();
});

test('`useStatus` follows the status of an app', async () => {
  const ann = await new TestNetwork().node('ann');
  const app = await ann.run('list', withGossip(new List(), { methods: { add: String }, hops: 1 }));
  const page = await render(createElement(() => String(useStatus(app).unconfirmed)));
  expect(page.element.textContent).toBe('0');
  await act(
    async () => void (await Promise.all([next(app.status$, (now) => now.unconfirmed > 0), app.call.add('milk')])),
  );
  expect(page.element.textContent).toBe('1');
  await page.unmount();
});

test('`useItems` shows an item as it is published, replaced and withdrawn', async () => {
  const marks = defineMarks({ offer: { schema: z.object({ id: z.int(), what: z.string() }), key: 'id', ttlMs: 1e8 } });
  const app = await (await new TestNetwork().node('ann')).run('lend', withGossip({}, { marks }));
  const page = await render(createElement(() => useItems(app, 'offer').map(({ data }) => data.what)));
  for (const what of ['tent', 'big tent']) {
    await act(() => app.publish('offer', { id: 1, what }));
    expect(page.element.textContent).toBe(what);
  }
  await act(() => app.withdraw('offer', 1));
  expect(page.element.textContent).toBe('');
  await page.unmount();
});

test('both hooks show a change between the render and their subscription', async () => {
  const app = await (await new TestNetwork().node('ann')).run('idle', {});
  const [items, list] = [new Y.Doc().getArray<string>('items'), new List()];
  const Shared = (): string => useShared(items).join();
  const Wrapped = (): string => useApp(app, () => list.items).join();
  const Writer = (): null => {
    useLayoutEffect(() => {
      items.push(['milk']);
      list.add('eggs');
    }, []);
    return null;
  };
  const page = await render(
    createElement('p', null, createElement(Shared), createElement(Wrapped), createElement(Writer)),
  );
  expect(page.element.innerHTML).toBe('<p>milkeggs</p>');
  await page.unmount();
});

test('`useApp` renders `readOnServer` on a server, and `read` in a page', async () => {
  const app = { changed$: of(undefined) };
  const Count = () =>
    useApp(
      app,
      () => 'loaded',
      () => 'empty',
    );
  const page = await render(createElement(Count));
  expect([renderToString(createElement(Count)), page.element.innerHTML]).toEqual(['empty', 'loaded']);
  await page.unmount();
});

test('`useStatus` hydrates an app of `tabNode` with the status that a server renders, although it has loaded', () => {
  const status = { online: [], unconfirmed: 3, isCaughtUp: true };
  const app = { status, status$: of(status), ready: Promise.resolve() };
  expect(renderToString(createElement(() => useStatus(app).unconfirmed))).toBe('0');
});
