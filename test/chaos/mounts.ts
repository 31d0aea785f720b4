import { test } from '@jest/globals';
import { SmallDisk } from './runs/small-disk.ts';

async function mayMount(): Promise<boolean> {
  const disk = await SmallDisk.mount();
  if (typeof disk === 'string') return false;
  await disk.unmount();
  return true;
}

/** Adds a test that fills a tmpfs. Jest reports it as skipped where this process may not mount one. */
export const testWithTmpfs = (await mayMount()) ? test : test.skip;
