import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { distinct, firstValueFrom, map, Subject, takeWhile, toArray } from 'rxjs';
import { createNode, withGossip, type MarkedData } from '../../../src/index.ts';
import { spawnFixture } from '../../support/child.ts';

test.each(['during', 'after'])(
  'a bot that is killed %s a handler replies to each event after a restart',
  async (when) => {
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-waits-'));
    const jobs = Array.from({ length: 200 }, (_, job) => job);
    const start = (...more: string[]) => spawnFixture('wrapper/events/fixtures/worker', [join(dir, 'bob'), ...more]);
    const ann = await createNode({ dir: join(dir, 'ann'), listen: 'ws://127.0.0.1:0' });
    try {
      const app = await ann.run('jobs', withGossip(new Subject<MarkedData>(), { events: { job: Number } }));
      const replies = firstValueFrom(
        app.received$.pipe(
          map(({ data }) => data),
          distinct(),
          takeWhile((job) => job !== jobs.at(-1), true),
          toArray(),
        ),
      );
      const first = start(await ann.pals.invite(), '10', when);
      await first.next();
      await Promise.all(jobs.map((job) => app.publish('job', job)));
      await first.ended;
      const second = start('');
      expect(await replies).toEqual(jobs);
      await second.kill();
    } finally {
      await ann.close();
      rmSync(dir, { recursive: true });
    }
  },
);
