/** Embedded databases for the suites that run on every implementation. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from '@jest/globals';
import { nodeLimits } from '../../../../../../src/base/limits.ts';
import type { StoreLocation } from '../../../../../../src/store/database/open-database.ts';
import { EmbeddedDatabase } from '../../../../../../src/extensions/keepers/server/open/storage/embedded-database.ts';
import type { KeeperDatabase } from '../../../../../../src/store/keeper/keeper-database.ts';
import { openStore, type StoreOptions } from '../../../../../../src/store/open-store.ts';
import { ManualClock } from '../../../../../support/clock.ts';

const endings: (() => unknown)[] = [];
afterAll(async () => {
  for (const end of endings.splice(0).reverse()) await end();
});

export function newDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-keeper-'));
  endings.push(() => rmSync(dir, { recursive: true }));
  return dir;
}

export async function openEmbedded(location: StoreLocation = { dir: newDir() }, options?: StoreOptions) {
  const clock = new ManualClock();
  const store = await openStore(location, nodeLimits(), Date.now, options);
  const database = new EmbeddedDatabase(store.direct, clock);
  const close = (): Promise<void> => database.close().then(() => store.close());
  endings.push(close);
  return { store, database, clock, close };
}

/** A view of a database whose methods a test can replace. It loses all hints, and closing it does nothing. */
export function viewOf(database: KeeperDatabase): KeeperDatabase {
  return {
    get: (keys) => database.get(keys),
    range: (from, to) => database.range(from, to),
    commit: (commit) => database.commit(commit),
    onHint: () => undefined,
    close: () => Promise.resolve(),
  };
}

export async function createEmbedded(location?: StoreLocation): Promise<() => Promise<KeeperDatabase>> {
  const { database } = await openEmbedded(location);
  return () => Promise.resolve(viewOf(database));
}
