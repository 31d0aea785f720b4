/** Lets releases write their fixtures. run.js has the usage. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { buildRelease } from './build-release.ts';
import { packFixture } from './fixture.ts';
import { releaseNamed } from './releases.ts';
import type { Scene, Stage } from './scene.ts';

const SCENES: readonly Scene[] = [];

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string', multiple: true } },
});
if (positionals.length === 0) throw new Error('Name the releases to freeze, as in "npm run freeze -- 0.12".');
const unknown = values.only?.find((name) => !SCENES.some((scene) => scene.name === name));
if (unknown !== undefined)
  throw new Error(`There is no scene "${unknown}". Choose among ${SCENES.map(({ name }) => name).join(', ')}.`);

const home = mkdtempSync(join(tmpdir(), 'hearsay-freeze-'));
process.on('exit', () => rmSync(home, { recursive: true, force: true }));
for (const release of positionals.map(releaseNamed)) {
  const built = mkdtempSync(join(home, 'release-'));
  await buildRelease(release.commit, built);
  const load: Stage['load'] = (name) => import(pathToFileURL(join(built, `${name}.mjs`)).href);
  for (const scene of SCENES) {
    if (!scene.isFor(release) || values.only?.includes(scene.name) === false) continue;
    const folder = mkdtempSync(join(home, 'fixture-'));
    packFixture(release.name, scene.name, folder, await scene.write({ release, folder, load }));
    console.log(`${release.name}/${scene.name}`);
  }
}
// A release can leave a timer running after `close()`.
process.exit(0);
