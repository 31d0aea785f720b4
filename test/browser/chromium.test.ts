/** A test whose browser breaks down fails at once, and a garbage collection fails none. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { findChromium, openBrowser, type Browser } from './chromium.ts';

const chromium = await findChromium();
declare const gc: () => void;
let browser: Browser;
afterEach(() => browser?.close());

const inBrowser = (): void => {
  test('a page that crashes fails the call that waits for it', async () => {
    browser = await openBrowser(chromium!);
    await expect(browser.open('chrome://crash')).rejects.toThrow('crashed');
  });

  test('a browser that ends fails all calls', async () => {
    browser = await openBrowser(chromium!);
    const tab = await browser.open('about:blank');
    // Chromium is sure to refuse a touch without a point, as it may refuse any call while it closes.
    const calls = [tab.run(() => new Promise(() => undefined)), tab.touch({} as never)];
    await Promise.all([...calls.map((call) => expect(call).rejects.toThrow('Chromium ended')), browser.close()]);
    await expect(browser.open('about:blank')).rejects.toThrow('Chromium ended');
  });

  test('a call returns a result whose promise settles just before a garbage collection', async () => {
    browser = await openBrowser(chromium!, [], ['--js-flags=--expose-gc']);
    const tab = await browser.open('about:blank');
    const settleAndCollect = async () => {
      // The promise must settle in a later task than the call's own.
      await new Promise((resolve) => setTimeout(resolve));
      queueMicrotask(() => gc());
      return 'done';
    };
    expect(await tab.run(settleAndCollect)).toBe('done');
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
