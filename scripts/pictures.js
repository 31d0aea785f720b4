// Takes the pictures of docs/pictures from the running page, so that they stay true: npm run pictures
// It also cuts the wide pictures of the examples, which their browser tests take, into versions for a narrow screen.
import { Buffer } from 'node:buffer';
import { spawn } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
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
const NARROW = { width: 390, height: 760, scale: 2, isPhone: true };
/** The regions of a wide picture that its narrow version stacks, each as `[left, top, height]`. */
const CUTS = {
  phones: {
    width: 340,
    regions: [
      [12, 255, 345],
      [1006, 80, 610],
    ],
  },
  board: { width: 508, regions: [[1155, 0, 640]] },
};
const MOVING = { width: 1180, height: 680, scale: 0.75 };

await build({
  entryPoints: [`${root}test/browser/chromium.ts`],
  bundle: true,
  packages: 'external',
  platform: 'node',
  target: 'node26',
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
    [`${root}dist/cli/bin.js`, 'up', '--web', '0', '-a', 'localhost', '--name', 'Ann'],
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

for (const [name, { width, regions }] of Object.entries(CUTS)) {
  const source = `data:image/webp;base64,${await readFile(`${root}docs/pictures/${name}.webp`, 'base64')}`;
  const tab = await browser.open('about:blank');
  await tab.emulate({ width, height: regions.reduce((sum, [, , height]) => sum + height, 0) });
  await tab.run(
    async (url, parts) => {
      const image = Object.assign(new Image(), { src: url });
      await image.decode();
      document.body.style.margin = '0';
      document.body.innerHTML = parts
        .map(
          ([left, top, height]) => `<div style="height:${height}px;background:url(${url}) -${left}px -${top}px"></div>`,
        )
        .join('');
    },
    source,
    regions,
  );
  await save(`${name}-narrow`, await tab.picture());
  await tab.close();
}

const stills = { 'page-light': STILL, 'page-dark': { ...STILL, isDark: true }, 'page-narrow': NARROW };
for (const [name, screen] of Object.entries(stills))
  await withPage(screen, async (tab) => {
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
