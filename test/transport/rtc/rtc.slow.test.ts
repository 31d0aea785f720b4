import { X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { parseAddress } from '../../../src/transport/address/address.ts';
import { rtcAddress } from '../../../src/transport/rtc/address.ts';
import { certificateFrom } from '../../../src/transport/rtc/certificate.ts';
import { writeSdp, readOwnSdp } from '../../../src/transport/rtc/sdp.ts';
import { rtcTransport } from '../../../src/transport/rtc/rtc-transport.ts';
import { writeRequest } from '../../../src/transport/rtc/stun.ts';
import type { Connection } from '../../../src/transport/transport.ts';
import { builtFile, spawnFixture } from '../../support/child.ts';

const FINGERPRINT = 'A'.repeat(43);
const dir = mkdtempSync(join(tmpdir(), 'hearsay-rtc-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('the same secret makes the same certificate, which is a valid one', () => {
  const [first, again] = [certificateFrom(new Uint8Array(32)), certificateFrom(new Uint8Array(32))];
  expect(again).toEqual(first);
  const read = new X509Certificate(first.certificate);
  expect([read.subject, read.verify(read.publicKey), read.fingerprint256.replaceAll(':', '').toLowerCase()]).toEqual([
    'CN=hearsay',
    true,
    first.fingerprint.toString('hex'),
  ]);
  expect(certificateFrom(new Uint8Array(32).fill(1)).fingerprint).not.toEqual(first.fingerprint);
});

test('an address to dial has an IP address, a port and a fingerprint, and perhaps a relay path', () => {
  const relayPath = `/to/${'0'.repeat(32)}`;
  expect(rtcAddress(`rtc://[2001:db8::1]:7701/${FINGERPRINT}${relayPath}`, 'dial')).toMatchObject({
    host: '2001:db8::1',
    port: 7701,
    fingerprint: FINGERPRINT,
    relayPath,
  });
  expect(rtcAddress('rtc://0.0.0.0:7701', 'listen')).toMatchObject({
    host: '0.0.0.0',
    port: 7701,
    fingerprint: '',
    relayPath: '',
  });
  for (const bad of [
    'rtc://192.0.2.1:7701',
    `rtc://ann.example:7701/${FINGERPRINT}`,
    `rtc://192.0.2.1/${FINGERPRINT}`,
    `rtc://192.0.2.1:7701/${FINGERPRINT}/other`,
    `rtc://192.0.2.1:7701/${FINGERPRINT}A`,
  ]) {
    expect(() => rtcAddress(bad, 'dial')).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_ADDRESS' }));
  }
});

test('a browser that hides its address tells the name by which its own network knows it', () => {
  const candidates = [{ host: '7b7c4645-3f26-4c5f-876e-a02a02eb1bd0.local', port: 7 }];
  const end = {
    name: 'them',
    password: 'p'.repeat(22),
    fingerprint: '0'.repeat(64),
    part: 'offer',
    candidates,
  } as const;
  expect(readOwnSdp(writeSdp(end), 'offer')).toEqual(end);
});

test('no text of a peer gets into a session description', () => {
  const end = {
    name: 'them',
    password: 'p'.repeat(22),
    fingerprint: '0'.repeat(64),
    part: 'offer',
    candidates: [{ host: '192.0.2.1', port: 1 }],
  } as const;
  expect(writeSdp(end)).toContain('a=candidate:1 1 UDP 16777216 192.0.2.1 1 typ host\r\n');
  const tricks = [
    { name: 'them\r\na=x' },
    { password: 'p\n' },
    { fingerprint: 'x' },
    { candidates: [{ host: 'ann.example', port: 1 }] },
    { candidates: [{ host: '192.0.2.1', port: NaN }] },
  ];
  for (const trick of tricks)
    expect(() => writeSdp({ ...end, ...trick })).toThrow(expect.objectContaining({ code: 'HEARSAY_INVARIANT' }));
});

test('after a flood of forged calls a real caller gets in', async () => {
  const { listen, dial } = rtcTransport();
  let accept: (connection: Connection) => void = () => undefined;
  const accepted = new Promise<Connection>((resolve) => (accept = resolve));
  const listening = await listen('rtc://127.0.0.1:0', accept);
  const { port } = parseAddress(listening.address);
  const password = Buffer.from(rtcAddress(listening.address, 'dial').fingerprint, 'base64url').toString('hex');
  const forger = createSocket('udp4');
  for (let i = 0; i < 2_000; i += 1) {
    const packet = writeRequest(
      { transaction: Buffer.alloc(12, i), username: `${'61'.repeat(22)}:forged${i}` },
      password,
    );
    await new Promise((resolve) => forger.send(packet, port, '127.0.0.1', resolve));
  }
  const connection = await dial(listening.address, new AbortController().signal);
  await accepted;
  forger.close();
  connection.terminate();
  await listening.close();
});

test('a node has the same rtc address after a restart', async () => {
  const first = spawnFixture('transport/rtc/fixtures/listen', [dir, 'rtc://127.0.0.1:0']);
  const [address] = (await first.next()) as [string];
  await first.kill();
  const second = spawnFixture('transport/rtc/fixtures/listen', [dir, `rtc://127.0.0.1:${parseAddress(address).port}`]);
  expect(await second.next()).toEqual([address]);
});

test('without node-datachannel an error names it, and everything else works', async () => {
  const file = builtFile('src/transport/rtc/node-datachannel-endpoint.js');
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll('"node-datachannel"', '"not-installed"'));
  const place = join(dir, 'without');
  const refused = spawnFixture('transport/rtc/fixtures/listen', [place, 'rtc://127.0.0.1:0']);
  expect(await refused.next()).toEqual([
    'HEARSAY_NOT_SUPPORTED',
    expect.stringContaining('npm install node-datachannel'),
  ]);
  await refused.kill();
  const works = spawnFixture('transport/rtc/fixtures/listen', [place, 'ws://127.0.0.1:0']);
  expect(await works.next()).toEqual([expect.stringMatching(/^ws:/)]);
});
