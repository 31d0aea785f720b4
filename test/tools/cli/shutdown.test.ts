import { expect, test } from '@jest/globals';
import { spawnFixture } from '../../support/child.ts';

test('a signal that npm repeats neither cuts the shutdown short nor finds the process without a listener', async () => {
  const command = spawnFixture('tools/cli/fixtures/echoed-signal');
  expect([await command.next(), await command.ended]).toEqual([[true, true], { code: 0, signal: null }]);
});
