/** `withGossip({}, { events })` under `tabNode`. */
import { expect, test } from '@jest/globals';
import { friendOf, inChromium, openPage, reportsOf, start, type ChatPage } from './chat-page.ts';

// In the page.
declare const { app, printed }: ChatPage;

inChromium('an app without an object', () => {
  test('reads the events of a friend, and publishes from each of two tabs', async () => {
    const first = await openPage();
    await start(first, 'noTarget');
    const bob = await friendOf(first);
    bob.chat.send('hello');
    const heard = await first.run(() => new Promise((resolve) => app.received$.subscribe(({ data }) => resolve(data))));
    await first.run(() => app.publish('line', 'first'));
    const second = await openPage();
    await start(second, 'noTarget');
    expect([heard, await bob.linesFrom(second)]).toEqual(['hello', ['first']]);
    expect([await reportsOf(first), await first.run(() => printed)]).toEqual([[], []]);
  });
});
