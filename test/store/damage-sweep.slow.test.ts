/**
 * Flips single bits and truncates files of a directory that was closed in order. `SWEEP=full` runs 2,000 flips and 200
 * truncations, and prints the counts. `SEED` chooses other ones.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, expect, test } from '@jest/globals';
import { nodeLimits } from '../../src/base/limits.ts';
import { seededRandom } from '../../src/base/random.ts';
import { defineMarks, withGossip, type HearsayNode } from '../../src/index.ts';
import { put } from '../../src/store/database/abstract-level-operations.ts';
import { keeperKey, markAsKeeper, writeBatch } from '../../src/store/keeper/direct-access.ts';
import { openNodeStore } from '../../src/store/open-node-store.ts';
import { spawnFixture, type Fixture } from '../support/child.ts';
import { befriend, newRemains, TestNetwork, type Remains } from '../support/nodes.ts';
import { until } from '../support/until.ts';
import type { Found, Harm } from './fixtures/damage-trials.ts';

const SEED = process.env['SEED'] ?? '1';
const IS_FULL = process.env['SWEEP'] === 'full';
const [FLIPS, TRUNCATIONS] = IS_FULL ? [2_000, 200] : [48, 24];
const LIMITS = { maxPayloadWindowBytes: 2 ** 20 };
const marks = defineMarks({ note: String });

const home = mkdtempSync(join(tmpdir(), 'hearsay-sweep-'));
const dir = join(home, 'ann');
afterAll(() => rmSync(home, { recursive: true }));

const run = (node: HearsayNode) => node.run('notes', withGossip({}, { marks, tell: 'mutuals', hops: 3 }));

/** Ann's friends, her block and her config are older than her journal, which has five notes for the absent Bob. */
async function prepare(): Promise<void> {
  const network = new TestNetwork();
  const { listen } = newRemains('ann');
  const start = () => network.node('ann', { dir, limits: LIMITS }, { listen } as Remains);
  const [first, bob, cat, dan] = [
    await start(),
    ...(await Promise.all(['bob', 'cat', 'dan'].map((one) => network.node(one)))),
  ];
  if (!bob || !cat || !dan) throw new Error('a node is missing');
  const [app, atBob] = [await run(first), await run(bob)];
  let heard = 0;
  atBob.received$.subscribe(() => (heard += 1));
  for (const friend of [bob, cat, dan]) await befriend(first, friend);
  await first.pals.block(cat.id);
  await first.pals.part(dan.id);
  await app.configure({ hops: 1 });
  for (let sent = 1; readdirSync(join(dir, 'db')).includes('journal-0'); sent += 1) {
    await app.publish('note', randomBytes(25_000).toString('hex'));
    await until(() => heard === sent);
  }
  await Promise.all([bob, cat, dan, first].map((node) => node.close()));
  const second = await start();
  const again = await run(second);
  for (let n = 0; n < 5; n += 1) await again.publish('note', `waiting ${n}`);
  await second.close();
  // A keeper's records bypass the journal, so only LevelDB's log has this one.
  const store = await openNodeStore({ dir }, nodeLimits(LIMITS), Date.now);
  await markAsKeeper(store.direct);
  await writeBatch(store.direct, () => [put(keeperKey('record'), randomBytes(100))]);
  await store.close();
}

/** The files take turns. Half of the harms in a long file hit its last 4 KiB, which have the newest records. */
function drawHarms(): readonly Harm[] {
  const random = seededRandom(SEED);
  const names = readdirSync(dir, { recursive: true, encoding: 'utf8' }).sort();
  const files = names.map((file) => ({ file, stat: statSync(join(dir, file)) }));
  const filled = files.filter(({ stat }) => stat.isFile() && stat.size > 0);
  const draw = (count: number): Harm[] =>
    Array.from({ length: count }, () => filled)
      .flat()
      .slice(0, count)
      .map(({ file, stat: { size } }) => ({
        file,
        at: size - 1 - random.below(random.below(2) === 0 ? size : Math.min(size, 4_096)),
      }));
  return [...draw(FLIPS).map((harm) => ({ ...harm, bit: random.below(8) })), ...draw(TRUNCATIONS)];
}

function judge(found: Found | undefined, sound: Found | undefined, { file }: Harm): string {
  if (found === undefined) return 'WRONG: ends the process';
  // The key cannot be made again, so the node refuses to start as somebody else.
  if ('refusal' in found)
    return file === 'identity' && found.refusal === 'HEARSAY_BAD_IDENTITY' ? 'refused' : `WRONG: ${found.refusal}`;
  if (sound === undefined || 'refusal' in sound) throw new Error('the directory does not open without harm');
  if (!found.isTrustLost && !isDeepStrictEqual(found.trust, sound.trust)) return 'WRONG: changes trust';
  const isWhole = found.contents === sound.contents;
  if (!found.isReported && !isWhole) return 'WRONG: loses something in silence';
  if (found.isReportedAgain) return 'WRONG: is not repaired';
  if (found.isTrustLost) return 'trust lost';
  if (found.isReported) return isWhole ? 'reported, nothing lost' : 'reported, with a loss';
  return 'harmless';
}

test(`of ${FLIPS} flipped bits and ${TRUNCATIONS} truncations, none ends the process, widens trust, or loses in silence`, async () => {
  await prepare();
  let child: Fixture | undefined;
  const tryOut = async (harm: Harm | null): Promise<Found | undefined> => {
    child ??= spawnFixture('store/fixtures/damage-trials', [dir, join(home, 'copy')]);
    child.tell(harm);
    return (await child.next().catch(() => (child = undefined))) as Found | undefined;
  };
  const sound = await tryOut(null);
  expect(sound).toMatchObject({
    isReported: false,
    trust: {
      targets: expect.arrayContaining([expect.any(String)]),
      blocked: [expect.any(String)],
      config: { hops: 1 },
    },
  });
  const counts = new Map<string, number>();
  const wrong: string[] = [];
  for (const harm of drawHarms()) {
    const verdict = judge(await tryOut(harm), sound, harm);
    const row = `${harm.bit === undefined ? 'truncation' : 'flip'}, ${basename(harm.file)}: ${verdict}`;
    counts.set(row, (counts.get(row) ?? 0) + 1);
    if (verdict.startsWith('WRONG')) wrong.push(`${JSON.stringify(harm)} ${verdict}`);
  }
  if (IS_FULL)
    process.stdout.write(
      [...counts]
        .map(([row, count]) => `${row}: ${count}\n`)
        .sort()
        .join(''),
    );
  expect(wrong).toEqual([]);
}, 3_600_000);
