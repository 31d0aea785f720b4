// Puts two friends behind routers of each kind, in network namespaces of their own, and finds out how they are linked:
// directly, or through a third friend who has an address. Writes its table in bench/RESULTS.md. Needs
// Linux, root, iproute2 and nftables.
//
//   public network 203.0.113.0/24:    Dan (.10), the routers of Ann (.1) and Bob (.2)
//   at home 192.168.<1|2>.0/24:       the router (.1), the friend (.2)
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { addHome, addHost, addPublicNetwork, DAN, removeSpaces, ROUTERS, whyNot } from './namespaces.js';

const KINDS = Object.keys(ROUTERS);
/** How soon each pair must have a link, and a direct one if both routers keep the port. */
const SOON_MS = 5_000;
/** A direct link that takes longer counts as none. */
const PATIENCE_MS = 15_000;

const NODE = fileURLToPath(new URL('router-node.js', import.meta.url));
const PAGE = fileURLToPath(new URL('../../../bench/RESULTS.md', import.meta.url));

/** @returns a verdict: whether all pairs were linked soon, and the table */
export async function runRouters({ progress }) {
  const fault = whyNot();
  if (fault !== undefined)
    return {
      ok: false,
      table: `This machine lets us make no networks with routers. That takes Linux, root, iproute2 and nftables. ${fault}`,
    };
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => (removeSpaces(), process.exit(1)));
  const cells = new Map();
  let ok = true;
  for (const [i, one] of KINDS.entries()) {
    for (const other of KINDS.slice(0, i + 1)) {
      const { linkedMs, directMs } = await tryPair([one, other]);
      const isSoon = linkedMs < SOON_MS && (one !== 'same port' || other !== 'same port' || directMs < SOON_MS);
      ok &&= isSoon;
      const indirect = linkedMs === undefined ? 'no link' : 'relayed';
      cells.set(`${one}, ${other}`, directMs === undefined ? indirect : '**direct**');
      progress(
        `${one}, ${other}: linked after ${seconds(linkedMs)}, directly after ${seconds(directMs)}${isSoon ? '' : ': TOO LATE'}`,
      );
    }
  }
  const rows = KINDS.map((one) => [`**${one}**`, ...KINDS.map((other) => cells.get(`${one}, ${other}`) ?? '')]);
  const table = [['router', ...KINDS], ['---', ...KINDS.map(() => '---')], ...rows]
    .map((row) => `| ${row.join(' | ')} |`)
    .join('\n');
  writeFileSync(PAGE, readFileSync(PAGE, 'utf8').replace(/^\| router \| none (.*\n\|)+.*\n/m, `${table}\n`));
  return { ok, table };
}

const seconds = (ms) => (ms === undefined ? 'never' : `${(ms / 1000).toFixed(1)} s`);

/** @returns how long after Bob used Ann's invite they were linked, and linked directly */
async function tryPair(routers) {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-routers-'));
  const nodes = [];
  try {
    addPublicNetwork();
    const homes = [addHost('dan', DAN), ...routers.map((router, i) => addHome(i + 1, router))];
    for (const [i, home] of homes.entries())
      nodes.push(await startNode(home, join(dir, String(i)), i === 0 ? `ws://${DAN}:7700` : ''));
    const [dan, ann, bob] = nodes;
    for (const friend of [ann, bob]) await friend.ask('redeem', await dan.ask('invite'));
    const linkedMs = await bob.ask('redeem', await ann.ask('invite'));
    const directMs = await Promise.race([bob.directMs, new Promise((resolve) => setTimeout(resolve, PATIENCE_MS))]);
    return { linkedMs, directMs };
  } finally {
    for (const { child } of nodes) child.kill('SIGKILL');
    removeSpaces();
    rmSync(dir, { recursive: true, force: true });
  }
}

async function startNode(space, dir, listen) {
  const child = spawn('ip', ['netns', 'exec', space, process.execPath, NODE, dir, listen], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const waiting = [];
  const answer = () => new Promise((resolve, reject) => waiting.push({ resolve, reject }));
  let setDirect;
  const directMs = new Promise((resolve) => (setDirect = resolve));
  child.once('close', () => waiting.forEach(({ reject }) => reject(new Error('The node ended.'))));
  createInterface({ input: child.stdout }).on('line', (line) => {
    const { directMs: afterMs, result, error } = JSON.parse(line);
    if (afterMs !== undefined) return setDirect(afterMs);
    const { resolve, reject } = waiting.shift();
    if (error === undefined) resolve(result);
    else reject(new Error(error));
  });
  await answer();
  const ask = (type, link) => {
    child.stdin.write(`${JSON.stringify({ type, link })}\n`);
    return answer();
  };
  return { child, directMs, ask };
}
