// Takes the pictures of docs/pictures from the running page, so that they stay true: npm run pictures
import { Buffer } from 'node:buffer';
import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import makeRunFolder from '../test/support/run-folder.js';
import { movingPicture } from './moving-picture.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const driver = `${root}build/pictures/chromium.js`;
/** The message gets to the farthest friend, and nobody has answered yet. */
const TRAVEL_MS = 2_600;
/** A message, its way, the answer, and time to read it. */
const STORY_MS = 10_500;
const STILL = { width: 1440, height: 900 };
const MOVING = { width: 1180, height: 680, scale: 0.75 };

await build({
  entryPoints: [`${root}test/browser/chromium.ts`],
  bundle: true,
  packages: 'external',
  platform: 'node',
  target: 'node20',
  format: 'esm',
  outfile: driver,
  logLevel: 'error',
});
const { findChromium, openBrowser } = await import(pathToFileURL(driver).href);
makeRunFolder();
const chromium = await findChromium();
if (chromium === undefined) throw new Error('No Chromium starts on this machine.');
const browser = await openBrowser(chromium);
await mkdir(`${root}docs/pictures`, { recursive: true });

const save = (name, picture) => writeFile(`${root}docs/pictures/${name}.webp`, picture);

/** Starts a node, opens its page among pretend friends, and says something there. */
async function withPage(screen, look) {
  const hearsay = spawn(
    process.execPath,
    [`${root}scripts/start.js`, 'up', '--web', '0', '-a', 'localhost', '--name', 'Ann'],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  let tab;
  for await (const line of createInterface({ input: hearsay.stdout })) {
    const [url] = /http:\S+/.exec(line) ?? [];
    if (url === undefined) continue;
    tab = await browser.open(url);
    break;
  }
  await tab.emulate(screen);
  await tab.run(async () => {
    while (document.querySelector('.who[role=button]') === null) await new Promise((done) => setTimeout(done, 50));
    document.querySelector('#say').focus();
  });
  await look(tab);
  await tab.close();
  hearsay.kill('SIGTERM');
}

const say = async (tab) => {
  await tab.write('Bonfire by the river at eight');
  await tab.press('Enter');
  await tab.run(() => document.activeElement.blur());
};

for (const [name, isDark] of Object.entries({ 'page-light': false, 'page-dark': true }))
  await withPage({ ...STILL, isDark }, async (tab) => {
    await say(tab);
    await pause(TRAVEL_MS);
    await save(name, await tab.picture());
  });

await withPage(MOVING, async (tab) => {
  const frames = [];
  const said = say(tab);
  for (let now = performance.now(), end = now + STORY_MS; now < end;) {
    const still = Buffer.from(await tab.picture());
    const ms = Math.round(performance.now() - now);
    now = performance.now();
    const last = frames.at(-1);
    if (last?.still.equals(still)) last.ms += ms;
    else frames.push({ still, ms });
  }
  await said;
  const [width, height] = [MOVING.width, MOVING.height].map((length) => Math.floor(length * MOVING.scale));
  await save('page-moving', movingPicture(frames, width, height));
});
await browser.close();
