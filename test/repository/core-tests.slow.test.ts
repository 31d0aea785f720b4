import { execSync } from 'node:child_process';
import { relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

function filesOf(script: string, choice: { readonly PART?: string } = {}): string[] {
  const env = { ...process.env, PHASE: undefined, PART: undefined, ...choice };
  const lines = execSync(`npm run --silent ${script} -- --listTests`, { cwd: ROOT, env, encoding: 'utf8' });
  return lines
    .trim()
    .split('\n')
    .filter((line) => line.endsWith('.test.ts'))
    .map((path) => relative(ROOT, path).replaceAll(sep, '/'));
}

test("`npm run test:core:all` has the core's tests of all tiers, and the two other parts have each other file", () => {
  const core = filesOf('test:core:all');
  const others = ['rest', 'nightly'].flatMap((PART) => filesOf('test:all', { PART }));
  expect(core).toEqual(
    expect.arrayContaining([
      'test/node/trust.test.ts',
      'test/node/kill.slow.test.ts',
      'test/search/delivery/core.test.ts',
      'test/search/reach/reach.test.ts',
      'test/wire/refused-releases.test.ts',
      'test/tabs/browser/page-end.test.ts',
      'test/tools/cli/relay.test.ts',
    ]),
  );
  expect(core.filter((path) => /^test\/browser\/|\/(groups|items|outbox|cli\/relay)\//.test(path))).toEqual([]);
  expect(new Set([...core, ...others])).toEqual(new Set(filesOf('test:all')));
});

test("`npm run test:core` has the core's unit tests", () => {
  const [quick, all] = [filesOf('test:core'), filesOf('test:core:all')];
  expect(quick).toContain('test/wrapper/with-gossip-marks.test.ts');
  expect(quick.filter((path) => !all.includes(path) || path.includes('.slow.'))).toEqual([]);
});
