/** Operating `hearsay relay` without a database server: flags, warnings, a lost seed and `forget`. */
import { execFileSync } from 'node:child_process';
import { connect } from 'node:net';
import { pathToFileURL } from 'node:url';
import { expect, test } from '@jest/globals';
import { startRoundRobin } from '../../../../bench/lib/round-robin.js';
import { hasOtherInstance, INSTANCE_HEADER } from '../../../../src/tools/cli/relay/other-instance.ts';
import { packageVersion } from '../../../../src/tools/package-paths.ts';
import { run } from '../command.ts';
import { complains, end, file, newDir } from '../processes.ts';
import { SEED, spawnRelay, startRelay } from '../relay-process.ts';
import { pair, user, visit } from '../relay-users.ts';

/** No test gets as far as to connect to it. */
const DATABASE = 'postgres://relay:hunter2@127.0.0.1:1/relay';

test.each([
  [['--database', DATABASE], '`--store`'],
  [['--store', '1GB', '--database', DATABASE], 'HEARSAY_SEED'],
  [['--database', 'mysql://relay:hunter2@127.0.0.1/relay'], '`--database`'],
  [['--database', 'postgres://relay:1/hunter2@127.0.0.1/relay'], 'percent-encoded'],
  [['--database', ''], '`--database`'],
  [[`--databse=${DATABASE}`], 'unknown option'],
  [['--url', DATABASE], '`--url`'],
  [['--instance-url', 'ws://127.0.0.1:7700'], '`--database`'],
  [['--instance-url', 'ws://:7700'], '`--instance-url`'],
  [['--instance-url', 'ws://0.0.0.0:7700'], '`--instance-url`'],
  [['--metrics-port', '65536'], '`--metrics-port`'],
  [['--metrics-host', 'localhost'], '`--metrics-host`'],
  [['--push', 'operator@app.example'], '`--push`'],
  [['--push', 'mailto:operator@app.example'], '`--store`'],
  [['--push-origin', 'https://push.example'], '`--push`'],
  [['--replaces', 'abc'], '`--replaces`'],
  [['forget', 'abcd1234'], '`device`'],
  [['forget', 'a'.repeat(64)], '`--dir`'],
])('it refuses %j, says "%s", and shows no password', async (args, text) => {
  const { code, errors } = await run(['relay', '--host', '127.0.0.1', ...args]);
  expect([code, errors.join()]).toEqual([2, expect.stringContaining(text)]);
  expect(errors.join()).not.toContain('hunter2');
});

test("a unit reads the database's URL from a file", async () => {
  const { output, errors } = await run(['service', '--relay', '--store', '1GB', '--database', DATABASE]);
  expect(output).toContain('EnvironmentFile=/etc/hearsay.env');
  expect([...output, ...errors].join()).not.toMatch(/hunter2|--database/);
});

test.each([
  ['pg', '--database', DATABASE],
  ['web-push', '--push', 'mailto:operator@app.example'],
])('without the package %s, %s says how to install it', async (name, flag, value) => {
  file(
    'hooks.mjs',
    `export const resolve = (name, context, next) => next(name === '${name}' ? './absent' : name, context);`,
  );
  const preload = file('no-package.mjs', "(await import('node:module')).register('./hooks.mjs', import.meta.url);");
  const env = { HEARSAY_SEED: SEED, NODE_OPTIONS: `--import=${pathToFileURL(preload).href}` };
  const relay = spawnRelay(['--store', '1GB', '--dir', newDir(), flag, value], env);
  expect([(await relay.ended).code, relay.errors]).toEqual([1, expect.stringContaining(`\`npm install ${name}\``)]);
});

test('without a temporary directory, it says how to provide one', async () => {
  const notAFolder = file('not-a-folder', '');
  const relay = spawnRelay([], { TMPDIR: notAFolder, TEMP: notAFolder });
  expect([(await relay.ended).code, relay.errors]).toEqual([1, expect.stringContaining('Mount a tmpfs')]);
});

test('it warns before a limit is reached, and serves its gauge only at --metrics-port', async () => {
  const relay = await startRelay(['--max-users', '4', '--metrics-port', '0']);
  for (let i = 0; i < 3; i += 1) await user({ bootstrap: [relay.url] })();
  await complains(relay, /3 of at most 4.*--max-users/);
  expect((await relay.metrics()).split('\n')).toEqual(
    expect.arrayContaining(['hearsay_relay_users 3', 'hearsay_relay_max_users 4', 'hearsay_relay_ready 1']),
  );
  expect([await relay.statusOf('/metrics'), await relay.statusOf('/relay/ready')]).toEqual([404, 200]);
  await end(relay);
});

test('it names its version, and counts connections and traffic', async () => {
  const relay = await startRelay(['--store', '16MB', '-d', newDir(), '--metrics-port', '0']);
  const counters = async (): Promise<readonly number[]> => {
    const text = await relay.metrics();
    const names = ['connections', 'relayed_bytes', 'sent_bytes', 'received_bytes', 'store_failures'];
    return names.map((name) => Number(new RegExp(`^hearsay_relay_${name}_total (.*)`, 'm').exec(text)?.[1]));
  };
  expect(await counters()).toEqual([0, 0, 0, 0, 0]);
  for (const reason of ['reservations-full', 'store-full', 'address-full'])
    expect(await relay.metrics()).toContain(`hearsay_relay_refused_total{reason="${reason}"} 0\n`);
  await pair({ keepers: [relay.url] });
  expect((await counters()).map(Math.sign)).toEqual([1, 1, 1, 1, 0]);
  expect(await relay.metrics()).toContain(`hearsay_relay_build_info{version="${packageVersion()}"} 1`);
  expect(JSON.parse(String(relay.output[0]))).toMatchObject({ version: packageVersion() });
  await end(relay);
});

test('under --json, a warning is a line of JSON on standard error', async () => {
  const relay = await startRelay();
  await end(relay);
  expect(JSON.parse(relay.errors)).toEqual({
    type: 'warning',
    reason: 'new-key',
    message: expect.stringContaining('HEARSAY_SEED'),
  });
});

test.each([
  [[], /^reach +The relay knows no public address.*`--url`\.$/],
  [['--url', 'wss://relay.example'], /^reach +Others can reach you from everywhere\.$/],
])('with %j, `hearsay status` gives advice for a relay', async (flags, advice) => {
  const dir = newDir();
  const relay = await startRelay([...flags, '-d', dir]);
  expect((await run(['status', '-d', dir])).output).toContainEqual(expect.stringMatching(advice));
  await end(relay);
});

(process.platform === 'linux' ? test : test.skip)('it warns when its file descriptors run out', async () => {
  const relay = await startRelay();
  execFileSync('prlimit', ['--pid', String(relay.process.pid), '--nofile=100']);
  const sockets = Array.from({ length: 120 }, () => connect(relay.port, '127.0.0.1').on('error', () => undefined));
  await complains(relay, /Open file descriptors: .*ulimit -n/);
  await end(relay);
  for (const socket of sockets) socket.destroy();
});

test('it warns of another instance at its --url, and does not take itself for one', async () => {
  const balancer = await startRoundRobin();
  const url = `ws://127.0.0.1:${balancer.port}`;
  const [one, other] = await Promise.all([startRelay(['--url', url]), startRelay()]);
  const name = (await fetch(`http://127.0.0.1:${one.port}/health`)).headers.get(INSTANCE_HEADER);
  balancer.targets = [one.port];
  expect(await hasOtherInstance(url, String(name), new AbortController().signal)).toBe(false);
  balancer.targets = [one.port, other.port];
  await user({ bootstrap: [`ws://127.0.0.1:${one.port}`] })();
  await complains(one, /Another instance answers at --url/);
  await end(one, other);
  balancer.close();
});

test('a store refuses another seed, until --replaces names its relay', async () => {
  const flags = ['--store', '1MB', '-d', newDir()];
  const first = await startRelay(flags, { HEARSAY_SEED: SEED });
  await end(first);
  const env = { HEARSAY_SEED: '11'.repeat(32) };
  const id = first.id.slice(0, 8);
  const refused = spawnRelay([...flags, '--replaces', '00000000'], env);
  expect([(await refused.ended).code, refused.errors]).toEqual([1, expect.stringContaining(`--replaces ${id}`)]);
  await end(await startRelay([...flags, '--replaces', id], env));
  await end(await startRelay(flags, env));
});

test.each(['running', 'stopped'])("forget deletes one device's stores at a %s relay, and no others", async (state) => {
  const dir = newDir();
  const relay = await startRelay(['--store', '16MB', '-d', dir]);
  for (let i = 0; i < 2; i += 1) await visit((await pair({ keepers: [relay.url] }))[0], 1);
  if (state === 'stopped') await end(relay);
  const largest = async () => (await run(['relay', 'largest', '-d', dir])).output.map((line) => line.slice(0, 64));
  const [device = '', ...others] = await largest();
  const forget = async () => (await run(['relay', 'forget', device, '-d', dir])).output.join();
  expect(await forget()).toMatch(/^Deleted (1 store|(?!1 )\d+ stores) with/);
  expect(await forget()).toMatch(/nothing was deleted/);
  expect([others.length > 0, await largest()]).toEqual([true, others]);
  await end(relay);
});
