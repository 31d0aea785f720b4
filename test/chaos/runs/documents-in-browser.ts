/**
 * Closes the database of a page in which somebody edits documents, and reloads it. Then everything that was reported as
 * saved must be there.
 */
import { seededRandom } from '../../../src/base/random.ts';
import { findChromium, openBrowser } from '../../browser/chromium.ts';
import { serve } from '../../browser/web-server.ts';
import type { DocumentsOptions } from './documents.ts';
import type { editor as inPage } from './editor-page.ts';
import { after } from './verdict.ts';

export interface BrowserVerdict {
  readonly ok: boolean;
  readonly count: number;
  /** Edits that were reported as saved. */
  readonly saved: number;
  readonly skipped?: string;
  readonly faults: readonly string[];
}

/** The longest time between two faults. */
const MAX_MS = 200;

// In the page.
declare const editor: typeof inPage;

/** The script of the page, to be bundled for a browser. */
export const PAGE = "import { editor } from './test/chaos/runs/editor-page.ts'; globalThis.editor = editor;";

/** @param script {@link PAGE}, bundled */
export async function runDocumentsInBrowser(
  { count, seed, progress }: DocumentsOptions,
  script: string,
): Promise<BrowserVerdict> {
  const chromium = await findChromium();
  if (chromium === undefined)
    return { ok: true, count: 0, saved: 0, skipped: 'no Chromium starts on this machine', faults: [] };
  const random = seededRandom(`${seed}/browser`);
  const faults: string[] = [];
  const browser = await openBrowser(chromium);
  const server = await serve({ '/page.js': script });
  try {
    const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
    for (let load = 0; ; load += 1) {
      const found = await tab.run((given) => editor.start(given), `${seed}/${load}`);
      faults.push(...found.faults.map((fault) => `load ${load}: ${fault}`));
      if (load === count) return { ok: faults.length === 0, count, saved: found.saved, faults };
      await tab.run(() => editor.begin());
      await after(random.below(MAX_MS));
      await tab.run(() => editor.closeDatabases());
      await after(random.below(MAX_MS));
      // The page goes on, and saves what it could not save meanwhile.
      if (random.below(2) === 0) await tab.run(() => editor.finish());
      await tab.reload();
      progress?.(load + 1);
    }
  } finally {
    server.close();
    await browser.close();
  }
}
