// Puts two friends behind routers of each kind, in network namespaces of their own, and finds out how they are linked:
// directly, or through a third friend who has an address. Writes the table of docs/guides/nat-traversal.md. Needs
// Linux, root, iproute2 and nftables.
//
//   public network 203.0.113.0/24:    Dan (.10), the routers of Ann (.1) and Bob (.2)
//   at home 192.168.<1|2>.0/24:       the router (.1), the friend (.2)
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const DAN = '203.0.113.10';
/**
 * How each kind of router sends UDP packets on. Without a router, a friend has a public address, at which nobody
 * listens.
 */
const ROUTERS = {
  none: undefined,
  'same port': ['masquerade'],
  'other port': [
    `ip daddr ${DAN} meta l4proto udp masquerade to :20000-29999`,
    'meta l4proto udp masquerade to :30000-39999',
    'masquerade',
  ],
  'random port': ['masquerade fully-random'],
  'no UDP': ['masquerade'],
};
const KINDS = Object.keys(ROUTERS);
/** How soon each pair must have a link, and a direct one if both routers keep the port. */
const SOON_MS = 5_000;
/** A direct link that takes longer counts as none. */
const PATIENCE_MS = 15_000;

const NET = `hs${process.pid}`;
const NODE = fileURLToPath(new URL('router-node.js', import.meta.url));
const PAGE = fileURLToPath(new URL('../docs/guides/nat-traversal.md', import.meta.url));

const ip = (...args) => execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'pipe'] });
const inside = (space, command) => ip('netns', 'exec', space, ...command.split(' '));
const nft = (space, rules) => ip('netns', 'exec', space, 'nft', rules.join('\n'));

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
      cells.set(
        `${one}, ${other}`,
        directMs === undefined ? `relayed, ${seconds(linkedMs)}` : `**direct**, ${seconds(directMs)}`,
      );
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

/** @returns what is missing on this machine */
function whyNot() {
  const space = `${NET}t`;
  try {
    ip('netns', 'add', space);
    nft(space, ['add table ip nat']);
    return undefined;
  } catch (error) {
    return String(error.stderr || error.message).trim();
  } finally {
    removeSpaces();
  }
}

function removeSpaces() {
  const all = execFileSync('sh', ['-c', 'ip netns list || true'], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  for (const space of all.match(/^\S+/gm) ?? []) if (space.startsWith(NET)) ip('netns', 'del', space);
}

/** @returns how long after Bob used Ann's invite they were linked, and linked directly */
async function tryPair(routers) {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-routers-'));
  const nodes = [];
  try {
    ip('netns', 'add', NET);
    inside(NET, 'ip link add br0 type bridge');
    inside(NET, 'ip link set br0 up');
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

/** A computer on the public network. @returns its namespace */
function addHost(name, address) {
  const space = addSpace(name);
  connect(NET, name, space, 'eth0');
  inside(NET, `ip link set ${name} master br0 up`);
  setAddress(space, 'eth0', address);
  return space;
}

/** A friend's home. @returns the namespace of the friend's computer */
function addHome(number, kind) {
  const router = addHost(`router${number}`, `203.0.113.${number}`);
  if (kind === 'none') return router;
  const home = addSpace(`home${number}`);
  connect(router, 'lan', home, 'eth0');
  setAddress(router, 'lan', `192.168.${number}.1`);
  setAddress(home, 'eth0', `192.168.${number}.2`);
  inside(home, `ip route add default via 192.168.${number}.1`);
  inside(router, 'sysctl -q net.ipv4.ip_forward=1');
  nft(router, [
    'add table ip nat',
    'add chain ip nat out { type nat hook postrouting priority 100; }',
    ...ROUTERS[kind].map((rule) => `add rule ip nat out oifname eth0 ${rule}`),
    // As on all home routers, nobody gets in who was not asked.
    'add table ip filter',
    'add chain ip filter in { type filter hook input priority 0; }',
    'add rule ip filter in iifname eth0 ct state new drop',
    'add chain ip filter through { type filter hook forward priority 0; }',
    'add rule ip filter through iifname eth0 ct state new drop',
    ...(kind === 'no UDP' ? ['add rule ip filter through meta l4proto udp drop'] : []),
  ]);
  return home;
}

function addSpace(name) {
  const space = `${NET}${name}`;
  ip('netns', 'add', space);
  inside(space, 'ip link set lo up');
  return space;
}

/** Connects two namespaces by a cable. */
function connect(a, nameA, b, nameB) {
  ip('link', 'add', nameA, 'netns', a, 'type', 'veth', 'peer', 'name', nameB, 'netns', b);
}

function setAddress(space, device, address) {
  inside(space, `ip addr add ${address}/24 dev ${device}`);
  inside(space, `ip link set ${device} up`);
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
