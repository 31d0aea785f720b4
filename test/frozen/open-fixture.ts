/**
 * Opens a copy of a fixture with today's code. scripts/freeze/scenes says what each fixture has.
 *
 *     const { nodes, expected } = openFixture<FrozenGroups>('0.1', 'groups');
 *     const trip = await (await nodes.start('ann')).group('trip');
 *
 * The nodes' clock starts a minute after the fixture was frozen. They are closed after each test.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterEach, expect } from '@jest/globals';
import { unpackFixture } from '../../scripts/freeze/fixture.ts';
import { Nodes } from '../../scripts/freeze/nodes.ts';
import { FORMATS, RELEASES, type Release } from '../../scripts/freeze/releases.ts';
import { hasScene, type Scene } from '../../scripts/freeze/scene.ts';
import { systemClock } from '../../src/base/clock.ts';
import * as today from '../../src/index.ts';
import { SetClock } from '../support/clock.ts';
import { pause } from '../support/until.ts';

export interface OpenFixture<Expected> {
  readonly nodes: Nodes;
  readonly expected: Expected;
  readonly clock: SetClock;
  /** What all nodes have logged as a warning or an error. */
  readonly warnings: readonly today.LogFields[];
}

const TIMEOUT_MS = 120_000;
const open: OpenFixture<unknown>[] = [];
const reportsDamage = ({ type, event }: today.LogFields): boolean => [type, event].includes('damaged');

afterEach(async () => {
  const all = open.splice(0);
  for (const { nodes } of all) {
    await nodes.stopAll();
    rmSync(nodes.folder, { recursive: true });
  }
  expect(all.flatMap(({ warnings }) => warnings.filter(reportsDamage))).toEqual([]);
});

export function openFixture<Expected>(release: string, name: string): OpenFixture<Expected> {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-frozen-'));
  const { frozenAt, expected } = unpackFixture<Expected>(release, name, folder);
  const clock = new SetClock(systemClock);
  clock.jump(frozenAt + 60_000 - clock.now());
  const warnings: today.LogFields[] = [];
  const [ignore, note] = [(): void => undefined, (fields: today.LogFields): void => void warnings.push(fields)];
  const logger = { debug: ignore, info: ignore, warn: note, error: note };
  const fixture = { nodes: new Nodes(today, folder, { clock, logger }), expected, clock, warnings };
  open.push(fixture);
  return fixture;
}

/** The releases and data formats that have the scene's fixture. */
export const releasesOf = (scene: Scene): Release[] => [...FORMATS, ...RELEASES].filter((one) => hasScene(one, scene));

/** Waits until `read` gives the expected JSON value, and shows the difference if it never does. */
export async function expectSoon(read: () => unknown, expected: unknown): Promise<void> {
  const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value ?? null));
  const endMs = performance.now() + TIMEOUT_MS;
  let found = asJson(await read());
  while (!isDeepStrictEqual(found, asJson(expected)) && performance.now() < endMs) {
    await pause();
    found = asJson(await read());
  }
  expect(found).toEqual(expected);
}

export const fixturesOf = (...scenes: Scene[]): (Release & { readonly scene: string })[] =>
  scenes.flatMap((scene) => releasesOf(scene).map((release) => ({ ...release, scene: scene.name })));

/** Opens a group that the node must have. */
export const stored = (node: today.HearsayNode, name = 'trip'): Promise<today.Group> =>
  node.group(name, { create: false });
