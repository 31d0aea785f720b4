/** A page that ends loses no line behind a `use`, repeats none, and lets none overtake a change of trust. */
import { expect, test } from '@jest/globals';
import type { GossipApp, HearsayNode } from '../../../src/gossip.ts';
import { ORPHAN_MS } from '../../../src/tabs/action-queue.ts';
import type { Tab } from '../../browser/chromium.ts';
import { dir, friendOf, holds, inChromium, open, reportsOf, start, type RoomPage } from './room-page.ts';

declare const { chat, tab, app, printed, reports, run }: RoomPage;
declare const navigator: { readonly locks: object };
declare const localStorage: Record<string, string>;
declare const IDBTransaction: { readonly prototype: { commit(): void; abort(): void } };

/** Starts the page anew, in a way that gives it no turn with the node. */
async function reloadWithoutNode(page: Tab, hasNoApp = false): Promise<void> {
  await page.reload();
  await page.run(
    (name, setup) => {
      Object.assign(navigator.locks, { request: () => new Promise(() => undefined) });
      void run(name, setup);
    },
    dir(),
    { hasNoApp },
  );
}

async function restart(page: Tab, setup = {}): Promise<void> {
  await page.reload();
  await start(page, setup);
}

inChromium('a page that ends before it has the node', () => {
  test('sends its lines behind a `use` at the next start', async () => {
    const page = await open();
    const bob = await friendOf(page);
    await reloadWithoutNode(page);
    await page.run(() => {
      void tab.use((node) => node.id);
      chat.say('first');
      void app.use((running) => running.explain());
      chat.say('second');
    });
    await restart(page);
    expect([await bob.linesFrom(page), await reportsOf(page)]).toEqual([['first', 'second'], []]);
  });

  test('keeps a block and its end in their places among the lines, and makes each once', async () => {
    const page = await open();
    const [bob, cat] = [await friendOf(page), await friendOf(page)];
    await reloadWithoutNode(page);
    await page.run((id) => {
      void tab.use((node) => node.id);
      void tab.pals.block(id);
      chat.say('without Bob');
      void tab.pals.unblock(id);
      chat.say('with Bob');
    }, bob.id);
    const stashed = (await page.reload(), await page.run(() => ({ ...localStorage })));
    await start(page);
    expect(await cat.linesFrom(page)).toEqual(['without Bob', 'with Bob']);
    await bob.has('last');
    expect(bob.lines).toEqual(['with Bob', 'last']);

    await page.run((id) => tab.pals.block(id), bob.id);
    await page.reload();
    await page.run(
      (again) => void Object.assign(localStorage, again),
      Object.fromEntries(Object.entries(stashed).filter(([key]) => key.includes('unsaved'))),
    );
    await start(page);
    expect(await page.run(() => tab.use(({ pals }) => pals.blocked()))).toEqual([bob.id]);
  });

  test('keeps a block without any app', async () => {
    const page = await open();
    const bob = await friendOf(page);
    await reloadWithoutNode(page, true);
    await page.run((id) => void tab.pals.block(id), bob.id);
    await restart(page, { hasNoApp: true });
    await holds(page, () => tab.use(({ pals }) => pals.blocked().length > 0));
    expect(await page.run(() => tab.use(({ pals }) => pals.blocked()))).toEqual([bob.id]);
  });
});

inChromium('a lent node', () => {
  test('narrows trust all the same, and prints each call to use once', async () => {
    const page = await open();
    const bob = await friendOf(page);
    const blocked = await page.run(async (id) => {
      await tab.pals.part(id, ['family']);
      await app.use((running: GossipApp) => running.configure({ hops: 1 }));
      for (const _ of 'ab') await tab.use((node: HearsayNode) => node.pals.block(id));
      return tab.use((node) => node.pals.blocked());
    }, bob.id);
    expect([blocked, await page.run(() => printed)]).toEqual([
      [bob.id],
      [expect.stringContaining('`app.configure`'), expect.stringContaining('`tab.pals.block`')],
    ]);
  });
});

inChromium('a message that waits in `outgoing`', () => {
  test.each([
    ['publish', 'abort'],
    ['publish', 'commit'],
    ['poke', 'abort'],
  ] as const)('leaves once if its page ends before `%s` hears of the %s', async (call, end) => {
    const setup = { isAgent: call === 'poke' };
    const page = await open({ ...setup, outgoing: 'debounced' });
    const bob = await friendOf(page);
    await page.run(
      (method, name) =>
        new Promise<void>((written) => {
          const finish = IDBTransaction.prototype[method];
          IDBTransaction.prototype.commit = function () {
            finish.call(Object.assign(this, { oncomplete: written, onabort: written }));
          };
          void app[name]('line', 'draft');
        }),
      end,
      call,
    );
    await restart(page, { ...setup, outgoing: 'prompt' });
    expect(await bob.linesFrom(page)).toEqual(['draft']);
    if (call === 'poke') expect(await page.run(() => app.use((running) => running.peek('/')))).toBe(1);
  });

  test.each([true, false])('is counted as lost only if its page is killed: %s', async (isKilled) => {
    const page = await open({ outgoing: 'debounced' });
    await page.run(() => app.publish('line', 'draft'));
    // A killed page writes nothing at its end.
    if (isKilled)
      await page.run(() => void Object.assign(Object.getPrototypeOf(localStorage), { setItem() {}, removeItem() {} }));
    await page.reload();
    await page.run((laterMs) => {
      const { now } = Date;
      Date.now = () => now() + laterMs;
    }, ORPHAN_MS);
    await start(page, { outgoing: 'debounced' });
    if (isKilled) await holds(page, () => reports.length > 0);
    expect(await reportsOf(page)).toEqual(isKilled ? [{ name: 'operator-dropped', count: 1 }] : []);
  });
});
