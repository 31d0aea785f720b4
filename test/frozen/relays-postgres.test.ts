/** The dumps of the PostgreSQL databases that relays have stored. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from '@jest/globals';
import { DUMP, relayOnPostgres, type FrozenRelay } from '../../scripts/freeze/relays.ts';
import { PostgresDatabase } from '../../src/tools/cli/relay/postgres/postgres-database.ts';
import { expectExactBooks } from '../extensions/keepers/server/open/harness.ts';
import { newDatabase, sql } from '../support/postgres.ts';
import { openFixture, releasesOf } from './open-fixture.ts';
import { expectServed } from './relays.ts';

test.each(releasesOf(relayOnPostgres))(
  'the database of $name serves all that it has, and more after a restart',
  async ({ name, minor }) => {
    const fixture = openFixture<FrozenRelay>(name, relayOnPostgres.name);
    const url = await newDatabase();
    await sql(url, readFileSync(join(fixture.nodes.folder, DUMP), 'utf8'));
    // A new instance has only the seed.
    rmSync(join(fixture.nodes.folder, 'relay', 'db'), { recursive: true });
    const database = await PostgresDatabase.open(url);
    try {
      await expectServed(fixture, minor, database);
      await expectExactBooks(database);
    } finally {
      await database.close();
    }
  },
);
