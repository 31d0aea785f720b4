import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import ts from 'typescript';
import { lazily } from '../../../src/base/util/lazy-import.ts';
import { builtFile } from '../../support/child.ts';
import { callsOf, sources } from '../../support/sources.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-lazily-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('code that could not be loaded is loaded by the next call, and then kept', async () => {
  let calls = 0;
  const load = lazily(async () => {
    calls += 1;
    if (calls === 1) throw new Error('offline');
    return calls;
  });
  await expect(load()).rejects.toThrow('offline');
  expect(await Promise.all([load(), load()])).toEqual([2, 2]);
  expect(await load()).toBe(2);
});

test('parts are declared only at the top of modules, so their list does not grow with the nodes', () => {
  const calls = callsOf(sources('src'), 'lazily');
  expect(calls.length).toBeGreaterThan(10);
  const nested = calls.filter((call) =>
    ts.findAncestor(call, (node) => ts.isFunctionLike(node) || ts.isClassLike(node)),
  );
  expect(nested.map((call) => call.getSourceFile().fileName)).toEqual([]);
});

test('a node and each transport start once there is room for their files, though they failed before', () => {
  const limited = ['-c', 'ulimit -n 400; exec "$0" "$@"', process.execPath, builtFile('test/fixtures/crowded.js'), dir];
  const { stdout, stderr } = spawnSync('sh', limited, { encoding: 'utf8' });
  const said = stdout.split('\n').filter((line) => line !== '');
  expect([said.map((line) => JSON.parse(line)), stderr]).toEqual([
    [
      ['node', 'fails', 'starts'],
      ['ws', 'fails', 'starts'],
      ['rtc', 'fails', 'starts'],
    ],
    '',
  ]);
});
