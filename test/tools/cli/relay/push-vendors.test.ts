/**
 * The relay's sender and log against strict mocks of four push services. The mocks follow the services' published
 * rules and public reports, and stand in for `fetch`, so nothing leaves the process.
 */
import { createDecipheriv, createECDH, hkdfSync } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import { generateRequestDetails } from 'web-push';
import { isLocalContact, PUSH_ORIGINS } from '../../../../src/tools/cli/relay/push-services.ts';
import { RelayLog } from '../../../../src/tools/cli/relay/relay-log.ts';
import { WebPushSender } from '../../../../src/tools/cli/relay/web-push-sender.ts';
import { ManualClock } from '../../../support/clock.ts';
import { contactIn } from '../../../support/push-service.ts';

const DAY_S = 86_400;
const APPLE = { host: 'web.push.apple.com', badToken: 403, gone: 410, busy: 429, maxBytes: 4_096, maxDays: 30 };
const GOOGLE = { host: 'fcm.googleapis.com', badToken: 403, gone: 404, busy: 429, maxBytes: 4_096, maxDays: 28 };
const VENDORS = [
  APPLE,
  GOOGLE,
  { ...GOOGLE, host: 'jmt17.google.com' },
  { host: 'updates.push.services.mozilla.com', badToken: 401, gone: 410, busy: 503, maxBytes: 2_744, maxDays: 30 },
  { host: 'wns2.notify.windows.com', badToken: 401, gone: 410, busy: 406, maxBytes: 5_000, maxDays: 30 },
];
type Vendor = typeof APPLE;

const browser = createECDH('prime256v1');
browser.setPrivateKey(Buffer.alloc(32, 1));
const auth = Buffer.alloc(16, 2);

/** RFC 8291, without the sender's library. */
function decrypted(body: Buffer): string {
  const senderKey = body.subarray(21, 21 + body.readUInt8(20));
  const record = body.subarray(21 + senderKey.length);
  expect(record.length).toBeLessThan(body.readUInt32BE(16));
  const info = Buffer.concat([Buffer.from('WebPush: info\0'), browser.getPublicKey(), senderKey]);
  const secret = Buffer.from(hkdfSync('sha256', browser.computeSecret(senderKey), auth, info, 32));
  const keyFor = (use: string, length: number): Buffer =>
    Buffer.from(hkdfSync('sha256', secret, body.subarray(0, 16), `Content-Encoding: ${use}\0`, length));
  const cipher = createDecipheriv('aes-128-gcm', keyFor('aes128gcm', 16), keyFor('nonce', 12));
  cipher.setAuthTag(record.subarray(-16));
  const padded = Buffer.concat([cipher.update(record.subarray(0, -16)), cipher.final()]);
  return String(padded.subarray(0, padded.lastIndexOf(2)));
}

function statusFor(vendor: Vendor, { method, headers }: Request, body: Buffer, key: Buffer): number {
  const contact = contactIn(headers.get('Authorization') ?? '', key, `https://${vendor.host}`);
  if (contact === undefined || (vendor === APPLE && contact.includes('localhost'))) return vendor.badToken;
  const ttl = Number(headers.get('TTL'));
  const rules = [
    method === 'POST',
    Number.isInteger(ttl) && ttl > 0 && ttl <= vendor.maxDays * DAY_S,
    ['very-low', 'low', 'normal', 'high', null].includes(headers.get('Urgency')),
    headers.get('Content-Encoding') === 'aes128gcm',
    !['Topic', 'Encryption', 'Crypto-Key'].some((name) => headers.has(name)),
    !body.includes(key),
  ];
  if (rules.includes(false)) return 400;
  return body.length > vendor.maxBytes ? 413 : 201;
}

function newRelay(contact = 'mailto:operator@app.example') {
  const stream = new PassThrough({ encoding: 'utf8' });
  const log = new RelayLog({ input: stream, output: stream, errors: stream }, undefined);
  const held: { text: string; days: number }[] = [];
  /** @param failure replaces the vendor's answer */
  const send = (vendor: Vendor, failure?: number | Error, nowMs = Date.now()) => {
    const post: typeof fetch = async (url, init) => {
      if (failure instanceof Error) throw failure;
      const request = new Request(url, init);
      const body = Buffer.from(await request.arrayBuffer());
      const status = failure ?? statusFor(vendor, request, body, Buffer.from(sender.key));
      if (status === 201) held.push({ text: decrypted(body), days: Number(request.headers.get('TTL')) / DAY_S });
      return new Response(null, { status, headers: status === vendor.busy ? { 'Retry-After': '120' } : {} });
    };
    const port = { generateRequestDetails, fetch: post, clock: new ManualClock(), advise: log.adviseOnPush.bind(log) };
    const sender = new WebPushSender(new Uint8Array(32), { contact, origins: PUSH_ORIGINS }, port);
    const keys = { p256dh: browser.getPublicKey('base64url'), auth: auth.toString('base64url') };
    return sender.send({ endpoint: `https://${vendor.host}/secret?token=secret`, ...keys }, nowMs);
  };
  return { log, held, send, logged: () => String(stream.read()).match(/\(.*\)$/gm) };
}

describe.each(VENDORS)('$host', (vendor) => {
  test.each([0, -5, 11])('holds a readable push for four weeks, from a clock that is %i hours off', async (hours) => {
    const { send, held } = newRelay();
    expect((await send(vendor, undefined, Date.now() + hours * 3_600_000)).outcome).toBe('sent');
    expect(held).toEqual([{ text: '{"hearsay":1}', days: 28 }]);
  });

  test('can throttle the relay, end a subscription, and refuse an expired token', async () => {
    const { send } = newRelay();
    expect([
      await send(vendor, vendor.busy),
      await send(vendor, vendor.gone),
      await send(vendor, undefined, 0),
    ]).toEqual([
      { outcome: 'busy', retryMs: 120_000 },
      { outcome: 'gone', retryMs: 0 },
      { outcome: 'refused', retryMs: 0 },
    ]);
  });
});

test.each(['mailto:me@localhost', 'https://localhost:5173/a.b', 'mailto:me@app.example', 'https://app.example/@me'])(
  'the relay knows whether Apple refuses the contact %s',
  async (contact) => {
    expect((await newRelay(contact).send(APPLE)).outcome).toBe(isLocalContact(contact) ? 'refused' : 'sent');
  },
);

test('the log names each pair of a service and its answer once, and no endpoint or address of a user', async () => {
  const { send, log, logged } = newRelay();
  for (const vendor of [GOOGLE, APPLE, GOOGLE]) await send(vendor, 403);
  await send(GOOGLE, 401);
  await send(GOOGLE, new TypeError('/secret', { cause: { code: 'CERT_HAS_EXPIRED' } }));
  for (const reason of ['unknown-push-service', 'store-full'])
    log.event({ type: 'refused', reason, host: '192.0.2.7', count: 1 });
  await send({ ...GOOGLE, host: 'push.example' });
  expect(logged()).toEqual([
    '(push-unauthorized, https://fcm.googleapis.com: 403)',
    '(push-unauthorized, https://*.push.apple.com: 403)',
    '(push-unauthorized, https://fcm.googleapis.com: 401)',
    '(push-busy, https://fcm.googleapis.com: CERT_HAS_EXPIRED)',
    '(store-full)',
    '(unknown-push-service, https://push.example)',
  ]);
});

test('made-up origins neither flood the log nor hide a failing service', async () => {
  const { send, logged } = newRelay();
  for (let at = 0; at < 40; at += 1) await send({ ...GOOGLE, host: `${at}.example` });
  await send(GOOGLE, 403);
  expect(logged()).toHaveLength(33);
});
