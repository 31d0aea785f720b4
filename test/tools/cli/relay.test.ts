/** `hearsay relay` as its operator sees it. */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { WebSocket } from 'ws';
import { createNode, identityFromSeed } from '../../../src/index.ts';
import { run } from './command.ts';
import { complains, end, newDir } from './processes.ts';
import { SEED, spawnRelay, startRelay, type Relay } from './relay-process.ts';

async function ask({ port }: Relay, path: string, headers = {}): Promise<[number | undefined, unknown]> {
  const [response] = (await once(get({ host: '127.0.0.1', port, path, headers }), 'response')) as [IncomingMessage];
  return [response.statusCode, JSON.parse(await text(response))];
}

/** Opens a WebSocket that stays open. @returns the HTTP status */
function upgrade({ url }: Relay, headers: Record<string, string>): Promise<number | undefined> {
  return new Promise((resolve) => {
    new WebSocket(url, 'hearsay.v1', { headers })
      .on('error', () => undefined)
      .on('open', () => resolve(101))
      .on('unexpected-response', (_request, { statusCode }) => resolve(statusCode));
  });
}

test('it prints the lines that a page and a program need, and warns of a key that ends with the process', async () => {
  const relay = spawnRelay(['--origin', 'https://App.example/board/', '--url', 'https://relay.example/']);
  expect(await relay.line()).toMatch(/for pages from https:\/\/app\.example, localhost\./);
  expect(await relay.line()).toBe("  tabNode({ dir: 'app', bootstrap: ['wss://relay.example'] })");
  expect(await relay.line()).toBe('In Node, give createNode the same bootstrap.');
  await complains(relay, /Made a new key, which ends with this process.*HEARSAY_SEED/);
  await end(relay);
});

test('it takes its key from HEARSAY_SEED or its directory, and then does not warn', async () => {
  const dir = newDir();
  const [seeded, first] = await Promise.all([startRelay([], { HEARSAY_SEED: `${SEED}\n` }), startRelay(['-d', dir])]);
  await end(seeded, first);
  const second = await startRelay(['-d', dir], { PORT: String(first.port) });
  await end(second);
  expect([seeded.id, seeded.errors]).toEqual([identityFromSeed(Buffer.from(SEED, 'hex')).id, '']);
  expect(first.errors).toContain(`Made a new key, which is saved in ${dir}`);
  expect([second.id, second.port, second.errors]).toEqual([first.id, first.port, '']);
});

test.each(['', SEED.slice(1)])('the seed "%s" ends it, and appears in no error', async (seed) => {
  const relay = spawnRelay([], { HEARSAY_SEED: seed });
  expect((await relay.ended).code).toBe(2);
  expect(relay.errors).toMatch(/HEARSAY_SEED.*64 hex digits/);
  expect(relay.errors).not.toContain('5e5e');
});

test.each([
  ['--origin', 'app.example'],
  ['--origin', 'https://*.example'],
  ['--origin', 'wss://app.example'],
  ['--origin', 'https://a.example,https://b.example'],
  ['--origin', 'https://a.example/,https://b.example/'],
  ['--url', 'relay.example'],
  ['--host', 'relay.example'],
  ['--proxy', '10.0.0.0/33'],
  ['--port', '65536'],
  ['--max-users', '0'],
  ['--pool-size', '0'],
  ['--store', '2000000'],
  ['--store', '999KB'],
  ['--store', '9999999TB'],
  ['--max-sockets-per-address', '1.5'],
])('it refuses %s %s', async (flag, value) => {
  const ran = await run(['relay', '--host', '127.0.0.1', flag, value]);
  expect(ran).toEqual({ code: 2, output: [], errors: [expect.stringContaining(`Expected \`${flag}\``)] });
});

test.each([
  [['--store', '1GB'], '--dir'],
  [['--quota', '1MB'], '--store'],
  [['--pool-size', '4'], '--database'],
  [['--store-days', '100'], '--store'],
  [['--store', '1MB', '--store-days', '29'], '--store-days'],
  [['--store', '1MB', '--store-days', '90.5'], '--store-days'],
  [['--store', '1MB', '--quota', '1MiB'], '--quota'],
  [['--store', '1MB', '--quota', '64KB'], '--quota'],
  [['--store', '1MB', '--quota', 'half'], '--quota'],
])('it refuses %j, and names %s', async (args, flag) => {
  const ran = await run(['relay', '--host', '127.0.0.1', ...args]);
  expect(ran).toEqual({ code: 2, output: [], errors: [expect.stringContaining(`Expected \`${flag}\``)] });
});

test('it admits an app in Capacitor, on iOS if --origin names it', async () => {
  const relay = await startRelay(['--origin', 'capacitor://localhost']);
  for (const Origin of ['capacitor://localhost', 'https://localhost'])
    expect(await upgrade(relay, { Origin })).toBe(101);
  expect(await upgrade(relay, { Origin: 'ionic://localhost' })).not.toBe(101);
  await end(relay);
});

test('it answers health checks, and shows its counts only on its own machine', async () => {
  const relay = await startRelay(['--origin', 'https://app.example']);
  const ok = { hearsay: 'relay', status: 'ok' };
  for (const path of ['/', '/health', '/relay/healthz?a'])
    expect(await ask(relay, path, { 'X-Forwarded-For': '192.0.2.1' })).toEqual([200, ok]);
  expect(await ask(relay, '/health')).toEqual([200, { ...ok, users: 0, circuits: 0, refused: {} }]);
  expect(await ask(relay, '/health', { Origin: 'https://app.example' })).toEqual([200, ok]);
  expect((await ask(relay, '/health', { Origin: 'https://evil.example' }))[0]).toBe(403);
  expect((await ask(relay, '/friend.js'))[0]).toBe(404);
  expect((await ask(relay, '/', { 'Sec-WebSocket-Key': 'a' }))[0]).toBe(426);
  await complains(relay, /Make the proxy pass on the headers Upgrade/);
  await end(relay);
});

test('it limits each caller behind a proxy by itself, names the option once, and counts every refusal', async () => {
  const relay = await startRelay(['--origin', 'https://app.example', '--max-sockets-per-address', '2']);
  const from = (host: string, Origin = 'https://app.example'): Promise<unknown> =>
    upgrade(relay, { Origin, 'X-Forwarded-For': `198.51.100.9, ${host}, 10.1.2.3` });
  const statuses = [await from('192.0.2.3', 'https://evil.example')];
  for (const last of [1, 1, 1, 1, 1, 2]) statuses.push(await from(`192.0.2.${last}`));
  for (let i = 0; i < 3; i += 1) statuses.push(await upgrade(relay, {}));
  expect(statuses).toEqual([403, 101, 101, 503, 503, 503, 101, 101, 101, 101]);
  await end(relay);
  expect(JSON.parse(relay.output.at(-1)!)).toMatchObject({ refused: { 'foreign-page': 1, 'address-full': 3 } });
  expect(relay.errors.match(/--max-sockets-per-address.*from 192\.0\.2\.1/g)).toHaveLength(1);
});

test('two users who cannot listen become friends through it', async () => {
  const relay = await startRelay();
  const options = { listen: false, direct: false, bootstrap: [relay.url] } as const;
  await using ann = await createNode({ dir: newDir(), ...options });
  await using bob = await createNode({ dir: newDir(), ...options });
  expect(await bob.pals.redeem(await ann.pals.invite())).toBe(ann.id);
  await bob.pals.invite();
  expect(await relay.counts()).toMatchObject({ users: 2, refused: {} });
  await end(relay);
});
