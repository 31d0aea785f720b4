/**
 * Measures files in groups, between processes on this machine. After a build: node bench/files.js [film] [photo] [chat]
 * [carried] [crash]. Only ratios within one run count.
 */
import { fork } from 'node:child_process';
import { createCipheriv, createHash, randomBytes } from 'node:crypto';
import { closeSync, createReadStream, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process, { argv, env } from 'node:process';
import { WebSocketServer } from 'ws';
import { openPhotoTab } from './lib/photo-tab.js';

const MB = 1e6;
const FILM_BYTES = Number(env['MEGABYTES'] ?? 200) * MB;
const ROUNDS = Number(env['ROUNDS'] ?? 5);
const PART_BYTES = 64 * 1024;
const root = mkdtempSync(join(env['DIR'] ?? tmpdir(), 'hearsay-files-'));
let made = 0;

/** Starts a friend. @param {(news: { loadedBytes: number }) => void} onProgress */
function friend(onProgress = () => undefined) {
  const child = fork(new URL('lib/file-friend.js', import.meta.url));
  const waiting = new Map();
  child.on('message', (/** @type {any} */ { id, result, error, ...news }) => {
    if (id === undefined) return onProgress(news);
    const { resolve, reject } = waiting.get(id);
    waiting.delete(id);
    if (error === undefined) resolve(result);
    else reject(new Error(error));
  });
  const gone = new Promise((resolve) => child.once('exit', resolve));
  /** @param {string} type @returns {Promise<any>} */
  const ask = (type, given = {}) =>
    new Promise((resolve, reject) => {
      made += 1;
      waiting.set(made, { resolve, reject });
      child.send({ id: made, type, given });
    });
  const close = async () => {
    await ask('close');
    child.disconnect();
    await gone;
  };
  return { ask, close, gone, kill: () => child.kill('SIGKILL') };
}

const folder = () => join(root, String((made += 1)));

/** Two friends in a group. */
async function pair() {
  const [ann, bob] = [friend(), friend()];
  await ann.ask('start', { dir: folder() });
  await bob.ask('start', { dir: folder(), link: await ann.ask('invite') });
  return { ann, bob };
}

/** A file that nothing can compress. @param {number} bytes */
function film(bytes) {
  const path = `${folder()}.mp4`;
  const file = openSync(path, 'w');
  for (let left = bytes; left > 0; left -= MB) writeSync(file, randomBytes(Math.min(left, MB)));
  closeSync(file);
  return path;
}

/** @param {string} path */
async function hashOf(path) {
  const hash = createHash('sha256');
  for await (const bytes of createReadStream(path)) hash.update(bytes);
  return hash.digest('hex');
}

/** A WebSocket that sends messages of 64 KiB, and closes. @param {() => Iterable<Buffer>} messages */
async function stream(messages) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: false });
  await new Promise((resolve) => server.once('listening', () => resolve(undefined)));
  server.on('connection', async (socket) => {
    for (const message of messages()) {
      socket.send(message);
      while (socket.bufferedAmount > 4 * MB) await new Promise((resolve) => setImmediate(resolve));
    }
    socket.close();
  });
  return { port: /** @type {import('node:net').AddressInfo} */ (server.address()).port, close: () => server.close() };
}

function* sealedFilm() {
  const part = Buffer.alloc(PART_BYTES, 7);
  for (let sent = 0; sent < FILM_BYTES; sent += part.length) {
    const options = { authTagLength: 16 };
    const cipher = createCipheriv('chacha20-poly1305', Buffer.alloc(32), Buffer.alloc(12), options);
    yield Buffer.concat([cipher.update(part), cipher.final(), cipher.getAuthTag()]);
  }
}

/** A picture of 10 MB that nothing can compress, as BMP: a browser shows it at once. */
function picture() {
  const [width, height] = [2000, 1667];
  const bytes = randomBytes(54 + width * height * 3);
  bytes.fill(0, 0, 54);
  bytes.write('BM');
  bytes.writeUInt32LE(bytes.length, 2);
  bytes.writeUInt32LE(54, 10);
  bytes.writeUInt32LE(40, 14);
  bytes.writeInt32LE(width, 18);
  bytes.writeInt32LE(height, 22);
  bytes.writeUInt16LE(1, 26);
  bytes.writeUInt16LE(24, 28);
  return bytes;
}

/** @param {readonly number[]} values */
const median = (values) => [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN;

/** @param {readonly number[]} values */
const show = (values) => {
  const sorted = [...values].sort((a, b) => a - b);
  const at = (/** @type {number} */ share) => Math.round(sorted[Math.floor((sorted.length - 1) * share)] ?? NaN);
  return `${sorted.length} lines, median ${at(0.5)} ms, p95 ${at(0.95)} ms, most ${at(1)} ms`;
};

/** Sends lines from Ann to Bob until the film is there. */
async function chatBeside(
  /** @type {any} */ ann,
  /** @type {any} */ bob,
  /** @type {number} */ bytes,
  /** @type {number} */ everyMs,
) {
  await bob.ask('delays');
  await ann.ask('chat', { lines: 40, everyMs });
  console.log('alone:', show(await bob.ask('delays')));
  const given = await ann.ask('attach', { path: film(bytes) });
  let isOver = false;
  const loading = bob.ask('load', { film: given }).then((/** @type {{ tookMs: number }} */ { tookMs }) => {
    isOver = true;
    return tookMs;
  });
  while (!isOver) await ann.ask('chat', { lines: 5, everyMs });
  console.log(
    'beside a film:',
    show(await bob.ask('delays')),
    `(${Math.round(bytes / 1024 / ((await loading) / 1000))} KiB/s)`,
  );
}

const scenarios = {
  async film() {
    const { ann, bob } = await pair();
    const bare = await stream(sealedFilm);
    /** @type {number[]} */
    const shares = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const path = film(FILM_BYTES);
      const given = await ann.ask('attach', { path });
      const before = await bob.ask('readSealed', { port: bare.port });
      const loaded = await bob.ask('load', { film: given });
      const after = await bob.ask('readSealed', { port: bare.port });
      if ((await hashOf(loaded.path)) !== (await hashOf(path))) throw new Error('The film is damaged.');
      shares.push((before + after) / 2 / loaded.tookMs);
      console.log(
        `${Math.round(FILM_BYTES / MB / (loaded.tookMs / 1000))} MB/s, ${shares.at(-1)?.toFixed(2)} of a sealed and hashed WebSocket`,
      );
      rmSync(path);
    }
    console.log(`median ${median(shares).toFixed(2)}`);
    console.log(`memory: ${Math.round(await ann.ask('memory'))} and ${Math.round(await bob.ask('memory'))} MiB`);
    bare.close();
    await Promise.all([ann.close(), bob.close()]);
  },
  /** The tab dials, as a page does. */
  async photo() {
    const tab = await openPhotoTab();
    if (tab === undefined) return console.log('No Chromium starts on this machine.');
    const ann = friend();
    await ann.ask('start', { dir: folder(), origins: ['*'] });
    await tab.call('enter', await ann.ask('invite'));
    /** @type {number[]} */
    const shares = [];
    for (let round = 0; round < ROUNDS; round += 1) {
      const bytes = picture();
      const path = `${folder()}.bmp`;
      writeFileSync(path, bytes);
      const bare = await stream(function* () {
        for (let at = 0; at < bytes.length; at += PART_BYTES) yield bytes.subarray(at, at + PART_BYTES);
      });
      const photo = await ann.ask('attach', { path, type: 'image/bmp' });
      const before = await tab.call('loadBare', bare.port, 'image/bmp');
      const tookMs = await tab.call('load', photo);
      const after = await tab.call('loadBare', bare.port, 'image/bmp');
      bare.close();
      shares.push((2 * tookMs) / (before + after));
      console.log(`${Math.round(tookMs)} ms, ${shares.at(-1)?.toFixed(1)} times as long as a bare WebSocket`);
    }
    console.log(`median ${median(shares).toFixed(1)}`);
    await tab.close();
    await ann.close();
  },
  async chat() {
    const { ann, bob } = await pair();
    for (let round = 0; round < ROUNDS; round += 1) await chatBeside(ann, bob, FILM_BYTES, 30);
    await Promise.all([ann.close(), bob.close()]);
  },
  /** Cat carries the link, with her budget of 128 KiB a second. */
  async carried() {
    const [ann, bob, cat] = [friend(), friend(), friend()];
    await cat.ask('start', { dir: folder() });
    await ann.ask('start', { dir: folder(), listen: false, pal: await cat.ask('befriend') });
    await bob.ask('start', { dir: folder(), listen: false, link: await ann.ask('invite') });
    await chatBeside(ann, bob, 3 * MB, 100);
    await Promise.all([ann, bob, cat].map((one) => one.close()));
  },
  async crash() {
    const ann = friend();
    await ann.ask('start', { dir: folder() });
    const [dir, link] = [folder(), await ann.ask('invite')];
    /** @type {(value?: unknown) => void} */
    let reached = () => undefined;
    const half = new Promise((resolve) => (reached = resolve));
    const bob = friend(({ loadedBytes }) => loadedBytes > FILM_BYTES / 2 && reached());
    await bob.ask('start', { dir, link });
    const path = film(FILM_BYTES);
    const given = await ann.ask('attach', { path });
    const before = await ann.ask('traffic');
    bob.ask('load', { film: given }).catch(() => undefined);
    await half;
    bob.kill();
    await bob.gone;
    const again = friend();
    await again.ask('start', { dir, link });
    const { path: copy, firstBytes } = await again.ask('load', { film: given });
    const sent = (await ann.ask('traffic')) - before;
    if ((await hashOf(copy)) !== (await hashOf(path))) throw new Error('The film is damaged.');
    console.log(
      `went on at ${Math.round(firstBytes / MB)} MB, and ${((sent / FILM_BYTES - 1) * 100).toFixed(2)} % came again`,
    );
    await Promise.all([ann.close(), again.close()]);
  },
};

const names = argv.length > 2 ? argv.slice(2) : Object.keys(scenarios);
try {
  for (const name of names) {
    console.log(`\n${name}`);
    await scenarios[/** @type {keyof typeof scenarios} */ (name)]();
  }
} finally {
  rmSync(root, { recursive: true, force: true });
}
process.exit();
