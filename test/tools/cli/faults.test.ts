/** Tests the errors of `hearsay up` and of commands to running nodes. */
import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { CERT, KEY } from './certificate.ts';
import { run } from './command.ts';
import { complains, directory, end, file, hearsay, newDir, up, type Up } from './processes.ts';

let sharedNode: Promise<Up> | undefined;
/** One node for all tests that do not change it. */
function shared(): Promise<Up> {
  return (sharedNode ??= up('-d', newDir()));
}

describe('commands to a running node', () => {
  test.each([
    [['config', 'set', 'hops', '16'], 2, /Expected `hops` to be an integer from 0 to 15/],
    [['config', 'set', 'hops', 'many'], 2, /Expected `hops` to be an integer/],
    [['config', 'set', 'hear', 'everybody'], 2, /Expected `hear` to be one of/],
    [['config', 'set', 'volume', '3'], 2, /'volume' is invalid/],
    [['config', 'get', '--topic', 'weather'], 1, /The agent `weather` is not running. Use --topic gossip\./],
    [['config', 'get', '--peer', 'bob'], 2, /Expected `peer` to be 64 hex digits/],
    [['pals', 'meet', 'bob'], 2, /Expected `peer` to be 64 hex digits/],
    [['pals', 'meet', 'hearsay:invite?v=1&i=abc'], 1, /HEARSAY_BAD_INVITE/],
    [['invite', '--days', '31'], 2, /Expected `--days` to be more than 0 and at most 30/],
  ])('%j fails with exit code %i and an explanation', async (args, code, said) => {
    const ann = await shared();
    expect(await run([...args, '-d', ann.dir])).toEqual({
      code,
      output: [],
      errors: expect.arrayContaining([expect.stringMatching(said)]),
    });
  });
});

describe('the control socket', () => {
  test('only the user can open the control socket, and a killed node leaves one that the next start replaces', async () => {
    const dir = newDir();
    const ann = await up('-d', dir);
    const socket = join(dir, 'db', 'control.sock');
    expect(statSync(socket).mode & 0o777).toBe(0o600);
    await ann.kill();
    expect(existsSync(socket)).toBe(true);
    expect(await run(['status', '-d', dir])).toMatchObject({
      code: 1,
      errors: [expect.stringMatching(/No node is running in .* Start one with `hearsay --dir .*HEARSAY_UNREACHABLE/)],
    });
    const again = await up('-d', dir);
    expect(await run(['id', '-d', dir])).toMatchObject({ output: [ann.id] });
    expect(await run(['status', '-d', dir])).toMatchObject({ code: 0 });
    await end(again);
    expect(existsSync(socket)).toBe(false);
    expect(await run(['status', '-d', dir])).toMatchObject({
      code: 1,
      errors: [expect.stringMatching(/No node is running in/)],
    });
  });

  test.each([
    ['an unknown request', '{"do":"everything"}\n'],
    ['invalid JSON', 'status\n'],
    ['an unknown field', '{"do":"status","loud":true}\n'],
    ['an endless line', 'x'.repeat(16_385)],
  ])('the control socket refuses %s', async (_name, text) => {
    const socket = connect(join((await shared()).dir, 'db', 'control.sock'));
    socket.write(text);
    const [answer] = (await once(socket, 'data')) as [Buffer];
    expect(JSON.parse(answer.toString())).toMatchObject({
      ok: false,
      error: { code: 'HEARSAY_BAD_CONFIG', field: 'request' },
    });
    await once(socket, 'close');
    expect(await run(['status', '-d', (await shared()).dir])).toMatchObject({ code: 0 });
  });

  test('the command reaches a node whose path is too long for a socket', async () => {
    const dir = join(directory, 'd'.repeat(100));
    const ann = await up('-d', dir);
    expect(await run(['status', '-d', dir])).toMatchObject({ code: 0 });
    await end(ann);
    expect(existsSync(join(dir, 'db', 'control.sock'))).toBe(false);
  });
});

describe('bad input', () => {
  const cert = file('cert.pem', CERT);
  test.each([
    ['an address that does not parse', ['-c', 'ws://'], 2, /Expected `address` to be a URL.*HEARSAY_BAD_ADDRESS/],
    [
      'a multiaddr that we cannot dial',
      ['-c', '/ip4/127.0.0.1/udp/1/quic-v1'],
      2,
      /to be a multiaddr.*HEARSAY_BAD_ADDRESS/,
    ],
    ['an invalid port', ['-p', '65536'], 2, /Expected `--port` to be a whole number from 0 to 65535/],
    ['a negative period', ['-P', '-1'], 2, /Expected `--period` to be from 0 to 86400 seconds/],
    ['a certificate without its key', ['--tls-cert', cert], 2, /Expected `--tls-key` to be given/],
    ['a key without its certificate', ['--tls-key', file('key.pem', KEY)], 2, /Expected `--tls-cert` to be given/],
    [
      'an invalid certificate',
      ['--tls-cert', file('no.pem', 'no'), '--tls-key', file('no.pem', 'no')],
      1,
      /HEARSAY_LISTEN_FAILED/,
    ],
    [
      'a missing file',
      ['--password-file', join(directory, 'nowhere')],
      2,
      /Expected `--password-file` to be a readable file/,
    ],
    [
      'an empty password',
      ['--password-file', file('empty', '\n')],
      2,
      /Expected `--password-file` to contain a password/,
    ],
    [
      'an admin that is not a peer id',
      ['--admin', 'ann'],
      2,
      /Expected `peer` to be 64 hex digits.*HEARSAY_BAD_PEER_ID/,
    ],
    ['hops out of range', ['--hops', '16'], 2, /Expected `hops` to be an integer from 0 to 15/],
    ['passing with one hop', ['--pass', 'true', '--hops', '1'], 2, /Expected `pass` to be false/],
    ['an unknown value of --pass', ['--pass', 'maybe'], 2, /Expected true, false or stem/],
    ['an unknown value of --hear', ['--hear', 'everybody'], 2, /choices are anybody, pals, targets, mutuals/],
    ['a host alias without a port', ['-a', 'ann.example'], 2, /Expected `--port` to be given with --host-alias/],
    ['a directory that is a file', ['-d', file('plain', '')], 1, /HEARSAY_STORE_FAILED/],
    ['a topic that the node itself uses', ['--topic', 'pals'], 1, /HEARSAY_ALREADY_RUNNING/],
  ])('`hearsay up` explains %s', async (_name, args, code, said) => {
    const { code: ended, output, errors } = await run(['up', '-P', '0', ...args]);
    expect(errors.join('\n')).toMatch(said);
    expect({ ended, output }).toEqual({ ended: code, output: [] });
  });

  test('a port in use ends `hearsay up` immediately', async () => {
    const taken = createServer();
    await once(taken.listen(0, 'localhost'), 'listening');
    const { port } = taken.address() as AddressInfo;
    const ann = hearsay('up', '-p', String(port));
    expect(await ann.ended).toEqual({ code: 1, signal: null });
    expect(ann.errors).toMatch(
      new RegExp(
        `^hearsay: ws://localhost:${port} is in use\\. Choose another --port\\. \\(HEARSAY_PORT_IN_USE\\)$`,
        'm',
      ),
    );
    taken.close();
  });

  test('a directory in use ends `hearsay up`, and the other node keeps running', async () => {
    expect(await run(['up', '-d', (await shared()).dir])).toMatchObject({
      code: 1,
      errors: [
        expect.stringMatching(/A node is running in .* already, perhaps in another terminal. Stop it.*HEARSAY_LOCKED/),
      ],
    });
    expect(await run(['status', '-d', (await shared()).dir])).toMatchObject({ code: 0 });
  });

  test('an address where a web server answers is reported, and dialled again, since a waiting page goes away', async () => {
    const other: Server = createServer((socket) => {
      socket
        .on('error', () => undefined)
        .resume()
        .end('HTTP/1.1 200 OK\r\n\r\nStarting');
    });
    await once(other.listen(0, 'localhost'), 'listening');
    const { port } = other.address() as AddressInfo;
    const ann = await up('-P', '0.3', '-c', String(port));
    await complains(
      ann,
      new RegExp(`Could not connect to ws://localhost:${port}: something other than hearsay answers there`),
    );
    await once(other, 'connection');
    await end(ann);
    other.close();
  });
});

describe('the end', () => {
  test.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)('%s ends the command cleanly', async (signal) => {
    const ann = await up();
    ann.process.kill(signal);
    expect(await ann.ended).toEqual({ code: 0, signal: null });
    expect(existsSync(ann.dir)).toBe(false);
  });

  test('a second signal ends the process immediately', async () => {
    const ann = await up();
    ann.process.kill('SIGINT');
    ann.process.kill('SIGTERM');
    expect(await ann.ended).toEqual({ code: 1, signal: null });
  });

  test('without --stdin, the end of standard input does not end the command', async () => {
    const ann = await up('-P', '0.1');
    ann.hangUp();
    for (let n = 0; n < 5; n += 1) await ann.tells(({ type }) => type === 'said');
    await end(ann);
  });
});
