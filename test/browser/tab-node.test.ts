/** `tabNode` hands its node from tab to tab, and all tabs show the same state. */
import { expect, test } from '@jest/globals';
import type { HearsayNode, TabApp, TabNode, createNode } from '../../src/index.ts';
import { firstOrFurther } from '../support/nightly.ts';
import { blank, friend, itemsAt, KINDS, newDir, open, suite, write, type Setup } from './list-in-tabs.ts';

declare const tab: TabNode;
declare const app: TabApp;
declare const events: string[];
declare const counts: number[];
declare const held: HearsayNode;
declare const Document: { readonly prototype: object };
declare const hide: () => void;
declare const add: (item: string) => void;
declare const statusWhen: (holds: (status: TabApp['status']) => boolean) => Promise<TabApp['status']>;

suite('a store with a long history', () => {
  test('every tab sees the progress, and then the whole of it', async () => {
    const setup: Setup = { form: 'state', dir: newDir() };
    const [bob, pages] = [await friend(setup), [await open(setup), await open(setup)]];
    for (let at = 0; at < 400; at += 1) await (bob.list.add(`bob${at}`), bob.saved());
    const note = (): void => void app.status$.subscribe(({ progress }) => progress && events.push(`${progress.total}`));
    for (const page of pages) await page.run(note);
    await bob.welcome(pages[1]!);
    for (const page of pages) {
      expect(await itemsAt(page, 400)).toHaveLength(400);
      expect(await page.run(() => [...new Set(events)])).toEqual(['400']);
      expect(await page.run(() => statusWhen(({ isCaughtUp }) => isCaughtUp))).not.toHaveProperty('progress');
    }
  });
});

suite.each(firstOrFurther(KINDS))('%s', (_title, kind) => {
  const fresh = (): Setup => ({ ...kind, dir: newDir() });

  test('three tabs and a friend write at once, and each change counts once', async () => {
    const setup = fresh();
    const [bob, pages] = [await friend(setup), [await open(setup), await open(setup), await open(setup)]];
    await bob.welcome(pages[0]!);
    const burst = async (name: string): Promise<void> => {
      for (let at = 0; at < 100; at += 1) {
        add(`${name}${at}`);
        await (at % 25 === 0 ? app.saved() : new Promise((next) => setTimeout(next)));
      }
      await app.saved();
    };
    const writing = pages.map((page, at) => page.run(burst, 'abc'[at]!));
    for (let at = 0; at < 20; at += 1) bob.list.add(`bob${at}`);
    await Promise.all(writing);
    const { items, count } = await bob.has(320);
    expect([count, new Set(items).size]).toEqual([320, 320]);
    for (const page of pages) expect(await itemsAt(page, 320)).toEqual(items);
    // No hand-over shows a replay.
    const seen = await pages[0]!.run(() => counts);
    expect(seen).toEqual(seen.toSorted((a, b) => a - b));
  });

  test('a visible tab takes the node from a hidden one, without getting the focus', async () => {
    const setup = fresh();
    const [visible, hidden] = [await open(setup), await open(setup)];
    await hidden.run(() => tab.use((node) => void Object.assign(globalThis, { held: node })));
    await hidden.run(() => (hide(), new Promise<void>((complete) => held.events$.subscribe({ complete }))));
    await write(visible, 'seen');
    expect(await itemsAt(hidden, 1)).toEqual(['seen']);
  });

  test('without `onfreeze`, a hidden tab gives the node up once its changes are confirmed', async () => {
    const setup = fresh();
    const [bob, page] = [await friend(setup), await open(setup)];
    await bob.welcome(page);
    await bob.leave();
    await write(page, 'alone');
    const hidden = () => (Reflect.deleteProperty(Document.prototype, 'onfreeze'), hide(), tab.use((node) => node.id));
    await page.run(() => tab.use((node) => void Object.assign(globalThis, { held: node })));
    await page.run(hidden);
    expect(await page.run(() => tab.use((node) => node === held))).toBe(true);
    await bob.comeBack();
    await page.run(() => new Promise<void>((complete) => held.events$.subscribe({ complete })));
    expect(await page.run(() => app.status.unconfirmed)).toBe(0);
    await write(page, 'again');
    expect(await itemsAt(page, 2)).toEqual(['alone', 'again']);
  });

  test.each(['close', 'crash', 'freeze'] as const)(
    'after a %s, an idle tab takes over with all saved changes',
    async (end) => {
      const setup = fresh();
      const [bob, idle, holder] = [await friend(setup), await open(setup), await open(setup)];
      await bob.welcome(holder);
      await write(holder, 'saved');
      await (end === 'freeze' ? holder.setFrozen(true) : holder[end]());
      bob.list.add('later');
      const items = await itemsAt(idle, 2);
      expect(items.toSorted()).toEqual(['later', 'saved']);
      expect((await bob.has(2)).items).toEqual(items);
      if (end !== 'freeze') return;
      await holder.setFrozen(false);
      await write(holder, 'thawed');
      for (const page of [holder, idle]) expect(await itemsAt(page, 3)).toEqual([...items, 'thawed']);
      expect((await bob.has(3)).count).toBe(3);
    },
  );
});

suite('tabNode', () => {
  const fresh = (): Setup => ({ form: 'state', dir: newDir() });

  test('changes wait, and count as unconfirmed, while the tab with the node is paused', async () => {
    const setup = fresh();
    const [other, holder] = [await open(setup), await open(setup)];
    await holder.setPaused(true);
    await other.run(() => (add('waits'), statusWhen(({ unconfirmed }) => unconfirmed === 1)));
    await holder.setPaused(false);
    expect(await itemsAt(holder, 1)).toEqual(['waits']);
  });

  test('tabs share the node without Web Locks, as on plain HTTP', async () => {
    const setup = fresh();
    const [first, second] = [await open(setup, 'plain.example'), await open(setup, 'plain.example')];
    await write(first, 'one');
    await write(second, 'two');
    expect(await itemsAt(first, 2)).toEqual(['one', 'two']);
  });

  test('createNode tells a second opening in the same page from another tab', async () => {
    const [first, second] = [await blank(), await blank()];
    const attempt = (): Promise<string> =>
      (globalThis as unknown as { createNode: typeof createNode }).createNode({ dir: 'twice' }).then(
        () => 'opened',
        (error: Error) => error.message,
      );
    expect(await first.run(attempt)).toBe('opened');
    expect(await first.run(attempt)).toMatch(/^This page has opened twice already.*tabNode/);
    expect(await second.run(attempt)).toMatch(/^Another tab is using twice.*tabNode/);
  });
});
