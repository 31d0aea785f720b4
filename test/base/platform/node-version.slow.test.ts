import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

const PLATFORM = new URL('../../../src/base/platform/node.ts', import.meta.url).href;

test.each([
  [{ node: '24.16.0' }, 'HEARSAY_NOT_SUPPORTED'],
  [{ node: '26.0.0' }, 'loaded'],
  [{ node: '24.3.0', bun: '1.5.0' }, 'loaded'],
  [{ node: '24.2.0', deno: '2.9.6' }, 'loaded'],
])('with the versions %j, an import gives %s', (versions, result) => {
  const program = `
    Object.defineProperty(process, 'versions', { value: { ...process.versions, ...${JSON.stringify(versions)} } });
    console.log(await import('${PLATFORM}').then(() => 'loaded', ({ code }) => code));`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' });
  expect(stdout.trim()).toBe(result);
});
