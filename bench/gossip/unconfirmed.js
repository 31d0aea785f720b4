// The CPU time of one message behind unconfirmed ones: npm run bench -- unconfirmed [a build to compare with] [turns]
// Each build has its own process, with 150 absent friends, 5,000 unconfirmed messages and a subscriber of `status$`.
import { fork } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { importBuild } from '../lib/baseline.js';
import { median } from '../lib/statistics.js';

const [FRIENDS, BACKLOG, BURST, MESSAGES] = [150, 5_000, 500, 10];

/** The key is the end of its DER encoding. */
function newPeerId() {
  const key = generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'der' });
  return /** @type {import('hearsay').PeerId} */ (key.subarray(-32).toString('hex'));
}

/** Reports the CPU ms of one message in each turn. @param {string | undefined} checkout */
async function serveTurns(checkout) {
  /** @type {typeof import('hearsay')} */
  const { createNode, withGossip } = await importBuild(checkout);
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-unconfirmed-'));
  const node = await createNode({ dir, listen: false });
  const app = await node.run('chat', withGossip(new EventEmitter(), { events: { line: String }, tell: 'targets' }));
  for (let at = 0; at < FRIENDS; at += 1) await node.pals.meet(newPeerId());
  for (let sent = 0; sent < BACKLOG; sent += BURST)
    await Promise.all(Array.from({ length: BURST }, () => app.publish('line', 'earlier')));
  app.status$.subscribe();
  if (app.status.unconfirmed !== BACKLOG) throw new Error(`${app.status.unconfirmed} messages are unconfirmed.`);
  const takeTurn = async () => {
    const before = process.cpuUsage();
    for (let at = 0; at < MESSAGES; at += 1) await app.publish('line', 'later');
    const { user, system } = process.cpuUsage(before);
    process.send?.((user + system) / 1_000 / MESSAGES);
  };
  process.on('message', () => void takeTurn());
  await takeTurn();
  await once(process, 'disconnect');
  await node.close();
  rmSync(dir, { recursive: true });
}

const [first, second] = process.argv.slice(2);
if (first === '--serve') await serveTurns(second);
else {
  const builds = [[], ...(first === undefined ? [] : [[resolve(first)]])].map((checkout) => ({
    child: fork(fileURLToPath(import.meta.url), ['--serve', ...checkout]),
    costs: /** @type {number[]} */ ([]),
  }));
  await Promise.all(builds.map(({ child }) => once(child, 'message')));
  for (let turn = 0; turn < Number(second ?? 9); turn += 1)
    for (const { child, costs } of turn % 2 === 0 ? builds : builds.toReversed()) {
      child.send('turn');
      costs.push((await once(child, 'message'))[0]);
    }
  for (const { child } of builds) child.disconnect();
  const [own = NaN, baseline] = builds.map(({ costs }) => median(costs));
  const comparison =
    baseline === undefined ? '' : `, baseline ${baseline.toFixed(1)}, ratio ${(own / baseline).toFixed(3)}`;
  process.stdout.write(`CPU ms per message: ${own.toFixed(1)}${comparison}\n`);
}
