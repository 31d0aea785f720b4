/** A stranger floods `hearsay relay --store` over real sockets, while two users join a group and exchange changes. */
import { expect, test } from '@jest/globals';
import { spawnFixture } from '../../support/child.ts';
import { end, newDir } from './processes.ts';
import { startRelay } from './relay-process.ts';
import { pair, visit } from './relay-users.ts';

const PRINT_PEAK_MIB = `process.on('exit', () => console.log(process.resourceUsage().maxRSS / 1024))`;
const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(PRINT_PEAK_MIB)}`;
/** Without fair queueing, the flood of reads takes 1.3 GiB. */
const MAX_MIB = 512;

test.each([
  ['connections', { 'half-open': expect.any(Number) }, []],
  ['garbage', { 'bad-http': expect.any(Number) }, []],
  // An overflow of the keeper's own queue, which all users share, would show as `forbidden`.
  ['writes', {}, ['', 'full']],
  ['reads', {}, ['']],
])('a flood of %s costs bounded memory, and stops no other user', async (kind, refused, answers) => {
  const relay = await startRelay(['--store', '32MB', '-d', newDir()], { NODE_OPTIONS });
  const stranger = spawnFixture('tools/cli/fixtures/relay-stranger', [kind, String(relay.port), relay.id]);
  expect(await stranger.next()).toBe('flooding');

  const [ann, bob] = await pair({ keepers: [relay.url] });
  expect([await visit(ann, 3), await visit(bob, 2), await visit(ann, 0)]).toEqual([0, 3, 5]);

  stranger.tell('answers');
  expect(((await stranger.next()) as string[]).filter((answer) => answer !== 'overloaded')).toEqual(answers);
  await stranger.kill();
  expect((await relay.counts()).refused).toMatchObject(refused);
  await end(relay);
  expect(Number(relay.output.at(-1))).toBeLessThan(MAX_MIB);
});
