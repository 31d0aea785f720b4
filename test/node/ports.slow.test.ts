/** Who has a listening port, with real processes and sockets. */
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';
import { createNode } from '../../src/index.ts';
import { spawnFixture } from '../support/child.ts';
import { next } from '../support/nodes.ts';
import type { Worker } from './fixtures/workers.ts';

const ANY = 'ws://127.0.0.1:0';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'hearsay-ports-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

/** The workers end with their primary. */
async function withWorkers<T>(listen: string, count: number, use: (workers: Worker[]) => T | Promise<T>): Promise<T> {
  const primary = spawnFixture('node/fixtures/workers', [folder, listen, String(count)]);
  try {
    const workers: Worker[] = [];
    while (workers.length < count) workers.push((await primary.next()) as Worker);
    return await use(workers);
  } finally {
    await primary.kill();
  }
}

test('workers that let the system choose have a port each, so their invites work', async () => {
  await withWorkers(ANY, 3, async (workers) => {
    expect(new Set(workers.map(({ port }) => port)).size).toBe(3);
    expect(workers.flatMap(({ printed }) => printed)).toEqual([]);
    await using ann = await createNode({ dir: join(folder, 'ann'), listen: false });
    for (const { invite } of workers) await ann.pals.redeem(invite);
    expect(ann.pals.mutuals()).toHaveLength(3);
  });
});

test('workers that have saved one port get their own, and print both ports', async () => {
  const dir = join(folder, '0');
  const first = await createNode({ dir, listen: ANY });
  const common = Number(new URL(first.addresses[0]!).port);
  await first.close();
  cpSync(dir, join(folder, '1'), { recursive: true });
  const [one, other] = await withWorkers(ANY, 2, (workers) => workers);
  expect([one?.port, one?.printed]).toEqual([common, []]);
  expect(other?.printed).toEqual([expect.stringMatching(new RegExp(`port ${common} .* port ${other?.port}\\b`))]);
});

test.each([
  { count: 1, lines: 0 },
  { count: 2, lines: 1 },
])('$count workers on a named port start, and an invite of each prints $lines lines', async ({ count, lines }) => {
  const port = await freePort();
  const workers = await withWorkers(`ws://127.0.0.1:${port}`, count, (all) => all);
  const printed = Array(lines).fill(expect.stringContaining(`port ${port} with other workers`));
  expect(workers).toMatchObject(Array(count).fill({ port, printed }));
});

test('a node whose saved port is taken emits both ports', async () => {
  const dir = join(folder, 'ann');
  const first = await createNode({ dir, listen: ANY });
  const saved = Number(new URL(first.addresses[0]!).port);
  await first.close();
  const other = createServer().listen(saved, '127.0.0.1');
  await once(other, 'listening');
  await using ann = await createNode({ dir, listen: ANY });
  const event = await next(ann.events$, ({ type }) => type === 'port-changed').finally(() => other.close());
  expect(event).toEqual({ type: 'port-changed', saved, port: Number(new URL(ann.addresses[0]!).port) });
});
