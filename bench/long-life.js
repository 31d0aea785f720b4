/**
 * The CPU of opening a group after 1,000 invites and 900 removals, beside a new group with the same people and as many
 * messages. Each figure covers `createNode`, 1.5 s in which the node dials its friends, and `node.group`.
 *
 *   npm run build && node bench/long-life.js [directory that keeps both groups for the next run]
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { MemoryLevel } from 'memory-level';
import { filter, firstValueFrom, timeout } from 'rxjs';

/** @type {typeof import('../dist/index.js')} The bundle that Node gets. Single files would pad each start. */
const { createIdentity, createNode, MemoryNetwork } = await import(
  new URL('../dist/bundled/index.js', import.meta.url).href
);

const SAMPLES = 5;
const INVITES = 1_000;
const PEOPLE = 100;
/** The last guests, who write a message each. An inviter forgets earlier ones whether they wrote or not. */
const AUTHORS = 300;
/** Between `createNode` and `node.group`. It counts, since the node may open the group by itself then. */
const IDLE_MS = 1_500;
const PATIENCE_MS = 60_000;

const network = new MemoryNetwork();

/** @param {string} name @param {import('../dist/index.js').NodeOptions} storage */
function start(name, storage) {
  const transports = [network.transport(name)];
  return createNode({ name, keep: false, direct: false, transports, listen: `memory://${name}`, ...storage });
}

/**
 * Each guest is a node that joins by a link. The owner removes all but {@link PEOPLE}, evenly spread among the authors.
 * @param {string} dir @param {number} invites @param {number} [messages] the owner fills the history up to this many
 */
async function build(dir, invites, messages = 0) {
  const owner = await start('owner', { dir });
  const club = await owner.group('club');
  for (let i = 1; i <= invites; i += 1) {
    const guest = await start(`guest-${i}`, { store: new MemoryLevel(), identity: createIdentity() });
    const theirs = await guest.accept(await club.invite());
    const isAuthor = invites - i < AUTHORS;
    if (isAuthor) {
      await theirs.send(`hello ${i}`);
      const hasArrived = filter(() => club.history.some(({ data }) => data === `hello ${i}`));
      await firstValueFrom(club.history$.pipe(hasArrived, timeout(PATIENCE_MS)));
    }
    const stays = isAuthor && i % (Math.min(invites, AUTHORS) / PEOPLE) === 0;
    if (!stays) await club.remove(guest.id, { unfriend: true });
    await guest.close();
    if (i % PEOPLE === 0) console.error(`${i} invites, ${club.people.length} people`);
  }
  while (club.history.length < messages) await club.send(`hello ${club.history.length}`);
  await owner.close();
}

/** @typedef {{ spentMs: number, people: number, messages: number }} Opening */

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** Starts the owner's node, and then opens the group. @param {string} dir @returns {Promise<Opening>} */
async function openHere(dir) {
  const startMs = cpuMs();
  const owner = await start('owner', { dir });
  await delay(IDLE_MS);
  const { people, history } = await owner.group('club');
  const spentMs = cpuMs() - startMs;
  await owner.close();
  return { spentMs, people: people.length, messages: history.length };
}

/** @param {string} dir @returns {Opening} */
function openInNewProcess(dir) {
  const given = [fileURLToPath(import.meta.url), '--open', dir];
  return JSON.parse(execFileSync(process.execPath, given, { encoding: 'utf8' }));
}

/** @param {readonly number[]} values */
function median(values) {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}

/** @param {string} root */
async function compare(root) {
  const [aged, fresh] = [join(root, 'aged'), join(root, 'fresh')];
  if (!existsSync(aged)) await build(aged, INVITES);
  // The first start signs a `forget` that was due at the next tick, and so shortens the history.
  await openHere(aged);
  if (!existsSync(fresh)) await build(fresh, PEOPLE, (await openHere(aged)).messages);
  for (const [where, open] of Object.entries({ 'a new process': openInNewProcess, 'a warm process': openHere })) {
    /** @type {[Opening, Opening][]} */
    const pairs = [];
    // The first pair warms up, and replays the journals.
    while (pairs.length <= SAMPLES) pairs.push([await open(aged), await open(fresh)]);
    const [{ people, messages }] = /** @type {[Opening, Opening]} */ (pairs.shift());
    if (people !== PEOPLE + 1 || pairs.flat().some((one) => one.people !== people || one.messages !== messages))
      throw new Error('The groups differ in their people or messages.');
    const [a, b] = [median(pairs.map(([one]) => one.spentMs)), median(pairs.map(([, other]) => other.spentMs))];
    console.log(`${people} people and ${messages} messages, in ${where}`);
    console.log(`  ${(a / b).toFixed(2)}, ${a.toFixed(0)} ms and ${b.toFixed(0)} ms`);
  }
}

const [first, second] = process.argv.slice(2);
if (first === '--open') console.log(JSON.stringify(await openHere(String(second))));
else {
  const root = first ?? mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  await compare(root);
  if (first === undefined) rmSync(root, { recursive: true });
}
