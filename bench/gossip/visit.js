/**
 * Counts the sockets and bytes of a visit with nothing new, by a node whose friends are all absent:
 *
 *     npm run bench -- visit [--baseline <a built checkout>] [--friends 150] [--seconds 30]
 *
 * Each build runs its own node and `hearsay relay`. This build's node also visits the baseline's relay, and
 * its own with `outbox: true`. A TCP proxy in
 * front of the relay counts: payload includes HTTP and WebSocket framing, but no TLS, TCP or IP. On Linux, the last
 * column has all bytes on loopback, halved because of the proxy. It needs a network namespace of its own:
 *
 *     unshare -n sh -c 'ip link set lo up && npm run bench -- visit'
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { importBuild } from '../lib/baseline.js';

const { values: flags } = parseArgs({
  options: {
    baseline: { type: 'string' },
    friends: { type: 'string', default: '150' },
    seconds: { type: 'string', default: '30' },
  },
});
const RELAY_PORT = 17_708;
const PROXY_PORT = 17_709;
const here = fileURLToPath(new URL('../..', import.meta.url));
const baseline = flags.baseline && resolve(flags.baseline);

const DEVICES = '/proc/net/dev';
const loopbackBytes = () =>
  existsSync(DEVICES) ? Number(/lo:\s*(\d+)/.exec(readFileSync(DEVICES, 'utf8'))?.[1]) : NaN;

let counts = { sockets: 0, beforeLink: NaN, bytes: 0 };
const proxy = createServer({ noDelay: true }, (near) => {
  const far = connect({ port: RELAY_PORT, host: '127.0.0.1', noDelay: true });
  const before = counts.sockets;
  counts.sockets += 1;
  near.once('data', (request) => {
    if (String(request).startsWith('GET / ') && Number.isNaN(counts.beforeLink)) counts.beforeLink = before;
  });
  for (const socket of [near, far]) {
    const other = socket === near ? far : near;
    socket.on('data', ({ length }) => (counts.bytes += length)).on('error', () => other.destroy());
    socket.pipe(other);
  }
}).listen(PROXY_PORT, '127.0.0.1');

/** @param {string} checkout @param {string} dir @returns {Promise<import('hearsay').HearsayNode>} */
async function open(checkout, dir, outbox = false) {
  const { createNode, defineMarks, withGossip } = await importBuild(checkout);
  const keepers = [`ws://127.0.0.1:${PROXY_PORT}`];
  const node = await createNode({ dir, listen: false, direct: false, keepers, ...(outbox && { outbox }) });
  if (outbox) await node.run('chat', withGossip({}, { marks: defineMarks({ line: String }) }));
  return node;
}

/** All turn the option on, and visit until they have read each other's outboxes. @param {string} scratch */
async function introduce(scratch) {
  const friends = Array.from({ length: Number(flags.friends) }, (_, count) => `friend-${count}`);
  for (const name of ['visitor', ...friends, 'visitor']) {
    const node = await open(here, join(scratch, name), true);
    while (node.metrics().outbox?.keepers[0]?.state !== 'ready') await sleep(20);
    await sleep(name === 'visitor' ? 5_000 : 50);
    await node.close();
  }
}

/** @param {string} checkout @param {string} scratch */
async function makeFriends(checkout, scratch) {
  const node = await open(checkout, join(scratch, 'visitor'));
  for (let count = 0; count < Number(flags.friends); count += 1) {
    const friend = await open(checkout, join(scratch, `friend-${count}`));
    await node.pals.redeem(await friend.pals.invite());
    await friend.close();
  }
  await node.close();
}

/** @param {string} checkout @param {string} scratch @param {() => Promise<void>} work */
async function withRelay(checkout, scratch, work) {
  const command = ['relay', '--host', '127.0.0.1', '--port', String(RELAY_PORT), '--store', '100MB', '--json'];
  const relay = spawn(
    process.execPath,
    [join(checkout, 'dist/cli/bin.js'), ...command, '--dir', join(scratch, 'relay')],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  const ended = once(relay, 'exit');
  try {
    await Promise.race([once(relay.stdout.resume(), 'data'), ended]);
    if (relay.exitCode !== null) throw new Error('The relay did not start.');
    await work();
  } finally {
    relay.kill();
    await ended;
  }
}

/** @param {string} checkout @param {string} relay @param {string} scratch */
async function visit(checkout, relay, scratch, outbox = false) {
  counts = { sockets: 0, beforeLink: NaN, bytes: 0 };
  const before = loopbackBytes();
  const node = await open(checkout, join(scratch, 'visitor'), outbox);
  await sleep(Number(flags.seconds) * 1_000);
  const kilobytes = [counts.bytes, (loopbackBytes() - before) / 2].map((bytes) => (bytes / 1_000).toFixed(1));
  const names = [checkout, relay].map((build) => (build === here ? 'this one' : 'baseline'));
  console.log(
    `| ${[...names, node.metrics().outbox?.readers ?? 'off', node.pals.mutuals().length, counts.sockets, counts.beforeLink, ...kilobytes].join(' | ')} |`,
  );
  await node.close();
}

const scratch = mkdtempSync(join(tmpdir(), 'hearsay-visit-'));
try {
  await withRelay(baseline ?? here, scratch, () => makeFriends(baseline ?? here, scratch));
  console.log(
    '| node | relay | readers of the outbox | friends | sockets | before the link | payload, kB | with TCP/IP, kB |',
  );
  console.log('|---|---|--:|--:|--:|--:|--:|--:|');
  if (baseline !== undefined) {
    await withRelay(baseline, scratch, () => visit(baseline, baseline, scratch));
    await withRelay(baseline, scratch, () => visit(here, baseline, scratch));
  }
  await withRelay(here, scratch, () => visit(here, here, scratch));
  await withRelay(here, scratch, () => introduce(scratch));
  await withRelay(here, scratch, () => visit(here, here, scratch, true));
} finally {
  proxy.close();
  rmSync(scratch, { recursive: true });
}
