/** Under `tabNode`, what a page sends as it ends arrives once, at the latest after its next start. */
import { expect, test } from '@jest/globals';
import { address, friendOf, inChromium, openPage, reportsOf, start, type ChatPage } from './chat-page.ts';
import type { Tab } from '../../browser/chromium.ts';

// In the page.
declare const { chat, app, printed, options }: ChatPage;
declare const document: EventTarget;
declare const dispatchEvent: (event: object) => boolean;
declare const PageTransitionEvent: new (type: string, options: object) => object;
declare const addEventListener: (type: string, listener: () => void) => void;
declare const IDBTransaction: { readonly prototype: { commit(): void; abort(): void } };

/** Each resolves with the next page. */
const ENDS: Readonly<Record<string, (page: Tab) => Promise<Tab>>> = {
  'a reload': async (page) => (await page.reload(), page),
  'a link': async (page) => (await page.follow(`${address}?next`), page),
  'a closed tab': async (page) => (await page.close(), openPage()),
};

const sendAtTheEnd = (when: string): void => {
  addEventListener('pagehide', () => chat.send(`${when} event`));
  addEventListener('visibilitychange', () => void app.publish('line', `${when} call`));
};

inChromium('a page that ends', () => {
  test.each(Object.entries(ENDS))('by %s loses no line of a listener from before or after tabNode', async (_, end) => {
    const page = await openPage();
    await page.run(sendAtTheEnd, 'early');
    await start(page, 'handlers');
    await page.run(sendAtTheEnd, 'late');
    const bob = await friendOf(page);
    const next = await end(page);
    await start(next, 'handlers');
    const lines = await bob.linesFrom(next);
    expect(lines.toSorted()).toEqual(['early call', 'early event', 'late call', 'late event']);
    expect(await reportsOf(next)).toEqual([]);
  });

  test.each([
    ['committed', 'commit'],
    ['aborted', 'abort'],
  ] as const)('sends a line once whose write was %s without an answer', async (_, end) => {
    const page = await openPage();
    await start(page, 'handlers');
    const bob = await friendOf(page);
    await page.run(
      (method) =>
        new Promise<void>((written) => {
          const finish = IDBTransaction.prototype[method];
          IDBTransaction.prototype.commit = function () {
            finish.call(Object.assign(this, { oncomplete: written, onabort: written }));
          };
          chat.send('event');
          void app.publish('line', 'call');
        }),
      end,
    );
    await page.reload();
    await start(page, 'handlers');
    expect(await bob.linesFrom(page)).toEqual(['event', 'call']);
  });

  test.each(['debounced', 'debouncedMarks'] as const)(
    'sends what waits in `outgoing`, with the form %s',
    async (form) => {
      const page = await openPage();
      await start(page, form);
      const bob = await friendOf(page);
      await page.run(async () => void (await app.publish('line', 'draft')));
      await page.reload();
      await start(page, 'handlers');
      expect(await bob.linesFrom(page)).toEqual(['draft']);
    },
  );

  test('sends a line that enters `outgoing` in `pagehide`', async () => {
    const page = await openPage();
    await start(page, 'debounced');
    const bob = await friendOf(page);
    await page.run(() => addEventListener('pagehide', () => chat.send('draft')));
    await page.reload();
    await start(page, 'handlers');
    expect(await bob.linesFrom(page)).toEqual(['draft']);
  });

  test('into the back/forward cache sends its line once after its return, and reports nothing', async () => {
    const page = await openPage();
    // Without the end of its waits, the close of the first node would outlast the test.
    await page.run(() => Object.assign(options, { limits: { closeTimeoutMs: 3_600_000 } }));
    await start(page, 'handlers');
    const bob = await friendOf(page);
    await page.run(() => {
      const turn = (type: string): unknown => dispatchEvent(new PageTransitionEvent(type, { persisted: true }));
      addEventListener('pagehide', () => chat.send('event'));
      addEventListener('pagehide', () => void app.publish('line', 'call'));
      turn('pagehide');
      for (const type of ['freeze', 'resume']) document.dispatchEvent(new Event(type));
      turn('pageshow');
    });
    expect(await bob.linesFrom(page)).toEqual(['event', 'call']);
    expect([await reportsOf(page), await page.run(() => printed)]).toEqual([[], []]);
  });

  test('hands back at the next start what `outgoing` does not give up', async () => {
    const page = await openPage();
    await start(page, 'delayed');
    await page.run(() => chat.send('slow'));
    await page.reload();
    await start(page, 'handlers');
    const value = [{ method: 'publish', args: ['line', 'slow'] }];
    expect(await reportsOf(page)).toEqual([{ name: 'actions-dropped', count: 1, value }]);
  });
});
