// Checks what differs on Windows, below a path with a space and an accent. Arguments: the README's programs.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve, toNamespacedPath } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';
import { createNode } from 'hearsay';
import { filter, firstValueFrom, timeout } from 'rxjs';

/** libuv's flag for opening a file without sharing it. */
const UV_FS_O_EXLOCK = 0x10000000;
const BIN = resolve('node_modules/hearsay/dist/cli/bin.js');
const home = resolve(mkdtempSync('René B '));
const start = (name) => createNode({ dir: join(home, name), listen: 'ws://127.0.0.1:0', durability: 'power' });
const databaseFile = (name, pattern) =>
  join(
    home,
    name,
    'db',
    readdirSync(join(home, name, 'db')).find((file) => pattern.test(file)),
  );

async function run(...args) {
  const running = promisify(execFile)(process.execPath, args, { cwd: home });
  running.child.stdin.end();
  return (await running).stdout.trim();
}

/** Starts a node, adds a message, and closes it. @returns the number of its messages */
async function addMessage(name, started = () => undefined) {
  const node = await start(name);
  await started(node);
  const trip = await node.group('trip');
  await trip.send('x'.repeat(100_000));
  const { length } = trip.history;
  await node.close();
  return length;
}

async function readme() {
  assert.ok(process.argv.length > 2, 'the README has programs');
  for (const file of process.argv.slice(2)) {
    const promised = [...readFileSync(file, 'utf8').matchAll(/\/\/ → (.*)/g)].map(([, line]) => line);
    assert.deepEqual((await run(resolve(file))).split(/\r?\n/), promised);
  }
}

async function files() {
  const [ann, bob] = [await start('album'), await start('viewer')];
  const trip = await ann.group('trip');
  const paths = Array.from({ length: 20 }, (_, i) => join(home, `été ${i}.jpg`));
  for (const [i, path] of paths.entries()) writeFileSync(path, randomBytes(100_000 * (i + 1)));
  const photos = await Promise.all(paths.map((path) => trip.attach(path)));
  await trip.send({ photos });
  const joined = await bob.accept(await trip.invite());
  const copies = await Promise.all(photos.map((photo) => joined.file(photo).path()));
  assert.ok(copies.every((copy, i) => readFileSync(copy).equals(readFileSync(paths[i]))));
  await joined.leave();
  await Promise.all([ann.close(), bob.close()]);
}

async function locks() {
  const holder = spawn(process.execPath, [BIN, 'up', '--json', '--dir', 'locked'], { cwd: home });
  await once(holder.stdout, 'data');
  for (const name of ['locked', 'LOCKED']) await assert.rejects(start(name), { code: 'HEARSAY_LOCKED' });
  holder.kill();
  await once(holder, 'exit');
  await assert.rejects(run(BIN, 'status', '--dir', 'locked'), /No node is running/);
  await addMessage('locked');
}

async function command() {
  const dir = 'd'.repeat(100);
  const node = await start(dir);
  assert.equal(JSON.parse(await run(BIN, 'status', '--json', '--dir', dir.toUpperCase())).id, node.id);
  for (const words of ['invite', 'pals list', 'backup', 'chat trip', 'store inspect'])
    await run(BIN, ...words.split(' '), '--dir', dir);
  await node.close();
}

async function spellings() {
  const dir = join(home, 'My App');
  const node = await createNode({ dir: toNamespacedPath(dir), listen: false });
  await assert.rejects(start('My App'), { code: 'HEARSAY_LOCKED' });
  for (const typed of [`"${dir}"`, `${dir} `, `${dir}"`, toNamespacedPath(dir)])
    assert.equal(JSON.parse(await run(BIN, 'status', '--json', '--dir', typed)).id, node.id);
  await node.close();
}

async function repair() {
  await addMessage('damaged');
  const log = databaseFile('damaged', /\.log$/);
  const bytes = readFileSync(log);
  bytes[bytes.length >> 1] ^= 0xff;
  writeFileSync(log, bytes);
  const reported = ({ events$ }) =>
    firstValueFrom(
      events$.pipe(
        filter(({ type }) => type === 'damaged'),
        timeout(10_000),
      ),
    );
  assert.equal(await addMessage('damaged', reported), 2);
}

async function scanner() {
  let count = await addMessage('scanned');
  for (const pattern of [/^CURRENT$/, /^LOCK$/, /^MANIFEST/, /\.log$/, /journal/, /\.ldb$/]) {
    setTimeout(closeSync, 700, openSync(databaseFile('scanned', pattern), UV_FS_O_EXLOCK));
    assert.equal(await addMessage('scanned'), (count += 1));
  }
}

for (const check of [readme, files, locks, command, spellings, repair, scanner])
  await check().catch((error) => {
    console.log(`${check.name}: ${error.stack}`);
    process.exitCode = 1;
  });
// A failed check leaves its nodes open.
process.exit();
