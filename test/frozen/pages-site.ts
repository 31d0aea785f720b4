/** Gives a site what a page of a release has left in the browser. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { unpackFixture } from '../../scripts/freeze/fixture.ts';
import { STORAGE, writeStorage } from '../../scripts/freeze/pages-storage.ts';
import type { Tab } from '../browser/chromium.ts';

/**
 * @param tab a page of the site that runs no node
 * @returns as `offMs`, what takes a clock to a minute after the freezing, and as `prelude` a script that does so
 */
export async function thaw<Expected>(tab: Tab, release: string, name: string) {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-frozen-'));
  const { frozenAt, expected } = unpackFixture<Expected>(release, name, folder);
  const copy = readFileSync(join(folder, STORAGE), 'utf8');
  rmSync(folder, { recursive: true });
  await writeStorage(tab, copy);
  const offMs = frozenAt + 60_000 - Date.now();
  return { expected, offMs, prelude: `Date.now = ((now) => () => now() + ${offMs})(Date.now);` };
}
