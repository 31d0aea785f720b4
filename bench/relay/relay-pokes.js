/**
 * How long a relay's user waits while a stranger floods it with pokes that it refuses, on Linux:
 *
 *     npm run bench -- relay-pokes [a build to compare with] [--turns 5] [--seconds 1]
 *
 * The user asks for a store's summary, one request at a time. The stranger has a process and an IP address of its own,
 * and always 1 MB or 500 pokes on their way.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import process from 'node:process';
import { pipeline } from 'node:stream';
import { parseArgs } from 'node:util';
import { Child, serve } from '../lib/child.js';
import { startRelay } from '../lib/relay-process.js';
import { connectUser } from '../lib/relay-user.js';
import { temporaryFolder } from '../lib/temporary-folder.js';
import { median, quantile, spread } from '../lib/statistics.js';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { turns: { type: 'string', default: '5' }, seconds: { type: 'string', default: '1' } },
});

/** CBOR for a list of up to 65,535 empty byte strings. @param {number} count at least 256 */
const denseList = (count) => Buffer.concat([Buffer.of(0x99, count >> 8, count & 255), Buffer.alloc(count, 0x40)]);

/** @type {Record<string, Buffer | undefined>} */
const FLOODS = {
  none: undefined,
  'plain, 65 kB': Buffer.concat([Buffer.of(0x59, 0xfd, 0xe8), Buffer.alloc(65_000)]),
  'dense, 65 kB': denseList(65_000),
  'plain, 1 kB': Buffer.concat([Buffer.of(0x59, 0x03, 0xe8), Buffer.alloc(1_000)]),
  'dense, 1 kB': denseList(1_000),
};

class Stranger {
  /** @type {Awaited<ReturnType<typeof connectUser>> | undefined} */
  #user;
  #isFlooding = false;
  /** @type {Promise<number>[]} */
  #senders = [];

  /** @param {number} port */
  async connect(port) {
    // The relay queues the requests of each IP address by themselves.
    const proxy = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: '127.0.0.1', port, localAddress: '127.0.0.2', noDelay: true });
      pipeline(near, far, near, () => undefined);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    this.#user = await connectUser(/** @type {import('node:net').AddressInfo} */ (proxy.address()).port);
  }

  /** @param {string} name */
  begin(name) {
    const payload = FLOODS[name];
    const send = async () => {
      let count = 0;
      for (; this.#isFlooding && payload !== undefined; count += 1) await this.#user?.poke('put', payload);
      return count;
    };
    this.#isFlooding = true;
    this.#senders = Array.from({ length: Math.min(500, 2 ** 20 / (payload?.length ?? 1)) }, send);
  }

  /** @returns the number of pokes */
  async end() {
    this.#isFlooding = false;
    return (await Promise.all(this.#senders)).reduce((sum, count) => sum + count, 0);
  }

  async stop() {
    await this.#user?.close();
  }
}

/** @param {string | undefined} checkout */
async function startScene(checkout) {
  const relay = await startRelay(['--dir', temporaryFolder()], checkout);
  const port = Number(new URL(relay.url).port);
  const user = await connectUser(port);
  /** @type {Child<Stranger>} */
  const stranger = new Child(new URL(import.meta.url));
  await stranger.ask('connect', port);
  return {
    /** @param {string} flood */
    async turn(flood) {
      const cpuMs = relay.cpuMs();
      /** @type {number[]} */
      const waitsMs = [];
      await stranger.ask('begin', flood);
      for (const endMs = performance.now() + 1_000 * Number(flags.seconds); performance.now() < endMs;) {
        const sinceMs = performance.now();
        await user.summary('0'.repeat(32));
        waitsMs.push(performance.now() - sinceMs);
      }
      const pokes = await stranger.ask('end');
      waitsMs.sort((a, b) => a - b);
      return { p50: median(waitsMs), p99: quantile(waitsMs, 0.99), pokeMs: (relay.cpuMs() - cpuMs) / pokes };
    },
    stop: () => Promise.all([stranger.end(), user.close()]).then(relay.stop),
  };
}

if (process.send !== undefined) serve(new Stranger());
else {
  const builds = [undefined, ...positionals];
  const scenes = await Promise.all(builds.map(startScene));
  console.log("| flood | the user's wait, median, ms | 99th percentile | the relay's CPU for each poke, ms |");
  console.log('|---|--:|--:|--:|');
  for (const flood of Object.keys(FLOODS)) {
    const results = scenes.map(() => /** @type {{ p50: number, p99: number, pokeMs: number }[]} */ ([]));
    for (let turn = 0; turn < Number(flags.turns); turn += 1)
      for (const [at, scene] of scenes.entries()) results[at]?.push(await scene.turn(flood));
    for (const [at, turns] of results.entries()) {
      const cell = (/** @type {keyof (typeof turns)[number]} */ key) =>
        spread(
          turns.map((one) => one[key]),
          2,
        );
      const cells = [cell('p50'), cell('p99'), flood === 'none' ? '' : cell('pokeMs')];
      console.log(`| ${flood}${at === 0 ? '' : ', baseline'} | ${cells.join(' | ')} |`);
    }
  }
  await Promise.all(scenes.map((scene) => scene.stop()));
}
