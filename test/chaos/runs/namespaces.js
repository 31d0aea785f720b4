// Builds a public network and homes behind routers from network namespaces. Needs Linux, root, iproute2 and nftables.
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

export const DAN = '203.0.113.10';
/**
 * How each kind of router sends UDP packets on. Without a router, a friend has a public address, at which nobody
 * listens.
 */
export const ROUTERS = {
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
const NET = `hs${process.pid}`;
const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const ip = (...args) => execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'pipe'] });
export const inside = (space, command) => ip('netns', 'exec', space, ...command.split(' '));
const nft = (space, rules) => ip('netns', 'exec', space, 'nft', rules.join('\n'));

/** @returns what is missing on this machine */
export function whyNot() {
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

/** Gives `work` a public network, a folder and a way to start programs, and removes all three afterwards. */
export async function inNetwork(limitMs, work) {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-network-'));
  const children = [];
  const start = (space, command, stdio = ['ignore', 'ignore', 'pipe']) => {
    const child = spawn('ip', ['netns', 'exec', space, ...command], { cwd: ROOT, stdio, detached: true });
    children.push(child);
    return child;
  };
  const clear = () => {
    for (const { pid, exitCode, signalCode } of children)
      if ((exitCode ?? signalCode) === null) process.kill(-pid, 'SIGKILL');
    removeSpaces();
    rmSync(dir, { recursive: true, force: true, maxRetries: 10 });
  };
  const interrupt = () => (clear(), process.exit(1));
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    addPublicNetwork();
    const late = sleep(limitMs, undefined, { ref: false }).then(() => Promise.reject(new Error('Out of time.')));
    return await Promise.race([work({ dir, start }), late]);
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
    clear();
  }
}

export function removeSpaces() {
  const all = execFileSync('sh', ['-c', 'ip netns list || true'], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  for (const space of all.match(/^\S+/gm) ?? []) if (space.startsWith(NET)) ip('netns', 'del', space);
}

export function addPublicNetwork() {
  ip('netns', 'add', NET);
  inside(NET, 'ip link add br0 type bridge');
  inside(NET, 'ip link set br0 up');
}

/** A computer on the public network. @returns its namespace */
export function addHost(name, address) {
  const space = addSpace(name);
  connect(NET, name, space, 'eth0');
  inside(NET, `ip link set ${name} master br0 up`);
  setAddress(space, 'eth0', address);
  return space;
}

/** A friend's home. @returns the namespace of the friend's computer */
export function addHome(number, kind) {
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
