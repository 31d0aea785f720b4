/** `tab.run` with the object of an earlier app, as after a hot reload or under StrictMode, drops no event. */
import { expect, test } from '@jest/globals';
import { dir, friendOf, inChromium, openPage, reportsOf, start, type ChatPage } from './chat-page.ts';

// In the page.
declare const { chat, app, run }: ChatPage;

/** Runs the app again, and sends a line in each task until it is ready. */
async function sendWhileRunning(name: string, isStrict: boolean): Promise<string[]> {
  const sent: string[] = [];
  const send = (): void => chat.send(sent[sent.push(`${sent.length}`) - 1]!);
  if (isStrict) {
    run(name, 'handlers').catch(() => undefined);
    send();
    void app.close();
  }
  let isReady = false;
  void run(name, 'handlers').then(() => (isReady = true));
  while (!isReady) await new Promise((next) => (send(), setTimeout(next)));
  return sent;
}

inChromium('a second run', () => {
  test('takes the target in the task in which the running app frees it', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    const bob = await friendOf(page);
    const sent = await page.run(sendWhileRunning, dir(), false);
    expect(await bob.linesFrom(page)).toEqual(sent);
    expect(await reportsOf(page)).toEqual([]);
  });

  test('lets an app that was closed before its start send its line, ahead of the later ones', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    const bob = await friendOf(page);
    await page.reload();
    const sent = await page.run(sendWhileRunning, dir(), true);
    expect(await bob.linesFrom(page)).toEqual(sent);
    expect(await reportsOf(page)).toEqual([]);
  });
});
