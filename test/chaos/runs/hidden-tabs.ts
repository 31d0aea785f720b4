/**
 * Hides two friends in tabs behind a third one, in a real window. After five minutes Chromium runs their timers once a
 * minute. Everybody must see them online all the time, and they must see the others.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNode, wsTransport } from '../../../src/index.ts';
import { findChromium, openBrowser } from '../../browser/chromium.ts';
import { serve } from '../../browser/web-server.ts';
import { noteVisits, type friend as inPage, type Visits } from './hidden-page.ts';
import { after } from './verdict.ts';

export interface HiddenVerdict {
  readonly ok: boolean;
  /** The longest that a timer of a second took in each tab. Under a minute, Chromium did not slow it down. */
  readonly slowestSeconds: readonly number[];
  /** Why links of each tab ended. */
  readonly lost: readonly (readonly string[])[];
  /** Who looked offline to whom, and for how many seconds. */
  readonly faults: readonly string[];
}

// In the page.
declare const friend: typeof inPage;

/** The script of the page, to be bundled for a browser. */
export const PAGE = "import { friend } from './test/chaos/runs/hidden-page.ts'; globalThis.friend = friend;";

const NAMES = ['Ann', 'Bob'];
const MINUTE_MS = 60_000;
/** Until all have found each other. */
const START_MS = 15_000;

/** @param script {@link PAGE}, bundled */
export async function runHidden(minutes: number, script: string): Promise<HiddenVerdict> {
  const chromium = await findChromium(true);
  if (chromium === undefined) throw new Error('No Chromium with a window starts on this machine.');
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-hidden-'));
  const server = await serve({ '/page.js': script });
  const origin = `http://127.0.0.1:${server.port}`;
  const home = await createNode({
    dir,
    name: 'Home',
    listen: 'ws://127.0.0.1:0',
    transports: [wsTransport({ origins: [origin] })],
  });
  const browser = await openBrowser(chromium);
  try {
    const group = await home.group('home');
    const visits: Record<string, number[]> = {};
    group.people$.subscribe((people) => noteVisits(people, visits));
    const tabs = [];
    for (const name of NAMES) {
      const tab = await browser.open(origin);
      await tab.run((who, link) => void friend.join(who, link), name, await group.invite());
      tabs.push(tab);
    }
    await browser.open('about:blank');
    await after(START_MS);
    const startMs = Date.now();
    await after(minutes * MINUTE_MS);
    const seen = await Promise.all(tabs.map((tab) => tab.run(() => friend.seen())));
    const faults = [
      ...offline('Home', visits, startMs),
      ...seen.flatMap((one, index) => offline(NAMES[index]!, one.visits, startMs)),
    ];
    return {
      ok: faults.length === 0,
      slowestSeconds: seen.map(({ slowestMs }) => slowestMs / 1_000),
      lost: seen.map(({ lost }) => lost),
      faults,
    };
  } finally {
    await browser.close();
    await home.close();
    server.close();
    await rm(dir, { recursive: true, force: true });
  }
}

function offline(by: string, visits: Visits, startMs: number): readonly string[] {
  const endMs = Date.now();
  return Object.entries(visits).flatMap(([name, times]) => {
    if (name === by) return [];
    let ms = endMs - startMs;
    for (let at = 0; at < times.length; at += 2)
      ms -= Math.max(0, (times[at + 1] ?? endMs) - Math.max(startMs, times[at]!));
    return ms < 1 ? [] : [`${by} saw ${name} offline for ${(ms / 1_000).toFixed(1)} s.`];
  });
}
