/**
 * Measures the CPU time and the peak RAM of a newcomer who gets a store's long history from a relay:
 *
 *     npm run bench -- relay-newcomer [--baseline <a built checkout>] [--changes 100000] [--rounds 3] [--profile <dir>]
 *
 * With `--rotation`, it counts bytes: a second device rotates the key and makes one change, and the first returns.
 *
 * The first run writes the history, with the baseline if there is one, and leaves it in `--cache <dir>`. Delete that
 * once its invite has expired. Each newcomer gets a fresh copy, from the relay of its own build.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Child } from '../lib/child.js';
import { spread } from '../lib/statistics.js';

/** @import { member, Setup } from '../lib/relay-member.js' */

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    changes: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '3' },
    cache: { type: 'string', default: join(tmpdir(), 'hearsay-relay-newcomer') },
    rotation: { type: 'boolean' },
    profile: { type: 'string' },
  },
});
/** Fixed, because the cached invite names it. */
const PORT = '17707';
const here = fileURLToPath(new URL('../..', import.meta.url));
const baseline = flags.baseline && resolve(flags.baseline);
const cached = join(flags.cache, flags.changes);
const inviteFile = `${cached}.json`;

/**
 * Runs a relay and a member of one build. The relay works on a copy of the cached history, or else fills the cache.
 * @template T @param {string} checkout @param {(child: Child<typeof member>, setup: Setup) => Promise<T>} work
 */
async function visit(checkout, work) {
  const scratch = mkdtempSync(join(tmpdir(), 'hearsay-newcomer-'));
  const dir = existsSync(inviteFile) ? join(scratch, 'relay') : cached;
  if (dir === cached) rmSync(cached, { recursive: true, force: true });
  else cpSync(cached, dir, { recursive: true });
  const command = ['relay', '--host', '127.0.0.1', '--port', PORT, '--store', '2GB', '--dir', dir, '--json'];
  const relay = spawn(process.execPath, [join(checkout, 'dist/cli/bin.js'), ...command], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(relay, 'exit');
  const child = new Child(new URL('../lib/relay-member.js', import.meta.url), flags.profile);
  try {
    await Promise.race([once(relay.stdout.resume(), 'data'), ended]);
    if (relay.exitCode !== null) throw new Error('The relay did not start.');
    return await work(child, { checkout, dir: join(scratch, 'member'), relay: `ws://127.0.0.1:${PORT}` });
  } finally {
    relay.kill();
    await Promise.all([child.end(), ended]);
    rmSync(scratch, { recursive: true });
  }
}

if (!existsSync(inviteFile)) {
  const changes = Number(flags.changes);
  const written = await visit(baseline ?? here, (child, setup) => child.ask('write', { ...setup, changes }));
  writeFileSync(inviteFile, JSON.stringify(written));
}
const invite = JSON.parse(readFileSync(inviteFile, 'utf8'));
if (flags.rotation) {
  await visit(here, async (child, setup) => {
    await child.ask('join', { ...setup, ...invite });
    /** @type {Child<typeof member>} */
    const other = new Child(new URL('../lib/relay-member.js', import.meta.url));
    const rotated = await other
      .ask('rotate', { ...setup, ...invite, dir: `${setup.dir}-2` })
      .finally(() => other.end());
    console.log(`Uploaded until the change was confirmed: ${rotated.sentBytes} bytes`);
    console.log(`Downloaded by the first device: ${await child.ask('comeBack', { ...setup, ...rotated })} bytes`);
  });
  process.exit();
}
/** @type {Map<string, Awaited<ReturnType<typeof member.join>>[]>} */
const results = new Map([baseline ?? here, here].map((checkout) => [checkout, []]));
for (let round = 0; round < Number(flags.rounds); round += 1)
  for (const [checkout, runs] of results)
    runs.push(await visit(checkout, (child, setup) => child.ask('join', { ...setup, ...invite })));
console.log('| build | CPU ms | peak RAM, MiB |\n|---|--:|--:|');
for (const [checkout, runs] of results) {
  const cells = [spread(runs.map(({ cpuMs }) => cpuMs)), spread(runs.map(({ peakMb }) => peakMb))];
  console.log(`| ${checkout === here ? 'this one' : 'baseline'} | ${cells.join(' | ')} |`);
}
