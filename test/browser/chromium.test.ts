import { expect, test } from '@jest/globals';
import { findChromium, openBrowser } from './chromium.ts';

const chromium = await findChromium();
const inBrowser = chromium === undefined ? test.skip : test;
declare const gc: () => void;

inBrowser('`run` returns a result whose promise settles just before a garbage collection', async () => {
  const browser = await openBrowser(chromium!, [], ['--js-flags=--expose-gc']);
  try {
    const tab = await browser.open('about:blank');
    const settleAndCollect = async () => {
      await new Promise((resolve) => setTimeout(resolve));
      queueMicrotask(() => gc());
      return 'done';
    };
    expect(await tab.run(settleAndCollect)).toBe('done');
  } finally {
    await browser.close();
  }
});
