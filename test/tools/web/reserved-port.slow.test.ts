import { expect, test } from '@jest/globals';
import { builtFile, spawnFixture } from '../../support/child.ts';
import { buildPages } from './support.ts';

test('the page takes a free port if the usual one is reserved, but not in place of a chosen one', async () => {
  await buildPages();
  expect(await spawnFixture('tools/web/fixtures/reserved-port', [builtFile('ann')]).next()).toEqual([
    expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+\//),
    'HEARSAY_LISTEN_FAILED',
  ]);
});
