/** `hearsay link`, on the device that a person has and on the new one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { nodeLimits } from '../../../src/base/limits.ts';
import { createNode, type HearsayNode } from '../../../src/index.ts';
import { BUCKET_MS } from '../../../src/store/database/key-layout.ts';
import { openStore } from '../../../src/store/open-store.ts';
import { commit, event, idOf } from '../../store/fixtures/events.ts';
import type { Running } from '../../support/child.ts';
import { run } from './command.ts';
import { complains, end, hearsay, newDir } from './processes.ts';

const start = (dir: string): Promise<HearsayNode> => createNode({ dir, name: 'Ann', listen: 'ws://localhost:0' });

/** Answers the question with that number. */
async function answer(terminal: Running, question: number, text: string): Promise<void> {
  await complains(terminal, new RegExp(`(Type yes or no[^]*){${question}}`));
  terminal.write(text);
}

test.each(['runs', 'does not run'])('a node that %s takes in another device, once its user says yes', async (how) => {
  const [dir, next] = [newDir(), newDir()];
  const ann = await start(dir);
  await (await ann.group('notes')).send('Buy stamps');
  if (how !== 'runs') await ann.close();
  const laptop = hearsay('link', '-d', dir, '-a', 'localhost');
  const link = await laptop.line();
  const refused = run(['link', link, '-d', next]);
  await answer(laptop, 1, 'what?');
  expect(await refused).toMatchObject({ code: 1, errors: [expect.anything(), expect.stringMatching(/did not let/)] });

  const accepted = run(['link', link, '-d', newDir()]);
  await answer(laptop, 2, 'yes');
  const { code, errors } = await accepted;
  expect({ code, last: errors.at(-1) }).toEqual({
    code: 0,
    last: expect.stringMatching(
      /^You are Ann here, too, with 1 group and 0 friends\. Run `hearsay --dir .*` to go on\.$/,
    ),
  });
  const [digits] = /\d{3} \d{3}/.exec(errors[0]!)!;
  expect(laptop.errors).toContain(`does it show ${digits}?`);
  if (how === 'runs') expect(await laptop.ended).toEqual({ code: 0, signal: null });
  else await end(laptop);
  await ann.close();
});

test('a node that nobody can reach says so, and goes on', async () => {
  const dir = newDir();
  await using ann = await createNode({ dir, name: 'Ann', listen: false });
  expect(await run(['link', '-d', dir])).toMatchObject({
    code: 1,
    errors: [expect.stringMatching(/HEARSAY_NO_ADDRESS/)],
  });
  expect((await run(['status', '-d', dir])).output.join()).toContain(ann.id);
});

test('`link` reports that it has repaired a damaged database, on both devices', async () => {
  const [dir, next] = [newDir(), newDir()];
  for (const one of [dir, next]) {
    await (await start(one)).close();
    writeFileSync(join(one, 'db', 'CURRENT'), 'damaged');
  }
  const laptop = hearsay('link', '-d', dir, '-a', 'localhost');
  const accepted = run(['link', await laptop.line(), '-d', next]);
  await answer(laptop, 1, 'yes');
  const { errors } = await accepted;
  await end(laptop);
  expect([laptop.errors, errors.join()]).toEqual(Array(2).fill(expect.stringContaining('The database was damaged')));
});

test('`link` retains message ids that are older than the default limit allows, on both devices', async () => {
  const dirs = [newDir(), newDir()] as const;
  const [limits, nowMs] = [nodeLimits({ seenRetentionMs: 400 * BUCKET_MS }), Date.now()];
  for (const dir of dirs) {
    const store = await openStore({ dir }, limits, () => nowMs - 100 * BUCKET_MS);
    await commit(store, event(1));
    await store.close();
    // The expiry clock advances by one bucket at each start. Sixty buckets are more than the default of 14 days.
    for (let starts = 0; starts < 60; starts += 1) await (await openStore({ dir }, limits, () => nowMs)).close();
  }
  const laptop = hearsay('link', '-d', dirs[0], '-a', 'localhost');
  const accepted = run(['link', await laptop.line(), '-d', dirs[1]]);
  await answer(laptop, 1, 'yes');
  expect(await accepted).toMatchObject({ code: 0 });
  await end(laptop);
  const retained: boolean[] = [];
  for (const dir of dirs) {
    const store = await openStore({ dir }, limits, () => nowMs);
    retained.push(store.seen(idOf(1)) !== undefined);
    await store.close();
  }
  expect(retained).toEqual([true, true]);
});
