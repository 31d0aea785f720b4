/**
 * Counts the bytes of three transfers that must not grow with an outbox's history, over real sockets:
 *
 *     npm run bench -- outbox-transfers [--baseline <a built checkout>]
 *
 * Relays and users run in this process, on a calendar that can skip days. A TCP proxy in front of each relay counts,
 * delays and cuts. Its bytes include HTTP and WebSocket framing.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { importBuild } from '../lib/baseline.js';

const { baseline } = parseArgs({ options: { baseline: { type: 'string' } } }).values;
/** @type {typeof import('hearsay')} */
const { createNode, defineMarks, withGossip } = await importBuild(baseline && resolve(baseline));
const DAY_MS = 86_400_000;
const SHORT_VISIT_BYTES = 900_000;
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-transfers-'));
const marks = defineMarks({ line: String });
const text = (/** @type {number} */ bytes) => randomBytes(bytes / 2).toString('hex');
const kB = (/** @type {number} */ bytes) => `${(bytes / 1_000).toFixed(1)} kB`;

const realNow = Date.now;
let skippedMs = 0;
Date.now = () => realNow() + skippedMs;

class Relay {
  bytes = { up: 0, down: 0 };
  delayMs = 0;
  /** The proxy swallows all beyond this download. */
  maxDown = Infinity;
  url = '';
  #dir = mkdtempSync(join(scratch, 'relay-'));
  #port = 0;
  /** @type {import('hearsay').HearsayNode | undefined} */
  node;

  async open() {
    const proxy = createServer({ noDelay: true }, (near) => {
      const far = connect({ port: this.#port, host: '127.0.0.1', noDelay: true });
      this.#carry(near, far, 'up');
      this.#carry(far, near, 'down');
    });
    await once(proxy.listen(0, '127.0.0.1').unref(), 'listening');
    this.url = `ws://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (proxy.address()).port}`;
    return this.restart();
  }

  async restart() {
    await this.node?.close();
    const storeForAnybody = { maxBytes: 2e9 };
    this.node = await createNode({ dir: this.#dir, listen: 'ws://127.0.0.1:0', relay: 'anybody', storeForAnybody });
    this.#port = Number(/127\.0\.0\.1:(\d+)/.exec(this.node.addresses.join())?.[1]);
    return this;
  }

  /** @param {import('node:net').Socket} from @param {import('node:net').Socket} to @param {'up' | 'down'} way */
  #carry(from, to, way) {
    from.on('error', () => to.destroy()).on('close', () => setTimeout(() => to.end(), this.delayMs));
    from.on('data', (data) => {
      if (this.bytes.down >= this.maxDown) return;
      this.bytes[way] += data.length;
      setTimeout(() => to.write(data), this.delayMs);
    });
  }
}

/** @param {number} days @param {Relay[]} relays */
async function skip(days, relays) {
  skippedMs += days * DAY_MS;
  for (const relay of relays) await relay.restart();
}

/** @param {() => boolean} holds */
async function until(holds) {
  for (let tries = 0; !holds(); tries += 1) {
    if (tries === 6_000) throw new Error('A visit has not ended within two minutes.');
    await sleep(20);
  }
}

/** @param {string} name @param {Relay[]} relays */
async function come(name, relays) {
  const keepers = relays.map(({ url }) => url);
  const limits = { closeTimeoutMs: 100 };
  const node = await createNode({
    dir: join(scratch, name),
    listen: false,
    direct: false,
    keepers,
    outbox: true,
    limits,
  });
  /** @type {string[]} */
  const rows = [];
  const object = { add: (/** @type {string} */ row) => void rows.push(row) };
  const [chat, list] = await Promise.all([
    node.run('chat', withGossip({}, { marks })),
    node.run(
      'list',
      withGossip(object, { methods: { add: String }, reset: () => void rows.splice(0), adopt: () => [], hops: 1 }),
    ),
  ]);
  const say = (count = 1) => Promise.all(Array.from({ length: count }, () => chat.publish('line', text(900))));
  /** @type {unknown[]} */
  const lines = [];
  chat.received$.subscribe(({ data }) => lines.push(data));
  return { node, chat, list, lines, rows, say };
}

/**
 * Stays until all relays have everything, or a proxy cuts the visit short. The relays' counters are this visit's.
 * @param {string} name @param {Relay[]} relays @param {(person: Awaited<ReturnType<typeof come>>) => unknown} [work]
 */
async function visit(name, relays, work) {
  for (const relay of relays) relay.bytes = { up: 0, down: 0 };
  const person = await come(name, relays);
  const isCut = () => relays.some(({ bytes, maxDown }) => bytes.down >= maxDown);
  const isSynced = () => [person.chat, person.list].every(({ status }) => !status.unconfirmed && !status.isSyncing);
  await until(() => person.node.metrics().outbox?.keepers.every(({ state }) => state === 'ready') === true);
  await until(() => isCut() || isSynced());
  await work?.(person);
  await until(() => isCut() || isSynced());
  await person.node.close();
  return person;
}

/** The guest has yet to return. @param {string} inviter @param {string} guest @param {Relay[]} relays */
async function invite(inviter, guest, relays) {
  let link = '';
  await visit(inviter, relays, async ({ node }) => (link = await node.pals.invite()));
  await visit(guest, relays, ({ node }) => void node.pals.redeem(link, { wait: true }).catch(() => undefined));
  await visit(inviter, relays);
}

/** @param {Relay} near @param {Relay} far */
async function secondRelay(near, far) {
  const both = [near, far];
  await invite('ann', 'bob', both);
  await visit('bob', both);
  await visit('ann', both, ({ say }) => say());
  await skip(20, both);
  await visit('ann', both, ({ say }) => say(1_000));
  await skip(11, both);
  far.delayMs = 75;
  await visit('ann', both, ({ say }) => say());
  console.log(
    `upload for one line on day 31: ${kB(far.bytes.up)} to the slower relay, ${kB(near.bytes.up)} to the other`,
  );
}

/** @param {Relay} relay */
async function newcomer(relay) {
  await invite('cat', 'dan', [relay]);
  for (let made = 0; made < 10; made += 1) {
    await skip(3, [relay]);
    await visit('cat', [relay], ({ say }) => say(200));
  }
  await invite('cat', 'eve', [relay]);
  await visit('cat', [relay], ({ say }) => say());
  const { lines } = await visit('eve', [relay]);
  console.log(`a newcomer's download after a month of 2,000 lines: ${kB(relay.bytes.down)}, for ${lines.length} line`);
}

/** @param {Relay} relay */
async function shortVisits(relay) {
  await invite('fay', 'hal', [relay]);
  await visit('fay', [relay], async ({ list }) => {
    for (let made = 0; made < 200; made += 1) await list.call.add(text(10_000));
  });
  await invite('fay', 'gus', [relay]);
  relay.maxDown = SHORT_VISIT_BYTES;
  const lengths = [];
  let bytes = 0;
  while (lengths.length < 9 && lengths.at(-1) !== 200) {
    lengths.push((await visit('gus', [relay])).rows.length);
    bytes += relay.bytes.down;
  }
  console.log(`a list of 200 rows and 2 MB over short visits: ${kB(bytes)}, and ${lengths.join(', ')} rows after each`);
}

const [near, far] = [await new Relay().open(), await new Relay().open()];
try {
  await secondRelay(near, far);
  await newcomer(near);
  await shortVisits(near);
} finally {
  for (const { node } of [near, far]) await node?.close();
  rmSync(scratch, { recursive: true });
}
