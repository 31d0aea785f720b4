/** Real requests go only to a mock on loopback. The default list is tested with a `fetch` that sends nothing. */
import { createECDH } from 'node:crypto';
import { once } from 'node:events';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { generateRequestDetails } from 'web-push';
import { PUSH_ORIGINS, pushOriginIn } from '../../../../src/tools/cli/relay/push-services.ts';
import { WebPushSender } from '../../../../src/tools/cli/relay/web-push-sender.ts';
import { ManualClock } from '../../../support/clock.ts';
import { PushService } from '../../../support/push-service.ts';

const KEYS = { p256dh: createECDH('prime256v1').generateKeys('base64url'), auth: 'A'.repeat(22) };
const clock = new ManualClock();
let service: PushService;
let advice: string[];

function newSender(origins: readonly string[] = [service.origin], post = fetch): WebPushSender {
  const port = { generateRequestDetails, fetch: post, clock, advise: (reason: string) => void advice.push(reason) };
  return new WebPushSender(new Uint8Array(32), { contact: 'mailto:operator@app.example', origins }, port);
}
const send = (sender = newSender(), nowMs = Date.now(), keys = KEYS) =>
  sender.send({ endpoint: `${service.origin}/ann`, ...keys }, nowMs);

beforeEach(async () => {
  service = await new PushService().start();
  advice = [];
});
afterEach(() => service.close());

test('a push is encrypted, and all instances show one valid token for six hours', async () => {
  const nowMs = Date.now();
  service.channels.set('ann', Buffer.from(newSender().key));
  for (const atMs of [nowMs, nowMs, nowMs + 6 * 3_600_000])
    expect((await send(newSender(), atMs)).outcome).toBe('sent');
  const tokens = service.requests.map(({ authorization }) => authorization);
  expect(tokens.map((token) => tokens.indexOf(token))).toEqual([0, 0, 2]);
  expect(service.requests.filter(({ body }) => body.length < 100 || body.includes('hearsay'))).toEqual([]);
});

test.each<[number, string, Record<string, string>, number, string[]]>([
  [404, 'gone', {}, 0, []],
  [410, 'gone', {}, 0, []],
  [401, 'refused', {}, 0, ['push-unauthorized']],
  [403, 'refused', {}, 0, ['push-unauthorized']],
  [307, 'refused', { Location: '/elsewhere' }, 0, ['push-refused']],
  [429, 'busy', { 'Retry-After': '90' }, 90_000, ['push-busy']],
  [503, 'busy', { 'Retry-After': new Date(60_000).toUTCString() }, 60_000, ['push-busy']],
  [500, 'busy', { 'Retry-After': 'soon' }, 0, ['push-busy']],
  [201, 'busy', { Huge: 'x'.repeat(200_000) }, 0, ['push-busy']],
])('one request that gets %i can mean %s', async (status, outcome, headers, retryMs, advised) => {
  service.answer = (response) => response.writeHead(status, headers).end();
  expect([await send(newSender(), 0), advice, service.requests.length]).toEqual([{ outcome, retryMs }, advised, 1]);
});

test('a body without an end is cut off', async () => {
  let closed: Promise<unknown> | undefined;
  service.answer = (response) => ((closed = once(response, 'close')), response.writeHead(201).write('more'));
  expect((await send()).outcome).toBe('sent');
  await closed;
});

test('a request without an answer ends after ten seconds, or with the relay', async () => {
  const sender = newSender();
  for (const end of [() => clock.advance(10_000), () => sender.close()]) {
    service.answer = end;
    expect((await send(sender)).outcome).toBe('busy');
  }
});

test('a key that is not on the curve causes no request', async () => {
  expect([await send(newSender(), 0, { ...KEYS, p256dh: 'B'.repeat(87) }), service.requests]).toEqual([
    { outcome: 'gone' },
    [],
  ]);
});

test.each([
  ['https://fcm.googleapis.com/fcm/send/a', 1],
  ['https://updates.push.services.mozilla.com/wpush/v2/a', 1],
  ['https://web.push.apple.com/a', 1],
  ['https://wns2.notify.windows.com/w/?token=a', 1],
  ['http://fcm.googleapis.com/a', 0],
  ['http://web.push.apple.com/a', 0],
  ['https://web.push.apple.com:8443/a', 0],
  ['https://user@web.push.apple.com/a', 0],
  ['https://webpush.apple.com/a', 0],
  ['https://fcm.googleapis.com.other.example/a', 0],
  ['https://fcm.googleapis.com@other.example/a', 0],
  ['https://other.example\\.push.apple.com/a', 0],
  ['blob:https://fcm.googleapis.com/a', 0],
  ['nonsense', 0],
])('by default, %s gets %i requests', async (endpoint, count) => {
  const post = jest.fn<typeof fetch>().mockResolvedValue(new Response(null, { status: 201 }));
  await newSender(PUSH_ORIGINS, post).send({ endpoint, ...KEYS }, 0);
  expect(post).toHaveBeenCalledTimes(count);
});

test('--push-origin takes only origins, and plain HTTP only on loopback', () => {
  expect([...PUSH_ORIGINS, 'https://Push.example:443/'].map(pushOriginIn)).toEqual([
    ...PUSH_ORIGINS,
    'https://push.example',
  ]);
  for (const text of [
    '*',
    'https://*',
    'https://*.example',
    'http://push.example',
    'https://push.example/a',
    'push.example',
  ])
    expect(() => pushOriginIn(text)).toThrow('`--push-origin`');
});
