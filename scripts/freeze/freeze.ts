/** Lets releases write their fixtures. run.js has the usage. */
import { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { buildRelease } from './build-release.ts';
import { packFixture } from './fixture.ts';
import { lending, page, sharedKeys, stash, stashedTrust } from './pages.ts';
import { keptFiles, relay, relayOnPostgres } from './relays.ts';
import { releaseNamed, type Release } from './releases.ts';
import { hasScene, type Scene, type Stage } from './scene.ts';
import { backlog } from './scenes/backlog.ts';
import { deviceOfSecond, devices, forkedEdit, movedItem, restoredOffline } from './scenes/devices.ts';
import { friends } from './scenes/friends.ts';
import { groups, groupsOfV2 } from './scenes/groups.ts';
import { joins, movedGroup, personalLink } from './scenes/joins.ts';
import { keeper, keeperOfRotatedV1, keeperOfV1, monthlyKey, rotation, unredacted } from './scenes/keeper.ts';
import { manyApps } from './scenes/many-apps.ts';
import {
  callsOfThird,
  countedIds,
  entriesAtSecond,
  longLogs,
  objects,
  skippedText,
  undoneCall,
} from './scenes/objects.ts';
import {
  discreetItem,
  outbox,
  refusedFriend,
  reissuedItem,
  renewedItem,
  waitingIntroduction,
  withoutItems,
} from './scenes/outbox.ts';
import { unerasedV1, unfinishedCopies, upgrades } from './scenes/upgrades.ts';
import { room, waiting } from './scenes/waiting.ts';

const SCENES: readonly Scene[] = [
  friends,
  backlog,
  waiting,
  room,
  groups,
  groupsOfV2,
  keeper,
  keeperOfV1,
  keeperOfRotatedV1,
  rotation,
  monthlyKey,
  unredacted,
  upgrades,
  unfinishedCopies,
  unerasedV1,
  manyApps,
  joins,
  movedGroup,
  personalLink,
  devices,
  deviceOfSecond,
  forkedEdit,
  restoredOffline,
  movedItem,
  objects,
  longLogs,
  callsOfThird,
  entriesAtSecond,
  skippedText,
  countedIds,
  undoneCall,
  outbox,
  renewedItem,
  refusedFriend,
  withoutItems,
  waitingIntroduction,
  discreetItem,
  reissuedItem,
  relay,
  relayOnPostgres,
  keptFiles,
  page,
  stash,
  stashedTrust,
  sharedKeys,
  lending,
];

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string', multiple: true } },
});
if (positionals.length === 0) throw new Error('Name the releases to freeze, as in "npm run freeze -- 0.12".');
const unknown = values.only?.find((name) => !SCENES.some((scene) => scene.name === name));
if (unknown !== undefined)
  throw new Error(`There is no scene "${unknown}". Choose among ${SCENES.map(({ name }) => name).join(', ')}.`);

// A device is named after its machine.
os.hostname = () => 'laptop';
syncBuiltinESMExports();

const home = mkdtempSync(join(os.tmpdir(), 'hearsay-freeze-'));
process.on('exit', () => rmSync(home, { recursive: true, force: true }));
const builds = new Map<Release, string>();

async function stageOf(release: Release, folder: string): Promise<Stage> {
  const built = builds.get(release) ?? mkdtempSync(join(home, 'release-'));
  if (!builds.has(release)) await buildRelease(release.commit, built);
  builds.set(release, built);
  return {
    release,
    folder,
    load: (name) => import(pathToFileURL(join(built, `${name}.mjs`)).href),
    under: (name) => stageOf(releaseNamed(name), folder),
  };
}

for (const release of positionals.map(releaseNamed))
  for (const scene of SCENES) {
    if (!hasScene(release, scene) || values.only?.includes(scene.name) === false) continue;
    const stage = await stageOf(release, mkdtempSync(join(home, 'fixture-')));
    packFixture(release.name, scene.name, stage.folder, await scene.write(stage));
    console.log(`${release.name}/${scene.name}`);
  }
// A release can leave a timer running after `close()`.
process.exit(0);
