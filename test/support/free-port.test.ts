import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';

const MODULE = new URL('../../bench/lib/free-port.js', import.meta.url).href;

test('a reserved port goes to no other process, although nothing listens there yet', async () => {
  const ours = await Promise.all([freePort(), freePort()]);
  const program = `const { freePort } = await import('${MODULE}'); console.log(String(await freePort()));`;
  const theirs = Number(execFileSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' }));

  expect(new Set([...ours, theirs]).size).toBe(3);
  expect(Math.max(...ours, theirs)).toBeLessThan(32_768);
  const server = createServer().listen(ours[0], '127.0.0.1');
  await once(server, 'listening');
  await once(server.close(), 'close');
});
